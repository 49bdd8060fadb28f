//! The lines between the kitchen and a tap. `tap` is one side, and `links::tap` of banquet-network the other.

use std::io::{self, Write};
use std::net::IpAddr;
use std::time::Duration;

/// The first line: the number of the queue, and netlink messages in hexadecimal.
pub struct Setup {
    pub queue: u16,
    pub removal: Vec<u8>,
    /// The same rules for different kernels.
    pub transactions: Vec<Vec<u8>>,
}

impl Setup {
    pub fn parse(line: &str) -> Option<Self> {
        let mut words = line.split(' ');
        Some(Self {
            queue: words.next()?.parse().ok()?,
            removal: decode_hex(words.next()?)?,
            transactions: words.map(decode_hex).collect::<Option<_>>()?,
        })
    }
}

fn encode_hex(bytes: &[u8]) -> String {
    bytes.iter().map(|byte| format!("{byte:02x}")).collect()
}

fn decode_hex(text: &str) -> Option<Vec<u8>> {
    let decode = |start: usize| u8::from_str_radix(text.get(start..start + 2)?, 16).ok();
    (0..text.len()).step_by(2).map(decode).collect()
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Mode {
    /// Nothing is reported.
    Rest,
    Watch,
    /// Each message waits for a [`Decision`].
    Ask,
}

#[derive(Clone, Debug)]
pub enum Decision {
    Pass,
    /// Both sides get a reset in place of the message.
    Cut,
    /// The reply passes when the client gives up, or after this time.
    Hold(Duration),
    /// The message is lost, and the server looks dead to all its peers until the tap ends.
    Sever,
    /// The message is lost, and the server gets a reset. The client gets these bytes and the end of the connection.
    Answer(Vec<u8>),
    /// The same without an answer: the connection stays open for the client until that gives up.
    Swallow,
    /// The reply passes, and the server gets its request once more on another connection.
    Repeat,
}

pub enum Command {
    /// Lets all waiting messages pass. The text is the id to look for, or empty.
    Begin(Mode, String),
    /// For the message that waits on the connection with this number.
    Decide(u64, Decision),
}

impl Command {
    pub fn encode(&self) -> String {
        match self {
            Self::Begin(Mode::Rest, id) => format!("rest {id}"),
            Self::Begin(Mode::Watch, id) => format!("watch {id}"),
            Self::Begin(Mode::Ask, id) => format!("ask {id}"),
            Self::Decide(connection, Decision::Pass) => format!("pass {connection}"),
            Self::Decide(connection, Decision::Cut) => format!("cut {connection}"),
            Self::Decide(connection, Decision::Sever) => format!("sever {connection}"),
            Self::Decide(connection, Decision::Swallow) => format!("swallow {connection}"),
            Self::Decide(connection, Decision::Repeat) => format!("repeat {connection}"),
            Self::Decide(connection, Decision::Answer(bytes)) => {
                format!("answer {connection} {}", encode_hex(bytes))
            }
            Self::Decide(connection, Decision::Hold(limit)) => {
                format!("hold {connection} {}", limit.as_millis())
            }
        }
    }

    /// Any other line ends the tap.
    pub fn parse(line: &str) -> Option<Self> {
        let words: Vec<&str> = line.split(' ').collect();
        let decision = match words[..] {
            ["rest", id] => return Some(Self::Begin(Mode::Rest, id.into())),
            ["watch", id] => return Some(Self::Begin(Mode::Watch, id.into())),
            ["ask", id] => return Some(Self::Begin(Mode::Ask, id.into())),
            ["pass", _] => Decision::Pass,
            ["cut", _] => Decision::Cut,
            ["sever", _] => Decision::Sever,
            ["swallow", _] => Decision::Swallow,
            ["repeat", _] => Decision::Repeat,
            ["answer", _, bytes] => Decision::Answer(decode_hex(bytes)?),
            ["hold", _, millis] => Decision::Hold(Duration::from_millis(millis.parse().ok()?)),
            _ => return None,
        };
        Some(Self::Decide(words[1].parse().ok()?, decision))
    }
}

/// A run of new bytes in one direction of a TCP connection, without these bytes.
#[derive(Clone, Debug)]
pub struct Message {
    /// Microseconds since 1970, on the clock of the server's kernel.
    pub at: u64,
    /// Unique for its tap.
    pub connection: u64,
    pub client: IpAddr,
    /// That of its first packet.
    pub length: usize,
    /// A hash of its first words. They can be a password, so it must not be stored.
    pub shape: u64,
    pub is_reply: bool,
    pub has_id: bool,
    /// Whether it is the part of the message before in which the id appears.
    pub is_continuation: bool,
    /// Empty unless its first word is a well-known one.
    pub verb: String,
    /// Its first line, if that names HTTP/1. It can have a secret, so it must not be stored.
    pub first_line: Vec<u8>,
    /// Whether it is a reply to a request that [`Decision::Repeat`] can send again.
    pub is_repeatable: bool,
}

pub enum Report {
    /// Answers the setup, and each [`Command::Begin`].
    Ready,
    Message(Message),
    Released {
        has_client_given_up: bool,
    },
    Failed(String),
}

impl Report {
    pub fn parse(line: &str) -> Option<Self> {
        match line.split_once(' ') {
            None if line == "ready" => Some(Self::Ready),
            Some(("message", words)) => Message::parse(words).map(Self::Message),
            Some(("released", flag)) => Some(Self::Released {
                has_client_given_up: flag.parse().ok()?,
            }),
            Some(("failed", reason)) => Some(Self::Failed(reason.into())),
            _ => None,
        }
    }

    pub fn send(&self, output: &mut dyn Write) -> io::Result<()> {
        let line = match self {
            Self::Ready => "ready\n".into(),
            Self::Message(message) => message.encode(),
            Self::Released {
                has_client_given_up,
            } => format!("released {has_client_given_up}\n"),
            Self::Failed(reason) => format!("failed {reason}\n"),
        };
        output.write_all(line.as_bytes())?;
        output.flush()
    }
}

impl Message {
    fn parse(text: &str) -> Option<Self> {
        let mut words = text.split(' ');
        Some(Self {
            at: words.next()?.parse().ok()?,
            connection: words.next()?.parse().ok()?,
            client: words.next()?.parse().ok()?,
            length: words.next()?.parse().ok()?,
            shape: words.next()?.parse().ok()?,
            is_reply: words.next()?.parse().ok()?,
            has_id: words.next()?.parse().ok()?,
            is_continuation: words.next()?.parse().ok()?,
            verb: words.next()?.into(),
            first_line: decode_hex(words.next()?)?,
            is_repeatable: words.next()?.parse().ok()?,
        })
    }

    fn encode(&self) -> String {
        let Self {
            at,
            connection,
            client,
            length,
            shape,
            is_reply,
            has_id,
            is_continuation,
            verb,
            first_line,
            is_repeatable,
        } = self;
        let first_line = encode_hex(first_line);
        format!(
            "message {at} {connection} {client} {length} {shape} {is_reply} {has_id} {is_continuation} {verb} {first_line} {is_repeatable}\n"
        )
    }
}
