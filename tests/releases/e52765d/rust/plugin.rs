//! A driver of a third party, with methods that this release added.

use std::net::{IpAddr, Ipv4Addr};

use banquet_sdk::{Capabilities, Context, Driver, PluginInfo, Result, State, Status, async_trait};
use schemars::JsonSchema;
use serde::Deserialize;

#[derive(Default, Deserialize, JsonSchema)]
#[serde(default)]
struct Config {}

/// Each machine is a file in the project, with the name of its instance.
pub struct Files;

#[async_trait]
impl Driver for Files {
    fn info(&self) -> PluginInfo {
        PluginInfo::of::<Config>("files", "creates a file for each machine")
    }

    fn capabilities(&self) -> Capabilities {
        Capabilities::default()
    }

    fn is_volatile(&self) -> bool {
        true
    }

    async fn status(&self, cx: &Context, _state: &State) -> Result<Status> {
        let exists = cx.root.join(&cx.identity.instance).exists();
        Ok(if exists {
            Status::Running
        } else {
            Status::Absent
        })
    }

    async fn create(&self, cx: &Context, _state: &mut State) -> Result<()> {
        Ok(std::fs::write(cx.root.join(&cx.identity.instance), "")?)
    }

    async fn destroy(&self, cx: &Context, _state: &mut State) -> Result<()> {
        banquet_sdk_tools::files::remove_if_exists(&cx.root.join(&cx.identity.instance))?;
        Ok(())
    }

    async fn has_route(&self, _cx: &Context, _state: &State) -> Result<Option<bool>> {
        Ok(Some(true))
    }

    async fn addresses(&self, _cx: &Context, _state: &State) -> Result<Vec<IpAddr>> {
        Ok(vec![Ipv4Addr::LOCALHOST.into()])
    }

    async fn check_infrastructure(&self, cx: &Context, _state: &State) -> Result<()> {
        Ok(cx.root.metadata().map(drop)?)
    }
}
