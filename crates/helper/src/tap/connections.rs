//! Groups packets into messages, and decides what happens to each packet. It makes no system call.
//!
//! A message is a run of new bytes in one direction. Only connections to the member's own servers have messages.

use std::collections::HashMap;
use std::mem::take;
use std::net::SocketAddr;
use std::time::{Duration, Instant, UNIX_EPOCH};

use super::repetition::Request;
use super::segment::{ACK, FIN, Forgery, RST, SYN, Segment, is_after};
use super::shape::{Shape, find_http_line};
use super::stand_in::StandIn;
use crate::holder::queue::Packet;
use crate::tap_protocol::{Command, Decision, Message, Mode, Report};

/// Bytes after such a pause begin a new message, as when a broker delivers one job after another.
const PAUSE: Duration = Duration::from_millis(250);
/// A message passes if the kitchen has not decided in this time. It includes the kill of a client.
const DECISION_LIMIT: Duration = Duration::from_secs(120);
/// Further packets behind a waiting message are dropped, and TCP repeats them.
const MAX_WAITING: usize = 256;
/// With more connections, those that have been silent for `MAX_SILENCE` are forgotten.
const MANY_CONNECTIONS: usize = 10_000;
const MAX_SILENCE: Duration = Duration::from_secs(10);

/// The packets that the tap sends have this mark, and pass its own queue.
pub const OWN_MARK: u32 = 0xba91_0000;

pub enum Effect {
    Accept(Packet),
    Drop(Packet),
    Send(Forgery),
    Repeat(Request, SocketAddr),
    Report(Report),
}

#[derive(Clone, Copy, PartialEq, Eq, Hash)]
struct Ends {
    local: SocketAddr,
    remote: SocketAddr,
}

/// The message that is under way.
#[derive(Clone, Copy)]
struct Turn {
    is_reply: bool,
    has_id: bool,
}

struct Connection {
    number: u64,
    is_to_own_server: bool,
    is_cut: bool,
    stand_in: Option<StandIn>,
    /// The last one, if it is plain HTTP and was seen in whole.
    request: Option<Request>,
    /// The sequence numbers after the known bytes.
    request_end: Option<u32>,
    reply_end: Option<u32>,
    turn: Option<Turn>,
    last_data: Instant,
}

/// A message that has not passed yet.
struct Waiting {
    connection: u64,
    segment: Segment,
    first: Packet,
    later: Vec<Packet>,
    deadline: Instant,
    is_held: bool,
}

pub struct Connections {
    is_listening: fn(u16) -> bool,
    mode: Mode,
    id: String,
    is_severed: bool,
    last_number: u64,
    known: HashMap<Ends, Connection>,
    waiting: HashMap<Ends, Waiting>,
    effects: Vec<Effect>,
}

fn is_outgoing(packet: &Packet) -> bool {
    packet.interface == 0
}

impl Connections {
    pub fn new(is_listening: fn(u16) -> bool) -> Self {
        Self {
            is_listening,
            mode: Mode::Rest,
            id: String::new(),
            is_severed: false,
            last_number: 0,
            known: HashMap::new(),
            waiting: HashMap::new(),
            effects: Vec::new(),
        }
    }

    pub fn take_effects(&mut self) -> Vec<Effect> {
        take(&mut self.effects)
    }

    pub fn add_packet(&mut self, packet: Packet) {
        let segment = Segment::parse(&packet.bytes, packet.length);
        let Some(segment) = segment.filter(|_| packet.mark != OWN_MARK) else {
            return self.effects.push(Effect::Accept(packet));
        };
        if self.is_severed {
            return self.refuse(packet, &segment);
        }
        let ends = if is_outgoing(&packet) {
            Ends {
                local: segment.from,
                remote: segment.to,
            }
        } else {
            Ends {
                local: segment.to,
                remote: segment.from,
            }
        };
        if segment.flags & (SYN | ACK) == SYN {
            self.add_connection(ends, !is_outgoing(&packet));
        } else if segment.payload_length > 0 && !self.known.contains_key(&ends) {
            self.add_connection(ends, (self.is_listening)(ends.local.port()));
        }
        if let Some(connection) = self.known.get_mut(&ends)
            && let Some(stand_in) = &mut connection.stand_in
        {
            return self
                .effects
                .extend(stand_in_for(stand_in, packet, &segment));
        }
        let is_cut = self
            .known
            .get(&ends)
            .is_some_and(|connection| connection.is_cut);
        let is_acknowledgement = segment.payload_length == 0 && !segment.has_any(FIN | RST);
        if is_cut && !segment.has_any(RST) {
            self.effects
                .extend([Effect::Drop(packet), Effect::Send(segment.reset_sender())]);
        } else if self.waiting.contains_key(&ends) && !is_acknowledgement {
            self.add_behind_waiting(ends, packet, &segment);
        } else {
            self.add_to_open(ends, packet, segment);
        }
    }

