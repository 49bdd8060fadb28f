//! Converges an instance by a script or a command of the user's.

use std::collections::BTreeMap;
use std::path::PathBuf;

use banquet_sdk::lenient::Text;
use banquet_sdk::{
    Alternative, Changes, Connection, Context, Converged, Environment, Error, Exec, ExitStatus,
    PluginInfo, Provisioner, Result, State, async_trait,
};
use banquet_sdk_tools::shell::script::{CleanFiles, Host};
use banquet_sdk_tools::shell::{Commands, first_line, login, stop_on_error};
use banquet_sdk_tools::tool::{self, Base, Guest, Stage, Sudo, exit_error, file_name};
use banquet_sdk_tools::with_defaults;
use schemars::JsonSchema;
use serde::Deserialize;

use crate::changes::Sieve;
use crate::code::{Code, Work};
use crate::{directory, paths};

with_defaults! {
    /// Settings of the provisioner, Test Kitchen's (provisioner/shell.rb, provisioner/base.rb) but for
    /// `environment` and `no_proxy`.
    #[derive(Debug, Deserialize, JsonSchema)]
    #[serde(default)]
    pub struct Config {
        /// Script to upload and run in `root_path`; default: `bootstrap.sh` of the suite's tests, of all tests or
        /// beside the configuration. It need not be executable; its first line names the interpreter.
        /// On Windows the default is `bootstrap.ps1`.
        pub script: Option<String>,
        /// Code to run on the instance instead of a script; it gets no sudo.
        pub command: Option<String>,
        /// Arguments of the script: a list of words, or a text that the instance's shell splits.
        pub arguments: Arguments,
        /// Directory whose content arrives as `data` below `root_path`, in place of what is there.
        /// Names that begin with a dot stay on the workstation. In a cluster, a `command` gets data only
        /// with this key; default: `data` of the suite's tests,
        /// of all tests or beside the configuration.
        pub data_path: Option<String>,
        /// Directory of the instance for the script and the data.
        pub root_path: String = "/tmp/kitchen".into(),
        /// Whether the script runs as root.
        pub sudo: bool = true,
        /// Command that runs the script as root; default: `sudo -E`, and nothing for a user who is
        /// root.
        pub sudo_command: Option<String>,
        /// Words before every command line.
        pub command_prefix: Option<String>,
        /// Variables of the script.
        pub environment: BTreeMap<String, Text>,
        /// Proxy for HTTP; default: the workstation's; empty: none.
        pub http_proxy: Option<String>,
        /// Proxy for HTTPS; default: the workstation's; empty: none.
        pub https_proxy: Option<String>,
        /// Proxy for FTP; default: the workstation's; empty: none.
        pub ftp_proxy: Option<String>,
        /// Hosts without a proxy; default: the workstation's; empty: none.
        pub no_proxy: Option<String>,
        /// Files and directories of the instance to fetch afterwards, each with its path on the
        /// workstation. If that is a directory or ends with `/`, they go into it.
        pub downloads: BTreeMap<String, String>,
        /// Files and directories of the workstation to copy to the instance beforehand, each with its
        /// path on the instance. If that is a directory, they go into it.
        pub uploads: BTreeMap<String, String>,
    }
}

impl Config {
    /// The directory that arrives as `data`. A command in a cluster gets only one that is named.
    fn data_directory(&self, cx: &Context) -> Option<PathBuf> {
        let is_wanted =
            self.command.is_none() || self.data_path.is_some() || cx.identity.cluster.is_none();
        paths::data(cx, self.data_path.as_deref()).filter(|_| is_wanted)
    }
}

/// Arguments of a script.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(untagged, expecting = "expected a text or a list of texts")]
pub(crate) enum Arguments {
    /// Words, each as it is.
    Words(Vec<Text>),
    /// A text for the instance's shell.
    Line(Text),
}

impl Default for Arguments {
    fn default() -> Self {
        Self::Words(Vec::new())
    }
}

impl Arguments {
    fn line(&self, shell: banquet_sdk::Shell) -> String {
        match self {
            Self::Words(words) => shell.join(words.iter().map(|word| &*word.0)),
            Self::Line(line) => line.0.clone(),
        }
    }
}

/// Runs the user's script on the instance.
#[derive(Clone, Copy, Debug, Default)]
pub struct Shell;

#[async_trait]
impl Provisioner for Shell {
    fn info(&self) -> PluginInfo {
        PluginInfo::of::<Config>("shell", "a script or command of your own")
            .paths(Base::paths())
            .alternatives(const { &[Alternative::exclusive("command", "script")] })
    }

