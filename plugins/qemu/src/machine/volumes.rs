//! The data disk, which has one directory for each volume and outlasts the system disk.
//!
//! The workstation formats it, so the guest needs no tool for that. `guest.sh` mounts it.

use banquet_sdk::Result;
use banquet_sdk_tools::shell::single_quote;
use banquet_system::{private, process};
use tokio::process::Command;

use super::record::Machine;
use crate::mke2fs::find_mke2fs;
use crate::store::files::{digest, failed_to};
use crate::store::members::DATA_DISK;

const LABEL: &str = "kitchen-volumes";

impl Machine<'_> {
    /// Keeps a disk that exists. A new one gets its name only when it is complete.
    pub async fn create_data_disk(&self) -> Result<()> {
        let target = self.member.file(DATA_DISK);
        if self.record.hardware.volumes.is_empty() || target.exists() {
            return Ok(());
        }
        let [raw, part] = ["raw", "part"].map(|it| target.with_extension(it));
        let bytes = self.settings.disk_bytes()?;
        let sized = private::create(&raw).and_then(|file| file.set_len(bytes));
        sized.map_err(failed_to("write", &raw))?;
        let mut format = Command::new(find_mke2fs()?);
        format.args(["-q", "-F", "-t", "ext4", "-L", LABEL]);
        format.args(["-E", "lazy_itable_init=1,lazy_journal_init=1"]);
        format.arg(&raw);
        process::capture(format).await?;
        let mut convert = self.programs()?.qemu_img();
        convert.args(["convert", "-f", "raw", "-O", "qcow2"]);
        convert.args([&raw, &part]);
        process::capture(convert).await?;
        std::fs::remove_file(&raw).map_err(failed_to("remove", &raw))?;
        std::fs::rename(part, &target).map_err(failed_to("write", &target))
    }
}

/// The calls of `guest.sh` that mount the volumes at `paths`.
pub fn mount_calls(paths: &[String]) -> String {
    if paths.is_empty() {
        return String::new();
    }
    let mut calls = format!("mount_data_disk {LABEL}\n");
    for path in paths {
        let (name, escaped) = (digest(path, 16), path.replace(' ', r"\040"));
        let (path, escaped) = (single_quote(path), single_quote(&escaped));
        calls += &format!("mount_volume {name} {path} {escaped}\n");
    }
    calls
}
