//! Verifier `pester`: PowerShell's test framework on the instance. Each `It` is a case.

mod config;
mod report;

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use banquet_sdk::{
    Connection, Context, Error, Exec, ExitStatus, LocalPath, PluginInfo, Result, Shell, State,
    TestCase, Tests, Verifier, async_trait,
};
use banquet_sdk_tools::cases;
use banquet_sdk_tools::shell::{Commands, powershell};
use banquet_sdk_tools::tool::{self, Stage, lookup};
use banquet_system::scratch::Scratch;
use serde_json::json;

use config::{Config, WithoutEffect};

const REPORT: &str = "PesterTestResults.xml";

/// Runs `*.Tests.ps1`.
#[derive(Clone, Copy, Debug, Default)]
pub struct Pester;

#[async_trait]
impl Verifier for Pester {
    fn info(&self) -> PluginInfo {
        PluginInfo::of::<Config>("pester", "Pester, the tests of PowerShell, on the instance")
            .with::<WithoutEffect>()
            .paths([LocalPath::directory("/copy_folders/*")])
    }

    fn tests(&self, cx: &Context) -> Result<Tests> {
        lookup::tests_in(Config::of(cx)?.directory(cx), "*.Tests.ps1", |name| {
            name.to_lowercase().ends_with(".tests.ps1")
        })
    }

    fn inputs(&self, cx: &Context) -> Result<Option<Vec<PathBuf>>> {
        let tests = Config::of(cx)?.directory(cx);
        Ok(Some(vec![tests.with_file_name("helpers"), tests]))
    }

    async fn setup(
        &self,
        cx: &Context,
        connection: &dyn Connection,
        _state: &mut State,
    ) -> Result<()> {
        let run = Run::new(cx, connection)?;
        let parameters = json!({
            "root": run.root,
            "bootstrap": run.config.bootstrap,
            "repositories": run.config.register_repository,
            "pester": (!run.config.skip_pester_install).then_some(&run.config.pester_install),
            "modules": run.config.install_modules,
        });
        let code = powershell::script(
            concat!(include_str!("common.ps1"), include_str!("install.ps1")),
            &parameters,
        );
        let ended = run.powershell(code).await?.into_result("install Pester");
        ended.map_err(|error| {
            if error.exit_code == Some(127) {
                return Error::unsupported(error.message)
                    .hint("Install PowerShell (`pwsh`) on the machine.");
            }
            Error::machine(error.message).hint(
                "Without the internet, name Pester's directory in `copy_folders` and set \
                 `skip_pester_install: true`.",
            )
        })
    }

    async fn verify(
        &self,
        cx: &Context,
        connection: &dyn Connection,
        _state: &mut State,
    ) -> Result<Vec<TestCase>> {
        if self.tests(cx)?.files().is_empty() {
            return Ok(Vec::new());
        }
        let run = Run::new(cx, connection)?;
        run.send().await?;
        let parameters = json!({"root": run.root, "report": REPORT, "configuration": run.config.pester_configuration});
        let status = run
            .powershell(powershell::wrapper(
                concat!(include_str!("common.ps1"), include_str!("run.ps1")),
                &parameters,
            ))
            .await?;
        run.downloads().await;
        let arrival = Scratch::of(cx)?;
        let fetched = connection
            .download(&[&format!("{}/{REPORT}", run.root)], arrival.path())
            .await;
        fetched.map_err(|error| {
            error.while_doing(format!(
                "Pester ended with exit code {} and no report",
                status.0
            ))
        })?;
        Ok(cases::with_exit(
            report::cases(&cases::read(&arrival.path().join(REPORT))?)?,
            "Pester",
            status,
        ))
    }
}

struct Run<'a> {
    cx: &'a Context,
    connection: &'a dyn Connection,
    config: Config,
    root: String,
}

impl<'a> Run<'a> {
    fn new(cx: &'a Context, connection: &'a dyn Connection) -> Result<Self> {
        let config = Config::of(cx)?;
        let root = config
            .root_path
            .clone()
            .unwrap_or_else(|| cx.shell().temporary("verifier"));
        Ok(Self {
            cx,
            connection,
            config,
            root,
        })
    }

    async fn powershell(&self, code: String) -> Result<ExitStatus> {
        let mut exec = Exec::new(code).env(&tool::variables(self.cx, []));
        for (name, value) in &self.config.environment {
            exec.environment.insert(name, &value.0);
        }
        let (shell, program) = (self.cx.shell(), self.config.shell.as_deref());
        if shell == Shell::Posix || program.is_some() {
            let call = match shell {
                Shell::PowerShell => "& ",
                Shell::Posix if self.config.sudo => "sudo ",
                Shell::Posix => "",
            };
            let line = format!(
                "{call}{} {}",
                shell.join([program.unwrap_or("pwsh")]),
                powershell::arguments("")
            );
            exec = Exec::new(line).stdin(powershell::input(&exec)?);
        }
        self.connection.exec(&exec, &*self.cx.output).await
    }

    /// Replaces the tests and modules of an earlier run, and removes its report.
    async fn send(&self) -> Result<()> {
        let (stage, tests) = (
            Stage::new(&self.cx.kitchen_dir)?,
            self.config.directory(self.cx),
        );
        let visible = |path: &Path| path.file_name().is_some_and(lookup::is_visible);
        stage.copy(&tests, "suites", &visible)?;
        let helpers = tests.with_file_name("helpers");
        if helpers.is_dir() {
            stage.copy(&helpers, "", &visible)?;
        }
        for folder in &self.config.copy_folders.0 {
            let folder = banquet_system::os::real_path(&self.cx.root.join(folder))?;
            stage.copy(
                &folder,
                Path::new("modules").join(folder.file_name().unwrap_or_default()),
                &visible,
            )?;
        }
        let old = ["suites", "modules", REPORT].map(|name| format!("{}/{name}", self.root));
        let clean = powershell::script(
            "foreach ($path in $kitchen.old) { Remove-KitchenPath $path }",
            &json!({"old": old}),
        );
        self.powershell(clean)
            .await?
            .into_result("remove the old tests")?;
        let entries = stage.entries()?;
        self.connection
            .upload(
                &Vec::from_iter(entries.iter().map(PathBuf::as_path)),
                &self.root,
            )
            .await
    }

    /// A download that fails is reported, and fails nothing.
    async fn downloads(&self) {
        let usual = BTreeMap::from([(REPORT.into(), "testresults/".into())]);
        for (remote, local) in self.config.downloads.as_ref().unwrap_or(&usual) {
            let is_absolute = remote.starts_with(['/', '\\']) || remote.contains(':');
            let remote = if is_absolute {
                remote.clone()
            } else {
                format!("{}/{remote}", self.root)
            };
            let local = local.replace("%{instance_name}", &self.cx.identity.instance);
            if let Err(error) = tool::download(self.cx, self.connection, (&remote, &local)).await {
                self.cx.note(error.message).await;
            }
        }
    }
}
