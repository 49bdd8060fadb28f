//! The table of faults and their effects, grouped by what a kernel needs for them.
//!
//! The bounds of a random effect are more than six standard deviations from its mean.

use std::net::IpAddr;
use std::time::Duration;

use banquet_network::links::SharedLimit;
use banquet_sdk::link_control::{self, PeerRule};
use banquet_sdk::{Delay, Filter, Links};

use super::network::Host::{self, Bystander, Member, Peer};
use super::network::{DNS_PORT, Faults, SERVICE_PORT};
use super::probe::Effect::{self, Delayed, Delivers, Lost, Passes, Refused, Reordered};
use super::probe::{Packet, Probe};

const UDP: Packet = Packet::Udp(SERVICE_PORT, SERVICE_PORT);
const TCP: Packet = Packet::Tcp(SERVICE_PORT);
const DNS_QUERY: Packet = Packet::Udp(SERVICE_PORT, DNS_PORT);
const DNS_ANSWER: Packet = Packet::Udp(DNS_PORT, SERVICE_PORT);
const ROUTER_ADVERT: Packet = Packet::Icmpv6(134);
const NEIGHBOUR_SOLICIT: Packet = Packet::Icmpv6(135);
const NEIGHBOUR_ADVERT: Packet = Packet::Icmpv6(136);

/// Needs nftables or iptables.
pub fn losses() -> Vec<Scenario> {
    vec![
        Scenario::new("no fault").both_ways(UDP, Passes),
        Scenario::new("cut")
            .cut(Peer)
            .both_ways(UDP, Lost)
            .both_ways(TCP, Lost)
            .both_ways(ROUTER_ADVERT, Lost)
            .both_ways(NEIGHBOUR_SOLICIT, Passes)
            .both_ways(NEIGHBOUR_ADVERT, Passes),
        Scenario::new("total loss").loss(100.0).both_ways(UDP, Lost),
        Scenario::new("partial loss")
            .loss(30.0)
            .both_ways(UDP, Delivers(600, 800)),
    ]
}

/// Needs nftables.
pub fn filters() -> Vec<Scenario> {
    // 64 KiB and one second's bytes are 328 packets. Another one passes every two seconds.
    let burst = Delivers(328, 400);
    vec![
        Scenario::new("one-way cut")
            .one_way_loss(100.0)
            .incoming(UDP, Lost)
            .outgoing(UDP, Passes),
        Scenario::new("one-way loss")
            .one_way_loss(30.0)
            .incoming(UDP, Delivers(600, 800))
            .outgoing(UDP, Passes),
        Scenario::new("reset")
            .reset()
            .both_ways(TCP, Refused)
            .both_ways(UDP, Passes),
        Scenario::new("limit")
            .limit(100)
            .both_ways(UDP, burst)
            .both_ways(Packet::OtherFamily, Delivers(0, 100)),
        Scenario::new("limit that is not reached")
            .limit(150_000)
            .outgoing(UDP, Delivers(1000, 1000)),
        Scenario::new("dns")
            .filter(Filter::Dns)
            .outgoing(DNS_QUERY, Lost)
            .outgoing(Packet::Tcp(DNS_PORT), Lost)
            .incoming(DNS_ANSWER, Lost)
            .expect(Probe(Member, Bystander, DNS_QUERY, Lost))
            .incoming(DNS_QUERY, Passes)
            .outgoing(DNS_ANSWER, Passes),
        Scenario::new("reset and cut")
            .reset()
            .cut(Peer)
            .both_ways(TCP, Lost),
        Scenario::new("reset and dns")
            .reset()
            .filter(Filter::Dns)
            .outgoing(Packet::Tcp(DNS_PORT), Lost)
            .outgoing(TCP, Refused),
        Scenario::new("loss and one-way loss")
            .loss(30.0)
            .one_way_loss(50.0)
            .incoming(UDP, Delivers(250, 450)),
        Scenario::new("lost packets do not use up a limit")
            .limit(100)
            .loss(50.0)
            .outgoing(UDP, burst),
        Scenario::new("a reset does not cross a one-way cut")
            .one_way_loss(100.0)
            .on_peer()
            .reset()
            .outgoing(TCP, Lost),
    ]
}

