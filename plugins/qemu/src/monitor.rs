//! Measures a machine through its files and its switch. It never uses QMP, which serves only one
//! client and does not answer during a pause.

use std::net::Ipv4Addr;
use std::path::PathBuf;

use banquet_macros::async_trait;
use banquet_sdk::monitor::{Ending, Monitor, Reading, Traffic};
use banquet_sdk::{Context, Result, State, Status};

use crate::machine::console::{self, BootLog};
use crate::machine::record::{Machine, Record};
use crate::network::client::SwitchClient;
use crate::network::protocol::{WIRING_FILE, Wiring};
use crate::store::files::read_json;
use crate::store::members::{Member, RECORD};

/// The last line of a Linux that has halted, and will not restart. QEMU keeps running.
const PANIC: &str = "---[ end Kernel panic - not syncing";

pub struct MachineMonitor {
    helper: PathBuf,
    session: u64,
    switch: Option<SwitchClient>,
    /// The generation of a QEMU process, and its console since it was first seen.
    console: Option<(Option<u64>, BootLog)>,
}

impl MachineMonitor {
    pub fn new(helper: PathBuf) -> Self {
        Self {
            helper,
            session: rand::random(),
            switch: None,
            console: None,
        }
    }

    fn has_panicked(&mut self, cx: &Context, member: &Member) -> bool {
        let wiring = read_json::<Wiring>(&member.file(WIRING_FILE));
        let generation = wiring.ok().flatten().map(|it| it.generation);
        self.console.take_if(|it| it.0 != generation);
        let (_, log) = self
            .console
            .get_or_insert_with(|| (generation, BootLog::new(member)));
        log.read(cx);
        log.last_line().contains(PANIC)
    }

    async fn traffic(
        &mut self,
        cx: &Context,
        member: &Member,
        address: Ipv4Addr,
    ) -> Result<Traffic> {
        let switch = match &mut self.switch {
            Some(switch) => switch,
            none => none.insert(SwitchClient::new(cx, member)?),
        };
        Ok(switch.count(address, self.session).await?.into())
    }
}

/// Why QEMU has ended.
fn ending(member: &Member) -> Result<Ending> {
    // In this order: the kitchen changes the record before it removes the traces of its kill.
    let is_own = !member.qemu().was_killed()
        && read_json::<Record>(&member.file(RECORD))?.is_some_and(|it| it.is_on);
    Ok(if is_own {
        Ending::Shutdown
    } else {
        Ending::Outside
    })
}

#[async_trait]
impl Monitor for MachineMonitor {
    async fn read(&mut self, cx: &Context, state: &State) -> Result<Reading> {
        let Some(machine) = Machine::find(cx, &self.helper, state)? else {
            let mut reading = Reading::new(Status::Absent);
            reading.traffic = Err("it does not exist".into());
            return Ok(reading);
        };
        let mut reading = Reading::new(machine.status());
        reading.has_init = true;
        let Machine { member, record, .. } = machine;
        if reading.status == Status::Stopped {
            reading.ending = ending(&member).ok();
        } else if self.has_panicked(cx, &member) {
            (reading.status, reading.ending) = (Status::Stopped, Some(Ending::Shutdown));
        }
        let traffic = self.traffic(cx, &member, record.hardware.address).await;
        reading.traffic = traffic.map_err(|error| error.message);
        Ok(reading)
    }

    async fn last_lines(&mut self, cx: &Context, state: &State, count: usize) -> Vec<String> {
        console::last_lines(&Member::of(cx, state), count)
    }

    async fn close(&mut self, _cx: &Context, _state: &State) {
        if let Some(switch) = self.switch.take() {
            // Counters that stay behind are bounded, and the next monitor replaces them.
            let _ = switch.stop_counting(self.session).await;
        }
    }
}

#[cfg(test)]
mod tests {
    use banquet_test_kit::Fixture;
    use tokio::io::{AsyncBufReadExt, BufReader};
    use tokio::net::UnixListener;

    use super::*;
    use crate::network::protocol::CONTROL_SOCKET;
    use crate::socket::SocketPath;

    #[tokio::test]
    async fn older_switch_is_named_as_the_reason() {
        let fixture = Fixture::new("vm");
        let cx = fixture.context(None, "a", serde_json::json!({}));
        let member = Member {
            directory: fixture.root().join("a"),
        };
        let socket = SocketPath::new(&cx, fixture.root(), CONTROL_SOCKET).unwrap();
        let listener = UnixListener::bind(socket.path()).unwrap();
        let hanging_up = async {
            let (stream, _) = listener.accept().await.unwrap();
            BufReader::new(stream).lines().next_line().await.unwrap();
        };
        let mut monitor = MachineMonitor::new(PathBuf::new());
        let (traffic, ()) = tokio::join!(
            monitor.traffic(&cx, &member, Ipv4Addr::LOCALHOST),
            hanging_up
        );
        assert!(traffic.unwrap_err().message.contains("older kitchen"));
    }
}
