//! Power operations of the driver `power-simulation`. `/data` is a volume, and a machine with a file
//! `ignores-term` must be killed.

use std::net::IpAddr;
use std::time::Duration;

use banquet_sdk::power_control::{PowerControl, Shutdown};
use banquet_sdk::{Context, Driver, Power, Result, State, Status, async_trait};
use tokio::time::{Instant, sleep};

use super::machines::{Machine, Machines};

const GRACE_PERIOD: Duration = Duration::from_secs(10);
/// More than the number of machines, so that no address is given twice.
const ADDRESS_STEP: u32 = 10;

#[async_trait]
impl PowerControl for Machines {
    fn keeps_unsynced_writes(&self) -> bool {
        true
    }

    async fn shut_down(&self, cx: &Context, state: &mut State) -> Result<Option<Shutdown>> {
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
        self.power(cx, state, Power::Stop).await?;
        shutdown.took = started.elapsed();
        Ok(Some(shutdown))
    }

    async fn kill_silently(&self, cx: &Context, state: &mut State) -> Result<()> {
        self.change(cx, "unplug", |_| {}).await;
        self.power(cx, state, Power::Kill).await
    }

    async fn start_at_new_address(&self, cx: &Context, state: &mut State) -> Result<()> {
        let renumber = |machine: &mut Machine| {
            if let IpAddr::V4(address) = &mut machine.address {
                *address = (address.to_bits() + ADDRESS_STEP).into();
            }
            state.set("address", machine.address.to_string());
        };
        self.change(cx, "move", renumber).await;
        self.power(cx, state, Power::Start).await
    }

    async fn recreate(&self, cx: &Context, state: &mut State) -> Result<()> {
        let wipe = |it: &mut Machine| it.files.retain(|path, _| path.starts_with("/data/"));
        self.change(cx, "replace", wipe).await;
        self.power(cx, state, Power::Start).await
    }
}
