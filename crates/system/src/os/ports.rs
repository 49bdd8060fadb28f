//! The ports of the workstation: who has them, and a lock by which runs take turns.

use std::collections::BTreeMap;
use std::io;
use std::net::{IpAddr, Ipv4Addr, SocketAddr, TcpStream, UdpSocket};
use std::time::Duration;

use serde::{Deserialize, Serialize};
use tokio::net::TcpSocket;

const CONNECT_LIMIT: Duration = Duration::from_millis(100);
const FIRST_UNPRIVILEGED: u16 = 1024;

/// Shows other runs of the kitchen that this one uses a port. It ends with the process.
#[derive(Debug)]
pub struct PortLock {
    #[cfg(target_os = "linux")]
    _name: std::os::unix::net::UnixDatagram,
    #[cfg(not(target_os = "linux"))]
    _file: std::fs::File,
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
        let file = std::fs::File::options()
            .create(true)
            .truncate(false)
            .write(true)
            .open(path)?;
        match file.try_lock() {
            Ok(()) => Ok(Some(Self { _file: file })),
            Err(std::fs::TryLockError::WouldBlock) => Ok(None),
            Err(std::fs::TryLockError::Error(error)) => Err(error),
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
