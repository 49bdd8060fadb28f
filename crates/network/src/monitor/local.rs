//! The network stack of a process on the workstation.

use std::fs::{self, File};
use std::io;
use std::os::fd::{AsFd, AsRawFd, OwnedFd};
use std::os::unix::fs::MetadataExt;
use std::sync::{Arc, Mutex, PoisonError, Weak};

use banquet_sdk::async_trait;
use banquet_system::tasks;
use rustix::io::Errno;
use rustix::net::{
    AddressFamily, RecvFlags, SendFlags, SocketFlags, SocketType, netlink, recv, send, socket_with,
    sockopt,
};
use rustix::process::{Pid, PidfdFlags, Resource, getrlimit, pidfd_open};
use rustix::thread::{LinkNameSpaceType, move_into_link_name_space};
use tokio::net::unix::pipe::Receiver;
use tokio::sync::oneshot;
use tokio::task::spawn_blocking;

use super::stack::Stack;
use crate::netlink::{ROUTE, SOCK_DIAG};

/// The netlink sockets for netfilter, for the table of sockets, and for devices.
pub type Sockets = [OwnedFd; 3];

/// The kernel's limit for one part of a dump.
const MAX_REPLY: usize = 32 << 10;

/// Opens the sockets in the network namespace of this thread.
pub fn open_sockets() -> io::Result<Sockets> {
    let (family, flags) = (AddressFamily::NETLINK, SocketFlags::CLOEXEC);
    let open = |protocol| socket_with(family, SocketType::RAW, flags, protocol);
    Ok([
        open(Some(netlink::NETFILTER))?,
        open(Some(netlink::SOCK_DIAG))?,
        open(None)?,
    ])
}

/// Opens the sockets in the network namespace of a process, which needs root. Refuses the workstation's
/// own namespace. The caller checks afterwards that `pid` is still the intended process.
pub async fn open_sockets_of(pid: u32) -> io::Result<Sockets> {
    let namespace = File::open(format!("/proc/{pid}/ns/net"))?;
    if namespace.metadata()?.ino() == fs::metadata("/proc/self/ns/net")?.ino() {
        return Err(io::Error::other("it uses the workstation's network"));
    }
    let (sender, opened) = oneshot::channel();
    // Not a thread of the runtime, because it stays in the namespace.
    std::thread::Builder::new().spawn(move || {
        let kind = Some(LinkNameSpaceType::Network);
        let entered = move_into_link_name_space(namespace.as_fd(), kind).map_err(io::Error::from);
        let _ = sender.send(entered.and_then(|()| open_sockets()));
    })?;
    opened.await.map_err(io::Error::other)?
}

/// A socket keeps its namespace alive, so a task closes the sockets as soon as the process ends.
pub struct LocalStack {
    pid: u32,
    sockets: Weak<Mutex<Sockets>>,
    /// The error if there are no sockets.
    reason: String,
    /// Dropping it ends the task.
    _guard: Option<oneshot::Sender<()>>,
}

impl LocalStack {
    /// Without `sockets`, the stack has only its files, and netlink requests fail with their error.
    pub fn new(pid: u32, sockets: io::Result<Sockets>) -> Self {
        let stack = sockets.and_then(|sockets| {
            // The steps need descriptors too. A new one has the lowest free number.
            let limit = getrlimit(Resource::Nofile).current.unwrap_or(u64::MAX);
            if sockets[2].as_raw_fd() as u64 > limit / 3 {
                return Err(io::Error::other(
                    "the limit of open files (`ulimit -n`) is too low",
                ));
            }
            Self::for_one_call(pid, sockets)
        });
        stack.unwrap_or_else(|error| Self {
            pid,
            sockets: Weak::new(),
            reason: error.to_string(),
            _guard: None,
        })
    }

    /// Unlike [`LocalStack::new`], it may use the last free descriptors.
    pub fn for_one_call(pid: u32, sockets: Sockets) -> io::Result<Self> {
        let process = Pid::from_raw(pid.cast_signed()).ok_or(Errno::SRCH)?;
        let process = pidfd_open(process, PidfdFlags::empty())?;
        // It is only polled. `AsyncFd` would need unsafe code.
        let process = Receiver::from_owned_fd_unchecked(process)?;
        let (guard, dropped) = oneshot::channel();
        let sockets = Arc::new(Mutex::new(sockets));
        let stack = Self {
            pid,
            sockets: Arc::downgrade(&sockets),
            reason: "its network has ended".into(),
            _guard: Some(guard),
        };
        tasks::spawn(async move {
            tokio::select! {
                _ = process.readable() => {}
                _ = dropped => {}
            }
            // Soon after a transaction, closing waits for an RCU grace period.
            spawn_blocking(move || drop(sockets));
        });
        Ok(stack)
    }
}

#[async_trait]
impl Stack for LocalStack {
    async fn netlink(&self, protocol: u8, requests: Vec<Vec<u8>>) -> io::Result<Vec<u8>> {
        let sockets = self.sockets.upgrade();
        let sockets = sockets.ok_or_else(|| io::Error::other(self.reason.clone()))?;
        let exchanging = spawn_blocking(move || {
            let sockets = sockets.lock().unwrap_or_else(PoisonError::into_inner);
            let index = match protocol {
                SOCK_DIAG => 1,
                ROUTE => 2,
                _ => 0,
            };
            exchange(&sockets[index], &requests)
        });
        exchanging.await?
    }

    async fn read_proc(&self, path: &str) -> io::Result<String> {
        let bytes = tokio::fs::read(format!("/proc/{}/{path}", self.pid)).await?;
        Ok(String::from_utf8_lossy(&bytes).into_owned())
    }
}

/// The kernel queues its replies during the calls, so there is nothing to wait for.
fn exchange(socket: &OwnedFd, requests: &[Vec<u8>]) -> io::Result<Vec<u8>> {
    let (mut replies, mut buffer) = (Vec::new(), vec![0; MAX_REPLY]);
    for request in requests {
        if request.len() > MAX_REPLY {
            // A transaction must fit into the buffer. Only root may exceed the system's limit.
            sockopt::set_socket_send_buffer_size_force(socket, request.len())
                .or_else(|_| sockopt::set_socket_send_buffer_size(socket, request.len()))?;
        }
        send(socket, request, SendFlags::empty())?;
        loop {
            match recv(socket, &mut buffer[..], RecvFlags::DONTWAIT) {
                Ok((length, _)) => replies.extend_from_slice(&buffer[..length]),
                Err(Errno::AGAIN) => break,
                Err(error) => return Err(error.into()),
            }
        }
    }
    Ok(replies)
}
