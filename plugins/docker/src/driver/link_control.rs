//! [`Network`] of the driver `docker`: the network faults and taps of a container. The driver
//! `compose` uses it too.

use std::net::IpAddr;

use banquet_macros::async_trait;
use banquet_network::links::holders;
use banquet_sdk::link_control::{Interfaces, PeerRule};
use banquet_sdk::{Context, Links, Network, PortStream, Result, State};

use super::{Docker, not_created};
use crate::containers::find;
use crate::containers::find::ID;
use crate::engine::endpoint::{Endpoint, Surroundings};
use crate::networks::{addresses, links, namespace};

#[async_trait]
impl Network for Docker {
    async fn command_prefix(&self, cx: &Context, state: &State) -> Result<Option<Vec<String>>> {
        let engine = self.connect(cx, state).await?;
        let Some(id) = state.str(ID) else {
            return Ok(None);
        };
        let found = find::inspect(&engine, id).await?;
        Ok(found.and_then(|found| namespace::prefix(&engine.endpoint, &found)))
    }

    async fn addresses(&self, cx: &Context, state: &State) -> Result<Vec<IpAddr>> {
        let engine = self.connect(cx, state).await?;
        addresses::list(self.look_up(&engine, cx, state).await?).await
    }

    fn takes_peer_rules(&self) -> bool {
        true
    }

    async fn interfaces(&self, cx: &Context, state: &State) -> Result<Option<Interfaces>> {
        let engine = self.connect(cx, state).await?;
        let id = state.str(ID).ok_or_else(not_created)?;
        let reach = &self.shared.reach;
        let member = reach.look_up_stack(&engine, &cx.identity, id).await?;
        let mut interfaces = links::read_interfaces(&member).await?;
        // Podman starts no holder beside a paused container.
        if let Some(interfaces) = &mut interfaces
            && interfaces.can_disturb_outgoing
            && self.shared.images.pulls.traits(&engine).await?.is_podman
        {
            interfaces.prefers_disturbing_incoming = false;
        }
        Ok(interfaces)
    }

    async fn set(
        &self,
        cx: &Context,
        state: &mut State,
        wanted: &Links,
        rules: &[PeerRule],
    ) -> Result<bool> {
        let settings = self.settings(cx)?;
        let engine = self.engine(cx, &settings, state).await?;
        let id = state.str(ID).ok_or_else(not_created)?;
        let member = self
            .shared
            .reach
            .look_up_stack(&engine, &cx.identity, id)
            .await?;
        links::set(cx, state, &member, &settings, (wanted, rules)).await
    }

    fn is_local(&self, cx: &Context) -> bool {
        let endpoint = self
            .settings(cx)
            .and_then(|settings| Endpoint::find(settings.socket.as_deref(), &Surroundings::real()));
        endpoint.is_ok_and(|endpoint| endpoint.remote_host().is_none())
    }

    fn has_taps(&self) -> bool {
        true
    }

    async fn start_tap(&self, cx: &Context, state: &State) -> Result<Option<Box<dyn PortStream>>> {
        let engine = self.connect(cx, state).await?;
        match find::noted(&engine, cx, state).await? {
            Some(found) => {
                links::start_tap(&engine, &self.shared.reach.helpers, &cx.identity, &found).await
            }
            None => Ok(None),
        }
    }

    async fn check_rules(&self, cx: &Context, state: &State) -> Result<()> {
        if state.get(holders::STATE_KEY).is_none() {
            return Ok(());
        }
        let engine = self.connect(cx, state).await?;
        links::check_holders(&engine, cx, state).await
    }
}
