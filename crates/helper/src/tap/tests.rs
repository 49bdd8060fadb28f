//! The fate of the packets of one connection, which was opened before the tap.

use std::net::SocketAddr;
use std::time::{Duration, Instant};

use super::connections::{Connections, Effect};
use super::segment::{ACK, FIN, Forgery, RST};
use crate::holder::queue::Packet;
use crate::tap_protocol::{Command, Report};

const SERVER_PORT: u16 = 5432;

struct Wire {
    connections: Connections,
    now: Instant,
    /// Those of the next packets.
    flags: u8,
}

impl Wire {
    fn new(command: &str) -> Self {
        let mut wire = Self {
            connections: Connections::new(|port| port == SERVER_PORT),
            now: Instant::now(),
            flags: ACK,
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
        let bytes = Forgery {
            flags: self.flags,
            payload: payload.into(),
            from,
            to,
            sequence,
            acknowledged,
        }
        .encode();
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
            Effect::Send(reset) if reset.flags & RST != 0 => {
                format!("reset :{} at {}", reset.to.port(), reset.sequence)
            }
            Effect::Send(packet) if packet.flags & FIN != 0 => {
                format!("end at {}", packet.sequence)
            }
            Effect::Send(packet) => format!(
                "{:?} at {} for {}",
                String::from_utf8_lossy(&packet.payload),
                packet.sequence,
                packet.acknowledged
            ),
            Effect::Repeat(_, server) => format!("repeat to :{}", server.port()),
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

#[test]
fn answer_takes_the_place_of_a_request_and_takes_its_body() {
    let mut wire = Wire::new("ask ");
    wire.request(100, "PUT");
    assert_eq!(
        wire.order("answer 1 6e6f"),
        r#"drop 100, reset :5432 at 100, "no" at 500 for 103, end at 502"#
    );
    wire.order("rest ");
    assert_eq!(
        wire.request(103, "body"),
        r#"drop 103, "no" at 500 for 107, end at 502"#
    );
}

#[test]
fn answer_takes_the_place_of_a_whole_reply() {
    let mut wire = Wire::new("ask ");
    wire.reply(500, "yes");
    assert_eq!(
        wire.order("answer 1 6e6f"),
        r#"drop 500, reset :5432 at 103, "no" at 500 for 103, end at 502"#
    );
    assert_eq!(wire.reply(503, "more"), "drop 503, reset :5432 at 103");
}

#[test]
fn swallowed_request_survives_keepalive_until_its_client_leaves() {
    let mut wire = Wire::new("ask ");
    wire.request(100, "PUT");
    let acknowledgement = r#""" at 500 for 103"#;
    assert_eq!(
        wire.order("swallow 1"),
        format!("drop 100, reset :5432 at 100, {acknowledgement}")
    );
    assert_eq!(
        wire.request(102, ""),
        format!("drop 102, {acknowledgement}")
    );
    assert_eq!(wire.request(103, ""), "drop 103");
    wire.flags = FIN | ACK;
    assert_eq!(
        wire.request(103, ""),
        r#"drop 103, "" at 500 for 104, released true"#
    );
}

#[test]
fn only_a_whole_request_is_repeated() {
    for (body_at, expected) in [(116, "repeat to :5432, accept 500"), (120, "accept 500")] {
        let mut wire = Wire::new("ask ");
        wire.request(100, "PUT / HTTP/1.1\r\n");
        wire.order("pass 1");
        wire.request(body_at, "body");
        wire.reply(500, "yes");
        assert_eq!(wire.order("repeat 1"), expected);
    }
}
