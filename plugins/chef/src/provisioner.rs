//! One converge with Chef or Cinc.

use std::path::Path;

use banquet_macros::async_trait;
use banquet_sdk::lenient::List;
use banquet_sdk::{
    Changes, Connection, Context, Converged, Error, ExitStatus, Finding, PluginInfo, Provisioner,
    Result, Retry, Shell, State,
};
use banquet_sdk_tools::tool::{Guest, Watch, tool_exit_error};

use crate::changes::{self, Seen};
use crate::cookbooks::Source;
use crate::flavour::{ALL, Flavour, Kind};
use crate::sandbox::{self, INSTALL, Plan};
use crate::settings::Settings;
use crate::{code, command_line, config_rb, install, licence, node_file, nodes, program, warnings};

/// A provisioner for Chef or Cinc, under one of its names.
#[derive(Clone, Copy, Debug)]
pub struct Chef(Flavour);

impl Chef {
    /// All of them.
    pub fn all() -> impl Iterator<Item = Self> {
        ALL.into_iter().map(Self)
    }

    /// The error about the program that resolves the cookbooks, if that is missing.
    fn missing_tool(&self, cx: &Context) -> Result<Option<Error>> {
        let (flavour, settings) = self.0.resolve(cx)?;
        let tool = Source::of(cx, &settings, &flavour)?.tool(flavour.is_cinc(&settings));
        Ok(tool.and_then(|(tool, what)| tool.find(&what).err()))
    }
}

#[async_trait]
impl Provisioner for Chef {
    fn info(&self) -> PluginInfo {
        self.0.info()
    }

    fn check(&self, cx: &Context) -> Result<()> {
        let settings = Settings::of(cx)?;
        Source::of(cx, &settings, &self.0).map(drop)
    }

    fn warnings(&self, cx: &Context) -> Vec<Error> {
        // `resolve` drops settings that deserve a warning.
        match (self.0.resolve(cx), Settings::of(cx)) {
            (Ok((flavour, _)), Ok(settings)) => warnings::collect(cx, &settings, &flavour),
            _ => Vec::new(),
        }
    }

    fn check_workstation(&self, cx: &Context) -> Result<()> {
        self.missing_tool(cx)?.map_or(Ok(()), Err)
    }

    fn reports_changes(&self, _cx: &Context) -> Result<()> {
        match self.0.kind {
            Kind::Apply => Err(Error::config(
                "/name",
                "chef-apply does not report what it changed",
            )
            .hint("Put the recipe into a cookbook and use the provisioner chef_infra.")),
            _ => Ok(()),
        }
    }

    /// Chef's exit codes for a reboot and for its own upgrade ask for another converge
    /// (provisioner/chef_base.rb).
    fn retry(&self, cx: &Context) -> Result<Retry> {
        let section = cx.section.written();
        let mut retry: Retry = section.parse()?;
        if !section.values.contains_key("retry_on_exit_code") {
            retry.retry_on_exit_code = List(vec![35, 213]);
        }
        Ok(retry)
    }

    /// The project is often a cookbook itself.
    fn inputs(&self, cx: &Context) -> Result<Option<Vec<std::path::PathBuf>>> {
        let mut inputs = vec![cx.root.clone()];
        inputs.extend(Source::of(cx, &Settings::of(cx)?, &self.0)?.neighbours());
        Ok(Some(inputs))
    }

    async fn introduce(&self, cx: &Context, state: &mut State) -> Result<()> {
        nodes::introduce(cx, &self.0, state)
    }

    async fn converge(
        &self,
        cx: &Context,
        connection: &dyn Connection,
        state: &mut State,
    ) -> Result<Converged> {
        let base = self.0.base(cx)?;
        let mut guest = Guest::new(cx, connection, &base);
        let (flavour, settings) = self.0.resolve(cx)?;
        guest.environment.insert("IS_KITCHEN", "true");
        guest
            .environment
            .extend(licence::variables(&settings, &flavour));
        if flavour.writes_node_file() {
            node_file::write(&guest, &settings, state).await?;
        }
        let plan = Plan {
            settings,
            flavour,
            root: &base.root_path,
            nodes: &nodes::of_peers(cx)?,
            cx,
        };
        guest.uploads().await?;
        let run = Run { guest, plan };
        run.prepare().await?;
        let ended = run.converge().await;
        if ended.is_ok() {
            run.report(connection, state).await;
        }
        run.guest.downloads().await;
        Ok(Converged { changes: ended? })
    }

    async fn doctor(&self, cx: &Context) -> Result<Vec<Finding>> {
        Ok(Vec::from_iter(self.missing_tool(cx)?.map(Finding::from)))
    }
}