/// Needs a back end that takes peer rules.
pub fn ports() -> Vec<Scenario> {
    use link_control::Effect::{Limit, Lose, Reset};
    // The network fills in the peer's address.
    let with_mac = |rule: &mut PeerRule| rule.macs = vec![[0; 6]];
    vec![
        Scenario::new("incoming cut of a port")
            .port_rule(Lose(100.0), |_| {})
            .incoming(DNS_QUERY, Lost)
            .incoming(DNS_ANSWER, Lost)
            .incoming(Packet::Tcp(DNS_PORT), Lost)
            .outgoing(DNS_QUERY, Passes)
            .incoming(UDP, Passes)
            .expect(Probe(Bystander, Member, DNS_QUERY, Passes)),
        Scenario::new("outgoing reset of a port")
            .port_rule(Reset, |rule| rule.is_outgoing = true)
            .outgoing(Packet::Tcp(DNS_PORT), Refused)
            .outgoing(DNS_QUERY, Passes)
            .outgoing(TCP, Passes),
        Scenario::new("a link is known by its Ethernet address alone")
            .port_rule(Lose(100.0), |rule| {
                (rule.macs, rule.addresses) = (vec![[0; 6]], Vec::new());
            })
            .incoming(DNS_QUERY, Lost)
            .incoming(UDP, Passes),
        Scenario::new("a loss applies once if both addresses and both ports match")
            .port_rule(Lose(30.0), with_mac)
            .incoming(Packet::Udp(DNS_PORT, DNS_PORT), Delivers(600, 800)),
        Scenario::new("limit of a port")
            .port_rule(Limit(100), with_mac)
            .incoming(DNS_QUERY, Delivers(328, 400))
            .incoming(UDP, Passes),
        Scenario::new("a port of any remote side")
            .port_rule(Lose(100.0), |rule| rule.addresses.clear())
            .expect(Probe(Bystander, Member, DNS_ANSWER, Lost))
            .incoming(DNS_QUERY, Passes),
    ]
}

/// Needs a back end that takes peer rules. A kernel needs NFQUEUE.
pub fn incoming_disturbances() -> Vec<Scenario> {
    let disturb = |milliseconds: [u64; 2], [duplicate, reorder, corrupt]: [f64; 3]| {
        let [by, jitter] = milliseconds.map(Duration::from_millis);
        link_control::Effect::Disturb {
            delay: Delay { by, jitter },
            duplicate,
            reorder,
            corrupt,
        }
    };
    let all_ports = |rule: &mut PeerRule| rule.ports.clear();
    let scenario = |name, effect| {
        Scenario::new(name)
            .port_rule(effect, all_ports)
            .outgoing(UDP, Passes)
    };
    vec![
        scenario("incoming delay", disturb([200, 0], [0.0; 3]))
            .incoming(UDP, Delayed(200))
            .incoming(TCP, Delayed(200))
            .incoming(NEIGHBOUR_SOLICIT, Passes),
        scenario("incoming jitter", disturb([200, 50], [0.0; 3]))
            .incoming(UDP, Delayed(150))
            .incoming(UDP, Reordered),
        scenario("incoming duplicates", disturb([0, 0], [30.0, 0.0, 0.0]))
            .incoming(UDP, Delivers(1200, 1400)),
        scenario("incoming reordering", disturb([0, 0], [0.0, 30.0, 0.0])).incoming(UDP, Reordered),
        scenario("incoming corruption", disturb([0, 0], [0.0, 0.0, 30.0]))
            .incoming(UDP, Delivers(600, 860)),
        Scenario::new("the first disturbance that matches acts")
            .port_rule(disturb([200, 0], [0.0; 3]), |_| {})
            .port_rule(disturb([0, 0], [100.0, 0.0, 0.0]), all_ports)
            .incoming(DNS_QUERY, Delayed(200))
            .incoming(UDP, Delivers(2000, 2000)),
    ]
}

