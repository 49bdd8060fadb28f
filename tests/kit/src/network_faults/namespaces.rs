//! A [`Network`] of two new network namespaces, joined by a veth pair and by nothing else.
//!
//! One has the member, the other has the peer and the bystander. Raw sockets send before the
//! kernel's output filter, and receive after its input filter.

use std::fs::File;
use std::io::Read;
use std::net::{IpAddr, Ipv6Addr, SocketAddr, TcpListener, UdpSocket};
use std::num::NonZero;
use std::os::fd::{AsFd, OwnedFd};
use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};

use banquet_network::netlink::{DUMP, find_attribute, message, messages, word};
use banquet_sdk::link_control::Mac;
use banquet_system::procfs::stat_of;
use rustix::io::Errno;
use rustix::net::{self, AddressFamily, Protocol, RecvFlags, SendFlags, SocketFlags, SocketType};
use rustix::thread::{self, CpuSet, LinkNameSpaceType};

use super::network::{Arrival, DNS_PORT, Family, Faults, Flow, Host, Network, SERVICE_PORT};
use crate::process::output_of;

const DEADLINE: Duration = Duration::from_secs(60);
const POLL_INTERVAL: Duration = Duration::from_millis(2);
/// How long to wait for a packet that has left its queue.
const LINGER: Duration = Duration::from_millis(200);
/// Both ends have it, so they need neither ARP nor neighbour discovery.
const MAC: &str = "02:00:00:00:00:01";
/// No fault names these addresses.
const MARKER_ADDRESSES: [[u8; 4]; 2] = [[10, 78, 0, 201], [10, 78, 0, 202]];
/// A socket of this protocol sends packets that have their IP header.
const RAW_PROTOCOL: u8 = 255;

/// Needs root and `ip`.
pub struct Namespaces<F> {
    sides: [Namespace; 2],
    /// A connected socket on each side.
    markers: [UdpSocket; 2],
    /// Closed ports would answer the probes.
    _listeners: Vec<(UdpSocket, TcpListener)>,
    back_end: F,
}

impl<F: Fn(&Faults) + Sync> Namespaces<F> {
    /// `back_end` sets the faults. It runs on a thread inside the host's namespace.
    pub fn new(back_end: F) -> Self {
        let sides = [Namespace::create(), Namespace::create()];
        connect_sides(&sides);
        let markers =
            [0, 1].map(|side| sides[side].bind_udp(MARKER_ADDRESSES[side].into(), DEADLINE));
        let mut listeners = Vec::new();
        for side in [0, 1] {
            markers[side]
                .connect(markers[1 - side].local_addr().unwrap())
                .unwrap();
            for port in [SERVICE_PORT, DNS_PORT] {
                let any = (Ipv6Addr::UNSPECIFIED, port);
                listeners.push(sides[side].enter(|| {
                    (
                        UdpSocket::bind(any).unwrap(),
                        TcpListener::bind(any).unwrap(),
                    )
                }));
            }
        }
        Self {
            sides,
            markers,
            _listeners: listeners,
            back_end,
        }
    }

    /// Sends datagrams without a pause. Returns the socket that receives them.
    pub(super) fn send_burst(&self, from: Host, to: Host, count: usize) -> UdpSocket {
        let [sender, receiver] =
            [from, to].map(|host| self.sides[side_of(host)].bind_udp(host.ipv4().into(), LINGER));
        net::sockopt::set_socket_recv_buffer_size_force(&receiver, 16 << 20).unwrap();
        sender.connect(receiver.local_addr().unwrap()).unwrap();
        for _ in 0..count {
            sender.send(&[0]).unwrap();
        }
        receiver
    }

    /// Counts the datagrams at `receiver` once the member holds none.
    pub(super) fn count_arrivals(&self, receiver: &UdpSocket) -> usize {
        let member = &self.sides[side_of(Host::Member)];
        member.enter(|| {
            wait_until("the queues are empty", || {
                std::thread::sleep(LINGER);
                !has_queued_packets() && !member.has_held_packets()
            });
        });
        std::iter::from_fn(|| receiver.recv(&mut [0]).ok()).count()
    }

    pub(super) fn has_netem(&self) -> bool {
        !self.sides[side_of(Host::Member)]
            .enter(list_netem_backlogs)
            .is_empty()
    }

