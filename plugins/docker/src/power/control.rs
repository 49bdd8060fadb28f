//! [`PowerControl`] of the driver `docker`.

use std::net::IpAddr;
use std::time::Duration;

use banquet_macros::async_trait;
use banquet_sdk::power_control::{PowerControl, Shutdown, Switch};
use banquet_sdk::{Context, Error, Power, Result, State};

use super::placeholders;
use crate::config::spec::Spec;
use crate::containers::anonymous_volumes::AnonymousVolumes;
use crate::containers::replace;
use crate::driver::Docker;
use crate::helper;
use crate::networks::{links, shared_network};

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
                let fate = if drops_anonymous_volumes {
                    AnonymousVolumes::Drop
                } else {
                    AnonymousVolumes::Keep
                };
                self.replace_container(cx, state, fate).await?;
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
            return self
                .replace_container(cx, state, AnonymousVolumes::Keep)
                .await;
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
        fate: AnonymousVolumes,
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
            replace::remove_old(&engine, cx, &spec, fate, state).await?;
            let _turn = super::switcher::prepare_start(&self.shared, cx).await?;
            self.starter(&engine, cx).make(spec, state, None).await?;
            replace::finish(state)
        };
        cx.bounded("recreating the container", replacing).await
    }
}

/// Why these settings rule `switch` out.
pub fn lacks(spec: &Spec, switch: Switch) -> Option<Error> {
    let refusal = spec
        .network
        .as_deref()
        .and_then(|mode| refuse_network_mode(mode, switch));
    let is_removed = spec
        .fields
        .contains(&("/HostConfig/AutoRemove", true.into()));
    refusal.or_else(|| match switch {
        Switch::SilentKill => links::lacks_rules(spec),
        Switch::StartAtNewAddress => helper::missing_program(),
        Switch::Recreate { .. } if is_removed => Some(
            Error::unsupported(
                "with `--rm`, the engine removes the container's volumes when it stops",
            )
            .hint("Leave `--rm` out of `run_options`."),
        ),
        _ => None,
    })
}

/// Why a container with this network mode cannot do `switch`.
pub fn refuse_network_mode(mode: &str, switch: Switch) -> Option<Error> {
    let service = mode
        .strip_prefix("service:")
        .map(|name| format!("the service {name}"));
    let message = match (
        switch,
        service.or_else(|| shared_network::network_owner(mode)),
    ) {
        (Switch::SilentKill, Some(owner)) => {
            format!("the container shares the network of {owner}, which `silent` would cut off too")
        }
        (Switch::StartAtNewAddress, Some(owner)) => {
            format!("the container shares the network of {owner}, and has no address of its own")
        }
        (Switch::StartAtNewAddress, None) if mode == "none" => {
            "the container has no network, and so no address".into()
        }
        _ => return None,
    };
    Some(
        Error::unsupported(message)
            .hint("Give it a network of its own, or leave it out of the step."),
    )
}
