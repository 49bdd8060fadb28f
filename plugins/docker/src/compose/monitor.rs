//! Measures a service as a container, and adds whether it may exit.

use banquet_macros::async_trait;
use banquet_sdk::monitor::{Ending, Monitor, Reading, Usage};
use banquet_sdk::{Context, Result, State};
use banquet_stack::compose::Lifetime;

use super::member;

/// Wraps the monitor of the driver `docker`.
pub struct ServiceMonitor(pub Box<dyn Monitor>);

#[async_trait]
impl Monitor for ServiceMonitor {
    async fn read(&mut self, cx: &Context, state: &State) -> Result<Reading> {
        let service = member::subject(cx, state)?;
        let mut reading = self.0.read(cx, state).await?;
        let is_finished_job =
            service.lifetime != Lifetime::Server && reading.ending == Some(Ending::Exit(0));
        reading.may_exit =
            service.allow_exit || service.is_dispensable || service.has_finished || is_finished_job;
        reading.is_presumed_job =
            is_finished_job && service.lifetime == Lifetime::Unknown && !service.allow_exit;
        Ok(reading)
    }

    async fn read_usage(&mut self, cx: &Context, state: &State) -> Result<Option<Usage>> {
        self.0.read_usage(cx, state).await
    }

    async fn last_lines(&mut self, cx: &Context, state: &State, count: usize) -> Vec<String> {
        self.0.last_lines(cx, state, count).await
    }

    async fn close(&mut self, cx: &Context, state: &State) {
        self.0.close(cx, state).await;
    }
}