    /// Sends a marker to the other side and back. A processor handles its packets in order, so
    /// earlier packets and their answers have then arrived, unless a queue holds them.
    fn flush_link(&self, from: usize) {
        for side in [from, 1 - from] {
            self.markers[side]
                .send(&[0])
                .expect("no fault hits the marker");
            self.markers[1 - side]
                .recv(&mut [0])
                .expect("no fault hits the marker");
        }
    }

    fn exchange_packets(&self, flow: Flow, packets: &[Vec<u8>]) -> Vec<Arrival> {
        let open = |host, protocol| self.sides[side_of(host)].open_raw(flow.family, protocol);
        let sender = open(flow.from, RAW_PROTOCOL);
        let mut ends = vec![flow.to, flow.from];
        ends.dedup();
        let receivers: Vec<_> = ends
            .into_iter()
            .map(|host| (host, open(host, flow.protocol)))
            .collect();
        let (mut arrivals, start) = (Vec::new(), Instant::now());
        let mut collect_arrivals = |is_prompt| {
            self.flush_link(side_of(flow.from));
            for (host, socket) in &receivers {
                while let Some(segment) = receive_segment(socket, flow.family) {
                    arrivals.push(Arrival {
                        host: *host,
                        segment,
                        elapsed: start.elapsed(),
                        is_prompt,
                    });
                }
            }
        };
        let target = SocketAddr::new(flow.to.addresses()[flow.family as usize], 0);
        for packet in packets {
            match net::sendto(&sender, packet, SendFlags::empty(), &target) {
                // The error of a packet that the output filter drops.
                Ok(_) | Err(Errno::PERM) => collect_arrivals(true),
                Err(error) => panic!("cannot send {flow:?}: {error}"),
            }
        }
        wait_until("the queues are empty", || {
            let is_empty =
                !has_queued_packets() && !self.sides[side_of(flow.to)].has_held_packets();
            collect_arrivals(false);
            is_empty
        });
        arrivals
    }
}

impl<F: Fn(&Faults) + Sync> Network for Namespaces<F> {
    fn set_faults(&mut self, host: Host, faults: &Faults) {
        self.sides[side_of(host)].enter(|| (self.back_end)(faults));
    }

    fn mac_of(&self, _host: Host) -> Mac {
        [2, 0, 0, 0, 0, 1]
    }

    fn send(&mut self, flow: Flow, packets: &[Vec<u8>]) -> Vec<Arrival> {
        self.sides[side_of(flow.from)].enter(|| {
            // `flush_link` relies on a single processor.
            let mut processors = CpuSet::new();
            processors.set(thread::sched_getcpu());
            thread::sched_setaffinity(None, &processors).unwrap();
            self.exchange_packets(flow, packets)
        })
    }
}

fn side_of(host: Host) -> usize {
    usize::from(host != Host::Member)
}

fn connect_sides(sides: &[Namespace; 2]) {
    let other = sides[1].holder.id();
    sides[0].run_ip(&format!(
        "link add eth0 type veth peer name eth0 netns {other}"
    ));
    for (side, marker) in sides.iter().zip(MARKER_ADDRESSES) {
        side.run_ip("link set lo up");
        side.run_ip(&format!("link set eth0 address {MAC} arp off up"));
        side.run_ip(&format!("address add {}/24 dev eth0", IpAddr::from(marker)));
    }
    for host in Host::ALL {
        let ([v4, v6], side) = (host.addresses(), &sides[side_of(host)]);
        side.run_ip(&format!("address add {v4}/24 dev eth0"));
        side.run_ip(&format!("address add {v6}/64 dev eth0 nodad"));
    }
    // The kernel activates links and IPv6 addresses in the background.
    for host in Host::ALL {
        let receiver = sides[side_of(host)].bind_udp(host.ipv6().into(), POLL_INTERVAL);
        let sender = sides[1 - side_of(host)].bind_udp(Ipv6Addr::UNSPECIFIED.into(), POLL_INTERVAL);
        wait_until("the link is up", || {
            sender.send_to(&[0], receiver.local_addr().unwrap()).is_ok()
                && receiver.recv(&mut [0]).is_ok()
        });
    }
}

/// Whether a queue in the namespace of this thread holds a packet.
fn has_queued_packets() -> bool {
    list_netem_backlogs().iter().any(|packets| *packets > 0)
}

