//! Verifier `serverspec`: RSpec on the instance, or on the workstation over SSH; each example is a
//! case. A `config` becomes a command line, the `report` that it writes becomes cases.

mod awspec;
mod config;
mod local;
mod remote;
mod report;

use std::path::PathBuf;

use banquet_sdk::{
    Alternative, Context, Finding, LocalPath, Placement, PluginInfo, Result, State, TestCase,
    Tests, async_trait,
};
use banquet_sdk_tools::impl_verifier;
use banquet_sdk_tools::skeleton::{ToolVerifier, Verification, verifier_info};
use banquet_sdk_tools::tool::on_machine::base;
use banquet_sdk_tools::tool::{self, Base, busser};

pub use awspec::Awspec;
use config::Config;
use config::INSTALL;

#[derive(Clone, Copy, Debug)]
pub struct Serverspec {
    /// Name of the directory with a suite's tests.
    directory: &'static str,
}

impl Serverspec {
    /// One whose suites have their tests in directories of this name.
    pub fn of(directory: &'static str) -> Self {
        Self { directory }
    }
}

impl Default for Serverspec {
    fn default() -> Self {
        Self::of("serverspec")
    }
}

/// Commands of the user's, which run where RSpec does.
const COMMANDS: [&str; 5] = [
    "/custom_serverspec_command",
    "/serverspec_command",
    "/additional_serverspec_command",
    "/custom_install_command",
    "/additional_install_command",
];

const ALTERNATIVES: &[Alternative] = &[
    Alternative::overriding("custom_serverspec_command", "serverspec_command"),
    Alternative::overriding("custom_serverspec_command", "patterns"),
    Alternative::overriding("serverspec_command", "patterns"),
    Alternative::overriding("default_pattern", "patterns"),
];

impl_verifier!(Serverspec);

#[async_trait]
impl ToolVerifier for Serverspec {
    type Config = Config;

    fn describe(&self) -> PluginInfo {
        let summary = "Serverspec on the instance, or from the workstation";
        verifier_info::<Config>("serverspec", summary)
            .placement(|it| Placement::LocalTool.unless_remote(it.values.get("remote_exec"), true))
            .alternatives(ALTERNATIVES)
            .paths([LocalPath::file("/gemfile").when("/remote_exec", true, true)])
            .paths(COMMANDS.map(|at| LocalPath::command(at).when("/remote_exec", false, true)))
    }

    fn settings(&self, cx: &Context) -> Result<(Config, Base)> {
        Ok((Config::of(cx)?, base(cx)?))
    }

    fn find_tests(&self, cx: &Context) -> Result<Tests> {
        let config = Config::of(cx)?;
        if config.custom().is_some() || !config.own_tests() {
            Ok(Tests::Settings)
        } else if config.remote_exec && busser::sends_files(cx) {
            busser::find_tests(cx, self.directory, "*_spec.rb", |path| {
                path.ends_with("_spec.rb")
            })
        } else {
            config::own(cx.tests().join(self.directory))
        }
    }

    fn check_settings(&self, cx: &Context) -> Result<()> {
        base(cx)?;
        if Config::of(cx)?.remote_exec {
            cx.needs_posix("verifier serverspec with `remote_exec: true`")?;
        }
        Ok(())
    }

    fn check_programs(&self, cx: &Context) -> Result<()> {
        let config = Config::of(cx)?;
        let may_install = config.custom_install_command.is_some()
            || config.additional_install_command.is_some()
            || config.additional_serverspec_command.is_some();
        if config.remote_exec || config.custom().is_some() || may_install {
            return Ok(());
        }
        match self.find_tests(cx)? {
            Tests::Directory { files, .. } if files.is_empty() => Ok(()),
            _ => tool::needs(&config.rspec(), INSTALL).map(drop),
        }
    }

    async fn workstation_findings(&self, cx: &Context) -> Result<Vec<Finding>> {
        let config = Config::of(cx)?;
        if config.remote_exec || config.custom().is_some() {
            return Ok(Vec::new());
        }
        Ok(tool::doctor(&config.rspec(), INSTALL))
    }

    fn input_paths(&self, cx: &Context) -> Vec<PathBuf> {
        let (spec, options) = (cx.root.join("spec"), cx.root.join(".rspec"));
        vec![cx.test_dir.clone(), spec, options]
    }

    async fn install(&self, run: &Verification<'_, Config>) -> Result<()> {
        let config = run.config;
        let commands = config.custom_install_command.iter();
        for command in commands.chain(&config.additional_install_command) {
            if config.remote_exec {
                run.bench.install(command).await?;
            } else {
                local::shell(run.cx, command).await?;
            }
        }
        match &config.gemfile {
            Some(gemfile) if config.remote_exec => remote::install_gems(run, gemfile).await,
            _ => Ok(()),
        }
    }

    async fn before_tests(&self, cx: &Context, config: &Config) -> Result<()> {
        tool::pause(cx, &config.sleep).await;
        Ok(())
    }

    async fn find_tool(&self, run: &Verification<'_, Config>) -> Result<()> {
        if !run.config.remote_exec || run.config.custom().is_some() {
            return Ok(());
        }
        run.bench.needs(&run.config.rspec(), INSTALL).await
    }

    async fn run(&self, run: Verification<'_, Config>, state: &State) -> Result<Vec<TestCase>> {
        let directory = run.cx.tests().join(self.directory);
        if run.config.remote_exec {
            remote::run(run, &directory).await
        } else {
            local::run(run.cx, run.config, &directory, state).await
        }
    }
}
