//! Switches an instance off and on, kills it silently, moves it to another address, and recreates it.

use std::net::Ipv4Addr;
use std::time::{Duration, Instant};

use banquet_macros::async_trait;
use banquet_network::internet::Internet;
use banquet_sdk::power_control::{PowerControl, Shutdown, Switch};
use banquet_sdk::{Context, Driver, Error, Power, Result, State, Status};
use banquet_system::procfs::stat_of;
use rustix::process::Signal;

use super::driver::{LayerSource, SandboxDriver};
use super::group::Group;
use super::state::{check_version, layer_of, live_init, placed, running, working_init};
use super::{keys, processes};
use crate::Config;
use crate::labels::Labels;
use crate::wire::{Request, Target};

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
    async fn set_power(&self, cx: &Context, state: &mut State, power: Power) -> Result<()> {
        let work = async {
            if self.status(cx, state).await? == Status::Absent {
                return Err(Error::machine("there is no sandbox").hint("Create it first."));
            }
            check_version(state)?;
            match power {
                Power::Stop => self.stop(cx, state).await.map(drop),
                Power::Kill => self.cut(cx, state).await,
                Power::Pause => self.freeze(cx, running(state)?, true).await,
                Power::Resume => self.freeze(cx, running(state)?, false).await,
                Power::Start if working_init(state).is_some() => Ok(()),
                Power::Start => self.boot(cx, state, LayerSource::Kept).await,
                Power::Reboot => {
                    self.stop(cx, state).await?;
                    self.boot(cx, state, LayerSource::Kept).await
                }
            }
        };
        cx.bounded("switching the sandbox", work).await
    }

    /// Asks all processes to end, and kills them once their time is over.
    async fn stop(&self, cx: &Context, state: &State) -> Result<Option<Shutdown>> {
        let config: Config = cx.config()?;
        let Some(init) = live_init(state) else {
            return Ok(None);
        };
        self.freeze(cx, init, false).await?;
        let Some(handle) = init.process.open() else {
            return Ok(None);
        };
        let (mut shutdown, started) = (Shutdown::default(), Instant::now());
        processes::signal(&handle, Signal::TERM)?;
        let limit = cx.within(Duration::from_secs(config.stop_timeout));
        let has_ended = processes::gone_within(limit, handle).await?;
        (shutdown.request, shutdown.took) = ("SIGTERM".into(), started.elapsed());
        if !has_ended {
            shutdown.forced_processes = processes::list_names(init.process);
            shutdown.forced_by = (!shutdown.forced_processes.is_empty()).then(|| "SIGKILL".into());
            self.cut(cx, state).await?;
        }
        Ok(Some(shutdown))
    }

    /// Freezes or thaws all processes and waits until they are.
    async fn freeze(&self, cx: &Context, init: Target, frozen: bool) -> Result<()> {
        let kind = if frozen { Signal::STOP } else { Signal::CONT };
        let every = Duration::from_millis(1);
        cx.poll(
            "freezing the sandbox",
            every,
            Duration::from_secs(30),
            || async {
                let all = processes::signal_all(init.process, kind)?;
                let done = |pid: &u32| match stat_of(*pid).map(|stat| stat.state) {
                    Some('T') => frozen,
                    Some('Z' | 'X') | None => true,
                    Some(_) => !frozen,
                };
                Ok(all.iter().all(done).then_some(()))
            },
        )
        .await
    }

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