/// Needs nftables and netem.
pub fn queues() -> Vec<Scenario> {
    vec![
        Scenario::new("delay")
            .delay(200, 0)
            .outgoing(UDP, Delayed(200))
            .incoming(UDP, Passes)
            .outgoing(NEIGHBOUR_SOLICIT, Passes)
            .outgoing(NEIGHBOUR_ADVERT, Passes),
        Scenario::new("jitter")
            .delay(200, 50)
            .outgoing(UDP, Delayed(150))
            .outgoing(UDP, Reordered),
        Scenario::new("duplicate")
            .filter(Filter::Duplicate(30.0))
            .outgoing(UDP, Delivers(1200, 1400))
            .incoming(UDP, Passes),
        Scenario::new("reorder")
            .filter(Filter::Reorder(30.0))
            .outgoing(UDP, Reordered)
            .incoming(UDP, Passes),
        // A wrong bit in the Ethernet or IP header can go unnoticed.
        Scenario::new("corrupt")
            .filter(Filter::Corrupt(30.0))
            .outgoing(UDP, Delivers(600, 860))
            .incoming(UDP, Passes),
        Scenario::new("the largest percentage acts")
            .filter(Filter::Duplicate(5.0))
            .filter(Filter::Duplicate(70.0))
            .filter(Filter::Duplicate(10.0))
            .outgoing(UDP, Delivers(1600, 1800)),
        Scenario::new("delay and one-way cut")
            .delay(200, 0)
            .one_way_loss(100.0)
            .outgoing(UDP, Delayed(200))
            .incoming(UDP, Lost),
        Scenario::new("a changed queue forgets its effects and destinations")
            .edit_faults(|links, _| links.peers = Bystander.addresses().into())
            .filter(Filter::Duplicate(100.0))
            .filter(Filter::Reorder(100.0))
            .filter(Filter::Corrupt(100.0))
            .replaced_by()
            .delay(200, 0)
            .outgoing(UDP, Delayed(200)),
        Scenario::new("duplicates use up the receiver's limit")
            .filter(Filter::Duplicate(100.0))
            .on_peer()
            .limit(100)
            .outgoing(UDP, Delivers(328, 400)),
    ]
}

/// Changes of the member's rules while packets of `sender` wait. Those of the member wait in netem, and those of
/// the peer in a holder.
pub fn changes_of_a_delay(sender: Host) -> Vec<Scenario> {
    let delay = |scenario: Scenario, milliseconds| {
        if sender == Member {
            return scenario.delay(milliseconds, 0);
        }
        let effect = link_control::Effect::Disturb {
            delay: Delay {
                by: Duration::from_millis(milliseconds),
                jitter: Duration::ZERO,
            },
            duplicate: 0.0,
            reorder: 0.0,
            corrupt: 0.0,
        };
        scenario.port_rule(effect, |rule| rule.ports.clear())
    };
    let delayed = |name| delay(Scenario::new(name), 3000);
    vec![
        delayed("heal").replaced_by(),
        delay(Scenario::new("heal of a long delay"), 8000).replaced_by(),
        delay(delayed("another fault begins").replaced_by(), 3000).cut(Bystander),
        delay(
            delayed("another fault ends").cut(Bystander).replaced_by(),
            3000,
        ),
        delay(delayed("the delay changes").replaced_by(), 100),
    ]
}

/// Packets of a machine to itself, which never reach a switch. Needs nftables.
pub fn loopback() -> Vec<Scenario> {
    vec![
        Scenario::new("a cut address has moved to the member")
            .cut(Member)
            .expect(Probe(Member, Member, UDP, Passes)),
        Scenario::new("dns with a local name server")
            .filter(Filter::Dns)
            .expect(Probe(Member, Member, DNS_QUERY, Lost)),
    ]
}

pub struct Scenario {
    pub(super) name: &'static str,
    /// The member's faults that those of the scenario must replace.
    pub(super) earlier: Faults,
    pub(super) faults: Vec<(Host, Faults)>,
    pub(super) probes: Vec<Probe>,
}

