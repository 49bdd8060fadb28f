//! Verifier `serverspec`: RSpec on the instance, or on the workstation over SSH; each example is a
//! case. A `config` becomes a command line, the `report` that it writes becomes cases.

mod config;
mod local;
mod remote;
mod report;

use banquet_sdk::{
    Alternative, Connection, Context, Finding, LocalPath, PluginInfo, Result, State, TestCase,
    Tests, Verifier, async_trait, wording,
};
use banquet_sdk_tools::on_machine::{Bench, ROOT, base};
use banquet_sdk_tools::tool::{self, Base};

pub use config::Config;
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

#[async_trait]
impl Verifier for Serverspec {
    fn info(&self) -> PluginInfo {
        let summary = "Serverspec on the instance, or from the workstation";
        PluginInfo::of::<Config>("serverspec", summary)
            .with::<Base>()
            .paths(Base::paths())
            .default_of("root_path", ROOT)
            .alternatives(
                const {
                    &[
                        Alternative::overriding("custom_serverspec_command", "serverspec_command"),
                        Alternative::overriding("custom_serverspec_command", "patterns"),
                        Alternative::overriding("serverspec_command", "patterns"),
                        Alternative::overriding("default_pattern", "patterns"),
                    ]
                },
            )
            .paths([LocalPath::file("/gemfile").when("/remote_exec", true, true)])
            .paths(COMMANDS.map(|at| LocalPath::command(at).when("/remote_exec", false, true)))
    }

    fn tests(&self, cx: &Context) -> Result<Tests> {
        let config = Config::of(cx)?;
        if config.custom().is_none() && config.own_tests() {
            config::own(cx.tests().join(self.directory))
        } else {
            Ok(Tests::Settings)
        }
    }

    fn check(&self, cx: &Context) -> Result<()> {
        base(cx)?;
        if Config::of(cx)?.remote_exec {
            cx.needs_posix("verifier serverspec with `remote_exec: true`")?;
        }
        Ok(())
    }

    fn check_workstation(&self, cx: &Context) -> Result<()> {
        let config = Config::of(cx)?;
        let may_install = config.custom_install_command.is_some()
            || config.additional_install_command.is_some()
            || config.additional_serverspec_command.is_some();
        if config.remote_exec || config.custom().is_some() || may_install {
            return Ok(());
        }
        match self.tests(cx)? {
            Tests::Directory { files, .. } if files.is_empty() => Ok(()),
            _ => tool::needs(&config.rspec(), INSTALL).map(drop),
        }
    }

    fn inputs(&self, cx: &Context) -> Result<Option<Vec<std::path::PathBuf>>> {
        Ok(Some(vec![
            cx.test_dir.clone(),
            cx.root.join("spec"),
            cx.root.join(".rspec"),
        ]))
    }

    async fn setup(
        &self,
        cx: &Context,
        connection: &dyn Connection,
        _state: &mut State,
    ) -> Result<()> {
        let (config, base) = (Config::of(cx)?, base(cx)?);
        if config.remote_exec {
            remote::install(cx, connection, &base, &config).await
        } else {
            local::install(cx, &config).await
        }
    }

    async fn verify(
        &self,
        cx: &Context,
        connection: &dyn Connection,
        state: &mut State,
    ) -> Result<Vec<TestCase>> {
        let (config, base) = (Config::of(cx)?, base(cx)?);
        if !config.sleep.0.is_zero() {
            cx.note(format!("waiting for {}", wording::time(config.sleep.0)))
                .await;
            tokio::time::sleep(config.sleep.0).await;
        }
        let directory = cx.tests().join(self.directory);
        if let Tests::Directory { files, .. } = self.tests(cx)?
            && files.is_empty()
        {
            cx.note(format!("no tests (*_spec.rb) in {}", directory.display()))
                .await;
            return Ok(Vec::new());
        }
        if config.remote_exec {
            remote::run(cx, connection, &base, &config, &directory).await
        } else {
            local::run(cx, &config, &directory, state).await
        }
    }

    async fn doctor(&self, cx: &Context) -> Result<Vec<Finding>> {
        let config = Config::of(cx)?;
        if config.remote_exec || config.custom().is_some() {
            return Ok(Vec::new());
        }
        Ok(tool::doctor(&config.rspec(), INSTALL))
    }

    async fn examine(&self, cx: &Context, connection: &dyn Connection) -> Result<Vec<Finding>> {
        let (config, base) = (Config::of(cx)?, base(cx)?);
        if !config.remote_exec || config.custom().is_some() {
            return Ok(Vec::new());
        }
        Bench::new(cx, connection, &base, &config.env_vars)
            .doctor(&config.rspec(), INSTALL)
            .await
    }
}
