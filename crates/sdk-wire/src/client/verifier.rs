//! A verifier in another process.

use std::sync::Arc;

use banquet_macros::async_trait;
use banquet_sdk::{
    Connection, Context, Finding, PluginInfo, Result, State, TestCase, Tests, Verifier,
};

use super::call::Uses;
use super::params::{plain, with_connection};
use super::plugin::Plugin;
use crate::message::{Done, FindingsResult, Method, Request, VerifyResult};

pub(super) struct Remote(pub Arc<Plugin>);

#[async_trait]
impl Verifier for Remote {
    fn info(&self) -> PluginInfo {
        self.0.info()
    }

    fn tests(&self, cx: &Context) -> Result<Tests> {
        if self.0.has(Method::Tests) {
            self.0.question(cx, Request::Tests(plain(cx)))
        } else {
            Ok(Tests::Settings)
        }
    }

    fn inputs(&self, cx: &Context) -> Result<Option<Vec<std::path::PathBuf>>> {
        self.0.inputs(cx, Request::VerifierInputs(plain(cx)))
    }

    fn check(&self, cx: &Context) -> Result<()> {
        self.0.check(cx, Request::Check(plain(cx)))
    }

    async fn setup(
        &self,
        cx: &Context,
        connection: &dyn Connection,
        state: &mut State,
    ) -> Result<()> {
        let request = Request::Setup(with_connection(cx, Some(state)));
        let uses = Uses::state(state).connection(connection);
        let Done { .. } = self.0.call_optional(cx, request, uses).await?;
        Ok(())
    }

    async fn verify(
        &self,
        cx: &Context,
        connection: &dyn Connection,
        state: &mut State,
    ) -> Result<Vec<TestCase>> {
        let request = Request::Verify(with_connection(cx, Some(state)));
        let uses = Uses::state(state).connection(connection);
        let VerifyResult { cases, .. } = self.0.call(cx, request, uses).await?;
        Ok(match cases {
            Some(cases) => cases.into_iter().map(Into::into).collect(),
            None => vec![TestCase::whole(&self.0.info().name)],
        })
    }

    async fn doctor(&self, cx: &Context) -> Result<Vec<Finding>> {
        let request = Request::VerifierDoctor(plain(cx));
        self.0.findings(cx, request).await
    }

    async fn examine(&self, cx: &Context, connection: &dyn Connection) -> Result<Vec<Finding>> {
        let request = Request::Examine(with_connection(cx, None));
        let uses = Uses::default().connection(connection);
        let findings: FindingsResult = self.0.call_optional(cx, request, uses).await?;
        Ok(findings.findings)
    }
}
