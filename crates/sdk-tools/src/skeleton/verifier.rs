//! The skeleton of a verifier that runs a test tool on the instance, or optionally on the workstation.

use std::collections::BTreeMap;
use std::path::PathBuf;

use banquet_sdk::lenient::Text;
use banquet_sdk::{
    Connection, Context, Finding, PluginInfo, Result, State, TestCase, Tests, async_trait,
};
use schemars::JsonSchema;
use serde::Deserialize;
use serde::de::DeserializeOwned;

use crate::tool::Base;
use crate::tool::on_machine::{self, Bench, ROOT};

/// The part of a verifier that is specific to its tool. Pass the type to
/// [`impl_verifier!`](crate::impl_verifier).
///
/// `verify` calls `before_tests`, `missing_tests`, `find_tool` and `run`, in that order.
#[async_trait]
pub trait ToolVerifier: Sync {
    /// The settings besides those of [`Base`].
    type Config: DeserializeOwned + Send + Sync;

    /// The name and the keys, usually from [`verifier_info`].
    fn describe(&self) -> PluginInfo;

    /// Reads the settings.
    fn settings(&self, cx: &Context) -> Result<(Self::Config, Base)> {
        Ok((cx.config()?, on_machine::base(cx)?))
    }

    /// The tests that the settings and the suite's directory provide.
    fn find_tests(&self, cx: &Context) -> Result<Tests>;

    /// Fails for settings that a run would refuse.
    fn check_settings(&self, cx: &Context) -> Result<()>;

    /// Fails if the tests need a program that the workstation lacks.
    fn check_programs(&self, _cx: &Context) -> Result<()> {
        Ok(())
    }

    /// Problems of the workstation, for `kitchen doctor`.
    async fn workstation_findings(&self, _cx: &Context) -> Result<Vec<Finding>> {
        Ok(Vec::new())
    }

    /// The files that the tests read. Tests of several suites can share helpers.
    fn input_paths(&self, cx: &Context) -> Vec<PathBuf> {
        vec![cx.test_dir.clone()]
    }

    /// Installs the tool during `setup`.
    async fn install(&self, _run: &Verification<'_, Self::Config>) -> Result<()> {
        Ok(())
    }

    /// Runs at the start of `verify`, even if there are no tests.
    async fn before_tests(&self, _cx: &Context, _config: &Self::Config) -> Result<()> {
        Ok(())
    }

    /// The note for the user if there are no tests to run.
    fn missing_tests(&self, cx: &Context, _config: &Self::Config) -> Result<Option<String>> {
        Ok(match self.find_tests(cx)? {
            Tests::Directory {
                directory,
                pattern,
                files,
            } if files.is_empty() => {
                Some(format!("no tests ({pattern}) in {}", directory.display()))
            }
            _ => None,
        })
    }

    /// Fails if the instance needs the tool and lacks it. `kitchen doctor` reports the error too.
    async fn find_tool(&self, run: &Verification<'_, Self::Config>) -> Result<()>;

    /// Sends the tests, runs them, and reads the report.
    async fn run(
        &self,
        run: Verification<'_, Self::Config>,
        state: &State,
    ) -> Result<Vec<TestCase>>;
}

/// One call of a verifier for one instance.
pub struct Verification<'a, Config> {
    /// The context of the call.
    pub cx: &'a Context,
    /// The tool's own settings.
    pub config: &'a Config,
    /// The settings that all tools share.
    pub base: &'a Base,
    /// Runs commands on the instance, with the variables of the key `env_vars`.
    pub bench: Bench<'a>,
}

impl<'a, Config> Verification<'a, Config> {
    /// Takes the result of [`ToolVerifier::settings`].
    pub fn new(
        cx: &'a Context,
        connection: &'a dyn Connection,
        (config, base): &'a (Config, Base),
    ) -> Result<Self> {
        #[derive(Deserialize)]
        struct Keys {
            #[serde(default)]
            env_vars: BTreeMap<String, Text>,
        }
        let bench = Bench::new(cx, connection, base, &cx.config::<Keys>()?.env_vars);
        Ok(Self {
            cx,
            config,
            base,
            bench,
        })
    }
}

/// Describes a verifier that has the keys of `Config` and of [`Base`].
pub fn verifier_info<Config: JsonSchema + DeserializeOwned>(
    name: &'static str,
    summary: &'static str,
) -> PluginInfo {
    let info = PluginInfo::of::<Config>(name, summary).with::<Base>();
    info.paths(Base::paths()).default_of("root_path", ROOT)
}

/// Implements [`Verifier`](banquet_sdk::Verifier) for a [`ToolVerifier`]. The orphan rule forbids a
/// blanket implementation.
#[macro_export]
macro_rules! impl_verifier {
    ($plugin:ty) => {
        const _: () = {
            use ::banquet_sdk::{Connection, Context, Finding, Result, State, TestCase};
            use $crate::skeleton::{ToolVerifier, Verification};

            #[::banquet_sdk::async_trait]
            impl ::banquet_sdk::Verifier for $plugin {
                fn info(&self) -> ::banquet_sdk::PluginInfo {
                    self.describe()
                }

                fn tests(&self, cx: &Context) -> Result<::banquet_sdk::Tests> {
                    self.find_tests(cx)
                }

                fn check(&self, cx: &Context) -> Result<()> {
                    self.check_settings(cx)
                }

                fn check_workstation(&self, cx: &Context) -> Result<()> {
                    self.check_programs(cx)
                }

                fn inputs(&self, cx: &Context) -> Result<Option<Vec<::std::path::PathBuf>>> {
                    Ok(Some(self.input_paths(cx)))
                }

                async fn setup(
                    &self,
                    cx: &Context,
                    connection: &dyn Connection,
                    _state: &mut State,
                ) -> Result<()> {
                    let settings = self.settings(cx)?;
                    let run = Verification::new(cx, connection, &settings)?;
                    self.install(&run).await
                }

                async fn verify(
                    &self,
                    cx: &Context,
                    connection: &dyn Connection,
                    state: &mut State,
                ) -> Result<Vec<TestCase>> {
                    let settings = self.settings(cx)?;
                    let run = Verification::new(cx, connection, &settings)?;
                    self.before_tests(cx, run.config).await?;
                    if let Some(note) = self.missing_tests(cx, run.config)? {
                        cx.note(note).await;
                        return Ok(Vec::new());
                    }
                    self.find_tool(&run).await?;
                    self.run(run, state).await
                }

                async fn doctor(&self, cx: &Context) -> Result<Vec<Finding>> {
                    self.workstation_findings(cx).await
                }

                async fn examine(
                    &self,
                    cx: &Context,
                    connection: &dyn Connection,
                ) -> Result<Vec<Finding>> {
                    let settings = self.settings(cx)?;
                    let run = Verification::new(cx, connection, &settings)?;
                    $crate::tool::on_machine::findings(self.find_tool(&run).await)
                }
            }
        };
    };
}
