//! Names the messages of one piece of work, so that the same message has the same name in the next one.
//!
//! A position would not do, because health checks and pollers share the connections. So a name has an *anchor*, which
//! is a message that the idle cluster never sends, and the distance from it on the same connection.

use std::collections::HashMap;

use banquet_network::links::tap::Message;

use crate::steps::taps::http::is_http;
use crate::steps::taps::network::{Link, Sighting};

/// It covers the anchor's reply, and a COMMIT with its reply. A pool then gives the connection to somebody else.
const MAX_DISTANCE: u32 = 3;
/// A reply with so many more bytes than when idle has found something, as when a poll returns a job.
const GROWTH: usize = 8;

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct MessageKind {
    link: Link,
    is_reply: bool,
    has_id: bool,
    /// `None` stands for any.
    shape: Option<u64>,
}

impl MessageKind {
    fn from_sighting(Sighting { link, message, .. }: &Sighting) -> Self {
        Self {
            link: link.clone(),
            is_reply: message.is_reply,
            has_id: message.has_id,
            shape: Some(message.shape),
        }
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Name {
    anchor: MessageKind,
    /// Counts the anchors of that kind in this piece of work, from 1.
    occurrence: u32,
    distance: u32,
    /// That of the last request up to the message. Replies have data, so theirs can differ.
    request_shape: Option<u64>,
}

impl Name {
    /// Such a message certainly belongs to the work.
    pub fn follows_id(&self) -> bool {
        self.anchor.has_id
    }

    /// Whether it only counts the anchors of its link. That suits encrypted messages whose length varies.
    pub fn is_position(&self) -> bool {
        self.anchor.shape.is_none()
    }

    /// Whether it names a repetition of the message `other`.
    pub fn repeats(&self, other: &Self) -> bool {
        !self.is_position()
            && self.occurrence > other.occurrence
            && self.anchor == other.anchor
            && self.distance == other.distance
            && self.request_shape == other.request_shape
    }
}

/// The greatest length of each kind of message that the cluster sends without any work.
#[derive(Default)]
pub(super) struct Idle(HashMap<MessageKind, usize>);

impl Idle {
    pub fn add(&mut self, sighting: &Sighting) {
        let longest = self
            .0
            .entry(MessageKind::from_sighting(sighting))
            .or_default();
        *longest = sighting.message.length.max(*longest);
    }

    fn has(&self, sighting: &Sighting) -> bool {
        let Message {
            is_reply, length, ..
        } = sighting.message;
        let longest = self.0.get(&MessageKind::from_sighting(sighting));
        longest.is_some_and(|longest| !is_reply || length < longest + GROWTH)
    }
}

/// A message that belongs to the work, as far as one run can tell.
#[derive(Clone)]
pub(super) struct Named {
    pub at: u64,
    pub link: Link,
    pub is_reply: bool,
    pub is_anchor: bool,
    pub has_id: bool,
    pub is_http: bool,
    pub label: String,
    /// The most reliable one comes first.
    pub names: Vec<Name>,
}

#[derive(Default)]
struct Connection {
    /// Those of its last message.
    names: Vec<Name>,
    /// Whether that was a request and an anchor.
    awaits_reply: bool,
    request_verb: String,
}

/// For one piece of work.
pub(super) struct Namer<'a> {
    idle: &'a Idle,
    occurrences: HashMap<MessageKind, u32>,
    connections: HashMap<(String, u64), Connection>,
}

impl<'a> Namer<'a> {
    pub fn new(idle: &'a Idle) -> Self {
        Self {
            idle,
            occurrences: HashMap::new(),
            connections: HashMap::new(),
        }
    }

    /// Call it for the messages of each connection in their order.
    pub fn name(&mut self, sighting: &Sighting) -> Option<Named> {
        let message = &sighting.message;
        let connection = self
            .connections
            .entry((sighting.server.clone(), message.connection))
            .or_default();
        // A body adds nothing to a head that has a name of its own.
        if message.is_continuation
            && connection
                .names
                .iter()
                .any(|name| name.distance <= message.is_reply.into())
        {
            return None;
        }
        let is_expected = message.is_reply && connection.awaits_reply;
        let is_anchor = !is_expected && !self.idle.has(sighting);
        connection.advance(message, is_anchor);
        if is_anchor {
            let kind = MessageKind::from_sighting(sighting);
            let any = MessageKind {
                shape: None,
                ..kind.clone()
            };
            for anchor in [kind, any] {
                let count = self.occurrences.entry(anchor.clone()).or_default();
                *count += 1;
                connection.names.push(Name {
                    anchor,
                    occurrence: *count,
                    distance: 0,
                    request_shape: None,
                });
            }
            connection.names.sort_by_key(Name::is_position);
        }
        (!connection.names.is_empty()).then(|| Named {
            at: message.at,
            link: sighting.link.clone(),
            is_reply: message.is_reply,
            is_anchor,
            has_id: message.has_id,
            is_http: is_http(message),
            label: write_label(message, &connection.request_verb),
            names: connection.names.clone(),
        })
    }
}

impl Connection {
    fn advance(&mut self, message: &Message, is_anchor: bool) {
        // A timer that was silent in the idle time can shift the count of any anchor without the id.
        self.names.retain(|name| {
            name.distance < MAX_DISTANCE && (!is_anchor || (name.follows_id() && !message.has_id))
        });
        for name in &mut self.names {
            name.distance += 1;
            if !message.is_reply {
                name.request_shape = Some(message.shape);
            }
        }
        self.awaits_reply = is_anchor && !message.is_reply;
        if !message.is_reply && !message.is_continuation {
            self.request_verb.clone_from(&message.verb);
        }
    }
}

fn write_label(message: &Message, request_verb: &str) -> String {
    match (message.is_reply, request_verb) {
        (false, "") => "request".into(),
        (false, verb) => verb.into(),
        (true, "") => "reply".into(),
        (true, verb) => format!("reply to {verb}"),
    }
}
