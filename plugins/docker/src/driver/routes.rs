//! [`Routes`] of the driver `docker`: how the workstation reaches the ports of a container.

use std::sync::Arc;

use banquet_macros::async_trait;
use banquet_sdk::{Context, Error, Relay, RelayPlace, Result, Routes, State};

use super::Docker;
use crate::containers::container;
use crate::containers::find;
use crate::helper;

#[async_trait]
impl Routes for Docker {
    async fn has_route(&self, cx: &Context, state: &State) -> Result<Option<bool>> {
        let engine = self.connect(cx, state).await?;
        let member = self.look_up(&engine, cx, state).await?;
        if !member.is_on() {
            return Ok(None);
        }
        member.is_direct().await.map(Some)
    }

    async fn check_port_access(&self, cx: &Context) -> Result<()> {
        // An engine that does not answer says nothing about ports. The creation reports it.
        let engine = self.connect(cx, &State::in_memory()).await;
        let engine = engine.map_err(|error| Error::machine(error.message))?;
        let traits = self.shared.images.pulls.traits(&engine).await?;
        helper::check_for_engine(&traits.platform.architecture)
    }

    async fn relay(
        &self,
        cx: &Context,
        state: &State,
        place: RelayPlace,
    ) -> Result<Option<Arc<dyn Relay>>> {
        let engine = self.connect(cx, state).await?;
        let member = self.look_up(&engine, cx, state).await?;
        Ok(match place {
            _ if !member.is_on() => None,
            RelayPlace::Network if member.is_direct().await? => None,
            RelayPlace::Network => Some(member.helper_beside().await?),
            RelayPlace::Machine if helper::missing_program().is_some() => None,
            RelayPlace::Machine => Some(member.helper_inside().await?),
        })
    }

    async fn published_ports(&self, cx: &Context, state: &State) -> Result<Vec<u16>> {
        let engine = self.connect(cx, state).await?;
        let found = find::noted(&engine, cx, state).await?;
        Ok(found.map(container::published_ports).unwrap_or_default())
    }
}
