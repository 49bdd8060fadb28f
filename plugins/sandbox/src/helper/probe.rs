//! Makes the kinds of privileged calls that a sandbox needs, in namespaces that end with this process.

use std::os::fd::OwnedFd;

use rustix::mount::MountAttrFlags;
use rustix::process::{WaitOptions, getegid, geteuid, waitpid};
use rustix::thread::UnshareFlags;

use super::failure::{Doing, Result, answer};
use super::netlink::{LOOPBACK, Netlink};
use super::sys::{self, Fork};
use super::{keep, mounts, system};
use crate::store::{ETC, NOTHING};
use crate::wire::Answer;

/// Ubuntu lets every user create a user namespace, and refuses only the use of its capabilities.
pub fn probe(socket: &OwnedFd) -> Result<()> {
    if !sys::is_admin() {
        sys::new_users((0, 0), (geteuid().as_raw(), getegid().as_raw()))?;
    }
    sys::unshare(UnshareFlags::NEWNS | UnshareFlags::NEWNET | UnshareFlags::NEWPID)
        .doing("make namespaces")?;
    // Only a child is in the new PID namespace, and so may mount its /proc.
    if let Fork::Parent(child) = sys::fork().doing("fork")? {
        waitpid(Some(child), WaitOptions::empty()).doing("wait for the probe")?;
        return Ok(());
    }
    keep::make_store()?;
    system::new_proc()?;
    let layers = format!("{ETC}:{NOTHING}");
    mounts::new("overlay", &[("lowerdir", &layers)], MountAttrFlags::empty())
        .doing("mount an overlay")?;
    let network = Netlink::open().doing("open netlink")?;
    network.up(LOOPBACK).doing("switch the loopback on")?;
    // Root's sandboxes have a user namespace too.
    sys::unshare(UnshareFlags::NEWUSER).doing("make a user namespace")?;
    answer(socket, &Answer::Done)
}
