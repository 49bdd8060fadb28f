//! Leads the connections of a command from one loopback port to another, on Linux.
//!
//! A seccomp filter hands each `connect` of the command and its descendants to a thread of this process.
//! For a redirected address, that thread connects the command's own socket. All other calls go on
//! unchanged. Unlike a network namespace or a preloaded library, this needs no root, works for static
//! programs, and leaves everything else reachable. It is not a security boundary.

use std::fs::File;
use std::io;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};
use std::os::fd::{AsRawFd, FromRawFd, OwnedFd};
use std::os::unix::fs::FileExt;

use banquet_sdk::wording::without_os_codes;
use rustix::event::{PollFd, PollFlags, poll};
use rustix::io::Errno;
use rustix::process::{Pid, PidfdFlags, PidfdGetfdFlags, pidfd_getfd, pidfd_open};

use crate::os::redirections::Redirections;

/// `AUDIT_ARCH_*` of the kernel, which libc does not have.
const ARCHITECTURE: Option<u32> = if cfg!(target_arch = "x86_64") {
    Some(0xc000_003e)
} else if cfg!(target_arch = "aarch64") {
    Some(0xc000_00b7)
} else {
    None
};

/// Calls `start` in a thread whose new processes get the `redirections`.
pub fn with_redirections<T: Send>(
    redirections: Redirections,
    start: impl FnOnce() -> io::Result<T> + Send,
) -> io::Result<T> {
    let (sender, receiver) = std::sync::mpsc::channel();
    // A thread inherits the filter, so the supervisor starts first.
    std::thread::Builder::new()
        .name("redirect".into())
        .spawn(move || {
            receiver
                .recv()
                .map(|listener| supervise(&listener, &redirections))
        })?;
    let filtered = move || {
        let listener = install_filter().map_err(|error| explain_refusal(&error))?;
        sender.send(listener).map_err(io::Error::other)?;
        start()
    };
    std::thread::scope(|scope| {
        let thread = std::thread::Builder::new().spawn_scoped(scope, filtered)?;
        thread
            .join()
            .unwrap_or_else(|panic| std::panic::resume_unwind(panic))
    })
}

/// A process can have only one filter with a listener, and `/init` of WSL uses one to learn of each `bind`.
fn explain_refusal(error: &io::Error) -> io::Error {
    io::Error::other(if error.kind() == io::ErrorKind::ResourceBusy {
        "another program already uses seccomp to intercept the kitchen's system calls, as WSL does with `networkingMode=mirrored`".into()
    } else {
        let error = error.to_string();
        format!(
            "the redirection of ports needs the listener of seccomp: {}",
            without_os_codes(&error)
        )
    })
}

/// Returns the descriptor that receives the calls of this thread and of its descendants.
fn install_filter() -> io::Result<OwnedFd> {
    const LOAD: u32 = libc::BPF_LD | libc::BPF_W | libc::BPF_ABS;
    const SKIP_UNLESS_EQUAL: u32 = libc::BPF_JMP | libc::BPF_JEQ | libc::BPF_K;
    let instruction = |code: u32, operand: u32, skipped: u8| libc::sock_filter {
        code: code as u16,
        jt: 0,
        jf: skipped,
        k: operand,
    };
    let architecture = ARCHITECTURE.ok_or(io::ErrorKind::Unsupported)?;
    let architecture_offset = std::mem::offset_of!(libc::seccomp_data, arch) as u32;
    let number_offset = std::mem::offset_of!(libc::seccomp_data, nr) as u32;
    let mut program = [
        instruction(LOAD, architecture_offset, 0),
        instruction(SKIP_UNLESS_EQUAL, architecture, 3),
        instruction(LOAD, number_offset, 0),
        instruction(SKIP_UNLESS_EQUAL, libc::SYS_connect as u32, 1),
        instruction(libc::BPF_RET, libc::SECCOMP_RET_USER_NOTIF, 0),
        instruction(libc::BPF_RET, libc::SECCOMP_RET_ALLOW, 0),
    ];
    // With the second flag, a signal cannot repeat a call that is being served. Linux has it since 5.19.
    let mut load = || {
        let listens = libc::SECCOMP_FILTER_FLAG_NEW_LISTENER;
        let waits = libc::SECCOMP_FILTER_FLAG_WAIT_KILLABLE_RECV;
        load_filter(&mut program, listens | waits).or_else(|_| load_filter(&mut program, listens))
    };
    match load() {
        // An ordinary user must give up `sudo` and other setuid programs for a filter.
        Err(error) if error.kind() == io::ErrorKind::PermissionDenied => {
            rustix::thread::set_no_new_privs(true)?;
            load()
        }
        result => result,
    }
}