    fn add_connection(&mut self, ends: Ends, is_to_own_server: bool) {
        self.last_number += 1;
        let connection = Connection {
            number: self.last_number,
            is_to_own_server,
            is_cut: false,
            stand_in: None,
            request: None,
            request_end: None,
            reply_end: None,
            turn: None,
            last_data: Instant::now(),
        };
        self.known.insert(ends, connection);
    }

    fn add_to_open(&mut self, ends: Ends, packet: Packet, segment: Segment) {
        let message = self.known.get_mut(&ends).and_then(|connection| {
            let message = connection.read_message(ends, &packet, &segment, &self.id);
            if self.mode != Mode::Ask || (!is_outgoing(&packet) && segment.has_any(FIN | RST)) {
                connection.request = None;
            }
            message
        });
        let Some(message) = message.filter(|_| self.mode != Mode::Rest) else {
            return self.effects.push(Effect::Accept(packet));
        };
        let connection = message.connection;
        // The report comes first, so that its time is before that of the messages that this one causes.
        self.effects.push(Effect::Report(Report::Message(message)));
        if self.mode == Mode::Watch {
            return self.effects.push(Effect::Accept(packet));
        }
        let waiting = Waiting {
            connection,
            segment,
            first: packet,
            later: Vec::new(),
            deadline: Instant::now() + DECISION_LIMIT,
            is_held: false,
        };
        self.waiting.insert(ends, waiting);
    }

    fn add_behind_waiting(&mut self, ends: Ends, packet: Packet, segment: &Segment) {
        let Some(waiting) = self.waiting.get_mut(&ends) else {
            return;
        };
        if waiting.is_held && !is_outgoing(&packet) {
            // A client that times out closes the connection, or sends its next request on it.
            if segment.has_any(FIN | RST) || is_after(segment.end(), waiting.segment.acknowledged) {
                waiting.later.push(packet);
                self.release(ends, true);
            } else {
                // The held reply has the acknowledgement of this request. Without another one,
                // the client's kernel sends nothing new.
                self.effects.push(Effect::Accept(packet));
            }
        } else if waiting.later.len() < MAX_WAITING {
            waiting.later.push(packet);
        } else {
            self.effects.push(Effect::Drop(packet));
        }
    }

    /// Only the peer gets a reset, so that the member cannot react before it is killed.
    fn refuse(&mut self, packet: Packet, segment: &Segment) {
        if segment.payload_length == 0 && !segment.has_any(SYN) {
            return self.effects.push(Effect::Accept(packet));
        }
        let reset = if is_outgoing(&packet) {
            segment.reset_receiver()
        } else {
            segment.reset_sender()
        };
        self.effects
            .extend([Effect::Drop(packet), Effect::Send(reset)]);
    }

    pub fn apply(&mut self, command: Command) {
        match command {
            Command::Begin(mode, id) => self.begin(mode, id),
            Command::Decide(number, decision) => {
                for ends in self.list_waiting(|waiting| waiting.connection == number) {
                    self.decide(ends, decision.clone());
                }
            }
        }
    }

    fn begin(&mut self, mode: Mode, id: String) {
        self.mode = Mode::Rest;
        for ends in self.list_waiting(|_| true) {
            self.release(ends, false);
        }
        for connection in self.known.values_mut() {
            connection.turn = None;
        }
        self.mode = mode;
        self.id = id;
        self.effects.push(Effect::Report(Report::Ready));
    }

    fn decide(&mut self, ends: Ends, decision: Decision) {
        let Some(mut waiting) = self.waiting.remove(&ends) else {
            return;
        };
        let later = take(&mut waiting.later);
        match decision {
            Decision::Pass => self.effects.push(Effect::Accept(waiting.first)),
            Decision::Repeat => {
                let connection = self.known.get_mut(&ends);
                let request = connection.and_then(|connection| connection.request.take());
                self.effects
                    .extend(request.map(|request| Effect::Repeat(request, ends.local)));
                self.effects.push(Effect::Accept(waiting.first));
            }
            Decision::Answer(bytes) => self.take_over(ends, waiting, Some(bytes)),
            Decision::Swallow => self.take_over(ends, waiting, None),
            Decision::Hold(limit) => {
                waiting.is_held = true;
                waiting.deadline = Instant::now() + limit;
                self.waiting.insert(ends, waiting);
            }
            Decision::Cut => {
                self.known
                    .entry(ends)
                    .and_modify(|connection| connection.is_cut = true);
                self.effects.extend([
                    Effect::Drop(waiting.first),
                    Effect::Send(waiting.segment.reset_receiver()),
                    Effect::Send(waiting.segment.reset_sender()),
                ]);
            }
            Decision::Sever => {
                self.is_severed = true;
                self.add_packet(waiting.first);
                for other in self.list_waiting(|_| true) {
                    self.decide(other, Decision::Sever);
                }
            }
        }
        for packet in later {
            self.add_packet(packet);
        }
    }

