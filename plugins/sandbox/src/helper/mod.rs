//! The helper's side: what must happen in a process with one thread.
//!
//! [`helper_main`] is the front door; `keep`, `boot`, `run` and `copy` each do one kind of request,
//! `gate` is a group's way out and `permit` says who may go where, `netlink` makes links and addresses. `rootfs` and `system` build root
//! directories from `mounts`, by paths that `inside` keeps within them; `spaces` makes the namespaces
//! of an instance's users, `confine` takes from their processes what they do not need, `sys` enters
//! namespaces. `public`, `mask` and `substitutes` hide the workstation's private files from root's
//! instances.

mod boot;
mod confine;
mod copy;
mod diff;
mod failure;
mod gate;
mod hold;
mod inside;
mod keep;
mod layer;
mod mask;
mod mounts;
mod nat;
mod netlink;
mod owners;
mod permit;
mod probe;
mod public;
mod rootfs;
mod run;
mod shell;
mod spaces;
mod substitutes;
mod sys;
mod system;
mod volumes;

use std::ffi::OsString;
use std::fs::File;
use std::io;
use std::os::fd::{AsFd, OwnedFd};
use std::process::ExitCode;

use crate::HELPER;
use crate::wire::{self, Request};
use failure::{Result, refuse};

/// Acts as a helper if the arguments (without the program's name) say so. A program that uses the
/// driver calls it first thing in `main`, before any thread exists, and ends with the code.
pub fn helper_main(mut arguments: impl Iterator<Item = OsString>) -> Option<ExitCode> {
    if arguments.next()? != HELPER {
        return None;
    }
    let verb = arguments.next().unwrap_or_default();
    let arguments = arguments.collect::<Vec<_>>();
    Some(match verb.to_str() {
        Some("enter") => shell::enter(&arguments),
        Some("net") => shell::net(&arguments, true),
        Some("inside") => shell::net(&arguments, false),
        Some("try-delay") => hold::try_delay(),
        _ => serve(),
    })
}

/// Reads a request from standard input, does it and answers.
fn serve() -> ExitCode {
    match prepare() {
        Ok((socket, request)) => {
            if let Err(failure) = dispatch(&socket, request) {
                refuse(&socket, failure);
                return ExitCode::FAILURE;
            }
            ExitCode::SUCCESS
        }
        // Nobody asked anything: the kitchen is gone, or a person called the helper by hand.
        Err(_) => ExitCode::FAILURE,
    }
}

/// Detaches from everything that the kitchen has open and reads the request.
fn prepare() -> io::Result<(OwnedFd, Request)> {
    sys::close_from(3)?;
    // It fails only where the process leads a group, and then no terminal's keys reach it either.
    let _ = rustix::process::setsid();
    // The kitchen's own mask would shape the instance's directories.
    rustix::process::umask(rustix::fs::Mode::from_raw_mode(0o022));
    let socket = io::stdin().as_fd().try_clone_to_owned()?;
    rustix::stdio::dup2_stdin(File::open("/dev/null")?)?;
    let mut stream = File::from(socket.try_clone()?);
    let request =
        wire::receive(&mut stream)?.ok_or_else(|| io::Error::from(io::ErrorKind::UnexpectedEof))?;
    Ok((socket, request))
}

fn dispatch(socket: &OwnedFd, request: Request) -> Result<()> {
    match request {
        Request::Keep { gateway } => keep::keep(socket, gateway),
        Request::OpenGate {
            keeper,
            gateway,
            name_server,
            permits,
        } => gate::open(socket, keeper, gateway, name_server, permits),
        Request::Probe => probe::probe(socket),
        Request::Boot(boot) => boot::boot(socket, &boot),
        Request::Unplug { keeper, address } => boot::unplug(socket, keeper, address),
        Request::Run(run) => run::run(socket, &run),
        Request::Unpack { target, into } => copy::unpack(socket, target, &into),
        Request::Pack { target, paths } => copy::pack(socket, target, &paths),
        Request::Forget { keeper, layer } => copy::forget(socket, keeper, &layer),
        Request::ListLayer { keeper, layer } => diff::list(socket, keeper, &layer),
        Request::SaveLayer(transfer) => layer::save(socket, &transfer),
        Request::LoadLayer(transfer) => layer::load(socket, &transfer),
        Request::OpenNetlink(target) => copy::open_netlink(socket, target),
        Request::Hold { target, chain } => hold::hold(socket, target, &chain),
        Request::Tap(target) => hold::tap(socket, target),
        Request::Dial {
            target,
            address,
            port,
        } => copy::dial(socket, target, address, port),
    }
}
