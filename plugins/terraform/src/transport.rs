//! The transport of kitchen-terraform 7. It has settings for the driver, and reaches no machine.

use std::process::Command;

use banquet_macros::async_trait;
use banquet_sdk::{
    Connection, Context, Error, Finding, LoginCommand, PluginInfo, Result, State, Target, Transport,
};
use banquet_system::os;

use crate::NAME;
use crate::deployment::no_workspace;
use crate::deployment::place::Place;
use crate::deployment::record::Record;
use crate::settings::{ClientSettings, examine};

/// Tells [`TerraformDriver`](crate::TerraformDriver) where the module and the tool are.
#[derive(Clone, Copy, Debug, Default)]
pub struct TerraformTransport;

#[async_trait]
impl Transport for TerraformTransport {
    fn info(&self) -> PluginInfo {
        PluginInfo::of::<ClientSettings>(
            NAME,
            "names the module and the tool for the driver terraform",
        )
        .paths(ClientSettings::paths())
    }

    async fn connect(&self, _cx: &Context, _state: &State) -> Result<Box<dyn Connection>> {
        Err(
            Error::unsupported("the transport terraform runs no commands")
                .hint("Use it only with the driver terraform."),
        )
    }

    /// A shell in the module's directory, in which the tool uses the instance's workspace.
    async fn login(&self, cx: &Context, _state: &State) -> Result<LoginCommand> {
        let place = Place::of_instance(cx);
        let record = Record::read(&place)?.filter(|it| it.workspace.is_some());
        let record = record.ok_or_else(no_workspace)?;
        let mut command = Command::new(os::login_shell());
        command
            .current_dir(record.module.path(&cx.root))
            .envs(record.environment(&place));
        Ok(LoginCommand(command))
    }

    fn target(&self, _cx: &Context, _state: &State) -> Result<Target> {
        Ok(Target::Local)
    }

    async fn doctor(&self, cx: &Context) -> Result<Vec<Finding>> {
        examine(&self.info(), cx, true)
    }
}
