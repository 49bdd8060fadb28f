//! Power operations. Only the driver `power-simulation` has more than the plain ones.
//! `/data` is a volume, and a machine with a file
//! `ignores-term` must be killed.

use std::net::IpAddr;
use std::time::Duration;

use banquet_sdk::monitor::Ending;
use banquet_sdk::power_control::{PowerControl, Shutdown, Switch};
use banquet_sdk::{Context, Driver, Links, Power, Result, State, Status, async_trait};
use tokio::time::{Instant, sleep};

use super::machines::{Machine, Machines};

const GRACE_PERIOD: Duration = Duration::from_secs(10);
/// More than the number of machines, so that no address is given twice.
const ADDRESS_STEP: u32 = 10;

#[async_trait]
impl PowerControl for Machines {
    fn supports(&self, switch: Switch) -> bool {
        match switch {
            Switch::Plain(_) => true,
            Switch::ShutDown(Some(_)) => false,
            _ => self.has_power_control,
        }
    }

    async fn switch(
        &self,
        cx: &Context,
        state: &mut State,
        switch: Switch,
    ) -> Result<Option<Shutdown>> {
        match switch {
            Switch::Plain(_) | Switch::Restart => {}
            Switch::ShutDown(_) => return self.shut_down(cx, state).await,
            Switch::SilentKill => self.change(cx, "unplug", |_| {}).await,
            Switch::StartAtNewAddress => {
                let renumber = |machine: &mut Machine| {
                    if let IpAddr::V4(address) = &mut machine.address {
                        *address = (address.to_bits() + ADDRESS_STEP).into();
                    }
                    state.set("address", machine.address.to_string());
                };
                self.change(cx, "move", renumber).await;
            }
            Switch::Recreate { .. } => {
                let wipe = |it: &mut Machine| it.files.retain(|path, _| path.starts_with("/data/"));
                self.change(cx, "replace", wipe).await;
            }
        }
        self.set_power(cx, switch.power()).await;
        Ok(None)
    }

    fn keeps_unsynced_writes(&self) -> Option<bool> {
        self.has_power_control.then_some(true)
    }
}

impl Machines {
    async fn set_power(&self, cx: &Context, power: Power) {
        let verb = format!("{power:?}").to_lowercase();
        let switch = |machine: &mut Machine| {
            machine.status = match power {
                Power::Stop | Power::Kill => Status::Stopped,
                Power::Pause => Status::Paused,
                Power::Start | Power::Reboot | Power::Resume => Status::Running,
            };
            let is_waiting = machine
                .blocked_at
                .is_some_and(|it| it.elapsed().as_secs() < 1);
            if power == Power::Kill && is_waiting {
                machine.files.insert("/interrupted".into(), String::new());
            }
            if !matches!(power, Power::Pause | Power::Resume) {
                machine.ending = Some(Ending::Outside);
                machine.links = Links::default();
            }
        };
        self.change(cx, &verb, switch).await;
    }

    async fn shut_down(&self, cx: &Context, state: &State) -> Result<Option<Shutdown>> {
        if self.status(cx, state).await? == Status::Stopped {
            return Ok(None);
        }
        let (mut shutdown, started) = (Shutdown::default(), Instant::now());
        (shutdown.request, shutdown.exit_code) = ("SIGTERM".into(), Some(0));
        if self.with(&cx.identity.instance, |it| {
            it.files.contains_key("/power-button")
        }) {
            (shutdown.request, shutdown.exit_code) = ("the power button".into(), None);
        }
        if self.with(&cx.identity.instance, |it| {
            it.files.keys().any(|path| path.ends_with("/ignores-term"))
        }) {
            sleep(GRACE_PERIOD).await;
            (shutdown.forced_by, shutdown.exit_code) = (Some("SIGKILL".into()), Some(137));
        }
        self.set_power(cx, Power::Stop).await;
        shutdown.took = started.elapsed();
        Ok(Some(shutdown))
    }
}
