//! The skeleton of a provisioner that runs a configuration tool.
//!
//! A converge copies `uploads`, performs the tool's [`Steps`], and fetches `downloads`.

use banquet_sdk::{Changes, Context, Error, Finding, PluginInfo, Result, async_trait};
use serde::de::DeserializeOwned;
use serde_json::{Map, Value, json};

use crate::shell::script::CLEAN_DOWNLOAD;
use crate::tool::{Guest, PACKAGES};

/// The part of a provisioner that is specific to its tool. Pass the type to
/// [`impl_provisioner!`](crate::impl_provisioner).
#[async_trait]
pub trait ToolProvisioner: Sync {
    /// The settings besides those of [`Base`](crate::tool::Base).
    type Config: DeserializeOwned + Send + Sync;

    /// The name and the keys.
    fn describe(&self) -> PluginInfo;

    /// Fails for settings that a converge would refuse.
    fn check_settings(&self, cx: &Context, config: &Self::Config) -> Result<()>;

    /// Warnings about settings that have no effect, or an unexpected one.
    fn ignored_settings(&self, cx: &Context, config: &Self::Config) -> Vec<Error>;

    /// Fails if the settings keep the tool from reporting its changes.
    fn check_change_report(&self, _cx: &Context) -> Result<()> {
        Ok(())
    }

    /// The programs that a converge runs on the workstation, each with advice on installing it.
    fn programs(&self, cx: &Context, config: &Self::Config) -> Result<Vec<(String, String)>>;

    /// Problems for `kitchen doctor` other than missing [`programs`](Self::programs).
    fn other_findings(&self, _cx: &Context, _config: &Self::Config) -> Vec<Finding> {
        Vec::new()
    }

    /// Runs before anything reaches the instance.
    async fn before_converge(&self, _cx: &Context, _config: &Self::Config) {}

    /// Converges, usually with [`run_steps`].
    async fn apply(&self, guest: Guest<'_>, config: &Self::Config) -> Result<Changes>;
}

/// The steps of a converge on the instance. The implementing type holds the staged files.
#[async_trait]
pub trait Steps<Config>: Sized + Send + Sync {
    /// Whether the installation needs staged files, and so follows the upload.
    const INSTALLS_FROM_STAGE: bool = false;

    /// Collects the files on the workstation, and sets the tool's variables in `guest`.
    async fn stage(guest: &mut Guest<'_>, config: &Config) -> Result<Self>;

    /// Installs the tool if it is missing, usually with [`install_tool`].
    async fn install(&self, guest: &Guest<'_>, config: &Config) -> Result<()>;

    /// Puts the files where the tool reads them.
    async fn upload(&self, guest: &Guest<'_>, config: &Config) -> Result<()>;

    /// Runs the tool, and reads its changes.
    async fn run(&self, guest: &Guest<'_>, config: &Config) -> Result<Changes>;
}

/// Performs the steps of `S` in order, until one fails.
pub async fn run_steps<S: Steps<C>, C: Sync>(mut guest: Guest<'_>, config: &C) -> Result<Changes> {
    let files = S::stage(&mut guest, config).await?;
    if S::INSTALLS_FROM_STAGE {
        files.upload(&guest, config).await?;
        files.install(&guest, config).await?;
    } else {
        files.install(&guest, config).await?;
        files.upload(&guest, config).await?;
    }
    files.run(&guest, config).await
}

/// Runs the `code` that installs `tool`, if any. It can use [`PACKAGES`] and [`CLEAN_DOWNLOAD`].
pub async fn install_tool(guest: &Guest<'_>, tool: &str, code: Option<&str>) -> Result<()> {
    let Some(code) = code else { return Ok(()) };
    let code = format!("{PACKAGES}{CLEAN_DOWNLOAD}\n{code}");
    guest.must(&format!("install {tool}"), &code).await
}

/// The facts that describe a member's cluster to a tool. Empty outside of a cluster.
pub fn peer_facts(cx: &Context) -> Map<String, Value> {
    let mut facts = Map::new();
    if !cx.peers.0.is_empty() {
        facts.insert("kitchen_peers".into(), Value::Object(cx.peers.by_suite()));
        facts.insert("kitchen_suite".into(), json!(cx.identity.suite));
        facts.insert("kitchen_instance".into(), json!(cx.identity.instance));
    }
    facts
}

/// Implements [`Provisioner`](banquet_sdk::Provisioner) for a [`ToolProvisioner`]. The orphan rule
/// forbids a blanket implementation.
#[macro_export]
macro_rules! impl_provisioner {
    ($plugin:ty) => {
        const _: () = {
            use ::banquet_sdk::{Connection, Context, Converged, Error, Finding, Result, State};
            use $crate::skeleton::ToolProvisioner;
            use $crate::tool::{self, Base, Guest};

            #[::banquet_sdk::async_trait]
            impl ::banquet_sdk::Provisioner for $plugin {
                fn info(&self) -> ::banquet_sdk::PluginInfo {
                    self.describe()
                }

                fn check(&self, cx: &Context) -> Result<()> {
                    self.check_settings(cx, &cx.config()?)
                }

                fn warnings(&self, cx: &Context) -> Vec<Error> {
                    // `check` reports invalid settings.
                    let warnings = cx.config().map(|it| self.ignored_settings(cx, &it));
                    warnings.unwrap_or_default()
                }

                fn check_workstation(&self, cx: &Context) -> Result<()> {
                    // `check` reports invalid settings and missing files.
                    let programs = cx.config().and_then(|it| self.programs(cx, &it));
                    for (program, advice) in programs.unwrap_or_default() {
                        if let Err(mut error) = tool::needs(&program, &advice) {
                            // A hook may still create a program that is given by its path.
                            error.missing = program.contains('/');
                            return Err(error);
                        }
                    }
                    Ok(())
                }

                fn reports_changes(&self, cx: &Context) -> Result<()> {
                    self.check_change_report(cx)
                }

                /// The tool can include any file.
                fn inputs(&self, cx: &Context) -> Result<Option<Vec<::std::path::PathBuf>>> {
                    Ok(Some(vec![cx.root.clone()]))
                }

                async fn converge(
                    &self,
                    cx: &Context,
                    connection: &dyn Connection,
                    _state: &mut State,
                ) -> Result<Converged> {
                    let (config, base) = (cx.config()?, Base::of(cx, "kitchen")?);
                    let guest = Guest::new(cx, connection, &base);
                    self.before_converge(cx, &config).await;
                    guest.converge(self.apply(guest.clone(), &config)).await
                }

                async fn doctor(&self, cx: &Context) -> Result<Vec<Finding>> {
                    let config = cx.config()?;
                    let programs = self.programs(cx, &config)?.into_iter();
                    let missing = programs.flat_map(|(name, advice)| tool::doctor(&name, &advice));
                    Ok(missing.chain(self.other_findings(cx, &config)).collect())
                }
            }
        };
    };
}
