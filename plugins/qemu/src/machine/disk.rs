//! The disk of a machine: its creation, its faults, and its export as an image.

use std::path::PathBuf;

use banquet_sdk::{DiskErrors, DiskFault, Error, ErrorKind, Result, Status};
use banquet_system::files::remove_if_exists;
use banquet_system::process;
use serde_json::json;

use super::hardware::Drive;
use super::qmp::Monitor;
use super::record::Machine;
use crate::images::sources::BootFiles;
use crate::store::files::link;
use crate::store::members::DISK;

const PACKAGE: &str = "package.qcow2";
const EIO: u8 = 5;

impl Machine<'_> {
    pub async fn create_disks(&self, files: &BootFiles) -> Result<()> {
        self.create_data_disk().await?;
        let image_size = files.image.as_ref().map_or(0, |it| it.1.size);
        let bytes = self.settings.disk_bytes()?.max(image_size);
        let mut command = self.programs()?.qemu_img();
        command.args(["create", "-q", "-f", "qcow2"]);
        if let Some(format) = self.record.hardware.base {
            command.args(["-u", "-b", "base", "-F", format.name()]);
        }
        command
            .args([DISK, &bytes.to_string()])
            .current_dir(&self.member.directory);
        process::capture(command).await.map(drop)
    }

    pub async fn set_disk_fault(&self, fault: DiskFault) -> Result<()> {
        match self.status() {
            Status::Running => {}
            // The fault has ended with the power.
            Status::Stopped if fault == DiskFault::default() => return Ok(()),
            _ => return Err(Error::machine("the machine does not run")),
        }
        let mut monitor = Monitor::connect(self.cx, &self.member).await?;
        for drive in self.record.hardware.drives() {
            set_drive_fault(&mut monitor, drive, &fault).await?;
        }
        Ok(())
    }

    pub async fn count_disk_requests(&self, fault: DiskFault) -> Result<Option<u64>> {
        if self.status() != Status::Running {
            return Ok(None);
        }
        let mut counters = vec!["failed_rd_operations", "failed_wr_operations"];
        if fault.iops.or(fault.rate).is_some() {
            counters.extend(["rd_operations", "wr_operations"]);
        }
        let mut monitor = Monitor::connect(self.cx, &self.member).await?;
        let disks = monitor.call("query-blockstats", json!({})).await?;
        let count = |drive: &Drive| -> Option<u64> {
            let path = format!("/machine/peripheral/{}/virtio-backend", drive.device);
            let disk = disks.as_array()?.iter().find(|it| it["qdev"] == path)?;
            counters.iter().map(|it| disk["stats"][*it].as_u64()).sum()
        };
        Ok(self.record.hardware.drives().iter().map(count).sum())
    }

    /// Writes the disk to an image without a backing file, in the directory of the project.
    pub async fn package(&mut self) -> Result<PathBuf> {
        if !self.record.hardware.volumes.is_empty() {
            return Err(Error::config(
                "/volumes",
                "an image cannot include the volumes of a machine",
            )
            .hint("Create the machine without `volumes`, and package that."));
        }
        let target = self
            .cx
            .root
            .join(format!("{}.qcow2", self.cx.identity.instance));
        if target.symlink_metadata().is_ok() {
            return Err(
                Error::new(ErrorKind::Config, format!("{} exists", target.display()))
                    .hint("Remove or rename it."),
            );
        }
        let status = self.status();
        if status == Status::Running {
            self.run_script("write the guest's cache", "sync").await?;
        }
        if status != Status::Stopped {
            self.stop_processors().await?;
        }
        self.cx.note(format!("writing {}", target.display())).await;
        let mut command = self.programs()?.qemu_img();
        let source = format!("json:{}", self.record.hardware.disk_node());
        command.args(["convert", "-U", "-O", "qcow2", &source, PACKAGE]);
        command.current_dir(&self.member.directory);
        let converted = process::capture(command).await;
        if status == Status::Running {
            self.resume().await?;
        }
        let linked = match converted {
            Ok(_) => link(&self.member.file(PACKAGE), &target).await,
            Err(error) => Err(error),
        };
        remove_if_exists(&self.member.file(PACKAGE))?;
        linked.map(|()| target)
    }
}

async fn set_drive_fault(monitor: &mut Monitor, drive: &Drive, fault: &DiskFault) -> Result<()> {
    let limits = json!({
        "id": format!("{}/virtio-backend", drive.device),
        "iops": fault.iops.unwrap_or(0), "iops_rd": 0, "iops_wr": 0,
        "bps": fault.rate.unwrap_or(0), "bps_rd": 0, "bps_wr": 0,
    });
    monitor.call("block_set_io_throttle", limits).await?;
    let put_below_top = |node| json!({"options": [drive.top_node(node)]});
    monitor
        .call("blockdev-reopen", put_below_top(drive.image_node))
        .await?;
    // It exists only if errors were in force.
    let _ = monitor
        .call("blockdev-del", json!({"node-name": drive.fault_node}))
        .await;
    let Some(errors) = fault.errors else {
        return Ok(());
    };
    let mut rules = vec![json!({"event": "write_aio", "iotype": "write", "errno": EIO})];
    if errors != DiskErrors::Writes {
        rules.push(json!({"event": "read_aio", "iotype": "read", "errno": EIO}));
    }
    let node = json!({"driver": "blkdebug", "node-name": drive.fault_node, "image": drive.image_node, "inject-error": rules});
    monitor.call("blockdev-add", node).await?;
    monitor
        .call("blockdev-reopen", put_below_top(drive.fault_node))
        .await
        .map(drop)
}
