//! The nftables table that counts packets in dynamic sets. It drops nothing and needs no conntrack.
//!
//! Users save and load their firewall with `nft list ruleset`. So the table has no owner, which would
//! make the loading fail, and only rules that `nft` can print and parse.

use std::net::Ipv4Addr;

use super::stack::ENGINE_RESOLVER;
use crate::netlink::nftables::{
    self, ACCEPT, DELETE_TABLE, DESTINATION_PORT, EQUAL, Expressions, GET_TABLE, ICMPV6, INET,
    IPV4, IPV6, LESS, META_FAMILY, META_PROTOCOL, NETWORK_HEADER, NEW_TABLE, REGISTER, SOURCE_PORT,
    TCP, TRANSPORT_HEADER, UDP, UNEQUAL, compare, expression, load, match_field, match_flags, meta,
    number, numbers, verdict,
};
use crate::netlink::{CREATE, DUMP, nested, text};

const NEW_SET: u8 = 9;
const GET_ELEMENTS: u8 = 13;
const AT_LEAST: u32 = 5;
pub const ICMP: u8 = 1;
const IGMP: u8 = 2;

/// After the reassembly of fragments (-400), and before faults (-300) and NAT (-100).
const PRIORITY: i32 = -350;
const PREROUTING: u32 = 0;
const OUTPUT: u32 = 3;

const SYN: u8 = 0x02;
const RST: u8 = 0x04;
const PSH: u8 = 0x08;
const ACK: u8 = 0x10;
/// Linux gives ports from here on to programs that ask for any port.
pub const FIRST_EPHEMERAL_PORT: u16 = 32768;

/// What a set counts. Every key begins with the remote address. Each packet counts in exactly one
/// of the first three, whose keys have no port.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Kind {
    /// TCP with PSH.
    Pushes,
    /// SYN, echo requests, UDP and other datagrams such as VRRP, by protocol.
    Attempts,
    /// All other TCP.
    Others,
    /// SYN, by the server's port.
    Connects,
    /// UDP except for replies, by the server's port.
    Datagrams,
    /// Resets that answer a SYN, by the server's port.
    Refusals,
}

impl Kind {
    const ALL: [Self; 6] = [
        Self::Pushes,
        Self::Attempts,
        Self::Others,
        Self::Connects,
        Self::Datagrams,
        Self::Refusals,
    ];

    pub fn has_port(self) -> bool {
        self >= Self::Connects
    }

    /// The kernel rounds 4/3 of this up to a power of two, and each reading visits as many buckets.
    pub fn capacity(self) -> usize {
        if self.has_port() { 768 } else { 1536 }
    }
}

/// The packets of one address family in one direction.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Path {
    pub is_sent: bool,
    pub is_ipv6: bool,
}

/// All sets, in the order of a reading.
pub fn list_sets() -> impl Iterator<Item = (Kind, Path)> {
    let paths = [Path::both_families(true), Path::both_families(false)];
    let sets = move |kind| paths.into_iter().flatten().map(move |path| (kind, path));
    Kind::ALL.into_iter().flat_map(sets)
}

impl Path {
    fn both_families(is_sent: bool) -> [Self; 2] {
        [false, true].map(|is_ipv6| Self { is_sent, is_ipv6 })
    }

    fn reverse(self) -> Self {
        let is_sent = !self.is_sent;
        Self { is_sent, ..self }
    }

    pub fn name_set(self, kind: Kind) -> String {
        let direction = if self.is_sent { "out" } else { "in" };
        let version = if self.is_ipv6 { 6 } else { 4 };
        format!("{kind:?}_{direction}{version}").to_ascii_lowercase()
    }

    pub fn address_length(self) -> u32 {
        if self.is_ipv6 { 16 } else { 4 }
    }

    fn match_family(self) -> Expressions {
        meta(META_FAMILY, &[if self.is_ipv6 { IPV6 } else { IPV4 }])
    }

    fn load_remote(self) -> Expressions {
        let (source, length) = (if self.is_ipv6 { 8 } else { 12 }, self.address_length());
        let offset = source + u32::from(self.is_sent) * length;
        load(NETWORK_HEADER, offset, length)
    }

    /// The 32-bit register behind the address. The first one has the number 8.
    fn second_register(self) -> u32 {
        8 + self.address_length() / 4
    }