impl Scenario {
    /// Every scenario expects that the bystander notices nothing.
    fn new(name: &'static str) -> Self {
        let probes = [UDP, TCP].map(|packet| {
            [
                Probe(Member, Bystander, packet, Passes),
                Probe(Bystander, Member, packet, Passes),
            ]
        });
        let mut earlier = Faults::default();
        earlier.links.cut = [Peer.addresses(), Bystander.addresses()].concat();
        let scenario = Self {
            name,
            earlier,
            faults: Vec::new(),
            probes: probes.concat(),
        };
        scenario.add_host(Member, Peer)
    }

    /// The following faults replace the preceding ones.
    fn replaced_by(mut self) -> Self {
        (_, self.earlier) = self.faults.remove(0);
        self.add_host(Member, Peer)
    }

    /// The following faults are set on the peer, towards the member.
    fn on_peer(self) -> Self {
        // In `Namespaces` they would also hit the bystander.
        Self {
            probes: Vec::new(),
            ..self
        }
        .add_host(Peer, Member)
    }

    fn add_host(mut self, host: Host, towards: Host) -> Self {
        let links = Links {
            peers: towards.addresses().into(),
            ..Links::default()
        };
        self.faults.push((
            host,
            Faults {
                links,
                ..Faults::default()
            },
        ));
        self
    }

    fn edit_faults(mut self, edit: impl FnOnce(&mut Links, &mut Vec<SharedLimit>)) -> Self {
        let (_, Faults { links, limits, .. }) = self.faults.last_mut().expect("a host");
        edit(links, limits);
        self
    }

    /// Adds a rule for incoming packets of the peer on port 53, and lets `edit` change it.
    fn port_rule(mut self, effect: link_control::Effect, edit: fn(&mut PeerRule)) -> Self {
        let mut rule = PeerRule::new(effect);
        (rule.addresses, rule.ports) = (Peer.addresses().into(), vec![DNS_PORT]);
        edit(&mut rule);
        self.faults[0].1.peer_rules.push(rule);
        self
    }

    fn cut(self, host: Host) -> Self {
        self.edit_faults(|links, _| links.cut.extend(host.addresses()))
    }

    fn loss(self, percent: f64) -> Self {
        self.edit_faults(|links, _| links.drop = Some(percent))
    }

    fn delay(self, milliseconds: u64, jitter: u64) -> Self {
        let [by, jitter] = [milliseconds, jitter].map(Duration::from_millis);
        self.edit_faults(|links, _| links.delay = Some(Delay { by, jitter }))
    }

    fn filter(self, filter: Filter) -> Self {
        self.edit_faults(|links, _| links.filters.push(filter))
    }

    fn filter_each_address(self, filter: impl Fn(IpAddr) -> Filter) -> Self {
        self.edit_faults(|links, _| {
            links
                .filters
                .extend(links.peers.iter().copied().map(filter));
        })
    }

    fn one_way_loss(self, percent: f64) -> Self {
        self.filter_each_address(|address| Filter::Lose(address, percent))
    }

    fn reset(self) -> Self {
        self.filter_each_address(Filter::Reset)
    }

    fn limit(self, rate: u64) -> Self {
        self.filter_each_address(|address| Filter::Limit(address, rate))
            .edit_faults(|links, limits| limits.push((links.peers.iter().copied().collect(), rate)))
    }

    fn expect(mut self, probe: Probe) -> Self {
        self.probes.push(probe);
        self
    }

    fn outgoing(self, packet: Packet, effect: Effect) -> Self {
        self.expect(Probe(Member, Peer, packet, effect))
    }

    fn incoming(self, packet: Packet, effect: Effect) -> Self {
        self.expect(Probe(Peer, Member, packet, effect))
    }

    fn both_ways(self, packet: Packet, effect: Effect) -> Self {
        self.outgoing(packet, effect).incoming(packet, effect)
    }
}
