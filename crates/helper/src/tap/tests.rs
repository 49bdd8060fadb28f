//! The fate of the packets of one connection, which was opened before the tap.

use std::net::SocketAddr;
use std::time::{Duration, Instant};

use super::connections::{Connections, Effect};
use super::segment::{ACK, Reset};
use crate::holder::queue::Packet;
use crate::tap_protocol::{Command, Report};

const SERVER_PORT: u16 = 5432;
const FLAGS_OFFSET: usize = 53;

struct Wire {
    connections: Connections,
    now: Instant,
}

impl Wire {
    fn new(command: &str) -> Self {
        let mut wire = Self {
            connections: Connections::new(|port| port == SERVER_PORT),
            now: Instant::now(),
        };
        assert_eq!(wire.order(command), "ready");
        wire
    }

    fn order(&mut self, command: &str) -> String {
        self.connections.apply(Command::parse(command).unwrap());
        self.describe_effects()
    }

    fn request(&mut self, sequence: u32, payload: &str) -> String {
        self.send([40_000, SERVER_PORT], [sequence, 500], payload)
    }

    fn reply(&mut self, sequence: u32, payload: &str) -> String {
        self.send([SERVER_PORT, 40_000], [sequence, 103], payload)
    }

    fn send(
        &mut self,
        ports: [u16; 2],
        [sequence, acknowledged]: [u32; 2],
        payload: &str,
    ) -> String {
        let [from, to] =
            ports.map(|port| SocketAddr::from(([0xfd00, 0, 0, 0, 0, 0, 0, port], port)));
        let mut bytes = Reset {
            from,
            to,
            sequence,
            acknowledged,
        }
        .encode();
        bytes[FLAGS_OFFSET] = ACK;
        bytes.extend(payload.bytes());
        let interface = u32::from(to.port() == SERVER_PORT);
        self.connections.add_packet(Packet {
            lane: 0,
            id: sequence,
            mark: 0,
            arrived: self.now,
            interface,
            length: bytes.len(),
            bytes,
        });
        self.describe_effects()
    }

    fn describe_effects(&mut self) -> String {
        let describe = |effect| match effect {
            Effect::Accept(packet) => format!("accept {}", packet.id),
            Effect::Drop(packet) => format!("drop {}", packet.id),
            Effect::Reset(reset) => format!("reset :{} at {}", reset.to.port(), reset.sequence),
            Effect::Report(Report::Message(_)) => "message".into(),
            Effect::Report(Report::Released {
                has_client_given_up,
            }) => format!("released {has_client_given_up}"),
            Effect::Report(_) => "ready".into(),
        };
        let texts: Vec<String> = self
            .connections
            .take_effects()
            .into_iter()
            .map(describe)
            .collect();
        texts.join(", ")
    }
}

#[test]
fn message_begins_with_a_turn_a_pause_or_the_id() {
    let mut wire = Wire::new("watch 777");
    assert_eq!(wire.request(100, "GET"), "message, accept 100");
    assert_eq!(wire.reply(500, "one"), "message, accept 500");
    assert_eq!(wire.request(100, "GET"), "accept 100");
    assert_eq!(wire.reply(503, "two"), "accept 503");
    assert_eq!(wire.reply(506, "777"), "message, accept 506");
    wire.now += Duration::from_secs(1);
    assert_eq!(wire.reply(509, "six"), "message, accept 509");
}

#[test]
fn cut_resets_both_sides_and_a_repetition_stays_lost() {
    let mut wire = Wire::new("ask ");
    assert_eq!(wire.request(100, "GET"), "message");
    assert_eq!(
        wire.order("cut 1"),
        "drop 100, reset :5432 at 100, reset :40000 at 500"
    );
    wire.order("rest ");
    assert_eq!(wire.request(100, "GET"), "drop 100, reset :40000 at 500");
}

#[test]
fn held_reply_passes_with_the_next_request_and_not_with_a_repetition() {
    let mut wire = Wire::new("ask ");
    wire.request(100, "GET");
    wire.order("pass 1");
    wire.reply(500, "one");
    assert_eq!(wire.order("hold 1 9000"), "");
    assert_eq!(wire.request(100, "GET"), "accept 100");
    assert_eq!(
        wire.request(103, "GET"),
        "released true, accept 500, message"
    );
}

#[test]
fn message_passes_if_the_kitchen_never_decides() {
    let mut wire = Wire::new("ask ");
    wire.request(100, "GET");
    wire.connections
        .expire(Instant::now() + Duration::from_secs(600));
    assert_eq!(wire.describe_effects(), "accept 100");
}

#[test]
fn severed_server_hears_nothing() {
    let mut wire = Wire::new("ask ");
    wire.reply(500, "one");
    assert_eq!(wire.order("sever 1"), "drop 500, reset :40000 at 500");
    assert_eq!(wire.request(103, "GET"), "drop 103, reset :40000 at 500");
}
