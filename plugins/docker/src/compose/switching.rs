//! Starts a service that exists, with its hooks and the services that share its network.

use banquet_sdk::{Context, Power, Result, State, Status};

use super::driver::Compose;
use super::hooks::Hooks;
use super::isolation::container_name;
use super::member;
use super::probe::read_start_time;
use super::settings::Settings;
use super::stored_file::{read_file, require_file};
use crate::containers::power::switch;
use crate::containers::{container, find};
use crate::engine::client::Engine;
use crate::power::switcher::{Switcher, prepare_start};

impl Compose {
    pub(super) async fn switcher<'a>(
        &'a self,
        cx: &'a Context,
        state: &State,
    ) -> Result<Switcher<'a>> {
        Ok(Switcher {
            engine: self.engine(cx, state).await?,
            cx,
            shared: &self.docker.shared,
            id: container_name(&cx.identity, &cx.identity.suite),
        })
    }

    /// Runs the hooks of `compose start`, or with [`Power::Reboot`] those of `compose restart`.
    pub(super) async fn start(&self, cx: &Context, state: &mut State, power: Power) -> Result<()> {
        let switcher = self.switcher(cx, state).await?;
        let engine = &switcher.engine;
        switcher.repair(state).await?;
        let mut is_on = switcher.look_up().await?.is_on();
        if is_on && power == Power::Reboot {
            self.stop_container(cx, state, None).await?;
            is_on = false;
        }
        let hooks = Hooks::read(engine, cx)?;
        if !is_on && power == Power::Start && hooks.has_pre_start() {
            self.start_by_compose(engine, cx).await?;
            return self.finish_start(engine, cx, state).await;
        }
        switcher.switch(state, Power::Start).await?;
        self.finish_start(engine, cx, state).await?;
        if !is_on {
            hooks.run_post_start().await?;
        }
        Ok(())
    }

    async fn start_by_compose(&self, engine: &Engine, cx: &Context) -> Result<()> {
        let settings: Settings = cx.config()?;
        let cluster = self.clusters.get(cx);
        let stack = self.stack(cx, engine, &cluster, settings.project(cx)?);
        let model = require_file(cx)?;
        let _turn = prepare_start(&self.docker.shared, cx).await?;
        stack
            .up(
                &model,
                &[&cx.identity.suite],
                &["--no-recreate"],
                settings.start_timeout(),
            )
            .await?;
        Ok(())
    }

    pub(super) async fn finish_start(
        &self,
        engine: &Engine,
        cx: &Context,
        state: &mut State,
    ) -> Result<()> {
        let is_orderly = state.remove(member::SHUT_DOWN).is_some();
        self.restart_sidecars(engine, cx, is_orderly).await?;
        member::record_addresses(engine, self.reach(), cx, state).await
    }

    /// A container that shares the network stack of another keeps the old one if that restarts.
    /// `docker compose restart` restarts it too, but nothing does after a crash.
    async fn restart_sidecars(
        &self,
        engine: &Engine,
        cx: &Context,
        is_orderly: bool,
    ) -> Result<()> {
        let model = read_file(cx)?.unwrap_or_default();
        for sidecar in model.list_sidecars(&cx.identity.suite) {
            let name = container_name(&cx.identity, sidecar);
            let found = find::inspect(engine, &name).await?;
            let owner =
                find::inspect(engine, &container_name(&cx.identity, &cx.identity.suite)).await?;
            let has_old_network = found.zip(owner).is_some_and(|(found, owner)| {
                container::status(&found) == Status::Running
                    && read_start_time(&found) < read_start_time(&owner)
            });
            if has_old_network && !is_orderly {
                let suite = &cx.identity.suite;
                cx.note(format!(
                    "{sidecar} stays in the network that {suite} had before its crash, as with plain Docker"
                ))
                .await;
            } else if has_old_network {
                cx.note(format!("restarting {sidecar}, which shares its network"))
                    .await;
                let hooks = Hooks::of_member(engine, cx, &model, sidecar);
                hooks.run_pre_stop().await?;
                switch(engine, &name, Power::Kill).await?;
                switch(engine, &name, Power::Start).await?;
                hooks.run_post_start().await?;
            }
        }
        Ok(())
    }
}
