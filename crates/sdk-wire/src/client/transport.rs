//! A transport in another process.

use std::sync::Arc;
use std::sync::atomic::AtomicBool;

use banquet_macros::async_trait;
use banquet_sdk::{
    Connection, Context, Finding, LoginCommand, PluginInfo, Result, State, Target, Transport,
};

use super::call::{self, Uses};
use super::params::{plain, with_state};
use super::plugin::Plugin;
use crate::connection;
use crate::endpoint::locked;
use crate::message::{ConnectionId, LoginResult, Method, Request, TargetResult};

pub(super) struct Remote(pub Arc<Plugin>);

#[async_trait]
impl Transport for Remote {
    fn info(&self) -> PluginInfo {
        self.0.info()
    }

    fn check(&self, cx: &Context) -> Result<()> {
        self.0.check(cx, Request::CheckTransport(plain(cx)))
    }

    async fn connect(&self, cx: &Context, state: &State) -> Result<Box<dyn Connection>> {
        let request = Request::Connect(with_state(cx, state));
        // The connection lives in the process that made it.
        let process = self.0.lease().await?.process.clone();
        let ConnectionId { connection } = self.0.call(cx, request, Uses::default()).await?;
        let lost = Arc::new(AtomicBool::new(false));
        locked(&process.connections).insert(connection.clone(), lost.clone());
        Ok(Box::new(connection::Remote {
            endpoint: process.endpoint.clone(),
            id: connection,
            call: None,
            heir: Some(call::heir(&process, &self.0)),
            own: true,
            lost,
        }))
    }

    async fn login(&self, cx: &Context, state: &State) -> Result<LoginCommand> {
        let request = Request::Login(with_state(cx, state));
        let login: LoginResult = self.0.call(cx, request, Uses::default()).await?;
        let mut command = banquet_system::os::command(login.program).into_std();
        command.args(login.arguments).envs(login.environment);
        if let Some(directory) = login.directory {
            command.current_dir(directory);
        }
        Ok(LoginCommand(command))
    }

    fn target(&self, cx: &Context, state: &State) -> Result<Target> {
        if !self.0.has(Method::Target) {
            return Ok(Target::Other);
        }
        let request = Request::Target(with_state(cx, state));
        let TargetResult { target } = self.0.question(cx, request)?;
        Ok(target)
    }

    async fn doctor(&self, cx: &Context) -> Result<Vec<Finding>> {
        let request = Request::TransportDoctor(plain(cx));
        self.0.findings(cx, request).await
    }
}
