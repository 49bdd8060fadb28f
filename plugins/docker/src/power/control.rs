//! [`PowerControl`] of the driver `docker`.

use std::net::IpAddr;
use std::time::Duration;

use banquet_macros::async_trait;
use banquet_sdk::main_process::MainProcess;
use banquet_sdk::power_control::{PowerControl, PowerFeature, Shutdown};
use banquet_sdk::{Context, Error, Result, State};

use super::placeholders;
use crate::containers::anonymous_volumes::AnonymousVolumes;
use crate::containers::replace;
use crate::driver::Docker;
use crate::helper;
use crate::networks::{links, shared_network};

#[async_trait]
impl PowerControl for Docker {
    fn lacks_feature(&self, cx: &Context, feature: PowerFeature) -> Option<Error> {
        let spec = self.settings(cx).ok()?;
        let refusal = spec
            .network
            .as_deref()
            .and_then(|mode| refuse_network_mode(mode, feature));
        refusal.or_else(|| match feature {
            PowerFeature::SilentKill => links::lacks_rules(&spec),
            PowerFeature::NewAddress => helper::missing_program(),
            PowerFeature::Recreate
                if spec
                    .fields
                    .contains(&("/HostConfig/AutoRemove", true.into())) =>
            {
                Some(
                    Error::unsupported(
                        "with `--rm`, the engine removes the container's volumes when it stops",
                    )
                    .hint("Leave `--rm` out of `run_options`."),
                )
            }
            _ => None,
        })
    }

    fn as_main_process(&self) -> Option<&dyn MainProcess> {
        Some(self)
    }

    fn keeps_unsynced_writes(&self) -> bool {
        true
    }

    async fn shut_down(&self, cx: &Context, state: &mut State) -> Result<Option<Shutdown>> {
        self.stop_container(cx, state, None).await
    }

    fn accepts_stop_timeout(&self) -> bool {
        true
    }

    async fn shut_down_within(
        &self,
        cx: &Context,
        state: &mut State,
        limit: Duration,
    ) -> Result<Option<Shutdown>> {
        self.stop_container(cx, state, Some(limit)).await
    }

    async fn kill_silently(&self, cx: &Context, state: &mut State) -> Result<()> {
        let switcher = self.switcher(cx, state).await?;
        cx.bounded("the kill of the container", switcher.kill_silently(state))
            .await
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

    async fn recreate(&self, cx: &Context, state: &mut State) -> Result<()> {
        self.replace_container(cx, state, AnonymousVolumes::Keep)
            .await
    }

    async fn recreate_without_anonymous_volumes(
        &self,
        cx: &Context,
        state: &mut State,
    ) -> Result<()> {
        self.replace_container(cx, state, AnonymousVolumes::Drop)
            .await
    }
}

impl Docker {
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

/// Why a container with this network mode cannot have `feature`.
pub fn refuse_network_mode(mode: &str, feature: PowerFeature) -> Option<Error> {
    let service = mode
        .strip_prefix("service:")
        .map(|name| format!("the service {name}"));
    let message = match (
        feature,
        service.or_else(|| shared_network::network_owner(mode)),
    ) {
        (PowerFeature::SilentKill, Some(owner)) => {
            format!("the container shares the network of {owner}, which `silent` would cut off too")
        }
        (PowerFeature::NewAddress, Some(owner)) => {
            format!("the container shares the network of {owner}, and has no address of its own")
        }
        (PowerFeature::NewAddress, None) if mode == "none" => {
            "the container has no network, and so no address".into()
        }
        _ => return None,
    };
    Some(
        Error::unsupported(message)
            .hint("Give it a network of its own, or leave it out of the step."),
    )
}
