//! The ports of the workstation: who has them, how a run keeps one, and a lock by which runs take turns.

use std::io;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr, TcpStream, UdpSocket};
use std::time::{Duration, Instant};

use socket2::{Domain, Socket, Type};
use tokio::net::TcpListener;

use super::IS_WINDOWS;

const CONNECT_LIMIT: Duration = Duration::from_millis(100);
/// The kernel alone makes the connection of a reservation, so only a firewall lets this time pass.
const RESERVATION_LIMIT: Duration = Duration::from_secs(2);
const BACKLOG: i32 = 1024;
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
        // On a Mac, `TMPDIR` can differ between two shells of one user.
        let name = format!("banquet-{}-port-{port}.lock", super::user_id());
        let path = super::short_temp_dir().join(name);
        let file = super::open_without_following(&mut std::fs::File::options())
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

/// Keeps a loopback port from being chosen for another socket. The port refuses clients while it has no listener.
///
/// It is an idle connection from that port. A socket that is only bound would do on Linux, but macOS refuses a
/// listener beside it, and lets clients wait for an answer.
pub struct Reservation {
    address: SocketAddr,
    _ends: (Socket, TcpStream),
}

impl Reservation {
    /// With the port 0, the system chooses one.
    pub fn take(address: SocketAddr) -> io::Result<Self> {
        let near = bind(address)?;
        // Otherwise, the port would stay in TIME_WAIT after the run.
        near.set_linger(Some(Duration::ZERO))?;
        let listener = std::net::TcpListener::bind((address.ip(), 0))?;
        near.connect_timeout(&listener.local_addr()?.into(), RESERVATION_LIMIT)?;
        let address = near.local_addr()?.as_socket();
        let address = address.ok_or(io::ErrorKind::AddrNotAvailable)?;
        Ok(Self {
            address,
            _ends: (near, accept_from(&listener, address)?),
        })
    }

    pub fn address(&self) -> SocketAddr {
        self.address
    }

    /// Opens the port until the result is dropped.
    pub fn listen(&self) -> io::Result<Listener> {
        let socket = bind(self.address)?;
        socket.listen(BACKLOG)?;
        socket.set_nonblocking(true)?;
        let listener = TcpListener::from_std(socket.into())?;
        Ok(Listener {
            is_on_all_interfaces: listener.local_addr()?.ip().is_unspecified(),
            listener,
        })
    }
}

/// On macOS, a connection can reach the listener a moment after `connect` has returned.
fn accept_from(listener: &std::net::TcpListener, client: SocketAddr) -> io::Result<TcpStream> {
    let deadline = Instant::now() + RESERVATION_LIMIT;
    listener.set_nonblocking(true)?;
    loop {
        match listener.accept() {
            Ok((stream, peer)) if peer == client => return Ok(stream),
            Err(error) if error.kind() != io::ErrorKind::WouldBlock => return Err(error),
            _ if Instant::now() >= deadline => return Err(io::ErrorKind::TimedOut.into()),
            _ => std::thread::sleep(Duration::from_millis(1)),
        }
    }
}

/// The open port of a [`Reservation`]. It serves only the workstation.
pub struct Listener {
    listener: TcpListener,
    is_on_all_interfaces: bool,
}

impl Listener {
    /// Waits for a client. No client is lost if the future is dropped.
    pub async fn accept(&self) -> io::Result<tokio::net::TcpStream> {
        loop {
            let (client, peer) = self.listener.accept().await?;
            if !self.is_on_all_interfaces || peer.ip().is_loopback() {
                return Ok(client);
            }
            let _ = client.set_zero_linger();
        }
    }
}

/// A TCP socket that can get the connections to `address`.
///
/// macOS gives an ordinary user a port below 1024 only on all interfaces at once.
fn bind(address: SocketAddr) -> io::Result<Socket> {
    let everywhere = match address.ip() {
        IpAddr::V4(Ipv4Addr::LOCALHOST) => Some(IpAddr::from(Ipv4Addr::UNSPECIFIED)),
        IpAddr::V6(Ipv6Addr::LOCALHOST) => Some(IpAddr::from(Ipv6Addr::UNSPECIFIED)),
        _ => None,
    };
    let bound = bind_exactly(address);
    // On Windows, that error means that another program has the port.
    if let Some(everywhere) = everywhere
        && bound.as_ref().is_err_and(is_denied)
        && !IS_WINDOWS
    {
        return bind_exactly(SocketAddr::new(everywhere, address.port()));
    }
    bound
}

fn bind_exactly(address: SocketAddr) -> io::Result<Socket> {
    let socket = Socket::new(Domain::for_address(address), Type::STREAM, None)?;
    if address.is_ipv6() {
        socket.set_only_v6(true)?;
    }
    socket.set_reuse_address(true)?;
    socket.bind(&address.into())?;
    Ok(socket)
}

fn is_denied(error: &io::Error) -> bool {
    error.kind() == io::ErrorKind::PermissionDenied
}

/// Whether this process lacks the right to listen on `port` of `host`, or without one, of `localhost`.
pub fn is_privileged(host: Option<IpAddr>, port: u16) -> bool {
    let host = host.filter(IpAddr::is_loopback);
    let address = SocketAddr::new(host.unwrap_or(Ipv4Addr::LOCALHOST.into()), port);
    port < FIRST_UNPRIVILEGED && bind(address).as_ref().is_err_and(is_denied)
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

    #[tokio::test]
    async fn reserved_port_refuses_clients_while_it_has_no_listener() {
        let reservation = Reservation::take("127.0.0.1:0".parse().unwrap()).unwrap();
        let connect = || tokio::net::TcpStream::connect(reservation.address());
        let test = async {
            for _ in 0..2 {
                // A process that another test is starting has a copy of the listener for a moment.
                while connect().await.is_ok() {}
                let refusal = connect().await.unwrap_err();
                assert_eq!(refusal.kind(), io::ErrorKind::ConnectionRefused);
                let listener = reservation.listen().unwrap();
                let client = connect().await.unwrap();
                let accepted = listener.accept().await.unwrap();
                assert_eq!(accepted.peer_addr().unwrap(), client.local_addr().unwrap());
            }
        };
        let limit = Duration::from_secs(60);
        tokio::time::timeout(limit, test).await.unwrap();
    }

    #[cfg(unix)]
    #[test]
    fn reserved_port_is_in_use_for_other_sockets() {
        let reservation = Reservation::take("127.0.0.1:0".parse().unwrap()).unwrap();
        let other = Socket::new(Domain::IPV4, Type::STREAM, None).unwrap();
        let refusal = other.bind(&reservation.address().into()).unwrap_err();
        assert_eq!(refusal.kind(), io::ErrorKind::AddrInUse);
        assert!(!is_served(reservation.address(), false));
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
