//! The lines between the kitchen and a tap. `tap/protocol.rs` of banquet-helper is the other side.

use std::net::IpAddr;
use std::time::Duration;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Mode {
    /// Nothing is reported.
    Rest,
    Watch,
    /// Each message waits for a [`Decision`].
    Ask,
}

#[derive(Clone, Copy, Debug)]
pub enum Decision {
    Pass,
    /// Both sides get a reset in place of the message.
    Cut,
    /// The reply passes when the client gives up, or after this time.
    Hold(Duration),
    /// The message is lost, and the server looks dead to all its peers until the tap ends.
    Sever,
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
}

#[derive(Debug)]
pub enum Report {
    Message(Message),
    /// A held reply has passed.
    Released {
        has_client_given_up: bool,
    },
    /// The tap has ended, usually with its member.
    Ended,
}

impl Mode {
    pub(super) fn encode(self, id: &str) -> String {
        match self {
            Self::Rest => format!("rest {id}"),
            Self::Watch => format!("watch {id}"),
            Self::Ask => format!("ask {id}"),
        }
    }
}

impl Decision {
    pub(super) fn encode(self, connection: u64) -> String {
        match self {
            Self::Pass => format!("pass {connection}"),
            Self::Cut => format!("cut {connection}"),
            Self::Hold(limit) => format!("hold {connection} {}", limit.as_millis()),
            Self::Sever => format!("sever {connection}"),
        }
    }
}

impl Report {
    pub(super) fn parse(line: &str) -> Option<Self> {
        if let Some(flag) = line.strip_prefix("released ") {
            return Some(Self::Released {
                has_client_given_up: flag.parse().ok()?,
            });
        }
        let mut words = line.strip_prefix("message ")?.split(' ');
        Some(Self::Message(Message {
            at: words.next()?.parse().ok()?,
            connection: words.next()?.parse().ok()?,
            client: words.next()?.parse().ok()?,
            length: words.next()?.parse().ok()?,
            shape: words.next()?.parse().ok()?,
            is_reply: words.next()?.parse().ok()?,
            has_id: words.next()?.parse().ok()?,
            is_continuation: words.next()?.parse().ok()?,
            verb: words.next()?.into(),
        }))
    }
}
