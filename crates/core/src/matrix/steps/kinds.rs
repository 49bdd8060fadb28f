//! Which entry of the table of actions a step, a fault or a block has.

use banquet_sdk::Power;

use super::actions::{ACTIONS, ActionKind, Effect, Form};
use crate::matrix::fault::{Fault, Inside, Packets};
use crate::matrix::kind::Kind;
use crate::matrix::step::{Shape, Step, StepNode};

impl ActionKind {
    pub fn form(self) -> &'static Form {
        &ACTIONS[self as usize]
    }

    /// The word for it in steps, events and states.
    pub fn word(self) -> &'static str {
        self.form().word
    }

    /// The plugin that runs the user's own code for it.
    pub fn user_code(self) -> Option<Kind> {
        let first = self.form().plugins.first().copied();
        first.filter(|kind| matches!(kind, Kind::Provisioner | Kind::Verifier))
    }
}

impl Form {
    /// The entry of this word.
    pub fn named(word: &str) -> Option<&'static Self> {
        ACTIONS.iter().find(|form| form.word == word)
    }

    /// Whether a release lacked this action, so that a user's fault may have its name and wins.
    pub(super) fn yields_to_own_fault(&self) -> bool {
        [ActionKind::Disk, ActionKind::Approve, ActionKind::Reinstall]
            .iter()
            .any(|it| it.word() == self.word)
    }

    /// Whether it is written as a line, `ACTION SUITE`.
    pub fn is_line(&self) -> bool {
        self.line().is_some()
    }

    /// Whether it is the key of a map.
    pub fn is_key(&self) -> bool {
        self.line().is_none() && !self.usage.is_empty()
    }
}

impl Fault {
    /// The action that sets it.
    pub fn kind(&self) -> ActionKind {
        match self {
            Self::Power(Power::Stop) => ActionKind::Stop,
            Self::Power(Power::Start) => ActionKind::Start,
            Self::Power(Power::Kill) => ActionKind::Kill,
            Self::Power(Power::Reboot) => ActionKind::Reboot,
            Self::Power(Power::Pause) => ActionKind::Pause,
            Self::Power(Power::Resume) => ActionKind::Resume,
            Self::Partition => ActionKind::Partition,
            Self::Delay { .. } => ActionKind::Delay,
            Self::Packets(Packets::OneWay(100.0)) => ActionKind::Partition,
            Self::Drop { .. } | Self::Packets(Packets::OneWay(_) | Packets::Between(_)) => {
                ActionKind::Drop
            }
            Self::Packets(Packets::Reset) => ActionKind::Reset,
            Self::Packets(Packets::Dns) => ActionKind::Dns,
            Self::Packets(Packets::Limit(_)) => ActionKind::Limit,
            Self::Packets(Packets::Duplicate(_)) => ActionKind::Duplicate,
            Self::Packets(Packets::Reorder(_)) => ActionKind::Reorder,
            Self::Packets(Packets::Corrupt(_)) => ActionKind::Corrupt,
            Self::Inside(Inside::Signal { signal, .. }) if signal == "STOP" => ActionKind::Pause,
            Self::Inside(Inside::Signal { .. }) => ActionKind::Kill,
            Self::Inside(Inside::Fill { .. }) => ActionKind::Fill,
            Self::Inside(Inside::Stress { .. }) => ActionKind::Stress,
            Self::Inside(Inside::Clock { .. }) => ActionKind::Clock,
            Self::Own(_) => ActionKind::Fault,
            Self::Disk(_) => ActionKind::Disk,
        }
    }

    /// The first word of its step.
    pub fn word(&self) -> &str {
        match self {
            Self::Own(own) => &own.name,
            other => other.kind().word(),
        }
    }
}

impl Shape {
    /// Which kind of block it is.
    pub fn kind(&self) -> ActionKind {
        match self {
            Self::Concurrent(_) => ActionKind::Concurrent,
            Self::Sequence(_) => ActionKind::Steps,
            Self::During { .. } => ActionKind::During,
            Self::Rolling { .. } => ActionKind::Rolling,
        }
    }
}

impl Step {
    /// Whether its end says whether something holds.
    pub fn checks(&self) -> bool {
        self.action.kind().form().effect == Effect::Checks || self.options.idempotent
    }

    /// Whether it breaks something, or mends it.
    pub fn is_fault(&self) -> bool {
        self.action.kind().form().effect == Effect::Breaks
    }
}

impl StepNode {
    /// Whether the end of it, or of a step in it, says whether something holds.
    pub fn checks(&self) -> bool {
        self.has(&Step::checks)
    }
}
