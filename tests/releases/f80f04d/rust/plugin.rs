//! A provisioner of a third party.

use banquet_sdk::{
    Changes, Connection, Context, Converged, Finding, PluginInfo, Provisioner, Result, State,
    async_trait,
};
use schemars::JsonSchema;
use serde::Deserialize;

#[derive(Default, Deserialize, JsonSchema)]
#[serde(default)]
struct Config {}

/// Creates a file with the name of the instance in the project.
pub struct Touch;

#[async_trait]
impl Provisioner for Touch {
    fn info(&self) -> PluginInfo {
        PluginInfo::of::<Config>("touch", "creates a file")
    }

    fn reports_changes(&self, _cx: &Context) -> Result<()> {
        Ok(())
    }

    async fn converge(
        &self,
        cx: &Context,
        _connection: &dyn Connection,
        _state: &mut State,
    ) -> Result<Converged> {
        let name = cx.identity.instance.clone();
        let changes = match std::fs::File::create_new(cx.root.join(&name)) {
            Ok(_) => Changes::Changed(vec![name]),
            Err(_) => Changes::Unchanged,
        };
        Ok(Converged { changes })
    }

    async fn doctor(&self, _cx: &Context) -> Result<Vec<Finding>> {
        Ok(Vec::new())
    }
}