#[allow(unsafe_code, reason = "no crate wraps the listener of seccomp")]
fn load_filter(program: &mut [libc::sock_filter], flags: libc::c_ulong) -> io::Result<OwnedFd> {
    let filter = libc::sock_fprog {
        len: program.len() as u16,
        filter: program.as_mut_ptr(),
    };
    let operation = libc::SECCOMP_SET_MODE_FILTER;
    // SAFETY: `filter` points to `len` instructions, which outlive the call.
    let listener = unsafe { libc::syscall(libc::SYS_seccomp, operation, flags, &raw const filter) };
    if listener < 0 {
        return Err(io::Error::last_os_error());
    }
    // SAFETY: the call has returned a new descriptor that nothing else owns.
    Ok(unsafe { OwnedFd::from_raw_fd(listener as i32) })
}

/// Returns when the last process with the filter has ended.
#[allow(unsafe_code, reason = "no crate wraps the listener of seccomp")]
fn supervise(listener: &OwnedFd, redirections: &Redirections) {
    loop {
        let mut events = [PollFd::new(listener, PollFlags::IN)];
        match poll(&mut events, None) {
            Err(Errno::INTR) => continue,
            Ok(_) if events[0].revents().contains(PollFlags::IN) => {}
            _ => return,
        }
        // SAFETY: the struct has only integers, and the kernel demands that they are zero.
        let mut call: libc::seccomp_notif = unsafe { std::mem::zeroed() };
        let descriptor = listener.as_raw_fd();
        // SAFETY: this request writes one `seccomp_notif`.
        if unsafe { libc::ioctl(descriptor, libc::SECCOMP_IOCTL_NOTIF_RECV, &raw mut call) } < 0 {
            // The caller was killed meanwhile.
            continue;
        }
        let mut response = libc::seccomp_notif_resp {
            id: call.id,
            val: 0,
            error: 0,
            flags: 0,
        };
        match connect_elsewhere(&call, redirections) {
            Some(Ok(())) => {}
            Some(Err(error)) => response.error = -error.raw_os_error(),
            None => response.flags = libc::SECCOMP_USER_NOTIF_FLAG_CONTINUE as u32,
        }
        // SAFETY: this request reads one `seccomp_notif_resp`. It fails only if the caller has ended.
        unsafe {
            libc::ioctl(
                descriptor,
                libc::SECCOMP_IOCTL_NOTIF_SEND,
                &raw mut response,
            )
        };
    }
}

/// Returns `None` if the kernel is to make the call.
fn connect_elsewhere(
    call: &libc::seccomp_notif,
    redirections: &Redirections,
) -> Option<Result<(), Errno>> {
    let [descriptor, pointer, length, ..] = call.data.args;
    let descriptor = descriptor as i32;
    let wanted = read_address(call.pid, pointer, length as u32)?;
    let port = redirections.find(wanted)?;
    if !is_tcp(call.pid, descriptor) {
        return None;
    }
    let host = match wanted {
        SocketAddr::V4(_) => IpAddr::from(Ipv4Addr::LOCALHOST),
        SocketAddr::V6(_) => Ipv4Addr::LOCALHOST.to_ipv6_mapped().into(),
    };
    let address = SocketAddr::new(host, port);
    if let Some(socket) = borrow_socket(call.pid, descriptor) {
        return Some(rustix::net::connect(socket, &address));
    }
    // A container without SYS_PTRACE cannot borrow it. The program then sees the changed address.
    write_address(call.pid, pointer, address)
        .err()
        .map(|_| Err(Errno::CONNREFUSED))
}

fn is_tcp(thread: u32, descriptor: i32) -> bool {
    let mut protocol = [0; 32];
    let path = format!("/proc/{thread}/fd/{descriptor}");
    let length = rustix::fs::getxattr(path, "system.sockprotoname", &mut protocol);
    length.is_ok() && (protocol.starts_with(b"TCP") || protocol.starts_with(b"MPTCP"))
}

