//! [`PowerControl`] and [`MainProcess`] of the driver `compose`.

use std::net::IpAddr;
use std::time::Duration;

use banquet_macros::async_trait;
use banquet_sdk::main_process::{Launch, MainProcess, Process};
use banquet_sdk::power_control::{PowerControl, PowerFeature, Shutdown};
use banquet_sdk::{Context, Error, Result, State};

use super::driver::Compose;
use super::hooks::Hooks;
use super::settings::{Settings, docker_context};
use super::{member, replacement, restart_policy};
use crate::containers::anonymous_volumes::AnonymousVolumes;
use crate::power::control::refuse_network_mode;

#[async_trait]
impl PowerControl for Compose {
    fn lacks_feature(&self, cx: &Context, feature: PowerFeature) -> Option<Error> {
        let service = cx.config::<Settings>().and_then(|it| it.service(cx)).ok()?;
        let refusal = service
            .network_mode
            .and_then(|mode| refuse_network_mode(&mode, feature));
        refusal.or_else(|| self.docker.lacks_feature(&docker_context(cx), feature))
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
        self.docker.kill_silently(&docker_context(cx), state).await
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

impl Compose {
    async fn stop_container(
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
        fate: AnonymousVolumes,
    ) -> Result<()> {
        let (settings, services): (Settings, _) = (cx.config()?, &self.services);
        let (engine, cluster) = (services.engine(cx, state).await?, services.clusters.get(cx));
        let stack = services.stack(cx, &engine, &cluster, settings.project(cx)?);
        let replacing = replacement::recreate(
            &stack,
            &self.docker.shared,
            fate,
            state,
            settings.start_timeout(),
        );
        cx.bounded("recreating the service", replacing).await?;
        member::record_addresses(&engine, services.reach(), cx, state).await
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
        self.docker
            .possible_addresses(&docker_context(cx), state)
            .await
    }

    async fn processes(&self, cx: &Context, state: &State) -> Result<Vec<Process>> {
        self.docker.processes(&docker_context(cx), state).await
    }

    async fn signal(&self, cx: &Context, state: &State, process: u32, signal: &str) -> Result<()> {
        self.docker
            .signal(&docker_context(cx), state, process, signal)
            .await
    }

    async fn launch(&self, cx: &Context, state: &State) -> Result<Launch> {
        self.docker.launch(&docker_context(cx), state).await
    }

    async fn last_exit_code(&self, cx: &Context, state: &State) -> Result<Option<i64>> {
        self.docker.last_exit_code(&docker_context(cx), state).await
    }

    async fn allow_restarts(&self, cx: &Context, state: &State, is_allowed: bool) -> Result<()> {
        restart_policy::allow(&self.services.engine(cx, state).await?, cx, is_allowed).await
    }

    async fn adopt_restart(&self, cx: &Context, state: &mut State) -> Result<()> {
        self.finish_start(&self.services.engine(cx, state).await?, cx, state)
            .await
    }
}
