//! The lines between the kitchen and a tap. `links::tap` of banquet-sdk-tools is the other side.

use std::io::{self, Write};
use std::net::IpAddr;
use std::time::{Duration, SystemTime};

use super::shape::Shape;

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

#[derive(Clone, Copy)]
pub enum Decision {
    Pass,
    /// Both sides get a reset in place of the message.
    Cut,
    /// The message passes when the client acts again, or after this time.
    Hold(Duration),
    /// From now on, the member looks dead to all its peers.
    Sever,
}

pub enum Command {
    /// Lets all waiting messages pass. The text is the id to look for, or empty.
    Begin(Mode, String),
    /// For the message that waits on the connection with this number.
    Decide(u64, Decision),
}

impl Command {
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
            ["hold", _, millis] => Decision::Hold(Duration::from_millis(millis.parse().ok()?)),
            _ => return None,
        };
        Some(Self::Decide(words[1].parse().ok()?, decision))
    }
}

pub struct Message {
    pub connection: u64,
    pub client: IpAddr,
    /// That of its first packet.
    pub length: usize,
    pub shape: Shape,
    pub is_reply: bool,
    pub has_id: bool,
    /// Whether it is the part of the message before in which the id appears.
    pub is_continuation: bool,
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
    fn encode(&self) -> String {
        let Self {
            connection,
            client,
            length,
            shape: Shape { hash, verb },
            is_reply,
            has_id,
            is_continuation,
        } = self;
        let at = SystemTime::UNIX_EPOCH
            .elapsed()
            .unwrap_or_default()
            .as_micros();
        format!(
            "message {at} {connection} {client} {length} {hash} {is_reply} {has_id} {is_continuation} {verb}\n"
        )
    }
}