/// The number of packets in each netem queue. Calls of `tc` would take most of the time under emulation.
fn list_netem_backlogs() -> Vec<u32> {
    // From `linux/rtnetlink.h` and `linux/gen_stats.h`.
    const GET_QUEUE: u16 = 38;
    const HEADER: usize = 20;
    const KIND: [u16; 1] = [1];
    const STATISTICS: [u16; 2] = [7, 3];
    let socket = net::socket_with(
        AddressFamily::NETLINK,
        SocketType::RAW,
        SocketFlags::CLOEXEC,
        None,
    )
    .unwrap();
    let request = message(GET_QUEUE, DUMP, &[&[0; HEADER]]);
    net::send(&socket, &request, SendFlags::empty()).unwrap();
    let mut replies = [0; 8192];
    let (length, _) = net::recv(&socket, &mut replies, RecvFlags::DONTWAIT).unwrap();
    messages(&replies[..length])
        .filter_map(|(_, body)| body.get(HEADER..))
        .filter(|queue| find_attribute(queue, &KIND) == Some(b"netem\0"))
        .map(|queue| word(find_attribute(queue, &STATISTICS).unwrap(), 0).unwrap())
        .collect()
}

fn receive_segment(socket: &OwnedFd, family: Family) -> Option<Vec<u8>> {
    let mut buffer = [0; 1500];
    // Only IPv4 sockets get the IP header.
    let header = if family == Family::V4 {
        family.header_length()
    } else {
        0
    };
    match net::recv(socket, &mut buffer, RecvFlags::DONTWAIT) {
        Ok((length, _)) => Some(buffer[header..length].to_vec()),
        Err(Errno::AGAIN) => None,
        Err(error) => panic!("cannot receive: {error}"),
    }
}

fn wait_until(condition: &str, mut holds: impl FnMut() -> bool) {
    let start = Instant::now();
    while !holds() {
        assert!(
            start.elapsed() < DEADLINE,
            "timed out waiting until {condition}"
        );
        std::thread::sleep(POLL_INTERVAL);
    }
}

struct Namespace {
    /// Exits when its input closes, so a killed test leaves nothing.
    holder: Child,
}

impl Namespace {
    fn create() -> Self {
        let mut command = Command::new("unshare");
        command.args(["--net", "sh", "-c", "echo; read line"]);
        command.stdin(Stdio::piped()).stdout(Stdio::piped());
        let mut namespace = Self {
            holder: command.spawn().expect("unshare"),
        };
        let output = namespace.holder.stdout.as_mut().unwrap();
        output.read_exact(&mut [0]).expect("a network namespace");
        namespace
    }

    /// Sockets and processes that `work` creates belong to this namespace.
    fn enter<T: Send>(&self, work: impl FnOnce() -> T + Send) -> T {
        let file = File::open(format!("/proc/{}/ns/net", self.holder.id())).unwrap();
        let inside = || {
            thread::move_into_link_name_space(file.as_fd(), Some(LinkNameSpaceType::Network))
                .unwrap();
            work()
        };
        std::thread::scope(|scope| scope.spawn(inside).join())
            .unwrap_or_else(|panic| std::panic::resume_unwind(panic))
    }

    /// Whether an NFQUEUE has a packet, or its process may still be delivering one.
    fn has_held_packets(&self) -> bool {
        let path = format!("/proc/{}/net/netfilter/nfnetlink_queue", self.holder.id());
        std::fs::read_to_string(path)
            .unwrap_or_default()
            .lines()
            .any(|line| {
                let fields: Vec<u32> = line.split_whitespace().flat_map(str::parse).collect();
                let (process, waiting) = (fields[1], fields[2]);
                waiting > 0 || stat_of(process).is_some_and(|it| it.state != 'S')
            })
    }

    fn run_ip(&self, arguments: &str) {
        self.enter(|| output_of(Command::new("ip").args(arguments.split(' '))));
    }

    fn bind_udp(&self, address: IpAddr, timeout: Duration) -> UdpSocket {
        let socket = self.enter(|| UdpSocket::bind((address, 0))).unwrap();
        socket.set_read_timeout(Some(timeout)).unwrap();
        socket
    }

    fn open_raw(&self, family: Family, protocol: u8) -> OwnedFd {
        let family = [AddressFamily::INET, AddressFamily::INET6][family as usize];
        let protocol = NonZero::new(u32::from(protocol)).map(Protocol::from_raw);
        let socket = self
            .enter(|| net::socket_with(family, SocketType::RAW, SocketFlags::CLOEXEC, protocol))
            .unwrap();
        // A queue can release all its packets at once.
        net::sockopt::set_socket_recv_buffer_size_force(&socket, 4 << 20).unwrap();
        socket
    }
}

impl Drop for Namespace {
    fn drop(&mut self) {
        let _ = self.holder.kill();
        let _ = self.holder.wait();
    }
}
