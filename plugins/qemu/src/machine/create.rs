//! Creates a machine: from the boot cache if possible, and otherwise by booting it.

use std::net::Ipv4Addr;
use std::path::Path;

use banquet_sdk::{Context, Error, ErrorKind, Power, Result, State};
use banquet_sdk_tools::provider::cloud::key::{KeyPair, KeyType};
use banquet_system::private;

use super::accelerator::{self, processor_features};
use super::boot::BootError;
use super::boot_cache::{self, Entry};
use super::hardware::{Hardware, SEED};
use super::record::{KEY, Machine, Record};
use super::saved::MEMORY;
use super::seed::Seed;
use crate::images::cache::local_name;
use crate::images::sources::{BootFiles, Sources};
use crate::network::client::SwitchClient;
use crate::programs::Programs;
use crate::settings::{Accelerator, Settings};
use crate::store::files::{copy, digest, failed_to, link, read_json, remove_directory};
use crate::store::members::{Member, RECORD};

/// The user that cloud-init creates. A directly booted kernel usually has only root.
const DEFAULT_USER: &str = "kitchen";

pub async fn create(cx: &Context, helper: &Path, state: &mut State) -> Result<()> {
    let existing = Machine::find(cx, helper, state)?;
    let mut machine = match existing.filter(|it| it.record.is_complete) {
        Some(machine) => adopt(machine).await?,
        None => create_new(cx, helper, state).await?,
    };
    machine.update(|record| record.is_complete = true)?;
    machine.describe(state);
    state.checkpoint()
}

async fn adopt(mut machine: Machine<'_>) -> Result<Machine<'_>> {
    let cx = machine.cx;
    if machine
        .member
        .identity()
        .is_some_and(|it| it.cluster != cx.identity.cluster)
    {
        return Err(
            Error::machine("the machine is in the network of another cluster")
                .hint("Destroy it first."),
        );
    }
    SwitchClient::start(cx, machine.helper, &machine.member).await?;
    machine.switch(Power::Start).await?;
    Ok(machine)
}

async fn create_new<'a>(
    cx: &'a Context,
    helper: &'a Path,
    state: &mut State,
) -> Result<Machine<'a>> {
    let settings = Settings::of(cx)?;
    let files = {
        let programs = Programs::find(cx, &settings, settings.architecture(cx))?;
        Sources::of(cx, &settings)?.fetch(cx, &programs).await?
    };
    let member = Member::of(cx, state);
    let address = member.reserve(cx, state, 0).await?;
    let choice = accelerator::choose(cx, &settings);
    if let Some(obstacle) = &choice.obstacle {
        cx.note(format!(
            "emulating the processor, which is slow: {obstacle}"
        ))
        .await;
    }
    let mut failed = Vec::new();
    for (index, accelerator) in choice.accelerators.iter().copied().enumerate() {
        let mut machine = Machine {
            cx,
            helper,
            record: new_record(cx, &settings, &files, accelerator, address)?,
            settings: settings.clone(),
            member: member.clone(),
        };
        match (
            machine
                .bring_up(&files, index + 1 < choice.accelerators.len())
                .await,
            choice.accelerators.get(index + 1),
        ) {
            (Ok(()), _) => {
                for accelerator in failed {
                    accelerator::record_failure(cx, accelerator);
                }
                return Ok(machine);
            }
            (Err(BootError::Accelerator(error)), Some(next))
                if error.kind != ErrorKind::Cancelled =>
            {
                let next = if *next == Accelerator::Tcg {
                    "emulating the processor, which is slow"
                } else {
                    next.name()
                };
                cx.note(format!(
                    "{} does not work ({error}); {next}",
                    accelerator.name()
                ))
                .await;
                failed.push(accelerator);
            }
            (Err(error), _) => return Err(error.into()),
        }
    }
    Err(Error::config(
        "/accelerator",
        "there is no accelerator to try",
    ))
}

pub fn new_record(
    cx: &Context,
    settings: &Settings,
    files: &BootFiles,
    accelerator: Accelerator,
    address: Ipv4Addr,
) -> Result<Record> {
    let default_user = if files.kernel.is_some() {
        "root"
    } else {
        DEFAULT_USER
    };
    let username = cx.transport_setting("username").and_then(|it| it.as_str());
    Ok(Record {
        hardware: Hardware {
            architecture: settings.architecture(cx),
            accelerator,
            machine_type: None,
            memory: settings.memory_mebibytes()?,
            cpus: settings.cpus,
            address,
            base: files.image.as_ref().map(|it| it.1.format),
            append: files
                .kernel
                .as_ref()
                .map(|_| settings.append.clone().unwrap_or_default()),
            has_initrd: files.initrd.is_some(),
            has_firmware: files.firmware.is_some(),
            former_addresses: Vec::new(),
            volumes: settings.volumes()?,
        },
        username: username.unwrap_or(default_user).into(),
        host_name: settings.host_name(cx),
        ssh_port: 0,
        is_complete: false,
        is_on: false,
        is_frozen: false,
        stopped_at: None,
        is_launching: false,
        is_being_recreated: false,
    })
}

