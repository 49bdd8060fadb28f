//! Finds the form and the parser of a step by its word, or by its released value.

use std::collections::BTreeMap;
use std::sync::{Arc, LazyLock};

use banquet_sdk::Power;

use super::carrier::Placeholder;
use crate::config::Map;
use crate::matrix::{Action, ActionKind, Fault, Inside, Kind, OwnFault, Packets, Shape, Step};
use crate::step::{Form, Parser};
use crate::steps::table;

/// The entries, in the order of [`ActionKind`]. [`Form::all`] also has the steps of later versions.
pub static ACTIONS: [Form; 44] = [
    released("create"),
    released("converge"),
    released("setup"),
    released("verify"),
    released("destroy"),
    released("exec"),
    released("run"),
    released("wait"),
    released("sleep"),
    released("stop"),
    released("start"),
    released("kill"),
    released("reboot"),
    released("pause"),
    released("resume"),
    released("partition"),
    released("heal"),
    released("delay"),
    released("drop"),
    released("duplicate"),
    released("reorder"),
    released("corrupt"),
    released("limit"),
    released("reset"),
    released("dns"),
    released("clock"),
    released("fill"),
    released("stress"),
    released("fault"),
    released("fetch"),
    released("snapshot"),
    released("restore"),
    phase("gossip"),
    phase("late_gossip"),
    released("concurrent"),
    released("steps"),
    released("during"),
    released("rolling"),
    released("heartbeat"),
    released("workload"),
    released("chaos"),
    released("disk"),
    released("approve"),
    released("reinstall"),
];

const fn released(word: &str) -> Form {
    table::find(word).expect("a released step must stay").form
}

/// A part of the creation of a cluster, which a file cannot have as a step.
const fn phase(word: &'static str) -> Form {
    Form {
        usage: "",
        group: "create",
        shared_case: Some("create"),
        ..Form::new(word)
    }
}

impl ActionKind {
    pub fn form(self) -> &'static Form {
        &ACTIONS[self as usize]
    }

    /// The word for it in steps, events and states.
    pub fn word(self) -> &'static str {
        self.form().word
    }

    /// The word for it in a line of progress, where gossip is a part of `create`.
    #[doc(hidden)]
    pub fn progress_word(self) -> &'static str {
        match self.word() {
            "gossip" | "late_gossip" => "create",
            word => word,
        }
    }

    /// The plugin that runs the user's own code for it.
    pub fn user_code(self) -> Option<Kind> {
        self.form().user_code()
    }
}

impl Form {
    /// All actions, blocks and phases.
    pub fn all() -> impl Iterator<Item = &'static Self> + Clone {
        static LATER: LazyLock<Vec<&Form>> = LazyLock::new(|| {
            let forms = table::entries().map(|it| &it.form);
            forms
                .filter(|form| ACTIONS.iter().all(|it| it.word != form.word))
                .collect()
        });
        ACTIONS.iter().chain(LATER.iter().copied())
    }

    /// The entry of this word.
    pub fn named(word: &str) -> Option<&'static Self> {
        Self::all().find(|form| form.word == word)
    }

    /// The form of a line that begins with `word`, which may be one of the user's faults.
    pub(crate) fn of_line(
        word: &str,
        own_faults: Option<&BTreeMap<String, Arc<OwnFault>>>,
    ) -> Option<&'static Self> {
        let is_own = own_faults.is_some_and(|it| it.contains_key(word));
        Self::named(word)
            .filter(|it| it.is_line() && !(is_own && it.yields_to_own_fault()))
            .or_else(|| is_own.then(|| ActionKind::Fault.form()))
    }

    /// The first form of the table whose word is a key of `map`.
    pub(crate) fn of_map(map: &Map) -> Option<&'static Self> {
        table::entries()
            .map(|it| &it.form)
            .find(|form| form.is_key() && map.contains_key(form.word))
    }

    /// Whether a release lacked this action, so that a user's fault may have its name and wins.
    pub(crate) fn yields_to_own_fault(&self) -> bool {
        ACTIONS[..ActionKind::Disk as usize]
            .iter()
            .all(|it| it.word != self.word)
    }

    pub(crate) fn parser(&self) -> Option<Parser> {
        Some(table::find(self.word)?.parser)
    }
}

impl Step {
    pub(crate) fn form(&self) -> &'static Form {
        self.action.form()
    }
}

impl Action {
    /// Which of all actions it is.
    pub fn kind(&self) -> ActionKind {
        match self {
            Self::Create => ActionKind::Create,
            Self::Converge => ActionKind::Converge,
            Self::Setup => ActionKind::Setup,
            Self::Verify => ActionKind::Verify,
            Self::Destroy => ActionKind::Destroy,
            Self::Exec { .. } => ActionKind::Exec,
            Self::Run { .. } => ActionKind::Run,
            Self::Wait { .. } => ActionKind::Wait,
            Self::Fault { fault, .. } => fault.kind(),
            Self::Snapshot(_) => ActionKind::Snapshot,
            Self::Restore(_) => ActionKind::Restore,
            Self::Workload(_) => ActionKind::Workload,
            Self::Heal => ActionKind::Heal,
            Self::Chaos(_) => ActionKind::Chaos,
            Self::Heartbeat(_) => ActionKind::Heartbeat,
            Self::Sleep(_) => ActionKind::Sleep,
            Self::Fetch(_) => ActionKind::Fetch,
            Self::Approve(_) => ActionKind::Approve,
            Self::Reinstall(_) => ActionKind::Reinstall,
        }
    }

    /// Unlike the form of its kind, this is also right for a step that has no variant.
    pub(crate) fn form(&self) -> &'static Form {
        Placeholder::of_action(self)
            .and_then(|it| Form::named(&it.word))
            .unwrap_or_else(|| self.kind().form())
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
