//! Scenarios for the monitor of a driver. They need two members of one cluster that have perl.

use std::net::IpAddr;

use banquet_sdk::monitor::Protocol::{Tcp, Udp};
use banquet_sdk::monitor::{Effort, Ending, Endpoint, Flow, Monitor, Protocol, Reading, Traffic};
use banquet_sdk::{Driver, Links, Power, Status};

use crate::Machine;

/// Accepts TCP on port 7000, answers UDP on port 61000, and has a Unix socket.
const SERVER: &str = r#"
    $tcp = IO::Socket::INET->new(LocalPort => 7000, Listen => 99) or die;
    $udp = IO::Socket::INET->new(LocalPort => 61000, Proto => "udp") or die;
    $unix = IO::Socket::UNIX->new(Local => "/tmp/service", Listen => 1) or die;
    detach(); $udp->send($text) while $udp->recv($text, 99)"#;

const FUNCTIONS: &str = r#"
    use IO::Socket; use IO::Socket::IP; alarm 60;
    sub detach { exit if fork; close STDOUT; close STDERR }
    # With the default flags, ::1 does not resolve if it is the only IPv6 address.
    sub tcp { IO::Socket::IP->new(PeerHost => $_[0], PeerPort => $_[1], GetAddrInfoFlags => 0) }
    sub udp { IO::Socket::IP->new(PeerHost => $_[0], PeerPort => $_[1], Proto => "udp") }"#;

/// A machine with its monitor. All methods panic if the driver fails.
pub struct Monitored<'a, D> {
    pub machine: Machine<'a, D>,
    pub monitor: Box<dyn Monitor>,
}

impl<'a, D: Driver> Monitored<'a, D> {
    /// Creates the machine, without a first reading.
    pub async fn create(mut machine: Machine<'a, D>, effort: Effort) -> Self {
        machine.gossip().await;
        machine.create().await.unwrap();
        let monitor = machine.driver.monitoring().unwrap().monitor(effort);
        Self { machine, monitor }
    }

    pub async fn read(&mut self) -> Reading {
        let Machine { cx, state, .. } = &self.machine;
        self.monitor.read(cx, state).await.unwrap()
    }

    pub async fn traffic(&mut self) -> Traffic {
        self.read().await.traffic.unwrap()
    }

    pub fn address(&self) -> IpAddr {
        self.machine.state.address().unwrap().parse().unwrap()
    }

    /// Runs perl with the functions `tcp(HOST, PORT)`, `udp(HOST, PORT)` and `detach()`.
    pub async fn perl(&self, code: &str) {
        let command = shell_words::join(["perl", "-e", FUNCTIONS, "-e", code]);
        self.machine.says(&command).await;
    }

    async fn set_links(&mut self, links: &Links) {
        let Machine {
            driver, cx, state, ..
        } = &mut self.machine;
        let result = banquet_network::links::set(*driver, cx, state, links, &[]).await;
        result.unwrap();
    }
}

/// Whether a flow is outgoing, its protocol and port, its attempts and its refusals.
pub type FlowRow = (bool, Protocol, u16, u64, u64);

pub fn list_flows(traffic: &Traffic, remote: Endpoint) -> Vec<FlowRow> {
    let flows = traffic
        .flows
        .iter()
        .filter(|(flow, _)| flow.remote == remote);
    let rows = flows.map(
        |(
            &Flow {
                is_outgoing,
                protocol,
                port,
                ..
            },
            counts,
        )| { (is_outgoing, protocol, port, counts.attempts, counts.refused) },
    );
    rows.collect()
}

/// Two members that have not been read yet.
pub struct Scenarios<'a, D> {
    pub client: Monitored<'a, D>,
    pub server: Monitored<'a, D>,
}

