//! A driver of a third party, with the trait `PowerControl` that this release added.

use banquet_sdk::power_control::{PowerControl, PowerFeature, Shutdown};
use banquet_sdk::{
    Capabilities, Context, Driver, Error, PluginInfo, Power, Result, State, Status, async_trait,
};
use schemars::JsonSchema;
use serde::Deserialize;

#[derive(Default, Deserialize, JsonSchema)]
struct Config {}

/// Each machine is a file in the project, with one line for each thing that happened to it.
pub struct Journal;

fn read_journal(cx: &Context) -> String {
    std::fs::read_to_string(cx.root.join(&cx.identity.instance)).unwrap_or_default()
}

fn append(cx: &Context, event: &str) -> Result<()> {
    let text = format!("{}{event}\n", read_journal(cx));
    Ok(std::fs::write(cx.root.join(&cx.identity.instance), text)?)
}

#[async_trait]
impl Driver for Journal {
    fn info(&self) -> PluginInfo {
        PluginInfo::of::<Config>("journal", "writes down what happens to each machine")
    }

    fn capabilities(&self) -> Capabilities {
        Capabilities {
            power: vec![Power::Kill, Power::Stop, Power::Start],
            ..Capabilities::default()
        }
    }

    fn as_power_control(&self) -> Option<&dyn PowerControl> {
        Some(self)
    }

    async fn status(&self, cx: &Context, _state: &State) -> Result<Status> {
        Ok(match read_journal(cx).lines().last() {
            None | Some("destroyed") => Status::Absent,
            Some("on") => Status::Running,
            Some(_) => Status::Stopped,
        })
    }

    async fn create(&self, cx: &Context, _state: &mut State) -> Result<()> {
        append(cx, "on")
    }

    async fn destroy(&self, cx: &Context, _state: &mut State) -> Result<()> {
        append(cx, "destroyed")
    }

    async fn power(&self, cx: &Context, _state: &mut State, power: Power) -> Result<()> {
        append(cx, if power == Power::Start { "on" } else { "off" })
    }
}

#[async_trait]
impl PowerControl for Journal {
    fn lacks_feature(&self, _cx: &Context, feature: PowerFeature) -> Option<Error> {
        (feature == PowerFeature::NewAddress).then(|| Error::unsupported("addresses"))
    }

    fn keeps_unsynced_writes(&self) -> bool {
        false
    }

    async fn shut_down(&self, cx: &Context, _state: &mut State) -> Result<Option<Shutdown>> {
        append(cx, "shut down")?;
        Ok(Some(Shutdown::default()))
    }

    async fn kill_silently(&self, cx: &Context, _state: &mut State) -> Result<()> {
        append(cx, "killed silently")
    }

    async fn start_at_new_address(&self, _cx: &Context, _state: &mut State) -> Result<()> {
        Err(Error::unsupported("addresses"))
    }

    async fn recreate(&self, cx: &Context, _state: &mut State) -> Result<()> {
        append(cx, "recreated\non")
    }
}
