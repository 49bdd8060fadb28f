//! The workstation as an instance.

use banquet_sdk::{
    Capabilities, Context, Driver, PluginInfo, Result, Routes, State, Status, async_trait,
};
use banquet_sdk_tools::tool;
use schemars::JsonSchema;
use serde::Deserialize;

/// Settings of the driver.
#[derive(Debug, Default, Deserialize, JsonSchema)]
pub struct Config {
    /// Command that resets the workstation; it runs at create and at destroy.
    pub reset_command: Option<String>,
    /// Command of the workstation that runs before create.
    pub pre_create_command: Option<String>,
}

/// Makes nothing: the instance is the workstation (Test Kitchen's driver/exec.rb).
#[derive(Clone, Copy, Debug, Default)]
pub struct Exec;

#[async_trait]
impl Driver for Exec {
    fn info(&self) -> PluginInfo {
        PluginInfo::of::<Config>("exec", "the workstation itself")
    }

    fn capabilities(&self) -> Capabilities {
        Capabilities {
            // The workstation's own hosts file is none of ours to write.
            names_resolve: true,
            workstation: true,
            transport: Some("exec".into()),
            ..Capabilities::default()
        }
    }

    async fn create(&self, cx: &Context, state: &mut State) -> Result<()> {
        let config: Config = cx.config()?;
        state.set("hostname", "localhost");
        state.set("address", "127.0.0.1");
        state.checkpoint()?;
        run(cx, "pre_create_command", config.pre_create_command).await?;
        run(cx, "reset_command", config.reset_command).await
    }

    async fn destroy(&self, cx: &Context, state: &mut State) -> Result<()> {
        let config: Config = cx.config()?;
        run(cx, "reset_command", config.reset_command).await?;
        state.remove("hostname");
        state.remove("address");
        Ok(())
    }

    async fn status(&self, _cx: &Context, state: &State) -> Result<Status> {
        Ok(match state.address() {
            Some(_) => Status::Running,
            None => Status::Absent,
        })
    }

    fn routes(&self) -> &dyn Routes {
        self
    }
}

#[async_trait]
impl Routes for Exec {
    async fn has_route(&self, _cx: &Context, _state: &State) -> Result<Option<bool>> {
        Ok(Some(true))
    }
}

async fn run(cx: &Context, key: &str, command: Option<String>) -> Result<()> {
    let Some(command) = command.filter(|command| !command.is_empty()) else {
        return Ok(());
    };
    cx.note(format!("{key}: {command}")).await;
    tool::run_locally(cx, key, &command).await
}