impl Machine<'_> {
    async fn bring_up(&mut self, files: &BootFiles, has_fallback: bool) -> Result<(), BootError> {
        let (cx, key) = (self.cx, self.cache_key(files)?);
        let entry = self
            .settings
            .boot_cache
            .then(|| Entry::new(cx, &key))
            .transpose()?;
        if let Some(entry) = entry.as_ref().filter(|it| it.is_usable()) {
            let fresh = self.record.clone();
            match self.continue_from(entry, files, &key).await {
                Ok(()) => return Ok(()),
                Err(error) if error.kind == ErrorKind::Cancelled => return Err(error.into()),
                Err(error) => {
                    cx.note(format!("the cached boot is discarded: {error}"))
                        .await;
                }
            }
            remove_directory(&entry.directory)?;
            self.record = fresh;
        }
        self.lay_out(files, &key).await?;
        self.create_disks(files).await?;
        cx.note("booting").await;
        self.boot(has_fallback).await?;
        if let Some(entry) = entry {
            if let Err(error) = self.save_boot(&entry).await {
                cx.note(format!("the boot is not cached: {error}")).await;
            }
            self.resume().await?;
        }
        Ok(())
    }

    /// Changes with everything that a guest takes in while it boots, except for its name and key.
    fn cache_key(&self, files: &BootFiles) -> Result<String> {
        let hardware = &self.record.hardware;
        let names: Vec<_> = files.by_name().map(|(_, path)| path.file_name()).collect();
        let qemu = local_name(&self.programs()?.qemu, "")?;
        let processor = (hardware.accelerator != Accelerator::Tcg).then(processor_features);
        let (disk, internet) = (self.settings.disk_bytes()?, &self.settings.internet);
        let version = env!("CARGO_PKG_VERSION");
        Ok(digest(
            &(
                version,
                hardware,
                &self.record.username,
                names,
                qemu,
                processor,
                disk,
                internet,
            ),
            24,
        ))
    }

    /// Replaces the machine's files by new ones, except for the overlay. Returns its public key.
    async fn lay_out(&mut self, files: &BootFiles, cache_key: &str) -> Result<String> {
        self.member.clear(self.cx).await?;
        self.update(|_| ())?;
        self.write_boot_files(files, cache_key).await
    }

    /// Links `files`, and writes the seed. Returns the machine's public key.
    pub async fn write_boot_files(&self, files: &BootFiles, instance_id: &str) -> Result<String> {
        for (name, path) in files.by_name() {
            link(path, &self.member.file(name)).await?;
        }
        let public_key = public_key(&self.member.file(KEY)).await?;
        let seed = Seed {
            instance_id: &format!("banquet-{instance_id}"),
            host_name: &self.record.host_name,
            username: &self.record.username,
            shell: if files.is_distribution {
                "/bin/bash"
            } else {
                "/bin/sh"
            },
            public_key: &public_key,
            boot_script: &self.boot_script(),
        };
        let path = self.member.file(SEED);
        let written = seed
            .to_image()
            .and_then(|image| private::write(&path, &image));
        written.map_err(failed_to("write", &path))?;
        Ok(public_key)
    }

    async fn continue_from(
        &mut self,
        entry: &Entry,
        files: &BootFiles,
        cache_key: &str,
    ) -> Result<()> {
        self.cx.note("continuing from a cached boot").await;
        let saved: Option<Record> = read_json(&entry.directory.join(RECORD))?;
        self.record.stopped_at = saved.and_then(|it| it.stopped_at);
        if self.record.stopped_at.is_none() {
            return Err(Error::machine("it has no memory"));
        }
        let new_key = self.lay_out(files, cache_key).await?;
        for name in self.record.hardware.disk_files() {
            copy(&entry.directory.join(name), &self.member.file(name)).await?;
        }
        self.load_memory(&entry.directory.join(MEMORY)).await?;
        // The guest still has the cached key. Under the usual name, the transport keeps this connection.
        let (key_file, next_key_file) = (self.member.file(KEY), self.member.file("key.next"));
        std::fs::rename(&key_file, &next_key_file)?;
        copy(&entry.directory.join(KEY), &key_file).await?;
        let renewal = self.renewal(&public_key(&key_file).await?, &new_key);
        self.resume_and_run(&renewal).await?;
        Ok(std::fs::rename(next_key_file, key_file)?)
    }

    async fn save_boot(&mut self, entry: &Entry) -> Result<()> {
        if let Some(draft) = entry.draft()? {
            self.save_to(&draft.directory).await?;
            entry.commit(&draft)?;
        }
        boot_cache::prune(self.cx);
        Ok(())
    }
}

/// The public half of the key in `file`, which is generated if it is missing.
async fn public_key(file: &Path) -> Result<String> {
    let pair = KeyPair::in_file(KEY.into(), file.into(), KeyType::Ed25519).await?;
    Ok(pair.public.trim().to_owned())
}
