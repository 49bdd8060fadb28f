//! The declaration of an action or a block.

use crate::config::key::{Key, key};
use crate::matrix::kind::Kind;

/// All that there is to know of an action or a block.
#[derive(Clone, Copy, Debug)]
pub struct Form {
    /// Its first word, or the key that makes a map a block.
    pub word: &'static str,
    /// How it is written; empty where it is a phase of all members, and no step.
    pub usage: &'static str,
    /// What it does.
    pub meaning: &'static str,
    /// Its own keys, beside the options of every step.
    pub keys: &'static [&'static str],
    /// A list of steps that shows it.
    pub example: &'static str,
    /// A key without which it is no step, with a value to begin with.
    pub needs: Option<&'static str>,
    /// The plugins of the member that it uses, and whose settings its step may change; keys of the
    /// step itself are settings of the first.
    pub plugins: &'static [Kind],
    /// What its end says, or leaves behind.
    pub effect: Effect,
    /// What it is called while it runs (`Creating`), as in Test Kitchen; none for what that does not
    /// have.
    pub doing: Option<&'static str>,
    /// What a member is after it (`created`).
    pub done: Option<&'static str>,
    /// The class by which the HTML report colours it.
    pub group: &'static str,
    /// Its own keys. The table of actions fills `keys` with their names.
    pub(crate) declared_keys: &'static [Key],
    /// For a block: the key that makes a map this block, then the keys that belong beside it.
    pub(crate) block_keys: &'static [Key],
    /// Whether machines count as unchanged after it, for `--reuse` and for workloads.
    pub(crate) is_read_only: bool,
    /// The reason, if `--reuse` must always run it.
    pub(crate) never_reused: Option<&'static str>,
    /// Whether a timeout is a failed test, although its effect is not [`Effect::Checks`].
    pub(crate) timeout_fails_test: bool,
}

/// What an action means for what comes after it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Effect {
    /// Nothing in particular.
    None,
    /// Its end says whether something holds.
    Checks,
    /// It breaks something, or mends it.
    Breaks,
    /// It removes a member.
    Removes,
}

impl Form {
    /// The defaults for an action or a block that is written as `usage`.
    pub(crate) const fn new(usage: &'static str) -> Self {
        let mut end = 0;
        while end < usage.len() && !matches!(usage.as_bytes()[end], b' ' | b':') {
            end += 1;
        }
        Self {
            word: usage.split_at(end).0,
            usage,
            meaning: "",
            keys: &[],
            example: "",
            needs: None,
            plugins: &[],
            effect: Effect::None,
            doing: None,
            done: None,
            group: "other",
            declared_keys: &[],
            block_keys: &[],
            is_read_only: false,
            never_reused: None,
            timeout_fails_test: false,
        }
    }

    /// The defaults for a fault.
    pub(crate) const fn fault(usage: &'static str) -> Self {
        Self {
            effect: Effect::Breaks,
            group: "disruption",
            ..Self::new(usage)
        }
    }
}

pub(crate) const TRANSPORT: Key = key! {
    /// Settings of the transport, or the name of another one.
    transport: Either(&[Text, ANY_MAP])
};
