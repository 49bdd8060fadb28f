//! Connects to the engine and reads the Compose model of the target release, for `compare`, `stage` and `deploy`.

use std::sync::Arc;

use banquet_sdk::releases::Release;
use banquet_sdk::{Context, Result, State};

use crate::compose::driver::Compose;
use crate::compose::resolved::Resolved;
use crate::compose::settings::Settings;
use crate::compose::shared::Cluster;
use crate::compose::stack::Stack;
use crate::engine::client::Engine;

pub struct Target<'a> {
    driver: &'a Compose,
    cx: &'a Context,
    pub settings: Settings,
    pub engine: Engine,
    pub cluster: Arc<Cluster>,
    pub resolved: Arc<Resolved>,
}

impl<'a> Target<'a> {
    pub async fn open(
        driver: &'a Compose,
        cx: &'a Context,
        state: &State,
        release: &Release,
    ) -> Result<Self> {
        let cluster = driver.clusters.get(cx);
        Ok(Self {
            driver,
            cx,
            settings: cx.config()?,
            engine: driver.engine(cx, state).await?,
            resolved: cluster.resolved(cx, &release.words).await?,
            cluster,
        })
    }

    pub fn stack(&self) -> Result<Stack<'_>> {
        let project = self.settings.project(self.cx)?;
        Ok(self
            .driver
            .stack(self.cx, &self.engine, &self.cluster, project))
    }
}
