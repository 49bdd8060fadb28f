//! The TCP sockets of Linux's tables: who listens, and who is connected.

use std::collections::BTreeSet;
use std::fs;
use std::net::SocketAddr;

use banquet_helper::tcp_table::{self, LISTEN};
use banquet_system::procfs::process_ids;

/// The addresses of the listening sockets in lines of a machine's `/proc/net/tcp` and `tcp6`.
pub fn parse_listeners<'a>(lines: impl Iterator<Item = &'a str>) -> Vec<SocketAddr> {
    let sockets = lines.filter_map(tcp_table::parse_line);
    let listeners = sockets.filter(|socket| socket.state == LISTEN);
    listeners.map(|socket| socket.local).collect()
}

/// The name and id of the process that listens on the TCP `port`, if Linux shows it to this user.
pub fn find_listener(port: u16) -> Option<(String, u32)> {
    let links: Vec<String> = tcp_table::read_own()
        .into_iter()
        .filter(|socket| socket.state == LISTEN && socket.local.port() == port)
        .filter_map(|socket| Some(format!("socket:[{}]", socket.inode?)))
        .collect();
    let id = process_ids().find(|id| {
        let files = fs::read_dir(format!("/proc/{id}/fd"))
            .into_iter()
            .flatten()
            .flatten();
        let mut targets = files.filter_map(|file| fs::read_link(file.path()).ok());
        targets.any(|target| links.iter().any(|link| target.as_os_str() == link.as_str()))
    })?;
    let name = fs::read_to_string(format!("/proc/{id}/comm")).ok()?;
    Some((name.trim().into(), id))
}

/// The server's and the client's port of each local connection to one of `ports`. Linux lists most
/// connections for a minute after their end. On other systems the set is empty.
pub fn list_connections(ports: &BTreeSet<u16>) -> BTreeSet<(u16, u16)> {
    tcp_table::read_own()
        .into_iter()
        .filter(|socket| socket.local.ip() == socket.remote.ip() && socket.remote.port() != 0)
        .map(|socket| (socket.local.port(), socket.remote.port()))
        .flat_map(|(local, remote)| [(local, remote), (remote, local)])
        .filter(|(server, _)| ports.contains(server))
        .collect()
}

#[cfg(all(test, target_os = "linux"))]
mod tests {
    use std::net::{TcpListener, TcpStream};

    use super::*;

    #[test]
    fn finds_an_own_listener_and_its_client() {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let address = listener.local_addr().unwrap();
        let client = TcpStream::connect(address).unwrap();
        let ends = (address.port(), client.local_addr().unwrap().port());
        assert_eq!(find_listener(ends.0).unwrap().1, std::process::id());
        assert!(list_connections(&[ends.0].into()).contains(&ends));
        let table = fs::read_to_string("/proc/net/tcp").unwrap();
        assert!(parse_listeners(table.lines()).contains(&address));
    }
}
