//! The power actions.

use std::collections::BTreeSet;
use std::time::Instant;

use banquet_sdk::power_control::Shutdown;
use banquet_sdk::{Error, Power, Result, Status, wording};
use rustix::process::Signal;
use serde_json::json;

use super::console;
use super::guest::clock_correction;
use super::qmp::Monitor;
use super::record::{Machine, now};

/// On the console, `guest.sh` lists the processes that have ignored SIGTERM after this, between slashes.
const STILL_RUNNING: &str = "kitchen: still running: ";

impl Machine<'_> {
    pub async fn switch(&mut self, power: Power) -> Result<()> {
        match (power, self.status()) {
            (Power::Kill, _) => self.cut_power().await,
            (Power::Stop, _) => self.shut_down().await.map(drop),
            (Power::Start, _) => self.start().await,
            (Power::Reboot, _) => {
                self.shut_down().await?;
                self.start().await
            }
            (Power::Pause | Power::Resume, Status::Stopped) => {
                Err(Error::machine("the machine is off"))
            }
            (Power::Pause, _) => self.freeze(),
            (Power::Resume, _) => self.resume().await,
        }
    }

    /// Also completes a start, a change of address or a recreation that was interrupted.
    async fn start(&mut self) -> Result<()> {
        let hardware = &self.record.hardware;
        if self.member.address() != Some(hardware.address) {
            self.member
                .set_address(self.cx, hardware.address, &hardware.former_addresses)?;
        }
        if self.record.is_being_recreated {
            return self.recreate().await;
        }
        if self.record.is_launching {
            self.cut_power().await?;
        }
        if self.status() == Status::Stopped {
            return Ok(self.boot(false).await?);
        }
        self.resume().await?;
        let limit = self.settings.boot_timeout.0;
        let prepared = tokio::time::timeout(limit, self.prepare_guest()).await;
        prepared.unwrap_or_else(|_| Err(Error::timeout("the boot", limit)))
    }

    /// Kills QEMU, and with it the guest's cache of the disk.
    pub async fn cut_power(&mut self) -> Result<()> {
        // A full disk must not keep the machine running.
        let recorded = self.update(|record| record.is_on = false);
        self.member.qemu().kill(self.cx).await.and(recorded)
    }

    /// Stops QEMU itself. Unlike its command `stop`, this lets the guest see that time has passed.
    fn freeze(&mut self) -> Result<()> {
        self.update(|record| record.is_frozen = true)?;
        self.member.qemu().signal(Signal::STOP)
    }

    /// Stops the processors and the clock of a running or frozen machine, and writes its disk out.
    pub async fn stop_processors(&mut self) -> Result<Monitor> {
        let mut monitor = Monitor::connect(self.cx, &self.member).await?;
        let stopped_at = self.record.stopped_at.unwrap_or_else(now);
        self.update(|record| record.stopped_at = Some(stopped_at))?;
        // The command already waits when a frozen QEMU goes on.
        monitor.send("stop", json!({})).await?;
        self.member.qemu().signal(Signal::CONT)?;
        // QEMU saves the memory of a machine only once, unless it has run in between.
        if monitor.status().await? == "postmigrate" {
            monitor.send("cont", json!({})).await?;
            monitor.call("stop", json!({})).await?;
        }
        Ok(monitor)
    }

    pub async fn resume(&mut self) -> Result<()> {
        self.resume_and_run("").await
    }

    /// Lets the guest go on. If its clock stood still, corrects it and runs `calls`.
    pub async fn resume_and_run(&mut self, calls: &str) -> Result<()> {
        let Some(lost) = self.continue_processors().await? else {
            return Ok(());
        };
        let script = format!("{}\n{calls}", clock_correction(lost));
        self.run_script("prepare the guest to go on", &script).await
    }

    /// Returns for how many seconds the guest's clock stood still, if it did.
    async fn continue_processors(&mut self) -> Result<Option<f64>> {
        self.member.qemu().signal(Signal::CONT)?;
        let stopped_at = self.record.stopped_at;
        if stopped_at.is_some() {
            let mut monitor = Monitor::connect(self.cx, &self.member).await?;
            monitor.call("cont", json!({})).await?;
        }
        let lost = stopped_at.map(|at| (now() - at).max(0.0));
        self.update(|record| (record.is_frozen, record.stopped_at) = (false, None))?;
        Ok(lost)
    }

    /// None if the machine was off.
    pub async fn shut_down(&mut self) -> Result<Option<Shutdown>> {
        if self.status() == Status::Stopped {
            return self.cut_power().await.map(|()| None);
        }
        let (started, offset) = (Instant::now(), console::end_offset(&self.member));
        let has_ended = self.request_shutdown().await?;
        let took = started.elapsed();
        let forced_processes = remaining_processes(&console::lines_after(&self.member, offset));
        let is_forced = !has_ended || !forced_processes.is_empty();
        let shutdown = Shutdown {
            request: "the power button".into(),
            took,
            exit_code: None,
            forced_by: is_forced.then(|| "a power cut".into()),
            forced_processes,
        };
        self.cut_power().await.map(|()| Some(shutdown))
    }

    /// Returns whether the guest has switched itself off in time.
    async fn request_shutdown(&mut self) -> Result<bool> {
        self.continue_processors().await?;
        let mut monitor = Monitor::connect(self.cx, &self.member).await?;
        monitor.call("system_powerdown", json!({})).await?;
        drop(monitor);
        let asking = async {
            // A guest that has heard the button may already refuse the login.
            let _ = self.run_script("shut down", "shut_down").await;
            std::future::pending().await
        };
        let (qemu, limit) = (self.member.qemu(), self.settings.stop_timeout.0);
        let has_ended = tokio::select! {
            result = tokio::time::timeout(limit, qemu.ended()) => result.is_ok(),
            has_ended = asking => has_ended,
        };
        if !has_ended {
            let limit = wording::time(limit);
            self.cx
                .note(format!(
                    "the guest did not shut down within {limit}: cutting its power"
                ))
                .await;
        }
        Ok(has_ended)
    }
}

fn remaining_processes(console: &[String]) -> Vec<String> {
    let lists = console
        .iter()
        .filter_map(|line| line.split_once(STILL_RUNNING));
    let names: BTreeSet<_> = lists.flat_map(|(_, list)| list.split('/')).collect();
    names.into_iter().map(String::from).collect()
}