    fn load_port(self, offset: u32) -> Expressions {
        let attributes = [self.second_register(), TRANSPORT_HEADER, offset, 2];
        expression("payload", &numbers(&attributes))
    }

    /// Ends the rule if the key is new and the set is full.
    fn count(self, kind: Kind) -> Expressions {
        let detail = match kind {
            Kind::Pushes | Kind::Others => Vec::new(),
            Kind::Attempts => {
                expression("meta", &numbers(&[self.second_register(), META_PROTOCOL]))
            }
            Kind::Connects | Kind::Datagrams => self.load_port(DESTINATION_PORT),
            Kind::Refusals => self.load_port(SOURCE_PORT),
        };
        let (set, add) = (text(1, &self.name_set(kind)), number(3, 0));
        let counter = nested(7, &[text(1, "counter"), nested(2, &[])]);
        let update = expression("dynset", &[set, add, number(4, REGISTER), counter]);
        [self.load_remote(), detail, update].concat()
    }

    fn rule(self, parts: &[Expressions]) -> Expressions {
        [self.match_family(), parts.concat()].concat()
    }

    /// These come first, so a packet of an open connection costs one lookup.
    fn bulk_rules(self) -> [Expressions; 2] {
        [(PSH, Kind::Pushes), (0, Kind::Others)].map(|(flags, kind)| {
            let flags = match_flags(SYN | RST | PSH, flags);
            self.rule(&[flags, self.count(kind), accept()])
        })
    }

    fn handshake_rules(self) -> [Expressions; 5] {
        let syn = || match_flags(SYN | ACK, SYN);
        // The reset of an open connection has a sequence number.
        let refusal = [
            match_flags(RST | ACK, RST | ACK),
            match_field(4, EQUAL, &[0; 4]),
        ];
        let (icmp, echo) = if self.is_ipv6 {
            (ICMPV6, 128)
        } else {
            (ICMP, 8)
        };
        let echo = [meta(META_PROTOCOL, &[icmp]), match_field(0, EQUAL, &[echo])];
        let tcp = meta(META_PROTOCOL, &[TCP]);
        [
            self.rule(&[syn(), self.count(Kind::Connects)]),
            self.rule(&[syn(), self.count(Kind::Attempts), accept()]),
            self.rule(&[refusal.concat(), self.count(Kind::Refusals)]),
            self.rule(&[tcp, self.count(Kind::Others), accept()]),
            self.rule(&[echo.concat(), self.count(Kind::Attempts)]),
        ]
    }

    fn portless_rule(self) -> Expressions {
        let load = || expression("meta", &numbers(&[REGISTER, META_PROTOCOL]));
        let is_other =
            [TCP, UDP, ICMP, ICMPV6, IGMP].map(|it| [load(), compare(UNEQUAL, &[it])].concat());
        self.rule(&[is_other.concat(), self.count(Kind::Attempts)])
    }

    /// A datagram is a reply if its receiver has sent to its source port. The request may be older
    /// than the table, or a broadcast, so one from a fixed to an ephemeral port is a reply too.
    fn udp_rules(self) -> [Expressions; 3] {
        let udp = || meta(META_PROTOCOL, &[UDP]);
        let boundary = FIRST_EPHEMERAL_PORT.to_be_bytes();
        let to_ephemeral = [
            match_field(SOURCE_PORT, LESS, &boundary),
            match_field(DESTINATION_PORT, AT_LEAST, &boundary),
        ];
        let requests = self.reverse().name_set(Kind::Datagrams);
        // A lookup that is not inverted would increase the counter of the element that it finds.
        let inverted = number(5, 1);
        let is_request = [
            self.load_remote(),
            self.load_port(SOURCE_PORT),
            expression(
                "lookup",
                &[text(1, &requests), number(2, REGISTER), inverted],
            ),
        ];
        [
            self.rule(&[udp(), self.count(Kind::Attempts)]),
            self.rule(&[udp(), to_ephemeral.concat(), accept()]),
            self.rule(&[
                udp(),
                is_request.concat(),
                self.count(Kind::Datagrams),
                accept(),
            ]),
        ]
    }
}

fn accept() -> Expressions {
    verdict(ACCEPT, None)
}