/// One converge on its way.
struct Run<'a> {
    guest: Guest<'a>,
    plan: Plan<'a>,
}

impl Run<'_> {
    /// Puts on the instance what the client reads, and the client itself.
    async fn prepare(&self) -> Result<()> {
        let (cx, root) = (self.plan.cx, self.plan.root);
        let stage = self.plan.build().await?;
        let entries = sandbox::entries(&stage)?;
        let paths: Vec<&Path> = entries.iter().map(std::path::PathBuf::as_path).collect();
        let what = format!("prepare {root}");
        let forgets_node = self.plan.flavour.kind == Kind::Dokken
            && self.plan.settings.clean_dokken_sandbox != Some(false);
        if let Some(code) = code::before_upload(cx.shell(), root, forgets_node) {
            self.guest.must(&what, &code).await?;
        }
        self.guest.connection.upload(&paths, root).await?;
        let prune = code::prune(cx.shell(), root, &nodes::of_the_dead(cx)?);
        self.guest.must(&what, &prune).await?;
        let installation = match cx.shell() {
            Shell::Posix => stage
                .path()
                .join(INSTALL)
                .exists()
                .then(|| code::install(root)),
            Shell::PowerShell => install::on_windows(&self.plan.settings, &self.plan.flavour, root),
        };
        if let Some(code) = installation {
            let product = self.plan.flavour.product(&self.plan.settings);
            let what = format!("install {product}");
            let hint = install::licence_hint(&self.plan.settings, &self.plan.flavour);
            let installed = self.guest.must(&what, &code).await;
            installed.map_err(|error| error.with_hints(Vec::from_iter(hint)))?;
        }
        Ok(())
    }

    /// Converges as often as it is wanted; what all of that changed.
    async fn converge(&self) -> Result<Changes> {
        let Plan {
            settings,
            flavour,
            root,
            ..
        } = &self.plan;
        let (_, key) = flavour.program(settings);
        let words = program::locate(&self.guest, settings, flavour).await?;
        let commands = command_line::build(flavour, settings, &words, root);
        let program = words.into_iter().next().unwrap_or_default();
        let node = self.node_file();
        let code = code::converge(settings.shell, &program, &commands, node.as_deref());
        let (mut all, mut last) = (Changes::Unchanged, Changes::Unchanged);
        for _ in 0..settings.converges()? {
            let watch: Watch<'_, Seen> = Watch::new(&*self.plan.cx.output, Seen::read);
            let status = self.guest.run(&code, &watch).await?;
            if !status.success() {
                return Err(failed(&program, key, status));
            }
            let seen = watch.seen();
            if let Some(line) = seen.failure {
                return Err(Error::action(format!(
                    "{program}: exit code 0, but it printed: {line}"
                )));
            }
            last = seen.changes();
            all = changes::sum(all, last.clone());
        }
        if settings.enforce_idempotency {
            idempotent(&last)?;
        }
        Ok(all)
    }

    /// The file of the instance in which the client leaves its node.
    fn node_file(&self) -> Option<String> {
        let (_, own) = self.plan.flavour.config_file(&self.plan.settings)?;
        let node = config_rb::node_name(own, &self.plan.cx.identity.instance);
        Some(format!("{}/nodes/{node}.json", self.plan.root))
    }

    /// Keeps the node for the other members. Where there is none they go on with what they had.
    async fn report(&self, connection: &dyn Connection, state: &mut State) {
        let cx = self.plan.cx;
        let Some(remote) = self.node_file() else {
            return;
        };
        if let Err(error) = nodes::report(cx, connection, state, &remote).await {
            let text = format!("the other members do not hear of this converge: {error}");
            cx.note(text).await;
        }
    }
}

fn failed(program: &str, key: &str, status: ExitStatus) -> Error {
    let error = tool_exit_error(program, status.0, "");
    match status.0 {
        127 => error.hint(format!(
            "Exit code 127: a program was not found. `product_name` and `install_strategy` say what \
             is installed, `{key}` where it is."
        )),
        licence::NOT_ACCEPTED => error.hint(licence::HOW_TO_ACCEPT),
        _ => error,
    }
}

/// An error unless the last converge changed nothing (chef-client-fail-if-update-handler.rb).
fn idempotent(last: &Changes) -> Result<()> {
    match last {
        Changes::Unchanged => Ok(()),
        Changes::Changed(changes) => Err(Error::action(format!(
            "the last converge was to change nothing (`enforce_idempotency`), and it changed: {}",
            changes.join("; ")
        ))),
        Changes::Unknown => Err(Error::action(
            "whether the last converge changed nothing (`enforce_idempotency`) is not known",
        )
        .hint(
            "The client must print its count of updated resources: use the formatter doc or min.",
        )),
    }
}
