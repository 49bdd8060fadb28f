//! The ports of the workstation: who has them, and a lock by which runs take turns.

use std::collections::{BTreeMap, BTreeSet};
use std::net::{IpAddr, Ipv4Addr, SocketAddr, TcpStream, UdpSocket};
use std::time::Duration;
use std::{fs, io};

use serde::{Deserialize, Serialize};
use tokio::net::TcpSocket;

use crate::procfs::process_ids;

const CONNECT_LIMIT: Duration = Duration::from_millis(100);
const FIRST_UNPRIVILEGED: u16 = 1024;

/// Shows other runs of the kitchen that this one uses a port. It ends with the process.
#[derive(Debug)]
pub struct PortLock {
    #[cfg(target_os = "linux")]
    _name: std::os::unix::net::UnixDatagram,
    #[cfg(not(target_os = "linux"))]
    _file: fs::File,
}

impl PortLock {
    /// None if another run has it. Like the port, the name belongs to a network namespace and to no user.
    #[cfg(target_os = "linux")]
    pub fn try_take(port: u16) -> io::Result<Option<Self>> {
        use std::os::linux::net::SocketAddrExt;
        use std::os::unix::net;

        let name = net::SocketAddr::from_abstract_name(format!("banquet/port/{port}"))?;
        match net::UnixDatagram::bind_addr(&name) {
            Err(error) if error.kind() == io::ErrorKind::AddrInUse => Ok(None),
            bound => Ok(Some(Self { _name: bound? })),
        }
    }

    /// None if another run of this user has it.
    #[cfg(not(target_os = "linux"))]
    pub fn try_take(port: u16) -> io::Result<Option<Self>> {
        let path = std::env::temp_dir().join(format!("banquet-port-{port}.lock"));
        let file = fs::File::options()
            .create(true)
            .truncate(false)
            .write(true)
            .open(path)?;
        match file.try_lock() {
            Ok(()) => Ok(Some(Self { _file: file })),
            Err(fs::TryLockError::WouldBlock) => Ok(None),
            Err(fs::TryLockError::Error(error)) => Err(error),
        }
    }
}

/// Loopback addresses that lead to other ports of 127.0.0.1, for one command and its descendants.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Redirections(BTreeMap<SocketAddr, u16>);

impl Redirections {
    /// The variable of a command that has them as JSON. The command itself does not get it.
    pub const VARIABLE: &str = "KITCHEN_REDIRECTED_PORTS";

    pub fn add(&mut self, address: SocketAddr, port: u16) {
        self.0.insert(address, port);
    }

    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// The port to which a connection to `address` leads. The user's own project answers on every address of the
    /// workstation, so all of them count.
    pub fn find(&self, address: SocketAddr) -> Option<u16> {
        let address = SocketAddr::new(address.ip().to_canonical(), address.port());
        if let Some(port) = self.0.get(&address) {
            return Some(*port);
        }
        let mut entries = self.0.iter();
        let (_, port) = entries.find(|(listed, _)| listed.port() == address.port())?;
        is_own_address(address.ip()).then_some(*port)
    }
}

/// A successful `bind` would prove nothing: Wine allows any address, and so does Linux with `ip_nonlocal_bind`.
fn is_own_address(address: IpAddr) -> bool {
    if address.is_loopback() || address.is_unspecified() {
        return true;
    }
    let interfaces = if_addrs::get_if_addrs().unwrap_or_default();
    interfaces.iter().any(|interface| interface.ip() == address)
}

/// A socket that does not listen yet. Other such sockets can have the same address.
pub fn bind(address: SocketAddr) -> io::Result<TcpSocket> {
    let socket = if address.is_ipv4() {
        TcpSocket::new_v4()?
    } else {
        TcpSocket::new_v6()?
    };
    socket.set_reuseaddr(true)?;
    socket.bind(address)?;
    Ok(socket)
}

