//! The driver and the transport `exec` under the name and with the keys of kitchen-localhost.

use banquet_sdk::{
    Capabilities, Connection, Context, Driver, Error, LoginCommand, Placement, PluginInfo, Result,
    Routes, State, Status, Target, Transport, async_trait,
};
use schemars::JsonSchema;
use serde::Deserialize;

use crate::{driver, transport};

/// The key that kitchen-localhost adds.
#[derive(Debug, Default, Deserialize, JsonSchema)]
#[serde(default)]
struct Config {
    /// Without effect: `destroy` always removes the kitchen's own directory, and never a `root_path`.
    clean_up_on_destroy: Option<bool>,
}

/// The driver `localhost`.
#[derive(Clone, Copy, Debug, Default)]
pub struct LocalhostDriver;

#[async_trait]
impl Driver for LocalhostDriver {
    fn info(&self) -> PluginInfo {
        PluginInfo::of::<driver::Config>("localhost", "the workstation itself, as with `exec`")
            .with::<Config>()
    }

    fn capabilities(&self) -> Capabilities {
        driver::Exec.capabilities()
    }

    fn warnings(&self, cx: &Context) -> Vec<Error> {
        let has_root_path = cx.provisioner.values.contains_key("root_path");
        let config: Config = cx.config().unwrap_or_default();
        let (message, hint) = match config.clean_up_on_destroy {
            Some(false) if !has_root_path => (
                "`destroy` removes the files of the provisioner and the verifier anyway",
                "Set their `root_path` to keep the files.",
            ),
            Some(true) if has_root_path => (
                "`destroy` does not remove a `root_path`",
                "Leave `root_path` out, or remove the directory with `reset_command`.",
            ),
            _ => return Vec::new(),
        };
        vec![Error::config("/clean_up_on_destroy", message).hint(hint)]
    }

    async fn create(&self, cx: &Context, state: &mut State) -> Result<()> {
        driver::Exec.create(cx, state).await
    }

    async fn destroy(&self, cx: &Context, state: &mut State) -> Result<()> {
        driver::Exec.destroy(cx, state).await
    }

    async fn status(&self, cx: &Context, state: &State) -> Result<Status> {
        driver::Exec.status(cx, state).await
    }

    fn routes(&self) -> &dyn Routes {
        &driver::Exec
    }
}

/// The transport `localhost`.
#[derive(Clone, Copy, Debug, Default)]
pub struct LocalhostTransport;

#[async_trait]
impl Transport for LocalhostTransport {
    fn info(&self) -> PluginInfo {
        PluginInfo::of::<transport::Config>("localhost", "another name of `exec`")
            .placement(|_| Placement::LocalCommand)
    }

    fn check(&self, cx: &Context) -> Result<()> {
        transport::check_shell(cx, "transport localhost")
    }

    async fn connect(&self, cx: &Context, state: &State) -> Result<Box<dyn Connection>> {
        transport::Exec.connect(cx, state).await
    }

    async fn login(&self, cx: &Context, state: &State) -> Result<LoginCommand> {
        transport::Exec.login(cx, state).await
    }

    fn target(&self, cx: &Context, state: &State) -> Result<Target> {
        transport::Exec.target(cx, state)
    }
}
