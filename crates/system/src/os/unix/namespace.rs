//! The namespaces of Linux.

use std::path::Path;

use rustix::mount::{MountPropagationFlags, mount_bind, mount_change};
use rustix::thread::{UnshareFlags, unshare_unsafe};

/// Moves the calling thread into a new, empty network namespace for the rest of its life.
#[allow(unsafe_code)]
pub fn enter_new_network_namespace() -> std::io::Result<()> {
    // SAFETY: only unsharing the table of descriptors is unsafe.
    Ok(unsafe { unshare_unsafe(UnshareFlags::NEWNET) }?)
}

/// Shows the file `cover` in place of `covered` to the calling thread and to the processes that it starts.
///
/// # Errors
/// Only root may do this. No other process sees a change after an error.
#[allow(unsafe_code)]
pub fn cover_file(covered: &Path, cover: &Path) -> std::io::Result<()> {
    let covered = covered.canonicalize()?;
    // SAFETY: only unsharing the table of descriptors is unsafe.
    unsafe { unshare_unsafe(UnshareFlags::FS | UnshareFlags::NEWNS) }?;
    // The new mount must not spread to the rest of the machine. The call fails for a path that is not a mount point.
    for path in covered.ancestors() {
        match mount_change(path, MountPropagationFlags::DOWNSTREAM) {
            Err(rustix::io::Errno::INVAL) => {}
            changed => return Ok(changed.and_then(|()| mount_bind(cover, &covered))?),
        }
    }
    Err(std::io::ErrorKind::Unsupported.into())
}
