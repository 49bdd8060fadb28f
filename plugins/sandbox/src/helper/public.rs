//! The part of a workstation's file system that every user can read. `rootfs` builds the instances
//! of root on it.
//!
//! An overlay reads its lower directories with the rights of the process that mounted it. So one
//! that a stranger has mounted refuses every private file, even to root, and nothing has to be
//! searched. The `mask` above it makes room for the instance's own files at those paths.

use std::fs::{self, File};
use std::os::fd::OwnedFd;
use std::path::Path;

use banquet_system::files::if_exists;
use rustix::fs::{CWD, FsWord, fstatfs};
use rustix::mount::MountAttrFlags;
use rustix::process::{
    Gid, Uid, dumpable_behavior, fchdir, getegid, geteuid, getgroups, set_dumpable_behavior,
};
use rustix::thread::{
    CapabilitySet, CapabilitySets, capabilities, set_capabilities, set_thread_groups,
    set_thread_res_gid, set_thread_res_uid,
};

use super::failure::{Doing, Result};
use super::inside::Root;
use super::mask::{self, Search};
use super::{mounts, substitutes};
use crate::store::{HOST, MASKS, NOTHING};

/// A user and a group that own no file. `nobody` may own some.
const STRANGER: u32 = i32::MAX as u32;
const OVERLAY_MAGIC: FsWord = 0x794c_7630;

/// Returns the option `lowerdir` for the file system that the workstation has at `point`. `name` is
/// unique to that point.
pub fn lower_directories(point: &str, name: &str) -> Result<String> {
    let directory = format!("{MASKS}/{name}");
    let (mask, view) = (format!("{directory}/mask"), format!("{directory}/view"));
    fs::create_dir_all(&view).doing("make a place for the public files")?;
    let target = Root::open(Path::new(&view))?;
    // Without the mounts below it, as an overlay sees it.
    let source = mounts::copy(CWD, &format!("{HOST}{point}"), false).doing("copy the mount")?;
    // The kernel stacks at most two overlays, and a container's root directory is one already.
    let is_overlay = fstatfs(&source).doing("examine the mount")?.f_type == OVERLAY_MAGIC;
    let search = if is_overlay {
        Search::Everywhere
    } else {
        Search::SystemDirectories
    };
    fchdir(&source).doing("enter the mount")?;
    make_mask_once(point, search, Path::new(&mask))?;
    let public = if is_overlay {
        source
    } else {
        mount_as_stranger(point)?
    };
    mounts::attach(public, target).doing("mount the public files")?;
    Ok(format!("{mask}:{view}"))
}

/// Whether every user can reach and read the workstation's `path`.
pub fn is_readable(path: &Path) -> Result<bool> {
    let can_enter = || !path.is_dir() || path.join(".").exists();
    as_stranger(|| File::open(path).is_ok() && can_enter())
}

/// Masks the working directory, unless another member of the group has done so.
fn make_mask_once(point: &str, search: Search, mask: &Path) -> Result<()> {
    let lock = File::create(mask.with_extension("lock")).doing("lock the mask")?;
    lock.lock().doing("lock the mask")?;
    if mask.exists() {
        return Ok(());
    }
    let draft = mask.with_extension("draft");
    if_exists(fs::remove_dir_all(&draft))
        .and_then(|_| fs::create_dir(&draft))
        .and_then(|()| mask::write(point, search, &draft))
        .doing("hide the private files")?;
    substitutes::write(point, &draft)?;
    fs::rename(draft, mask).doing("hide the private files")
}

fn mount_as_stranger(point: &str) -> Result<OwnedFd> {
    // A path in an option could hold characters that have a meaning there.
    std::env::set_current_dir(format!("{HOST}{point}")).doing("enter the mount")?;
    let lower = format!(".:{NOTHING}");
    let attributes = MountAttrFlags::MOUNT_ATTR_RDONLY;
    as_stranger(|| mounts::new("overlay", &[("lowerdir", &lower)], attributes))?
        .doing("mount an overlay of the public files")
}

/// Runs `work` with no rights but those of every user, and the right to mount. After an error, the
/// process may keep that identity.
fn as_stranger<T>(work: impl FnOnce() -> T) -> Result<T> {
    let switch = || -> rustix::io::Result<T> {
        let user = geteuid();
        let group = getegid();
        let groups = getgroups()?;
        let own = capabilities(None)?;
        let dumpable = dumpable_behavior()?;
        set_thread_groups(&[])?;
        set_thread_res_gid(None, Gid::from_raw(STRANGER), None)?;
        set_thread_res_uid(None, Uid::from_raw(STRANGER), None)?;
        let effective = CapabilitySet::SYS_ADMIN;
        set_capabilities(None, CapabilitySets { effective, ..own })?;
        let result = work();
        set_thread_res_uid(None, user, None)?;
        set_capabilities(None, own)?;
        set_thread_res_gid(None, group, None)?;
        set_thread_groups(&groups)?;
        // A change of user clears it, and then only a tracer could join the instance's namespaces.
        set_dumpable_behavior(dumpable)?;
        Ok(result)
    };
    switch().doing("act as a user without rights")
}
