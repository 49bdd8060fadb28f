//! Verifier `testinfra`: pytest with pytest-testinfra, on the workstation against the machines, or
//! on the instance; each test is a case. `hosts` says where the machines are.

mod config;
mod hosts;
mod local;
mod remote;
mod report;

use banquet_sdk::{
    Context, Error, Finding, LocalPath, Placement, PluginInfo, Result, State, TestCase, Tests,
    async_trait,
};
use banquet_sdk_tools::skeleton::{ToolVerifier, Verification, verifier_info};
use banquet_sdk_tools::{impl_verifier, tool};

use config::Config;
use config::{INSTALL, TESTINFRA};

#[derive(Clone, Copy, Debug, Default)]
pub struct Testinfra;

impl_verifier!(Testinfra);

#[async_trait]
impl ToolVerifier for Testinfra {
    type Config = Config;

    fn describe(&self) -> PluginInfo {
        let summary = "pytest with Testinfra, against the machines or on them";
        let command = |at| LocalPath::command(at).when("/remote_exec", false, false);
        verifier_info::<Config>(TESTINFRA, summary)
            .placement(|it| Placement::LocalTool.unless_remote(it.values.get("remote_exec"), false))
            .paths(["/pytest", "/install_command"].map(command))
    }

    fn find_tests(&self, cx: &Context) -> Result<Tests> {
        match cx.config::<Config>()?.tests.0[..] {
            [] => config::own(cx),
            _ => Ok(Tests::Settings),
        }
    }

    fn check_settings(&self, cx: &Context) -> Result<()> {
        if cx.config::<Config>()?.remote_exec {
            cx.needs_posix("verifier testinfra with `remote_exec: true`")?;
        }
        self.settings(cx)?.0.tests(cx).map(drop)
    }

    fn check_programs(&self, cx: &Context) -> Result<()> {
        let config: Config = cx.config()?;
        // A program with a path is checked as a path of the settings.
        let runs_from_path = !config.remote_exec && !config.program().contains('/');
        if runs_from_path && config.install_command.is_none() && !config.tests(cx)?.is_empty() {
            tool::needs(config.program(), INSTALL)?;
        }
        Ok(())
    }

    async fn workstation_findings(&self, cx: &Context) -> Result<Vec<Finding>> {
        let config: Config = cx.config()?;
        if config.remote_exec {
            return Ok(Vec::new());
        }
        local::doctor(cx, &config).await
    }

    async fn install(&self, run: &Verification<'_, Config>) -> Result<()> {
        match &run.config.install_command {
            Some(command) if run.config.remote_exec => run.bench.install(command).await,
            Some(command) => {
                let first = command.trim().lines().next().unwrap_or_default();
                tool::run_locally(run.cx, &format!("install the test tool: {first}"), command).await
            }
            None => Ok(()),
        }
    }

    async fn before_tests(&self, _: &Context, config: &Config) -> Result<()> {
        if config.remote_exec && !config.hosts.0.is_empty() {
            let message =
                "`hosts` has no effect with `remote_exec`, which tests the instance itself";
            return Err(Error::config("/hosts", message));
        }
        Ok(())
    }

    async fn find_tool(&self, run: &Verification<'_, Config>) -> Result<()> {
        if !run.config.remote_exec {
            return Ok(());
        }
        run.bench.needs(run.config.program(), INSTALL).await
    }

    async fn run(&self, run: Verification<'_, Config>, state: &State) -> Result<Vec<TestCase>> {
        let tests = run.config.tests(run.cx)?;
        if run.config.remote_exec {
            remote::run(&run, &tests).await
        } else {
            local::run(&run, state, &tests).await
        }
    }
}
