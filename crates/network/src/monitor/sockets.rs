//! The listening sockets and the open connections of a network stack.

use std::collections::BTreeSet;
use std::io;

use banquet_helper::tcp_table::{LISTEN, Socket, address_from_bytes, parse_line};
use banquet_sdk::monitor::{Endpoint, Flow, Listeners, Protocol};

use super::stack::{ENGINE_RESOLVER, Stack};
use crate::netlink::nftables::{IPV4, IPV6, TCP};
use crate::netlink::{DUMP, SOCK_DIAG, check_replies, message, messages};

const BY_FAMILY: u16 = 20;
const ESTABLISHED: u8 = 1;

/// The beginnings of the Unix sockets that a system has without any service of the user.
const SYSTEM_SOCKETS: [&str; 9] = [
    "/run/systemd/",
    "/run/dbus/",
    "/run/udev/",
    "/run/user/",
    "/run/lvm/",
    "/run/uuidd/",
    "/run/ssh-unix-local/",
    "@/org/",
    "@/com/ubuntu/upstart",
];

pub async fn list_listeners(stack: &dyn Stack) -> io::Result<Listeners> {
    let (tcp, unix) = tokio::join!(list_tcp(stack, &[LISTEN]), stack.read_proc("net/unix"));
    let addresses: BTreeSet<_> = tcp?.iter().map(|socket| socket.local).collect();
    Ok(Listeners {
        tcp: addresses.into_iter().collect(),
        has_unix_socket: unix?.lines().any(is_unix_service),
    })
}

/// The flows of the open connections. One is incoming if a socket listens on its local port.
pub async fn list_flows(stack: &dyn Stack) -> io::Result<BTreeSet<Flow>> {
    let sockets = list_tcp(stack, &[LISTEN, ESTABLISHED]).await?;
    let in_state = |state| sockets.iter().filter(move |socket| socket.state == state);
    let ports: BTreeSet<_> = in_state(LISTEN).map(|socket| socket.local.port()).collect();
    let flows = in_state(ESTABLISHED).map(|Socket { local, remote, .. }| {
        let is_outgoing = !ports.contains(&local.port());
        Flow {
            remote: Endpoint::Address(remote.ip()),
            is_outgoing,
            protocol: Protocol::Tcp,
            port: if is_outgoing { remote } else { local }.port(),
        }
    });
    Ok(flows.collect())
}

async fn list_tcp(stack: &dyn Stack, states: &[u8]) -> io::Result<Vec<Socket>> {
    let mut sockets = match query_tcp(stack, states).await {
        Ok(sockets) => sockets,
        // The files need no privilege, but the kernel visits the connections of all namespaces for them.
        Err(_) => {
            let (ipv4, ipv6) =
                tokio::join!(stack.read_proc("net/tcp"), stack.read_proc("net/tcp6"));
            let table = ipv4? + &ipv6.unwrap_or_default();
            table.lines().filter_map(parse_line).collect()
        }
    };
    sockets.retain(|it| states.contains(&it.state) && it.local.ip() != ENGINE_RESOLVER);
    Ok(sockets)
}

async fn query_tcp(stack: &dyn Stack, states: &[u8]) -> io::Result<Vec<Socket>> {
    let states: u32 = states.iter().map(|state| 1 << state).sum();
    let requests = [IPV4, IPV6].map(|family| {
        let body: [&[u8]; 3] = [&[family, TCP, 0, 0], &states.to_le_bytes(), &[0; 48]];
        message(BY_FAMILY, DUMP, &body)
    });
    let replies = stack.netlink(SOCK_DIAG, requests.into()).await?;
    check_replies(&replies)?;
    let sockets = messages(&replies).filter(|(kind, _)| *kind == BY_FAMILY);
    Ok(sockets.filter_map(|(_, body)| parse_reply(body)).collect())
}

/// Parses an `inet_diag_msg`.
fn parse_reply(body: &[u8]) -> Option<Socket> {
    let body = body.get(..40)?;
    let length = if body[0] == IPV4 { 4 } else { 16 };
    let parse_end = |port: usize, address: usize| {
        let address = address_from_bytes(&body[address..address + length])?;
        Some((address, u16::from_be_bytes([body[port], body[port + 1]])).into())
    };
    Some(Socket {
        state: body[1],
        local: parse_end(4, 8)?,
        remote: parse_end(6, 24)?,
        inode: None,
    })
}

/// Takes a line of `/proc/net/unix`.
fn is_unix_service(line: &str) -> bool {
    let mut fields = line.split_whitespace();
    let is_listening = fields.nth(3) == Some("00010000");
    let path = fields.nth(3).unwrap_or_default().trim_start_matches("/var");
    is_listening && !SYSTEM_SOCKETS.iter().any(|start| path.starts_with(start))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_init_system_is_not_a_service() {
        let check = |flags, path| is_unix_service(&format!("0: 2 0 {flags} 0001 01 77 {path}"));
        assert!(check("00010000", "/run/postgresql/.s.PGSQL.5432"));
        assert!(!check("00000000", "/run/postgresql/.s.PGSQL.5432"));
        assert!(!check("00010000", "/run/systemd/private"));
        assert!(!check("00010000", "/var/run/dbus/system_bus_socket"));
    }
}