    fn check(&self, cx: &Context) -> Result<()> {
        let config: Config = cx.config()?;
        // Beside a command, a missing directory is only reported, as in Test Kitchen.
        if config.command.is_some() {
            return Ok(());
        }
        paths::script(cx, config.script.as_deref())?;
        match &config.data_path {
            Some(configured) => tool::required(cx, "data_path", configured).map(drop),
            None => Ok(()),
        }
    }

    fn warnings(&self, cx: &Context) -> Vec<Error> {
        let config = cx.config::<Config>().ok();
        let is_unused =
            |it: &Config| it.command.is_some() && !it.arguments.line(cx.shell()).is_empty();
        let warning = |_| {
            Error::config("/arguments", "`arguments` has no effect beside `command`")
                .hint("Write them into the command.")
        };
        Vec::from_iter(config.filter(is_unused).map(warning))
    }

    /// A script may declare its changes; whether it does is known only once it has run.
    fn reports_changes(&self, _cx: &Context) -> Result<()> {
        Ok(())
    }

    fn inputs(&self, cx: &Context) -> Result<Option<Vec<PathBuf>>> {
        let config: Config = cx.config()?;
        if config.command.is_some() {
            return Ok(Some(Vec::from_iter(config.data_directory(cx))));
        }
        let script = (config.script.as_ref())
            .map(|it| cx.root.join(it))
            .or(paths::script(cx, None)?);
        Ok(Some(
            script
                .into_iter()
                .chain(config.data_directory(cx))
                .collect(),
        ))
    }

    async fn converge(
        &self,
        cx: &Context,
        connection: &dyn Connection,
        _state: &mut State,
    ) -> Result<Converged> {
        let config: Config = cx.config()?;
        let base = Base::of(cx, "kitchen")?;
        let mut guest = Guest::new(cx, connection, &base);
        let variables = tool::text_variables(&config.environment);
        guest.environment.extend(variables);
        let root = guest.root().to_owned();
        let code = Code {
            shell: cx.shell(),
            changes: format!("{root}/changes-{}", cx.identity.instance),
            sudo: Sudo::of(config.sudo, config.sudo_command.as_deref()),
            root,
        };
        let run = Run {
            environment: &guest.environment,
            code,
            cx,
            config,
            connection,
        };
        guest.uploads().await?;
        let ended = match run.prepare().await? {
            Some(work) => run.run(&work).await,
            None => {
                cx.note("no script and no command: nothing is run").await;
                Ok(Converged::default())
            }
        };
        guest.downloads().await;
        ended
    }
}

struct Run<'a> {
    cx: &'a Context,
    config: Config,
    connection: &'a dyn Connection,
    environment: &'a Environment,
    code: Code,
}

