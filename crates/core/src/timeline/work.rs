//! The results of steps with a `write` command: the damaged work, and the messages of a sweep.

use std::fmt;

use serde::{Deserialize, Serialize};
use tokio::time::Instant;

pub use super::message_fault::{Answer, MessageFault};

const MAX_NAMED_PIECES: usize = 100;

/// The labels of requests that may be HTTP, although the kitchen cannot read them.
pub(crate) const OPAQUE_PROTOCOLS: [&str; 2] = ["TLS", "HTTP/2"];

/// The client in a [`Message`] that comes from no member.
pub(crate) const WRITER: &str = "(write)";

/// The end of a step with the commands `write` and `read`.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct WorkReport {
    pub written: usize,
    pub acknowledged: usize,
    /// How often the `read` commands have run.
    pub reads: usize,
    /// For each `read`: the most lines that it has printed.
    pub most_lines: Vec<usize>,
    /// The position of a `read` that stays at these lines, and lacks the newest work. It may return only a page.
    pub stalled_read: Option<usize>,
    pub problem: Option<Problem>,
    pub sweep: Option<Sweep>,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Problem {
    pub kind: ProblemKind,
    /// A clause, such as "2 acknowledged writes are lost".
    pub summary: String,
    /// The number of damaged pieces, or 0 if an earlier release has stored it.
    #[serde(default)]
    pub count: usize,
    /// The first of the damaged pieces.
    pub pieces: Vec<Piece>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum ProblemKind {
    Lost,
    Doubled,
    HalfDone,
    /// No new work gets through.
    Unavailable,
    /// The commands do not keep their contract.
    Unusable,
    /// A `read` returns only a part of the ids.
    Paged,
    /// A sweep has reached no message.
    NotReached,
}

/// One piece of work, which is one run of `write`.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Piece {
    pub id: String,
    pub is_acknowledged: bool,
    /// Whether all reads had shown it earlier.
    pub was_complete: bool,
    /// How often each `read` shows it.
    pub counts: Vec<u32>,
    /// All of that in words.
    pub story: String,
}

/// A piece that breaks a rule unless it is repaired in time.
#[derive(Clone, Debug)]
pub(crate) struct Damage {
    pub piece: Piece,
    pub kind: ProblemKind,
    pub written_at: Instant,
    /// The first of the reads in a row that have shown it like this.
    pub since: Instant,
    /// Set if a sweep has struck one of its messages.
    pub point: Option<Point>,
}

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct Sweep {
    /// Those of one piece of work without a fault, in their order.
    pub messages: Vec<Message>,
    /// The number of points at which a fault was set.
    pub reached: usize,
    /// Those among them at which the client has waited for a reply to the end.
    pub outlasted: usize,
    /// The points and links that it has not covered, in words.
    pub gaps: Vec<String>,
    /// The point that has made it fail.
    pub culprit: Option<Point>,
    /// The messages of a piece of work that this point has damaged. Empty if they were not recorded.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub story: Vec<Passage>,
}

/// A message in a run with a fault.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Passage {
    /// The position in [`Sweep::messages`], from 0.
    pub message: usize,
    pub fate: Fate,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Fate {
    Passed,
    /// It has got the fault.
    Struck,
    /// It had arrived before.
    Repeated,
}

/// Replicas have the name of their service.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Message {
    pub client: String,
    pub server: String,
    pub is_reply: bool,
    /// Whether the id of the work was seen in it.
    #[serde(default)]
    pub has_id: bool,
    /// Such as "reply to COMMIT". It has only well-known words.
    pub label: String,
    /// Whether it is a request in plain HTTP/1, or the final reply to one.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_http: bool,
}

/// One fault at one message.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Point {
    /// The position in [`Sweep::messages`], from 0.
    pub message: usize,
    pub fault: MessageFault,
}

impl ProblemKind {
    /// The rule that it breaks. Without one, the step is undecided.
    pub fn rule(self) -> Option<&'static str> {
        match self {
            Self::Lost => Some("keeps"),
            Self::Doubled => Some("once"),
            Self::HalfDone => Some("agrees"),
            Self::Unavailable => Some("recovers"),
            Self::Unusable | Self::Paged | Self::NotReached => None,
        }
    }
}

impl Problem {
    pub fn new(kind: ProblemKind, summary: impl Into<String>) -> Self {
        Self {
            kind,
            summary: summary.into(),
            count: 0,
            pieces: Vec::new(),
        }
    }

    pub(crate) fn from_pieces(
        kind: ProblemKind,
        pieces: impl ExactSizeIterator<Item = Piece>,
    ) -> Self {
        let (noun, state) = match kind {
            ProblemKind::Doubled => ("write", "done more than once"),
            ProblemKind::HalfDone => ("write", "half done"),
            _ => ("acknowledged write", "lost"),
        };
        let count = pieces.len();
        let (plural, verb) = if count == 1 { ("", "is") } else { ("s", "are") };
        Self {
            kind,
            summary: format!("{count} {noun}{plural} {verb} {state}"),
            count,
            pieces: pieces.take(MAX_NAMED_PIECES).collect(),
        }
    }

