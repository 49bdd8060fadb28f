//! Defines a cause.

use super::facts::{Facts, Link};
use crate::timeline::work::Message;

pub(crate) struct Cause {
    pub word: &'static str,
    /// What usually mends it.
    pub remedy: &'static str,
    /// Returns `None` unless the facts show this cause.
    pub find: fn(&Facts) -> Option<Explanation>,
}

pub(crate) struct Explanation {
    pub suspect: String,
    pub peer: Option<String>,
    pub text: String,
    /// The results of the cures follow these.
    pub evidence: Vec<String>,
}

impl Explanation {
    pub fn new(suspect: &str, text: String) -> Self {
        Self {
            suspect: suspect.into(),
            peer: None,
            evidence: Vec::new(),
            text,
        }
    }

    /// The client of `link` is the suspect.
    pub fn on_link(link: &Link, text: String) -> Self {
        Self {
            peer: Some(link.server.clone()),
            ..Self::new(&link.client, text)
        }
    }

    /// The client of `message` is the suspect.
    pub fn on_message(message: &Message, text: String) -> Self {
        Self {
            peer: Some(message.server.clone()),
            ..Self::new(&message.client, text)
        }
    }

    pub fn with(mut self, evidence: impl IntoIterator<Item = String>) -> Self {
        self.evidence.extend(evidence);
        self
    }
}
