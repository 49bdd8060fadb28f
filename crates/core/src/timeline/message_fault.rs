//! The faults that can happen to one message.

use std::fmt;

use serde::{Deserialize, Serialize};

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum MessageFault {
    Cut,
    Hold,
    KillClient,
    KillServer,
    /// The client gets this answer, and the server never sees the request.
    Refuse(Answer),
    /// The server does the work, and the client gets this answer.
    Fail(Answer),
    /// The request gets no answer, and its connection stays open.
    Hang,
    /// The server gets the request a second time.
    Twice,
}

/// A wrong answer to an HTTP request.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Answer {
    Status(u16),
    /// A page with status 200.
    Html,
    /// Status 200, and a body that ends too early.
    Partial,
}

impl MessageFault {
    pub fn word(self) -> &'static str {
        match self {
            Self::Cut => "cut",
            Self::Hold => "hold",
            Self::KillClient => "kill-client",
            Self::KillServer => "kill-server",
            Self::Refuse(_) => "refuse",
            Self::Fail(_) => "fail",
            Self::Hang => "hang",
            Self::Twice => "twice",
        }
    }

    pub(crate) fn needs_http(self) -> bool {
        !matches!(
            self,
            Self::Cut | Self::Hold | Self::KillClient | Self::KillServer
        )
    }

    /// Whether it can happen to such a message.
    pub(crate) fn fits(self, is_reply: bool, is_http: bool) -> bool {
        match self {
            Self::Cut | Self::KillClient | Self::KillServer => true,
            Self::Hold => is_reply,
            Self::Fail(_) => is_http && is_reply,
            Self::Refuse(_) | Self::Hang | Self::Twice => is_http && !is_reply,
        }
    }

    /// A noun phrase.
    pub fn describe(self, client: &str, server: &str) -> String {
        match self {
            Self::Cut => "a cut connection".into(),
            Self::Hold => "a held reply".into(),
            Self::KillClient => format!("a kill of {client}"),
            Self::KillServer => format!("a kill of {server}"),
            Self::Refuse(answer) => format!("{answer} in place of the work"),
            Self::Fail(answer) => format!("{answer} for finished work"),
            Self::Hang => "an endless wait".into(),
            Self::Twice => "a second delivery".into(),
        }
    }
}

impl Answer {
    /// Takes a final status, `html` or `partial`.
    pub(crate) fn parse(word: &str) -> Option<Self> {
        match word {
            "html" => Some(Self::Html),
            "partial" => Some(Self::Partial),
            _ => word
                .parse()
                .ok()
                .filter(|status| (200..600).contains(status))
                .map(Self::Status),
        }
    }

    /// The input of [`Self::parse`].
    pub(crate) fn to_word(self) -> String {
        match self {
            Self::Status(status) => status.to_string(),
            Self::Html => "html".into(),
            Self::Partial => "partial".into(),
        }
    }
}

impl fmt::Display for Answer {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Status(status) => write!(formatter, "status {status}"),
            Self::Html => formatter.write_str("a page of HTML"),
            Self::Partial => formatter.write_str("half an answer"),
        }
    }
}