    /// `read` is the name of the command, and `length` the number of its lines, in words.
    pub(crate) fn stalled_read(read: &str, length: &str) -> Self {
        let summary = format!(
            "{read} stays at {length} and lacks new ids, even without a fault: either a worker has stopped, or it returns only a page"
        );
        Self::new(ProblemKind::Paged, summary)
    }

    /// For a `read` that leaves out an old id for each new one.
    pub(crate) fn moving_page(read: &str, length: &str) -> Self {
        let summary =
            format!("{read} returns only a page: it stays at {length} when a new id appears");
        Self::new(ProblemKind::Paged, summary)
    }

    /// A hint for the case that the commands or limits are wrong, and not the cluster.
    pub fn advice(&self) -> &'static str {
        match self.kind {
            ProblemKind::Lost => {
                "If the application repairs this later, raise `keeps`. A `write` must exit with 0 only after an acknowledgement, as `curl --fail` does."
            }
            ProblemKind::Doubled => "If this work may happen twice, write `once: false`.",
            ProblemKind::HalfDone => "If the application repairs this later, raise `agrees`.",
            ProblemKind::Unavailable => {
                "If acknowledged ids do not appear, either a worker has stopped, or a `read` prints only its first page. If the cluster needs more time, raise `recovers`."
            }
            ProblemKind::Unusable => {
                "`read` must print the id of each effect once, on lines that have nothing but ids, and not only a page of them. Select only that column, or use `jq` or `cut`. `write` must store the id that it gets as its last argument or in KITCHEN_ID. In a shell, put single quotes around a `--write` that names this variable."
            }
            ProblemKind::Paged => {
                "If the missing ids are stored, let it print them all: follow the pages, raise their size, or ask the database."
            }
            ProblemKind::NotReached => {
                "A sweep sees TCP between members. It cannot tell messages apart that differ in every run, as on some encrypted or multiplexed links. Reduce the other traffic on such a link, or test it with a `workload` beside plain faults."
            }
        }
    }
}

impl fmt::Display for Piece {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "id {}: {}", self.id, self.story)
    }
}

impl Message {
    /// A clause about a request whose answer the kitchen cannot replace, although it may be HTTP.
    pub fn describe_opacity(&self) -> Option<String> {
        let Self {
            client,
            server,
            label,
            ..
        } = self;
        let is_opaque = OPAQUE_PROTOCOLS.contains(&label.as_str());
        is_opaque.then(|| format!("{client} > {server} uses {label}, so it gets no wrong answers"))
    }

    pub(crate) fn sender(&self) -> &str {
        if self.is_reply {
            &self.server
        } else {
            &self.client
        }
    }

    pub(crate) fn receiver(&self) -> &str {
        if self.is_reply {
            &self.client
        } else {
            &self.server
        }
    }
}

impl Sweep {
    /// Whether its culprit is a request without an answer, on which the client was not seen to give up.
    pub(crate) fn has_endless_wait(&self) -> bool {
        self.outlasted > 0
            && self
                .culprit
                .is_some_and(|point| point.fault == MessageFault::Hang)
    }

    /// The story stays only if it is about that message.
    pub(crate) fn with_culprit(mut self, culprit: Option<Point>) -> Self {
        let struck = self
            .story
            .iter()
            .find(|passage| passage.fate == Fate::Struck);
        if struck.map(|passage| passage.message) != culprit.map(|point| point.message) {
            self.story.clear();
        }
        Self { culprit, ..self }
    }

    pub(crate) fn describe_outlasted(&self) -> Option<String> {
        (self.outlasted > 0).then(|| {
            format!(
                "a client was not seen to give up on {} of the held replies",
                self.outlasted
            )
        })
    }

    /// The positions of the messages that the story lacks.
    pub(crate) fn list_missing(&self) -> Vec<usize> {
        let is_missing = |index: &usize| {
            !self.story.is_empty() && self.story.iter().all(|own| own.message != *index)
        };
        (0..self.messages.len()).filter(is_missing).collect()
    }

    /// Such as "message 6 (db to app: reply to COMMIT)".
    pub(crate) fn name_message(&self, position: usize) -> String {
        let details = self.messages.get(position).map(|message| {
            let (sender, receiver) = (message.sender(), message.receiver());
            format!(" ({sender} to {receiver}: {})", message.label)
        });
        format!("message {}{}", position + 1, details.unwrap_or_default())
    }

    /// A noun phrase, such as "a cut connection at message 6 (db to app: reply to COMMIT)".
    pub fn describe(&self, point: Point) -> String {
        let Some(message) = self.messages.get(point.message) else {
            return point.fault.word().into();
        };
        let fault = point.fault.describe(&message.client, &message.server);
        format!("{fault} at {}", self.name_message(point.message))
    }
}