impl Run<'_> {
    fn exec(&self, code: String) -> Exec {
        let prefix = self.config.command_prefix.as_deref();
        login::exec(self.cx, tool::prefixed(self.code.shell, prefix, code))
            .env(self.environment)
            .var("KITCHEN_CHANGES", &self.code.changes)
    }

    /// Puts everything on the instance; the code to run, if there is any.
    async fn prepare(&self) -> Result<Option<Work<'_>>> {
        let script = match self.config.command {
            Some(_) => None,
            None => paths::script(self.cx, self.config.script.as_deref())?,
        };
        let data = self.data().await?;
        let clean = data.is_none();
        let followed = self.followed(data.as_deref().unwrap_or_default())?;
        let mut paths = match &followed {
            Some(stage) => stage.entries()?,
            None => data.unwrap_or_default(),
        };
        let data_count = paths.len();
        paths.extend(script.clone());
        let files = CleanFiles::new(self.cx, &paths, script.as_deref())?;
        let files = files.paths();
        let (data, program) = files.split_at(data_count);
        if !clean {
            self.clean().await?;
            let remote = format!("{}/data", self.code.root);
            self.connection.upload(data, &remote).await?;
        }
        let Some(script) = script else {
            return Ok(self.config.command.as_deref().map(Work::Command));
        };
        self.connection.upload(program, &self.code.root).await?;
        Ok(Some(Work::Script {
            name: file_name(&script),
            arguments: self.config.arguments.line(self.code.shell),
            clean,
        }))
    }

    /// Old data must be away before new data comes.
    async fn clean(&self) -> Result<()> {
        let code = self.code.clean();
        let output = &*self.cx.output;
        let cleaned = self.connection.exec(&self.exec(code), output).await?;
        if cleaned.success() {
            return Ok(());
        }
        Err(self.failed(cleaned, &format!("prepare {}", self.code.root)))
    }

    /// What is to arrive as data; a directory that is configured and not there is only reported, as in
    /// Test Kitchen.
    async fn data(&self) -> Result<Option<Vec<PathBuf>>> {
        let Some(path) = self.config.data_directory(self.cx) else {
            self.warn_of_data_that_stays().await;
            return Ok(None);
        };
        if !path.is_dir() {
            let text = format!("data_path {} is no directory: no data", path.display());
            self.cx.note(text).await;
            return Ok(None);
        }
        paths::entries(&path).map(Some)
    }

    async fn warn_of_data_that_stays(&self) {
        let remote = format!("{}/data", self.code.root);
        let is_used = self
            .config
            .command
            .as_ref()
            .is_some_and(|command| command.contains(&remote));
        if is_used && let Some(local) = paths::data(self.cx, None) {
            let local = local
                .strip_prefix(&self.cx.root)
                .unwrap_or(&local)
                .display();
            self.cx.note(format!("warning: for a `command`, nothing is copied to {remote}. Give the provisioner `data_path: {local}`.")).await;
        }
    }

    /// A copy of the data in which links are what they lead to, if one leads out of the data.
    fn followed(&self, data: &[PathBuf]) -> Result<Option<Stage>> {
        let Some(root) = data.first().and_then(|first| first.parent()) else {
            return Ok(None);
        };
        if !paths::leads_out(root, &root.canonicalize()?)? {
            return Ok(None);
        }
        let stage = Stage::new(&self.cx.kitchen_dir)?;
        for path in data {
            stage.copy(path, path.file_name().unwrap_or_default(), &|_| true)?;
        }
        Ok(Some(stage))
    }

    /// Runs the code.
    async fn run(&self, work: &Work<'_>) -> Result<Converged> {
        // No script prints this by chance.
        let mark = format!(
            "kitchen-changes-{}-{}",
            self.cx.identity.run, self.cx.identity.instance
        );
        let code = match work {
            Work::Command(command) => {
                let command = Host::instance(self.cx).prepare(command)?;
                let command = stop_on_error(&command, self.code.shell, &self.cx.environment);
                self.code.run(&Work::Command(&command), &mark)
            }
            script => self.code.run(script, &mark),
        };
        let exec = self.exec(code);
        let sieve = Sieve::new(&mark, &*self.cx.output);
        let status = self.connection.exec(&exec, &sieve).await?;
        if matches!(work, Work::Script { .. })
            && login::applies(self.cx)
            && let Ok(Some(script)) = paths::script(self.cx, self.config.script.as_deref())
        {
            directory::warn(self.cx, self.connection, &self.code.root, &script, status).await;
        }
        match sieve.changes() {
            changes if status.success() => Ok(Converged { changes }),
            Changes::Changed(changes) => Err(self.explained(status).await.with_changes(&changes)),
            _ => Err(self.explained(status).await),
        }
    }

    /// What is run, for people.
    fn name(&self) -> &str {
        match (&self.config.command, &self.config.script) {
            (Some(command), _) => command.lines().next().unwrap_or_default(),
            (None, Some(script)) => script,
            (None, None) => paths::default_script(self.cx),
        }
    }

    /// Why the user's code failed, where the first line of a file says it.
    async fn explained(&self, status: ExitStatus) -> Error {
        if self.code.shell == banquet_sdk::Shell::PowerShell {
            return exit_error(self.name(), status.0, "");
        }
        let command = match &self.config.command {
            Some(command) => command.clone(),
            None => {
                let script = paths::script(self.cx, self.config.script.as_deref());
                let Some(script) = script.ok().flatten() else {
                    return self.failed(status, self.name());
                };
                format!("{}/{}", self.code.root, file_name(&script))
            }
        };
        let why = first_line::on_machine(self.cx.shell(), &command, self.connection, status).await;
        if why.is_empty() {
            self.failed(status, self.name())
        } else {
            exit_error(self.name(), status.0, "").with_hints(why)
        }
    }

    fn failed(&self, status: ExitStatus, what: &str) -> Error {
        let error = exit_error(what, status.0, "");
        let tried_sudo = !matches!(self.code.sudo, Sudo::No) && self.config.command.is_none();
        match status.0 {
            127 if tried_sudo => error
                .hint("Exit code 127: a command was not found. If it was sudo, set `sudo: false`."),
            126 => error.hint(format!(
                "Exit code 126: it cannot be executed; is {} mounted noexec?",
                self.code.root
            )),
            _ => error,
        }
    }
}
