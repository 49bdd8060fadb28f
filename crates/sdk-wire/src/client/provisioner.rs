//! A provisioner in another process.

use std::sync::Arc;

use banquet_macros::async_trait;
use banquet_sdk::{
    Connection, Context, Converged, Error, Finding, PluginInfo, Provisioner, Result, State,
};

use super::call::Uses;
use super::params::{plain, with_connection, with_state};
use super::plugin::Plugin;
use crate::message::{ConvergeResult, Done, Method, Nothing, Request};

pub(super) struct Remote(pub Arc<Plugin>);

#[async_trait]
impl Provisioner for Remote {
    fn info(&self) -> PluginInfo {
        self.0.info()
    }

    fn reports_changes(&self, cx: &Context) -> Result<()> {
        let method = Method::ReportsChanges;
        if !self.0.has(method) {
            let name = &self.0.program.name;
            return Err(Error::unsupported(format!(
                "provisioner {name} does not report what a converge changes"
            ))
            .hint(format!("Its plugin announces no method {}.", method.name())));
        }
        let Nothing {} = self.0.question(cx, Request::ReportsChanges(plain(cx)))?;
        Ok(())
    }

    fn inputs(&self, cx: &Context) -> Result<Option<Vec<std::path::PathBuf>>> {
        self.0.inputs(cx, Request::ProvisionerInputs(plain(cx)))
    }

    fn check(&self, cx: &Context) -> Result<()> {
        self.0.check(cx, Request::CheckSettings(plain(cx)))
    }

    async fn introduce(&self, cx: &Context, state: &mut State) -> Result<()> {
        let request = Request::Introduce(with_state(cx, state));
        let Done { .. } = self
            .0
            .call_optional(cx, request, Uses::state(state))
            .await?;
        Ok(())
    }

    async fn converge(
        &self,
        cx: &Context,
        connection: &dyn Connection,
        state: &mut State,
    ) -> Result<Converged> {
        let request = Request::Converge(with_connection(cx, Some(state)));
        let uses = Uses::state(state).connection(connection);
        let converged: ConvergeResult = self.0.call(cx, request, uses).await?;
        Ok(converged.into())
    }

    async fn doctor(&self, cx: &Context) -> Result<Vec<Finding>> {
        let request = Request::ProvisionerDoctor(plain(cx));
        self.0.findings(cx, request).await
    }
}
