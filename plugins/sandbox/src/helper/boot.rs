//! The first process of an instance: makes its namespaces, its link and its root directory, then
//! stays to gather processes that lost their parents.

use std::net::Ipv4Addr;
use std::os::fd::{AsFd, BorrowedFd, OwnedFd};

use rustix::process::{WaitOptions, waitpid};
use rustix::system::sethostname;
use rustix::thread::{ThreadNameSpaceType, UnshareFlags};

use super::failure::{Doing, Result, answer};
use super::keep::{BRIDGE, own_process};
use super::netlink::{LOOPBACK, Netlink};
use super::spaces::Spaces;
use super::sys::{self, Fork};
use super::{rootfs, system};
use crate::wire::{Answer, Boot, PREFIX, Target};

/// The instance's link.
const LINK: &str = "eth0";

/// Makes an instance and stays until it is stopped or killed.
pub fn boot(socket: &OwnedFd, boot: &Boot) -> Result<()> {
    let kinds =
        ThreadNameSpaceType::MOUNT | ThreadNameSpaceType::NETWORK | ThreadNameSpaceType::PROCESS_ID;
    sys::join_target(boot.keeper, kinds)?;
    let outside = Netlink::open().doing("open netlink")?;
    // The keeper's PID namespace takes only children, and only one of its processes can make the
    // instance's own below it: two forks. The first two processes end here, the second one first:
    // its PID namespace could not end while nobody has waited for it.
    if let Fork::Parent(child) = sys::fork().doing("fork")? {
        let ended = waitpid(Some(child), WaitOptions::empty());
        return ended.map(drop).doing("wait for the fork");
    }
    sys::unshare(UnshareFlags::NEWNS | UnshareFlags::NEWPID).doing("make namespaces")?;
    if let Fork::Child = sys::fork().doing("fork")? {
        prepare(socket, boot, outside)?;
        serve();
    }
    Ok(())
}

fn prepare(socket: &OwnedFd, boot: &Boot, outside: Netlink) -> Result<()> {
    sys::reap_children();
    sys::hold_term();
    let process = own_process("/host/proc")?;
    let proc = system::new_proc()?;
    let spaces = Spaces::make(&proc)?;
    // The bridge copies each of these announcements to all members. It has no router, and the hardware
    // addresses are unique.
    system::set_ipv6_default("accept_dad", "0");
    system::set_ipv6_default("router_solicitations", "0");
    // In milliseconds. The first report of a group is sent at once, and only its repetition waits.
    system::set_ipv6_default("mldv2_unsolicited_report_interval", "600000");
    connect(boot, &outside, spaces.network.as_fd())?;
    drop(outside);
    sethostname(boot.hostname.as_bytes()).doing("set the host name")?;
    rootfs::build(boot, boot.keeper.own_users, proc)?;
    spaces.lock_mounts()?;
    let own_users = boot.keeper.own_users;
    answer(socket, &Answer::Ready(Target { process, own_users }))
}

/// Links the instance, whose network namespace is `own`, with the group's bridge.
fn connect(boot: &Boot, outside: &Netlink, own: BorrowedFd<'_>) -> Result<()> {
    let inside = Netlink::open().doing("open netlink")?;
    let bridge = outside.index(BRIDGE).doing("find the bridge")?;
    let name = port_name(boot.address);
    // The same hardware address after every start: the peers' tables stay right.
    let [a, b, c, d] = boot.address.octets();
    let mac = [0x02, 0x42, a, b, c, d];
    let add = || outside.add_pair(&name, bridge, LINK, mac, own);
    let mut added = add();
    if added
        .as_ref()
        .is_err_and(|error| error.kind() == std::io::ErrorKind::AlreadyExists)
    {
        // The kernel takes its time to remove the link of an instance that was just stopped.
        let _ = outside.remove(&name);
        added = add();
    }
    added.doing("make the link")?;
    inside.up(LOOPBACK).doing("switch the loopback on")?;
    let link = inside.index(LINK).doing("find the link")?;
    inside
        .add_address(link, boot.address, PREFIX)
        .doing("give the link its address")?;
    inside.up(link).doing("switch the link on")?;
    match boot.gateway {
        Some(gateway) => inside
            .add_default_route(gateway)
            .doing("set the way to the world"),
        None => {
            // Ansible takes `default_ipv4` from it. A kernel without policy routing only lacks that fact.
            let _ = inside.add_nominal_route(Ipv4Addr::new(a, b, 0, 1));
            Ok(())
        }
    }
}

/// The name of an instance's port on the bridge.
fn port_name(address: Ipv4Addr) -> String {
    let [.., third, fourth] = address.octets();
    format!("member{}", u16::from_be_bytes([third, fourth]))
}

/// Removes the link of the instance at `address`, if it still has one.
pub fn unplug(socket: &OwnedFd, keeper: Target, address: Ipv4Addr) -> Result<()> {
    sys::join_target(keeper, ThreadNameSpaceType::NETWORK)?;
    let network = Netlink::open().doing("open netlink")?;
    match network.remove(&port_name(address)) {
        Err(error) if error.raw_os_error() == Some(libc::ENODEV) => {}
        result => result.doing("remove the link")?,
    }
    answer(socket, &Answer::Done)
}

/// Waits for the order to stop, passes it on and ends when all others have.
fn serve() {
    sys::forget_code("/proc");
    sys::wait_for_term();
    sys::terminate_all();
    // Children vanish by themselves: this returns, with an error, once the last is gone.
    while rustix::process::wait(WaitOptions::empty()).is_ok() {}
}
