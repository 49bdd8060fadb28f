//! Snapshots. A member's files are in a directory beside [`Disk::file`], which exists only as an archive
//! of that directory, during an export or an import.

use std::fs::{self, File};
use std::io::{self, BufReader, BufWriter, Write};
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};

use banquet_sdk::{Context, Disk, Error, Result, State};
use banquet_system::outside::archive::{Rules, unpack_all};
use banquet_system::private;

use crate::images::format::{Format, read_header};
use crate::images::sources::BOOT_FILES;
use crate::machine::record::{Machine, Record};
use crate::machine::saved::{MEMORY, OWN_FILES, link_boot_files};
use crate::store::files::{blocking, copy, failed_to, read_json};
use crate::store::members::{DATA_DISK, DISK, Member, RECORD};

fn directory(disk: &Disk) -> PathBuf {
    disk.file.with_extension("qemu")
}

/// The files that exist in a saved machine.
fn files(directory: &Path) -> impl Iterator<Item = (&'static str, fs::Metadata)> {
    let names = [RECORD, MEMORY, DISK, DATA_DISK]
        .into_iter()
        .chain(OWN_FILES)
        .chain(BOOT_FILES);
    names.filter_map(|name| Some((name, directory.join(name).symlink_metadata().ok()?)))
}

pub async fn save(mut machine: Machine<'_>, disk: &Disk) -> Result<()> {
    let directory = directory(disk);
    machine.save_to(&directory).await?;
    link_boot_files(&machine.member.directory, &directory).await
}

/// The bytes that the snapshot takes, without those that it shares with the cache. None if it is gone.
pub fn size(disk: &Disk) -> Option<u64> {
    let directory = directory(disk);
    let own = files(&directory).filter(|(_, about)| about.nlink() == 1);
    let is_complete = [RECORD, DISK]
        .iter()
        .all(|name| directory.join(name).exists());
    is_complete.then(|| own.map(|(_, about)| about.len()).sum())
}

/// A machine that was saved with its memory is paused afterwards. Any other has booted.
pub async fn restore(cx: &Context, helper: &Path, state: &mut State, disk: &Disk) -> Result<()> {
    let directory = directory(disk);
    let record = read_record(&directory)?;
    let member = Member::of(cx, state);
    member.reserve(cx, state, 0).await?;
    member.clear(cx).await?;
    // The guest's memory has the address, and all other members get their former ones too.
    member.set_address(
        cx,
        record.hardware.address,
        &record.hardware.former_addresses,
    )?;
    let mut machine = Machine {
        cx,
        helper,
        settings: cx.config()?,
        member,
        record,
    };
    link_boot_files(&directory, &machine.member.directory).await?;
    for name in OWN_FILES
        .into_iter()
        .chain(machine.record.hardware.disk_files())
    {
        copy(&directory.join(name), &machine.member.file(name)).await?;
    }
    if directory.join(MEMORY).exists() {
        machine
            .load_memory(&directory.join(MEMORY))
            .await
            .map_err(|error| {
                error.hint(
                    "Memory needs the same kind of processor and accelerator, and no older QEMU.",
                )
            })?;
    } else {
        machine.boot(false).await?;
    }
    machine.describe(state);
    Ok(())
}

pub async fn export(disk: &Disk) -> Result<()> {
    let directory = directory(disk);
    let file = private::create(&disk.file).map_err(failed_to("write", &disk.file))?;
    let packing = move || {
        let mut archive = tar::Builder::new(BufWriter::new(file));
        archive.sparse(false);
        for (name, _) in files(&directory) {
            archive.append_path_with_name(directory.join(name), name)?;
        }
        archive.into_inner()?.flush()
    };
    blocking(packing)
        .await
        .map_err(failed_to("write", &disk.file))
}

pub async fn import(disk: &Disk) -> Result<()> {
    let (file, target) = (File::open(&disk.file)?, directory(disk));
    let unpacking = move || {
        unpack_all(BufReader::new(file), &target, Rules::HOME)?;
        match files(&target).find(|(_, about)| !about.is_file()) {
            Some((name, _)) => Err(io::Error::other(format!("{name} is not a file"))),
            None => Ok(()),
        }
    };
    blocking(unpacking)
        .await
        .map_err(failed_to("unpack", &disk.file))?;
    fs::remove_file(&disk.file)?;
    read_record(&directory(disk)).map(drop)
}

/// Also checks the images, because the snapshot may come from an archive.
fn read_record(directory: &Path) -> Result<Record> {
    let damaged = |why: String| {
        Error::machine(format!(
            "the snapshot in {} is damaged: {why}",
            directory.display()
        ))
    };
    let record: Record =
        read_json(&directory.join(RECORD))?.ok_or_else(|| damaged("it has no record".into()))?;
    let has_qcow2_base = record.hardware.base == Some(Format::Qcow2);
    for name in record
        .hardware
        .disk_files()
        .into_iter()
        .chain(has_qcow2_base.then_some("base"))
    {
        read_header(&directory.join(name)).map_err(|why| damaged(format!("{name} {why}")))?;
    }
    Ok(record)
}