fn borrow_socket(thread: u32, descriptor: i32) -> Option<OwnedFd> {
    let process = pidfd_open(find_process(thread)?, PidfdFlags::empty()).ok()?;
    pidfd_getfd(process, descriptor, PidfdGetfdFlags::empty()).ok()
}

/// Replaces the host and the port of the address that [`read_address`] has read.
fn write_address(thread: u32, pointer: u64, address: SocketAddr) -> io::Result<()> {
    let memory = File::options()
        .write(true)
        .open(format!("/proc/{thread}/mem"))?;
    memory.write_all_at(&address.port().to_be_bytes(), pointer + 2)?;
    match address.ip() {
        IpAddr::V4(host) => memory.write_all_at(&host.octets(), pointer + 4),
        IpAddr::V6(host) => memory.write_all_at(&host.octets(), pointer + 8),
    }
}

/// Reads a `sockaddr_in` or `sockaddr_in6` from the memory of a thread.
fn read_address(thread: u32, pointer: u64, length: u32) -> Option<SocketAddr> {
    let mut bytes = [0; 24];
    let length = bytes.len().min(length as usize);
    let memory = File::open(format!("/proc/{thread}/mem")).ok()?;
    memory.read_exact_at(&mut bytes[..length], pointer).ok()?;
    let port = u16::from_be_bytes([bytes[2], bytes[3]]);
    let address = match i32::from(u16::from_ne_bytes([bytes[0], bytes[1]])) {
        libc::AF_INET => IpAddr::from(<[u8; 4]>::try_from(&bytes[4..8]).ok()?),
        libc::AF_INET6 => Ipv6Addr::from(<[u8; 16]>::try_from(&bytes[8..]).ok()?).into(),
        _ => return None,
    };
    Some(SocketAddr::new(address, port))
}

fn find_process(thread: u32) -> Option<Pid> {
    let status = std::fs::read_to_string(format!("/proc/{thread}/status")).ok()?;
    let id = status.lines().find_map(|line| line.strip_prefix("Tgid:"))?;
    Pid::from_raw(id.trim().parse().ok()?)
}

#[cfg(test)]
mod tests {
    use std::io::Write;
    use std::net::TcpListener;
    use std::process::Command;

    use super::*;

    /// Answers one client with `text`.
    fn serve(text: &'static str) -> SocketAddr {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let address = listener.local_addr().unwrap();
        std::thread::spawn(move || listener.accept().unwrap().0.write_all(text.as_bytes()));
        address
    }

    #[test]
    fn written_address_is_read_back() {
        for (family, address) in [
            (libc::AF_INET, "127.0.0.1:4711"),
            (libc::AF_INET6, "[::ffff:127.0.0.1]:4711"),
        ] {
            let mut bytes = vec![0_u8; 28];
            bytes[..2].copy_from_slice(&(family as u16).to_ne_bytes());
            let pointer = bytes.as_mut_ptr().expose_provenance() as u64;
            let address = address.parse().unwrap();
            write_address(std::process::id(), pointer, address).unwrap();
            assert_eq!(read_address(std::process::id(), pointer, 28), Some(address));
        }
    }

    /// The outer filter is a stand-in for that of WSL.
    #[banquet_test_kit::needs("sandbox")]
    #[test]
    fn second_listener_is_refused_with_its_likely_cause() {
        let nested = with_redirections(Redirections::default(), crate::process::check_redirection);
        let message = nested.unwrap_err().to_string();
        assert!(message.contains("WSL"), "{message}");
    }

    // A machine that can run sandboxes has a kernel with the listener of seccomp.
    #[banquet_test_kit::needs("sandbox")]
    #[test]
    fn only_the_listed_port_leads_elsewhere() {
        let original = serve("original ");
        let copy = serve("copy ");
        let other = serve("other");
        let mut redirections = Redirections::default();
        redirections.add(original, copy.port());
        let mut client = Command::new("perl");
        client.args([
            "-MIO::Socket::INET",
            "-e",
            "print readline IO::Socket::INET->new($_) for @ARGV",
            &original.to_string(),
            &other.to_string(),
        ]);
        let output = with_redirections(redirections, || client.output()).unwrap();
        assert_eq!(String::from_utf8_lossy(&output.stdout), "copy other");
    }
}