/// Makes the messages about one counting table.
pub struct Table {
    name: String,
    /// If set, the table counts only what is sent to this address.
    destination: Option<Ipv4Addr>,
}

impl Table {
    pub fn new(destination: Option<Ipv4Addr>) -> Self {
        let suffix = destination.map(|address| format!("_{:08x}", address.to_bits()));
        let name = format!("banquet_traffic{}", suffix.unwrap_or_default());
        Self { name, destination }
    }

    pub fn counts_everything(&self) -> bool {
        self.destination.is_none()
    }

    fn messages(&self) -> nftables::NamedTable<'_> {
        nftables::NamedTable {
            name: &self.name,
            family: INET,
            flags: 0,
        }
    }

    /// One transaction. It replaces a table that a killed run has left, or that a user has loaded.
    pub fn install(&self) -> Vec<u8> {
        let table = self.messages();
        let mut messages = vec![self.delete(), table.request(NEW_TABLE, CREATE, &[])];
        let sets = (1..).zip(list_sets());
        messages.extend(sets.map(|(id, (kind, path))| self.create_set(id, kind, path)));
        let hook = |number| nftables::hook("filter", number, PRIORITY);
        messages.push(table.chain("sent", &hook(OUTPUT), &self.rules(true)));
        if self.counts_everything() {
            messages.push(table.chain("received", &hook(PREROUTING), &self.rules(false)));
        }
        nftables::transaction(&messages)
    }

    pub fn remove(&self) -> Vec<u8> {
        nftables::transaction(&[self.delete()])
    }

    /// Asks for the table's handle, which differs for each table that has had its name.
    pub fn query_handle(&self) -> Vec<u8> {
        self.messages().request(GET_TABLE, 0, &[])
    }

    /// The handle comes last, to show that all elements belong to the same table.
    pub fn query_counters(&self) -> Vec<Vec<u8>> {
        let names = list_sets().map(|(kind, path)| text(2, &path.name_set(kind)));
        let dumps = names.map(|name| self.messages().request(GET_ELEMENTS, DUMP, &[name]));
        dumps.chain([self.query_handle()]).collect()
    }

    /// Only a table that exists can be deleted.
    fn delete(&self) -> Vec<u8> {
        let request = |kind, flags| self.messages().request(kind, flags, &[]);
        [request(NEW_TABLE, CREATE), request(DELETE_TABLE, 0)].concat()
    }

    fn create_set(&self, id: u32, kind: Kind, path: Path) -> Vec<u8> {
        // The numbers of the data types of `nft`, which has six bits for each part of a key.
        let (address, protocol, port) = (if path.is_ipv6 { 8 } else { 7 }, 12, 13);
        let (key_type, detail_length) = match kind {
            Kind::Pushes | Kind::Others => (address, 0),
            Kind::Attempts => (address << 6 | protocol, 4),
            _ => (address << 6 | port, 4),
        };
        let dynamic = 0x20;
        let attributes = [
            text(2, &path.name_set(kind)),
            number(3, dynamic),
            number(4, key_type),
            number(5, path.address_length() + detail_length),
            nested(9, &numbers(&[kind.capacity() as u32])),
            number(10, id),
        ];
        self.messages().request(NEW_SET, CREATE, &attributes)
    }

    fn rules(&self, is_sent: bool) -> Vec<Expressions> {
        let [ipv4, ipv6] = Path::both_families(is_sent);
        let skip = |path: Path, operator, address: Ipv4Addr| {
            let comparison = compare(operator, &address.octets());
            path.rule(&[path.load_remote(), comparison, accept()])
        };
        let mut rules = Vec::new();
        if let Some(address) = self.destination {
            rules.extend([skip(ipv4, UNEQUAL, address), ipv6.rule(&[accept()])]);
        }
        rules.extend(ipv4.bulk_rules());
        rules.extend(ipv6.bulk_rules());
        // The server's side of a query belongs to the engine.
        rules.push(skip(ipv4.reverse(), EQUAL, ENGINE_RESOLVER));
        for path in [ipv4, ipv6] {
            rules.extend(path.udp_rules());
            rules.extend(path.handshake_rules());
            rules.push(path.portless_rule());
        }
        // Loading a saved ruleset without a flush appends copies of the rules.
        rules.push(accept());
        rules
    }
}
