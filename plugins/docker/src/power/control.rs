//! [`PowerControl`] of the driver `docker`.

use std::net::IpAddr;
use std::time::Duration;

use banquet_macros::async_trait;
use banquet_sdk::power_control::{PowerControl, Shutdown, Switch};
use banquet_sdk::{Context, Power, Result, State};

use super::placeholders;
use crate::containers::replace;
use crate::driver::Docker;
use crate::helper;

#[async_trait]
impl PowerControl for Docker {
    fn supports(&self, _switch: Switch) -> bool {
        true
    }

    async fn switch(
        &self,
        cx: &Context,
        state: &mut State,
        switch: Switch,
    ) -> Result<Option<Shutdown>> {
        match switch {
            Switch::Plain(_) | Switch::Restart => self.set_power(cx, state, switch.power()).await?,
            Switch::ShutDown(limit) => return self.stop_container(cx, state, limit).await,
            Switch::SilentKill => {
                let switcher = self.switcher(cx, state).await?;
                cx.bounded("the kill of the container", switcher.kill_silently(state))
                    .await?;
            }
            Switch::StartAtNewAddress => self.start_at_new_address(cx, state).await?,
            Switch::Recreate {
                drops_anonymous_volumes,
            } => {
                self.replace_container(cx, state, drops_anonymous_volumes)
                    .await?;
            }
        }
        Ok(None)
    }

    fn keeps_unsynced_writes(&self) -> Option<bool> {
        Some(true)
    }
}

impl Docker {
    pub(crate) async fn set_power(
        &self,
        cx: &Context,
        state: &mut State,
        power: Power,
    ) -> Result<()> {
        if power == Power::Start && state.get(replace::REPLACING).is_some() {
            // Finishes an interrupted replacement, and drops no volumes.
            return self.replace_container(cx, state, false).await;
        }
        let switcher = self.switcher(cx, state).await?;
        let word = format!("{power:?}").to_lowercase();
        cx.bounded(
            &format!("the {word} of the container"),
            switcher.switch(state, power),
        )
        .await?;
        if matches!(power, Power::Start | Power::Reboot) {
            self.finish_start(&switcher, state).await?;
        }
        Ok(())
    }

    async fn start_at_new_address(&self, cx: &Context, state: &mut State) -> Result<()> {
        let switcher = self.switcher(cx, state).await?;
        cx.bounded(
            "the start of the container",
            switcher.start_at_new_address(state),
        )
        .await?;
        self.finish_start(&switcher, state).await
    }

    async fn stop_container(
        &self,
        cx: &Context,
        state: &State,
        limit: Option<Duration>,
    ) -> Result<Option<Shutdown>> {
        let lacks_init = !self.settings(cx)?.keys.systemd;
        let switcher = self.switcher(cx, state).await?;
        cx.bounded(
            "the stop of the container",
            switcher.shut_down(lacks_init, limit),
        )
        .await
    }

    async fn replace_container(
        &self,
        cx: &Context,
        state: &mut State,
        drops_volumes: bool,
    ) -> Result<()> {
        let (spec, engine) = (self.settings(cx)?, self.connect(cx, state).await?);
        let mut fixed = Vec::new();
        for network in spec.more_networks.iter().chain([&spec.first_network]) {
            fixed.extend(network.ip.map(IpAddr::from));
            fixed.extend(network.ip6.map(IpAddr::from));
        }
        let replacing = async {
            spec.check()?;
            placeholders::release(&engine, cx, state, &fixed).await?;
            helper::remove_all_but(&engine, cx, &placeholders::stored_names(state)).await?;
            replace::remove_old(&engine, cx, &spec, drops_volumes, state).await?;
            let _turn = super::switcher::prepare_start(&self.shared, cx).await?;
            self.starter(&engine, cx).make(spec, state, None).await?;
            replace::finish(state)
        };
        cx.bounded("recreating the container", replacing).await
    }
}
