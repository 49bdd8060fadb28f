//! The names of actions in events.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::matrix::steps::form::Form;

/// An action, a block of steps or a phase by its name, as events have it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
#[allow(missing_docs, reason = "the entry says what each is")]
pub enum ActionKind {
    Create,
    Converge,
    Setup,
    Verify,
    Destroy,
    Exec,
    Run,
    Wait,
    Sleep,
    Stop,
    Start,
    Kill,
    Reboot,
    Pause,
    Resume,
    Partition,
    Heal,
    Delay,
    Drop,
    Duplicate,
    Reorder,
    Corrupt,
    Limit,
    Reset,
    Dns,
    Clock,
    Fill,
    Stress,
    Fault,
    Fetch,
    Snapshot,
    Restore,
    Gossip,
    LateGossip,
    Concurrent,
    Steps,
    During,
    Rolling,
    Heartbeat,
    Workload,
    Chaos,
    Disk,
    Approve,
    Reinstall,
}

impl ActionKind {
    pub fn form(self) -> &'static Form {
        let word = serde_json::json!(self);
        Form::named(word.as_str().unwrap_or_default()).expect("each kind has a form")
    }

    pub fn word(self) -> &'static str {
        self.form().word
    }

    /// The word for it in a line of progress, where gossip is a part of `create`.
    pub fn progress_word(self) -> &'static str {
        match self.word() {
            "gossip" | "late_gossip" => "create",
            word => word,
        }
    }

    /// The plugin that runs the user's own code for it.
    pub fn user_code(self) -> Option<super::kind::Kind> {
        self.form().user_code()
    }
}

impl Form {
    /// The nearest kind.
    pub(crate) fn kind(&self) -> ActionKind {
        serde_json::from_value(self.word.into()).unwrap_or(match self.syntax {
            crate::matrix::steps::form::Syntax::EachMember => ActionKind::Exec,
            _ if self.is_sequential => ActionKind::Steps,
            _ if self.sets_faults && self.is_line() && self.signals_start => ActionKind::Fault,
            _ => ActionKind::Run,
        })
    }
}
