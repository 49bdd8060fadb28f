//! Gives a machine a new system disk, or a new address.

use banquet_sdk::{Error, Result, Status};
use banquet_system::files::remove_if_exists;

use super::create::new_record;
use super::record::Machine;
use crate::images::sources::{BOOT_FILES, Sources};
use crate::programs::Programs;
use crate::settings::Settings;
use crate::store::members::DISK;

impl Machine<'_> {
    /// Keeps the data disk, the address, the login key and the faults in the switch. It does not use the
    /// boot cache, whose guest has another data disk in its memory, and the machine id of the old system.
    pub async fn recreate(&mut self) -> Result<()> {
        let (cx, settings) = (self.cx, Settings::of(self.cx)?);
        let programs = Programs::find(cx, &settings, settings.architecture(cx))?;
        let files = Sources::of(cx, &settings)?.fetch(cx, &programs).await?;
        let old = self.record.hardware.clone();
        let mut new = new_record(cx, &settings, &files, old.accelerator, old.address)?;
        new.hardware.former_addresses = old.former_addresses;
        new.hardware.volumes.extend(old.volumes);
        new.hardware.volumes.sort();
        new.hardware.volumes.dedup();
        new.ssh_port = self.record.ssh_port;
        // `create` would clear an incomplete machine, with its volumes.
        (new.is_complete, new.is_being_recreated) = (true, true);
        self.cut_power().await?;
        self.update(|record| *record = new)?;
        for name in BOOT_FILES.into_iter().chain([DISK]) {
            remove_if_exists(&self.member.file(name))?;
        }
        let instance_id = format!("{:x}", rand::random::<u64>());
        self.write_boot_files(&files, &instance_id).await?;
        self.create_disks(&files).await?;
        cx.note("booting a new system disk").await;
        self.boot(false).await?;
        self.update(|record| record.is_being_recreated = false)
    }

    /// The guest gets the address by DHCP at its next boot.
    pub async fn change_address(&mut self) -> Result<()> {
        if self.status() != Status::Stopped {
            return Err(
                Error::machine("a machine that is on cannot get a new address")
                    .hint("Stop it first."),
            );
        }
        let hardware = &self.record.hardware;
        let former = [&hardware.former_addresses[..], &[hardware.address]].concat();
        let address = self.member.reserve_next(self.cx, &former).await?;
        self.update(|record| {
            record.hardware.address = address;
            record.hardware.former_addresses = former;
        })
    }
}
