//! Verifier `testinfra`: pytest with pytest-testinfra, on the workstation against the machines, or
//! on the instance; each test is a case. `hosts` says where the machines are.

mod config;
mod hosts;
mod local;
mod remote;
mod report;

use banquet_sdk::{
    Connection, Context, Error, Finding, LocalPath, PluginInfo, Result, State, TestCase, Tests,
    Verifier, async_trait,
};
use banquet_sdk_tools::on_machine::{Bench, ROOT, base};
use banquet_sdk_tools::tool::{self, Base};

pub use config::Config;
use config::{INSTALL, TESTINFRA};

#[derive(Clone, Copy, Debug, Default)]
pub struct Testinfra;

#[async_trait]
impl Verifier for Testinfra {
    fn info(&self) -> PluginInfo {
        PluginInfo::of::<Config>(
            TESTINFRA,
            "pytest with Testinfra, against the machines or on them",
        )
        .with::<Base>()
        .paths(Base::paths())
        .default_of("root_path", ROOT)
        .paths(
            ["/pytest", "/install_command"]
                .map(|at| LocalPath::command(at).when("/remote_exec", false, false)),
        )
    }

    fn tests(&self, cx: &Context) -> Result<Tests> {
        match cx.config::<Config>()?.tests.0[..] {
            [] => config::own(cx),
            _ => Ok(Tests::Settings),
        }
    }

    fn check(&self, cx: &Context) -> Result<()> {
        if cx.config::<Config>()?.remote_exec {
            cx.needs_posix("verifier testinfra with `remote_exec: true`")?;
        }
        base(cx)?;
        cx.config::<Config>()?.tests(cx).map(|_| ())
    }

    fn check_workstation(&self, cx: &Context) -> Result<()> {
        let config: Config = cx.config()?;
        // A program with a path is checked as a path of the settings.
        let runs_from_path = !config.remote_exec && !config.program().contains('/');
        if runs_from_path && config.install_command.is_none() && !config.tests(cx)?.is_empty() {
            tool::needs(config.program(), INSTALL)?;
        }
        Ok(())
    }

    /// Tests of several suites can share helpers.
    fn inputs(&self, cx: &Context) -> Result<Option<Vec<std::path::PathBuf>>> {
        Ok(Some(vec![cx.test_dir.clone()]))
    }

    async fn setup(
        &self,
        cx: &Context,
        connection: &dyn Connection,
        _state: &mut State,
    ) -> Result<()> {
        let (config, base) = (cx.config::<Config>()?, base(cx)?);
        match (&config.install_command, config.remote_exec) {
            (Some(command), true) => {
                Bench::new(cx, connection, &base, &config.env_vars)
                    .install(command)
                    .await
            }
            (Some(command), false) => local::install(cx, command).await,
            (None, _) => Ok(()),
        }
    }

    async fn verify(
        &self,
        cx: &Context,
        connection: &dyn Connection,
        state: &mut State,
    ) -> Result<Vec<TestCase>> {
        let (config, base) = (cx.config::<Config>()?, base(cx)?);
        if config.remote_exec && !config.hosts.0.is_empty() {
            let message =
                "`hosts` has no effect with `remote_exec`, which tests the instance itself";
            return Err(Error::config("/hosts", message));
        }
        let tests = config.tests(cx)?;
        if tests.is_empty() {
            let place = cx.tests().join(TESTINFRA);
            cx.note(format!("no tests (test_*.py) in {}", place.display()))
                .await;
            return Ok(Vec::new());
        }
        if config.remote_exec {
            remote::run(cx, connection, &base, &config, &tests).await
        } else {
            local::run(cx, state, &base, &config, &tests).await
        }
    }

    async fn doctor(&self, cx: &Context) -> Result<Vec<Finding>> {
        let config: Config = cx.config()?;
        if config.remote_exec {
            Ok(Vec::new())
        } else {
            local::doctor(cx, &config).await
        }
    }

    async fn examine(&self, cx: &Context, connection: &dyn Connection) -> Result<Vec<Finding>> {
        let (config, base) = (cx.config::<Config>()?, base(cx)?);
        if config.remote_exec {
            let bench = Bench::new(cx, connection, &base, &config.env_vars);
            bench.doctor(config.program(), INSTALL).await
        } else {
            Ok(Vec::new())
        }
    }
}
