//! The provisioner. It only declares its keys: the kitchen leaves its converge to the driver.

use banquet_macros::async_trait;
use banquet_sdk::{
    Connection, Context, Converged, Error, Placement, PluginInfo, Provisioner, Result, State,
};
use schemars::JsonSchema;
use serde::Deserialize;

use crate::NAME;
use crate::variables::VariableSettings;

/// The other keys of the provisioner.
#[derive(Debug, Default, Deserialize, JsonSchema)]
#[serde(default)]
pub(crate) struct ProvisionerSettings {
    /// Whether each apply is followed by a plan that must be empty; default: no.
    pub idempotent: bool,
}

/// Applies the module of [`TerraformDriver`](crate::TerraformDriver).
#[derive(Clone, Copy, Debug, Default)]
pub struct TerraformProvisioner;

fn needs_driver() -> Error {
    Error::config(
        "/name",
        "provisioner terraform needs the built-in driver terraform",
    )
    .hint("Set `driver: {name: terraform}`, which has the module's settings.")
}

#[async_trait]
impl Provisioner for TerraformProvisioner {
    fn info(&self) -> PluginInfo {
        PluginInfo::of::<VariableSettings>(NAME, "applies the module of the driver terraform")
            .with::<ProvisionerSettings>()
            .paths(VariableSettings::paths())
            .placement(|_| Placement::LocalController)
    }

    fn reports_changes(&self, _cx: &Context) -> Result<()> {
        Ok(())
    }

    fn check(&self, cx: &Context) -> Result<()> {
        if cx.plugins.driver == NAME {
            Ok(())
        } else {
            Err(needs_driver())
        }
    }

    async fn converge(&self, _: &Context, _: &dyn Connection, _: &mut State) -> Result<Converged> {
        Err(needs_driver())
    }
}
