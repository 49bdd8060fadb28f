//! TCP connections from the switch to members, for heartbeats and to see when a guest's ssh listens.
//!
//! A port that QEMU forwards cannot do this: it accepts a connection before the guest has.

use std::collections::VecDeque;
use std::net::SocketAddrV4;
use std::time::Duration;

use smoltcp::iface::{Config, Interface, SocketHandle, SocketSet};
use smoltcp::phy::{Device, DeviceCapabilities, Medium, RxToken, TxToken};
use smoltcp::socket::tcp::{Socket, SocketBuffer, State};
use smoltcp::time::Instant;
use smoltcp::wire::{HardwareAddress, IpCidr};
use tokio::sync::mpsc::Sender;

use crate::network::addresses::{FIRST_RELAY_PORT, FIRST_STACK_PORT, NAME_SERVER, PREFIX};
use crate::network::protocol::{CONNECTED, REFUSED};

const RECEIVE_BUFFER: usize = 64 << 10;
const MTU: usize = 1500;
/// How often open connections are looked at without a packet, to notice clients that have left.
pub const POLL_INTERVAL: Duration = Duration::from_millis(10);
/// A member has this long to end a connection that the client has left. Then it is reset.
const CLOSE_LIMIT: smoltcp::time::Duration = smoltcp::time::Duration::from_secs(2);

pub struct Stack {
    interface: Interface,
    queues: Queues,
    sockets: SocketSet<'static>,
    connections: Vec<Connection>,
    relay_port: u16,
    probe_port: u16,
    started: std::time::Instant,
}

struct Connection {
    handle: SocketHandle,
    unsent: Vec<u8>,
    is_established: bool,
    /// None after the client has left, or has got everything.
    client: Option<Sender<Vec<u8>>>,
    closed: Option<Instant>,
}

impl Stack {
    pub fn new() -> Self {
        let mut config = Config::new(HardwareAddress::Ip);
        config.random_seed = rand::random();
        let mut queues = Queues::default();
        let mut interface = Interface::new(config, &mut queues, Instant::ZERO);
        interface.update_ip_addrs(|all| all.extend([IpCidr::new(NAME_SERVER.into(), PREFIX)]));
        Self {
            interface,
            queues,
            sockets: SocketSet::new(Vec::new()),
            connections: Vec::new(),
            relay_port: FIRST_RELAY_PORT,
            probe_port: FIRST_STACK_PORT,
            started: std::time::Instant::now(),
        }
    }

    pub fn is_idle(&self) -> bool {
        self.connections.is_empty()
    }

    /// `client` gets the answer that [`Request::Connect`](crate::network::protocol::Request) describes.
    pub fn connect(
        &mut self,
        target: SocketAddrV4,
        data: Vec<u8>,
        is_probe: bool,
        client: Sender<Vec<u8>>,
    ) {
        let buffer = |size| SocketBuffer::new(vec![0; size]);
        let mut socket = Socket::new(buffer(RECEIVE_BUFFER), buffer(data.len().max(1)));
        socket.set_nagle_enabled(false);
        socket.set_ack_delay(None);
        let port = self.next_port(is_probe);
        let target = (*target.ip(), target.port());
        // A socket that fails to connect stays closed, which the client sees as a refusal.
        let _ = socket.connect(self.interface.context(), target, port);
        self.connections.push(Connection {
            handle: self.sockets.add(socket),
            unsent: data,
            is_established: false,
            client: Some(client),
            closed: None,
        });
    }

    fn next_port(&mut self, is_probe: bool) -> u16 {
        if is_probe {
            self.probe_port = ((self.probe_port + 1) % FIRST_RELAY_PORT).max(FIRST_STACK_PORT);
            self.probe_port
        } else {
            self.relay_port = self.relay_port.wrapping_add(1).max(FIRST_RELAY_PORT);
            self.relay_port
        }
    }

    pub fn receive(&mut self, packet: Vec<u8>) {
        self.queues.incoming.push_back(packet);
    }

    /// Advances all connections, and returns the IP packets to send.
    pub fn poll(&mut self) -> Vec<Vec<u8>> {
        if self.is_idle() && self.queues.incoming.is_empty() {
            return Vec::new();
        }
        let now = Instant::ZERO + self.started.elapsed().into();
        self.interface
            .poll(now, &mut self.queues, &mut self.sockets);
        for connection in &mut self.connections {
            connection.advance(self.sockets.get_mut(connection.handle), now);
        }
        self.interface
            .poll(now, &mut self.queues, &mut self.sockets);
        self.connections.retain(|connection| {
            let socket: &Socket<'_> = self.sockets.get(connection.handle);
            let is_needed = connection.client.is_some() || socket.is_open();
            if !is_needed {
                self.sockets.remove(connection.handle);
            }
            is_needed
        });
        std::mem::take(&mut self.queues.outgoing)
    }
}

impl Connection {
    fn advance(&mut self, socket: &mut Socket<'_>, now: Instant) {
        if self.client.is_some() && !self.serve_client(socket) {
            socket.close();
            (self.client, self.closed) = (None, Some(now));
        }
        if self.closed.is_some_and(|closed| now > closed + CLOSE_LIMIT) {
            socket.abort();
        }
    }

    /// Returns false when the client needs nothing more.
    fn serve_client(&mut self, socket: &mut Socket<'_>) -> bool {
        let Some(client) = self.client.as_ref().filter(|it| !it.is_closed()) else {
            return false;
        };
        if !self.is_established {
            if socket.state() == State::SynSent {
                return true;
            }
            self.is_established = socket.may_send();
            let outcome = if self.is_established {
                CONNECTED
            } else {
                REFUSED
            };
            let _ = client.try_send(vec![outcome]);
            // The buffer has the size of the data, so it takes all of it.
            let _ = socket.send_slice(&std::mem::take(&mut self.unsent));
        }
        while socket.can_recv()
            && let Ok(permit) = client.try_reserve()
            && let Ok(bytes) = socket.recv(|bytes| (bytes.len(), bytes.to_vec()))
        {
            permit.send(bytes);
        }
        socket.may_recv()
    }
}

/// The device of the stack.
#[derive(Default)]
struct Queues {
    incoming: VecDeque<Vec<u8>>,
    outgoing: Vec<Vec<u8>>,
}

struct Received(Vec<u8>);

struct Outbox<'a>(&'a mut Vec<Vec<u8>>);

impl Device for Queues {
    type RxToken<'a> = Received;
    type TxToken<'a> = Outbox<'a>;

    fn receive(&mut self, _: Instant) -> Option<(Received, Outbox<'_>)> {
        let packet = self.incoming.pop_front()?;
        Some((Received(packet), Outbox(&mut self.outgoing)))
    }

    fn transmit(&mut self, _: Instant) -> Option<Outbox<'_>> {
        Some(Outbox(&mut self.outgoing))
    }

    fn capabilities(&self) -> DeviceCapabilities {
        let mut capabilities = DeviceCapabilities::default();
        capabilities.medium = Medium::Ip;
        capabilities.max_transmission_unit = MTU;
        capabilities
    }
}

impl RxToken for Received {
    fn consume<R, F: FnOnce(&[u8]) -> R>(self, read: F) -> R {
        read(&self.0)
    }
}

impl TxToken for Outbox<'_> {
    fn consume<R, F: FnOnce(&mut [u8]) -> R>(self, length: usize, write: F) -> R {
        let mut packet = vec![0; length];
        let result = write(&mut packet);
        self.0.push(packet);
        result
    }
}
