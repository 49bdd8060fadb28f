//! [`PowerControl`] and [`MainProcess`] of the driver `compose`.

use std::net::IpAddr;
use std::time::Duration;

use banquet_macros::async_trait;
use banquet_sdk::main_process::{Launch, MainProcess, Process};
use banquet_sdk::power_control::{PowerControl, Shutdown, Switch};
use banquet_sdk::{Context, Power, Result, State};

use super::driver::Compose;
use super::hooks::Hooks;
use super::settings::Settings;
use super::{member, replacement, restart_policy};
use crate::containers::replace;

#[async_trait]
impl PowerControl for Compose {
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
            Switch::Plain(power) => self.set_power(cx, state, power).await?,
            Switch::Restart => self.set_power(cx, state, Power::Reboot).await?,
            Switch::ShutDown(limit) => return self.stop_container(cx, state, limit).await,
            Switch::SilentKill => {
                return self.docker.switch(cx, state, switch).await;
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

impl Compose {
    async fn set_power(&self, cx: &Context, state: &mut State, power: Power) -> Result<()> {
        if power == Power::Start && state.get(replace::REPLACING).is_some() {
            // Finishes an interrupted replacement, and drops no volumes.
            return self.replace_container(cx, state, false).await;
        }
        if power == Power::Stop {
            return self.stop_container(cx, state, None).await.map(drop);
        }
        if !matches!(power, Power::Start | Power::Reboot) {
            return self.docker.set_power(cx, state, power).await;
        }
        let before = state.get("address").cloned();
        let starting = self.start(cx, state, power);
        cx.bounded("the start of the container", starting).await?;
        if let Some(now) = state
            .str("address")
            .filter(|now| before.is_some_and(|it| it != *now))
        {
            cx.note(format!("the engine has given it another address: {now}"))
                .await;
        }
        Ok(())
    }

    async fn start_at_new_address(&self, cx: &Context, state: &mut State) -> Result<()> {
        let switcher = self.switcher(cx, state).await?;
        let starting = async {
            switcher.start_at_new_address(state).await?;
            self.finish_start(&switcher.engine, cx, state).await?;
            Hooks::read(&switcher.engine, cx)?.run_post_start().await
        };
        cx.bounded("the start of the container", starting).await
    }

    pub(super) async fn stop_container(
        &self,
        cx: &Context,
        state: &mut State,
        limit: Option<Duration>,
    ) -> Result<Option<Shutdown>> {
        let switcher = self.switcher(cx, state).await?;
        state.set(member::SHUT_DOWN, true);
        state.checkpoint()?;
        let stopping = async {
            Hooks::read(&switcher.engine, cx)?.run_pre_stop().await?;
            switcher.shut_down(false, limit).await
        };
        cx.bounded("the stop of the container", stopping).await
    }

    async fn replace_container(
        &self,
        cx: &Context,
        state: &mut State,
        drops_volumes: bool,
    ) -> Result<()> {
        let settings: Settings = cx.config()?;
        let (engine, cluster) = (self.engine(cx, state).await?, self.clusters.get(cx));
        let stack = self.stack(cx, &engine, &cluster, settings.project(cx)?);
        let replacing =
            replacement::recreate(&stack, drops_volumes, state, settings.start_timeout());
        cx.bounded("recreating the service", replacing).await?;
        member::record_addresses(&engine, self.reach(), cx, state).await
    }
}

#[async_trait]
impl MainProcess for Compose {
    fn has_main_process(&self, _: &Context) -> bool {
        true
    }

    fn keeps_restart_policy(&self, cx: &Context) -> bool {
        restart_policy::is_kept(cx).unwrap_or(false)
    }

    async fn possible_addresses(&self, cx: &Context, state: &State) -> Result<Vec<IpAddr>> {
        self.docker.possible_addresses(cx, state).await
    }

    async fn processes(&self, cx: &Context, state: &State) -> Result<Vec<Process>> {
        self.docker.processes(cx, state).await
    }

    async fn signal(&self, cx: &Context, state: &State, process: u32, signal: &str) -> Result<()> {
        self.docker.signal(cx, state, process, signal).await
    }

    async fn launch(&self, cx: &Context, state: &State) -> Result<Launch> {
        self.docker.launch(cx, state).await
    }

    async fn last_exit_code(&self, cx: &Context, state: &State) -> Result<Option<i64>> {
        self.docker.last_exit_code(cx, state).await
    }

    async fn allow_restarts(&self, cx: &Context, state: &State, is_allowed: bool) -> Result<()> {
        restart_policy::allow(&self.engine(cx, state).await?, cx, is_allowed).await
    }

    async fn adopt_restart(&self, cx: &Context, state: &mut State) -> Result<()> {
        self.finish_start(&self.engine(cx, state).await?, cx, state)
            .await
    }
}
