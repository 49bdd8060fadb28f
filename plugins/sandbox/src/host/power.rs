//! Kills an instance silently, moves it to another address, and recreates it.

use std::net::Ipv4Addr;

use banquet_macros::async_trait;
use banquet_network::internet::Internet;
use banquet_sdk::power_control::{PowerControl, Shutdown, Switch};
use banquet_sdk::{Context, Result, State};
use rustix::process::Signal;

use super::driver::{LayerSource, SandboxDriver};
use super::group::Group;
use super::state::{layer_of, live_init, placed};
use super::{keys, processes};
use crate::labels::Labels;
use crate::wire::Request;

#[async_trait]
impl PowerControl for SandboxDriver {
    fn supports(&self, switch: Switch) -> bool {
        !matches!(switch, Switch::ShutDown(Some(_)))
    }

    async fn switch(
        &self,
        cx: &Context,
        state: &mut State,
        switch: Switch,
    ) -> Result<Option<Shutdown>> {
        match switch {
            Switch::Plain(_) | Switch::Restart => self.set_power(cx, state, switch.power()).await?,
            Switch::ShutDown(_) => {
                layer_of(state)?;
                return cx
                    .bounded("stopping the sandbox", self.stop(cx, state))
                    .await;
            }
            Switch::SilentKill => self.kill_silently(cx, state).await?,
            Switch::StartAtNewAddress => self.start_at_new_address(cx, state).await?,
            Switch::Recreate { .. } => {
                let booting = self.boot(cx, state, LayerSource::Image);
                cx.bounded("recreating the sandbox", booting).await?;
            }
        }
        Ok(None)
    }

    fn keeps_unsynced_writes(&self) -> Option<bool> {
        Some(true)
    }
}

impl SandboxDriver {
    async fn kill_silently(&self, cx: &Context, state: &mut State) -> Result<()> {
        let work = async {
            state.set(keys::UNPLUGGED, true);
            state.checkpoint()?;
            // Otherwise its programs could react to the loss of the link.
            if let Some(init) = live_init(state) {
                processes::signal_all(init.process, Signal::STOP)?;
            }
            self.unplug(cx, state).await?;
            self.cut(cx, state).await
        };
        cx.bounded("killing the sandbox", work).await
    }

    async fn start_at_new_address(&self, cx: &Context, state: &mut State) -> Result<()> {
        let cx = &placed(cx, state);
        let work = async {
            // A network stack outlives its processes while it has sockets, and would still answer.
            let old = self.unplug(cx, state).await?;
            let mut group = Group::lock(cx).await?;
            group.permit(cx, old, &Internet::Off)?;
            group.assign_new_address(&cx.identity.instance)?;
            drop(group);
            self.boot(cx, state, LayerSource::Kept).await
        };
        cx.bounded("moving the sandbox", work).await
    }

    /// Removes the instance's link, and returns its address.
    async fn unplug(&self, cx: &Context, state: &State) -> Result<Ipv4Addr> {
        let (keeper, id) = layer_of(state)?;
        let address = Group::lock(&placed(cx, state))
            .await?
            .member(&cx.identity.instance)?;
        let labels = Labels::of_instance("unplug", &cx.identity, &id);
        let request = Request::Unplug { keeper, address };
        let mut call = self.helper.ask(&labels, &request, false).await?;
        call.answer().await.map(|_| address)
    }
}