impl<D: Driver> Scenarios<'_, D> {
    /// Runs everything that needs no tool on the workstation.
    pub async fn check_counters(&mut self) {
        self.check_old_connection().await;
        self.check_flows().await;
        self.check_loopback().await;
        self.check_port_scan().await;
        self.check_power().await;
    }

    /// Dropped packets count for their sender, and the counters survive the fault.
    pub async fn check_fault(&mut self) {
        let address = self.server.address();
        let epoch = self.client.traffic().await.epoch;
        let cut = Links {
            cut: vec![address],
            ..Links::default()
        };
        self.client.set_links(&cut).await;
        self.client
            .perl(&format!("udp('{address}', 99)->send(1) for 1..3"))
            .await;
        self.client.set_links(&Links::default()).await;
        let traffic = self.client.traffic().await;
        assert_eq!(traffic.epoch, epoch);
        let flows = list_flows(&traffic, Endpoint::Address(address));
        assert!(flows.contains(&(true, Udp, 99, 3, 0)), "{flows:?}");
    }

    pub async fn destroy(mut self) {
        self.client.machine.destroy().await;
        self.server.machine.destroy().await;
        self.server.machine.dissolve().await;
        assert_eq!(self.server.read().await.status, Status::Absent);
    }

    /// Both members must report these flows from the client to the server.
    async fn assert_flows(&mut self, expected: &[(Protocol, u16, u64, u64)]) {
        let (from, to) = (self.client.address(), self.server.address());
        for (member, remote) in [(&mut self.client, to), (&mut self.server, from)] {
            let traffic = member.traffic().await;
            let rows = expected
                .iter()
                .map(|row| (remote == to, row.0, row.1, row.2, row.3));
            assert_eq!(
                list_flows(&traffic, Endpoint::Address(remote)),
                Vec::from_iter(rows)
            );
            assert!(!traffic.is_truncated);
        }
    }

    async fn check_old_connection(&mut self) {
        let address = self.server.address();
        self.server.perl(SERVER).await;
        // The two pipes order the message between the readings.
        let client = format!(
            "$old = tcp('{address}', 7000) or die; system 'mkfifo /tmp/go /tmp/done'; detach();
             open GO, '</tmp/go'; $old->send(1); open DONE, '>/tmp/done'; sleep 600"
        );
        self.client.perl(&client).await;
        self.assert_flows(&[(Tcp, 7000, 0, 0)]).await;
        self.client
            .perl("open GO, '>/tmp/go'; open DONE, '</tmp/done'")
            .await;
        let reading = self.client.read().await;
        let sent = reading.traffic.unwrap().peers[&Endpoint::Address(address)].sent;
        assert_eq!((sent.packets, sent.attempts, sent.messages), (1, 0, 1));
        assert_eq!(reading.listeners, Some(Default::default()));
        let reading = self.server.read().await;
        assert!(reading.addresses.contains(&address), "{reading:?}");
        let listeners = reading.listeners.unwrap();
        assert_eq!(listeners.tcp, [([0; 4], 7000).into()]);
        assert!(listeners.has_unix_socket);
    }

    async fn check_flows(&mut self) {
        let address = self.server.address();
        let client = format!(
            "tcp('{address}', $_) for 7000, 7000, 7001;
             for (1..4) {{ $udp = udp('{address}', 61000); $udp->send(1); $udp->recv($text, 9) }}"
        );
        self.client.perl(&client).await;
        self.assert_flows(&[(Tcp, 7000, 2, 0), (Tcp, 7001, 1, 1), (Udp, 61000, 4, 0)])
            .await;
        let peer = self.client.traffic().await.peers[&Endpoint::Address(address)];
        assert_eq!((peer.sent.attempts, peer.sent.messages), (7, 5));
        assert_eq!((peer.received.attempts, peer.received.messages), (4, 4));
    }

    async fn check_loopback(&mut self) {
        let (_, ipv6, _) = self.client.machine.sh("cat /proc/net/if_inet6").await;
        for address in std::iter::once("127.0.0.1").chain(ipv6.contains(" lo").then_some("::1")) {
            self.client.perl(&format!("tcp('{address}', 9)")).await;
            let remote = Endpoint::Address(address.parse().unwrap());
            let flows = list_flows(&self.client.traffic().await, remote);
            assert_eq!(
                flows,
                [(false, Tcp, 9, 1, 1), (true, Tcp, 9, 1, 1)],
                "{address}"
            );
        }
    }

    async fn check_port_scan(&mut self) {
        let (address, client) = (
            self.server.address(),
            Endpoint::Address(self.client.address()),
        );
        let before = self.server.traffic().await.peers[&client].received;
        self.client
            .perl(&format!("tcp('{address}', $_) for 1001..3000"))
            .await;
        let traffic = self.server.traffic().await;
        assert!(traffic.is_truncated && traffic.flows.len() < 1000);
        assert_eq!(
            traffic.peers[&client].received.attempts,
            before.attempts + 2000
        );
    }

    async fn check_power(&mut self) {
        let server = &mut self.server;
        let before = server.read().await;
        let epoch = before.traffic.unwrap().epoch;
        server.machine.power(Power::Pause).await;
        let paused = server.read().await;
        assert_eq!((paused.status, paused.ending), (Status::Paused, None));
        assert_eq!(paused.listeners, before.listeners);
        assert_eq!(paused.traffic.unwrap().epoch, epoch);
        server.machine.power(Power::Resume).await;
        for power in [Power::Kill, Power::Stop] {
            server.machine.power(power).await;
            let off = server.read().await;
            assert_eq!(
                (off.status, off.ending),
                (Status::Stopped, Some(Ending::Outside))
            );
            server.machine.power(Power::Start).await;
            let traffic = server.traffic().await;
            assert!(
                traffic.epoch != epoch && traffic.flows.is_empty(),
                "{traffic:?}"
            );
        }
    }
}
