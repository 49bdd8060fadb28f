//! The provisioner `compose`. It only declares the settings of a converge: the kitchen gives that
//! work to the driver, because it replaces the container.

use banquet_macros::async_trait;
use banquet_sdk::{Connection, Context, Converged, Error, PluginInfo, Provisioner, Result, State};
use banquet_stack::compose::NAME;

use super::settings::Update;

/// Creates a Compose service again if its definition has changed, and keeps its volumes.
#[derive(Clone, Copy, Debug, Default)]
pub struct ComposeProvisioner;

#[async_trait]
impl Provisioner for ComposeProvisioner {
    fn info(&self) -> PluginInfo {
        PluginInfo::of::<Update>(NAME, "recreates a Compose service, and keeps its volumes")
    }

    fn reports_changes(&self, _cx: &Context) -> Result<()> {
        Ok(())
    }

    fn check(&self, cx: &Context) -> Result<()> {
        if cx.plugins.driver == NAME {
            Ok(())
        } else {
            Err(not_a_service())
        }
    }

    async fn converge(&self, _: &Context, _: &dyn Connection, _: &mut State) -> Result<Converged> {
        Err(not_a_service())
    }
}

fn not_a_service() -> Error {
    Error::config(
        "/name",
        "the provisioner `compose` works only for Compose services",
    )
}