/// Whether this process lacks the right to listen on `port`.
pub fn is_privileged(port: u16) -> bool {
    port < FIRST_UNPRIVILEGED
        && bind((Ipv4Addr::LOCALHOST, port).into())
            .is_err_and(|it| it.kind() == io::ErrorKind::PermissionDenied)
}

/// Whether a program serves `address`.
pub fn is_served(address: SocketAddr, is_udp: bool) -> bool {
    let is_in_use = |error: io::Error| error.kind() == io::ErrorKind::AddrInUse;
    if is_udp {
        return UdpSocket::bind(address).is_err_and(is_in_use);
    }
    // A firewall can redirect a port that nobody has bound, and only Linux always refuses a second bind.
    bind(address).is_err_and(is_in_use)
        || TcpStream::connect_timeout(&address, CONNECT_LIMIT).is_ok()
}

/// The name and id of the process that listens on the TCP `port`, if Linux shows it to this user.
pub fn find_listener(port: u16) -> Option<(String, u32)> {
    let listeners = read_sockets()
        .into_iter()
        .filter(|it| it.local_port == port && it.remote_port == 0);
    let links = Vec::from_iter(listeners.map(|it| format!("socket:[{}]", it.inode)));
    let id = process_ids().find(|id| {
        let files = fs::read_dir(format!("/proc/{id}/fd"))
            .into_iter()
            .flatten()
            .flatten();
        let mut targets = files.filter_map(|it| fs::read_link(it.path()).ok());
        targets.any(|target| links.iter().any(|it| target.as_os_str() == it.as_str()))
    })?;
    let name = fs::read_to_string(format!("/proc/{id}/comm")).ok()?;
    Some((name.trim().into(), id))
}

/// The server's and the client's port of each local connection to one of `ports`. Linux lists most
/// connections for a minute after their end. On other systems the set is empty.
pub fn list_connections(ports: &BTreeSet<u16>) -> BTreeSet<(u16, u16)> {
    let local = read_sockets()
        .into_iter()
        .filter(|it| it.is_local && it.remote_port != 0);
    local
        .flat_map(|it| {
            [
                (it.local_port, it.remote_port),
                (it.remote_port, it.local_port),
            ]
        })
        .filter(|(server, _)| ports.contains(server))
        .collect()
}

struct Socket {
    local_port: u16,
    remote_port: u16,
    /// Whether both ends have the same address.
    is_local: bool,
    inode: u64,
}

fn read_sockets() -> Vec<Socket> {
    let parse = |line: &str| {
        let fields = Vec::from_iter(line.split_whitespace());
        let (local, remote) = (
            fields.get(1)?.split_once(':')?,
            fields.get(2)?.split_once(':')?,
        );
        Some(Socket {
            local_port: u16::from_str_radix(local.1, 16).ok()?,
            remote_port: u16::from_str_radix(remote.1, 16).ok()?,
            is_local: local.0 == remote.0,
            inode: fields.get(9)?.parse().ok()?,
        })
    };
    let tables =
        ["/proc/net/tcp", "/proc/net/tcp6"].map(|it| fs::read_to_string(it).unwrap_or_default());
    tables
        .iter()
        .flat_map(|it| it.lines())
        .filter_map(parse)
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_addresses_of_the_workstation_are_redirected() {
        let mut redirections = Redirections::default();
        redirections.add("127.0.0.1:80".parse().unwrap(), 4711);
        let find = |address: &str| redirections.find(address.parse().unwrap());
        assert_eq!(find("[::ffff:127.0.0.1]:80"), Some(4711));
        assert_eq!(find("0.0.0.0:80"), Some(4711));
        assert_eq!(find("127.0.0.1:81"), None);
        assert_eq!(find("198.51.100.7:80"), None);
    }

    #[test]
    fn finds_a_listener_and_locks_its_port_once() {
        let listener = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
        let address = listener.local_addr().unwrap();
        assert!(is_served(address, false));
        let lock = PortLock::try_take(address.port()).unwrap();
        assert!(lock.is_some());
        assert!(PortLock::try_take(address.port()).unwrap().is_none());
    }
}
