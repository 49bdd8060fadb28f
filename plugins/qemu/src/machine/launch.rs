//! Starts the QEMU process of a machine, and connects it to the switch.

use std::ffi::OsString;
use std::time::Duration;

use banquet_sdk::{Error, Result};
use banquet_system::files::remove_if_exists;

use super::hardware::{MONITOR_SOCKET, NAT};
use super::qmp::Monitor;
use super::record::Machine;
use crate::network::addresses::SSH_PORT;
use crate::network::client::SwitchClient;
use crate::network::protocol::{GUEST_SOCKET, UPLINK_SOCKET, WIRING_FILE, Wiring};
use crate::programs::Programs;
use crate::store::files::write_json;

const START_LIMIT: Duration = Duration::from_secs(60);
const POLL: Duration = Duration::from_millis(5);

impl Machine<'_> {
    pub fn programs(&self) -> Result<Programs> {
        Programs::find(self.cx, &self.settings, self.record.hardware.architecture)
    }

    /// Starts QEMU with its processors stopped, and with `extra` arguments.
    pub async fn launch(&mut self, extra: &[&str]) -> Result<(Monitor, SwitchClient)> {
        let programs = self.programs()?;
        let switch = SwitchClient::start(self.cx, self.helper, &self.member).await?;
        self.spawn(&programs, extra).await?;
        match self.attach(&switch).await {
            Ok(monitor) => Ok((monitor, switch)),
            Err(error) => {
                let error = self.explain_exit(error).await;
                self.cut_power().await?;
                programs.check_version().await.and(Err(error))
            }
        }
    }

    async fn spawn(&mut self, programs: &Programs, extra: &[&str]) -> Result<()> {
        for socket in [MONITOR_SOCKET, GUEST_SOCKET, UPLINK_SOCKET] {
            remove_if_exists(&self.member.file(socket))?;
        }
        let wiring = Wiring {
            generation: rand::random(),
            address: self.record.hardware.address,
            former_addresses: self.record.hardware.former_addresses.clone(),
            internet: self.settings.internet.clone(),
        };
        write_json(&self.member.file(WIRING_FILE), &wiring)?;
        let mut words = vec![OsString::from(&programs.qemu)];
        let arguments = self.record.hardware.arguments(&self.cx.identity.instance);
        words.extend(arguments.into_iter().map(OsString::from));
        words.extend(extra.iter().map(OsString::from));
        // Whoever checks whether QEMU runs holds its lock for a moment.
        let spawning =
            || async { Ok(self.member.qemu().spawn(self.helper, &words)?.then_some(())) };
        self.cx
            .poll("starting QEMU", POLL, START_LIMIT, spawning)
            .await?;
        self.update(|record| (record.is_on, record.is_frozen) = (true, false))
    }

    async fn attach(&mut self, switch: &SwitchClient) -> Result<Monitor> {
        let connecting = || async {
            if !self.member.qemu().is_running() {
                return Err(Error::lost("QEMU ended"));
            }
            Ok(Monitor::connect(self.cx, &self.member).await.ok())
        };
        let mut monitor = self
            .cx
            .poll("starting QEMU", POLL, START_LIMIT, connecting)
            .await?;
        let port = self.forward_ssh(&mut monitor).await?;
        let attaching = || async {
            Ok(switch
                .refresh(&self.member)
                .await?
                .is_attached
                .then_some(()))
        };
        self.cx
            .poll(
                "connecting QEMU to the switch",
                POLL,
                START_LIMIT,
                attaching,
            )
            .await?;
        self.update(|record| record.ssh_port = port)?;
        Ok(monitor)
    }

    /// Keeps the former port if it is free. Otherwise the kernel chooses one, so nobody can be faster.
    async fn forward_ssh(&self, monitor: &mut Monitor) -> Result<u16> {
        let address = self.record.hardware.address;
        let mut complaint = String::new();
        for port in [self.record.ssh_port, 0] {
            let command = format!("hostfwd_add {NAT} tcp:127.0.0.1:{port}-{address}:{SSH_PORT}");
            complaint = monitor.human(&command).await?;
            if let Some(port) = forwarded_port(&monitor.human("info usernet").await?) {
                return Ok(port);
            }
        }
        Err(Error::machine(format!(
            "forward a port for ssh: {}",
            complaint.trim()
        )))
    }

    /// If the connection broke because QEMU has ended, the error says why it has.
    pub async fn explain_exit(&self, error: Error) -> Error {
        let qemu = self.member.qemu();
        if tokio::time::timeout(Duration::from_millis(500), qemu.ended())
            .await
            .is_err()
        {
            return error;
        }
        match qemu.last_errors().as_str() {
            "" if qemu.has_crashed() => Error::machine("QEMU was killed"),
            "" => Error::machine("the guest has switched itself off"),
            errors => Error::machine(format!("QEMU ended: {errors}")),
        }
    }
}

/// Reads the table of `info usernet`, whose columns begin with protocol, file, address and port.
fn forwarded_port(table: &str) -> Option<u16> {
    let row = table.lines().find(|line| line.contains("HOST_FORWARD"))?;
    row.split_whitespace().nth(3)?.parse().ok()
}