    fn take_over(&mut self, ends: Ends, lost: Waiting, answer: Option<Vec<u8>>) {
        let (stand_in, packets) =
            StandIn::take_over(&lost.segment, is_outgoing(&lost.first), answer);
        if let Some(connection) = self.known.get_mut(&ends) {
            connection.stand_in = Some(stand_in);
        }
        self.effects.push(Effect::Drop(lost.first));
        self.effects.extend(packets.into_iter().map(Effect::Send));
    }

    fn release(&mut self, ends: Ends, has_client_given_up: bool) {
        if self
            .waiting
            .get(&ends)
            .is_some_and(|waiting| waiting.is_held)
        {
            self.effects.push(Effect::Report(Report::Released {
                has_client_given_up,
            }));
        }
        self.decide(ends, Decision::Pass);
    }

    fn list_waiting(&self, is_wanted: impl Fn(&Waiting) -> bool) -> Vec<Ends> {
        let wanted = self
            .waiting
            .iter()
            .filter(|(_, waiting)| is_wanted(waiting));
        wanted.map(|(ends, _)| *ends).collect()
    }

    pub fn expire(&mut self, now: Instant) {
        for ends in self.list_waiting(|waiting| waiting.deadline <= now) {
            self.release(ends, false);
        }
        if self.known.len() > MANY_CONNECTIONS {
            self.known.retain(|ends, connection| {
                now < connection.last_data + MAX_SILENCE || self.waiting.contains_key(ends)
            });
        }
    }
}

/// No packet passes between the client and the real server any more.
fn stand_in_for(stand_in: &mut StandIn, packet: Packet, segment: &Segment) -> Vec<Effect> {
    let had_given_up = stand_in.has_client_given_up();
    let replies = match is_outgoing(&packet) {
        true if segment.has_any(RST) => Vec::new(),
        true => vec![segment.reset_sender()],
        false => stand_in.receive(segment),
    };
    let mut effects = vec![Effect::Drop(packet)];
    effects.extend(replies.into_iter().map(Effect::Send));
    if stand_in.has_client_given_up() && !had_given_up {
        effects.push(Effect::Report(Report::Released {
            has_client_given_up: true,
        }));
    }
    effects
}

impl Connection {
    /// The message that begins with this packet.
    fn read_message(
        &mut self,
        ends: Ends,
        packet: &Packet,
        segment: &Segment,
        id: &str,
    ) -> Option<Message> {
        let is_reply = is_outgoing(packet);
        let known_end = if is_reply {
            &mut self.reply_end
        } else {
            &mut self.request_end
        };
        let is_repeated = known_end.is_some_and(|end| !is_after(segment.end(), end));
        if !self.is_to_own_server || segment.payload_length == 0 || is_repeated {
            return None;
        }
        *known_end = Some(segment.end());
        let has_paused = packet.arrived > self.last_data + PAUSE;
        self.last_data = packet.arrived;

        let payload = packet.bytes.get(segment.payload_start..)?;
        let has_id = !id.is_empty() && payload.windows(id.len()).any(|part| part == id.as_bytes());
        let continued = self
            .turn
            .filter(|turn| turn.is_reply == is_reply && !has_paused);
        let first_line = find_http_line(payload).filter(|_| continued.is_none());
        if !is_reply {
            let begun = first_line.map(|_| Request::begin_at(segment));
            let request = begun.or(self.request.take());
            self.request = request.and_then(|request| request.extend(segment, payload));
        }
        if continued.is_some_and(|turn| turn.has_id || !has_id) {
            return None;
        }
        self.turn = Some(Turn { is_reply, has_id });
        let shape = Shape::of(payload);
        let since_1970 = UNIX_EPOCH.elapsed().unwrap_or_default();
        Some(Message {
            at: since_1970.as_micros() as u64,
            connection: self.number,
            client: ends.remote.ip(),
            length: segment.payload_length,
            shape: shape.hash,
            verb: shape.verb.into(),
            is_reply,
            has_id,
            is_continuation: continued.is_some(),
            first_line: first_line.unwrap_or_default().into(),
            is_repeatable: is_reply && self.request.is_some(),
        })
    }
}
