//! Runs a packet holder or a tap in an instance's network. It is not one of the instance's processes, so
//! faults of those miss it.

use std::fs::File;
use std::os::fd::OwnedFd;
use std::process::ExitCode;

use banquet_helper::holder::Holder;
use banquet_network::links::holders::kernel_cannot_delay;
use rustix::event::{PollFd, PollFlags, poll};
use rustix::io::retry_on_intr;
use rustix::thread::{ThreadNameSpaceType, UnshareFlags};

use super::failure::{Doing, Result, answer};
use super::sys;
use crate::wire::{Answer, CANNOT_DELAY, Target};

/// Stays until the chain is deleted or the instance's init ends.
pub fn hold(socket: &OwnedFd, init: Target, chain: &str) -> Result<()> {
    let init = sys::join_target(init, ThreadNameSpaceType::NETWORK)?;
    let holder = Holder::bind(chain).doing("start the packet holder")?;
    answer(socket, &Answer::Started)?;
    holder
        .run(move || wait_for_exit(&init))
        .doing("hold packets")
}

/// Stays until the socket closes or the instance's init ends.
pub fn tap(socket: &OwnedFd, init: Target) -> Result<()> {
    let init = sys::join_target(init, ThreadNameSpaceType::NETWORK)?;
    let open = || socket.try_clone().map(File::from).doing("start the tap");
    let input = open()?;
    let output = open()?;
    answer(socket, &Answer::Started)?;
    banquet_helper::tap::serve(input, output, move || wait_for_exit(&init)).doing("report messages")
}

fn wait_for_exit(process: &OwnedFd) -> std::io::Result<()> {
    retry_on_intr(|| poll(&mut [PollFd::new(process, PollFlags::IN)], None))?;
    Ok(())
}

/// Exits with [`CANNOT_DELAY`] if the kernel has neither netem nor NFQUEUE.
pub fn try_delay() -> ExitCode {
    let may_try = sys::is_admin() || sys::unshare(UnshareFlags::NEWUSER).is_ok();
    if may_try && kernel_cannot_delay() {
        CANNOT_DELAY.into()
    } else {
        ExitCode::SUCCESS
    }
}
