//! All steps. The layers find and make steps only with the methods here.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use banquet_sdk::Power;

use super::checks::exec::Exec;
use super::faults::power::{kill::Kill, stop::Stop};
use super::faults::step::FaultStep;
use super::lifecycle::{converge, create, destroy, setup, sleep, verify};
use super::{blocks, checks, faults, lifecycle};
use crate::config::Map;
use crate::matrix::steps::declare::Parser;
use crate::matrix::{Action, OwnFault, phases};
use crate::step::entry::{Entry, FaultReaders};
use crate::step::{Block, Declare, Fault, Form, StepNode};

const FOLDERS: &[&[Entry]] = &[
    lifecycle::ENTRIES,
    blocks::ENTRIES,
    checks::ENTRIES,
    faults::power::ENTRIES,
    faults::network::ENTRIES,
    faults::ENTRIES,
];

/// Parts of the creation of a cluster, which a file cannot have as steps.
static PHASES: [Form; 2] = [phase(phases::GOSSIP), phase(phases::LATE_GOSSIP)];

/// A user's fault cannot have one of these names. It replaces any other step of its name, so that a new
/// step breaks no file.
const RESERVED_WORDS: &str = "create converge setup verify destroy exec run wait sleep stop start kill \
    reboot pause resume partition heal delay drop duplicate reorder corrupt limit reset dns clock fill stress \
    fault fetch snapshot restore gossip late_gossip concurrent steps during rolling heartbeat workload chaos";

const fn phase(word: &'static str) -> Form {
    Form {
        usage: "",
        group: "create",
        shared_case: Some("create"),
        ..Form::new(word)
    }
}

fn entries() -> impl Iterator<Item = &'static Entry> + Clone {
    FOLDERS.iter().copied().flatten()
}

fn find(word: &str) -> Option<&'static Entry> {
    entries().find(|entry| entry.form.word == word)
}

impl Form {
    /// All actions, blocks and phases.
    pub fn all() -> impl Iterator<Item = &'static Self> + Clone {
        entries().map(|entry| entry.form).chain(&PHASES)
    }

    pub fn named(word: &str) -> Option<&'static Self> {
        Self::all().find(|form| form.word == word)
    }

    /// The form of a line that begins with `word`, which may be one of the user's faults.
    pub(crate) fn of_line(
        word: &str,
        own_faults: Option<&BTreeMap<String, Arc<OwnFault>>>,
    ) -> Option<&'static Self> {
        let is_own = own_faults.is_some_and(|faults| faults.contains_key(word));
        if is_own && !Self::is_reserved(word) {
            return Some(&faults::custom::Custom::FORM);
        }
        Self::named(word).filter(|form| form.is_line())
    }

    /// The first form of the table whose word is a key of `map`.
    pub(crate) fn of_map(map: &Map) -> Option<&'static Self> {
        Self::all().find(|form| form.is_key() && map.contains_key(form.word))
    }

    /// The step whose keys the `ready` of a suite has.
    pub(crate) fn of_ready() -> &'static Self {
        &checks::wait::Wait::FORM
    }

    pub(crate) fn is_reserved(word: &str) -> bool {
        RESERVED_WORDS.split(' ').any(|reserved| reserved == word)
    }

    pub(crate) fn parser(&self) -> Option<Parser> {
        Some(find(self.word)?.parser)
    }

    pub(super) fn fault_readers(&self) -> Option<FaultReaders> {
        find(self.word)?.fault
    }
}

impl Action {
    pub(crate) fn destroy() -> Self {
        Self::new(destroy::Destroy)
    }

    pub(crate) fn create() -> Self {
        Self::new(create::Create)
    }

    pub(crate) fn converge() -> Self {
        Self::new(converge::Converge)
    }

    pub(crate) fn setup() -> Self {
        Self::new(setup::Setup)
    }

    /// The order of Test Kitchen's state machine.
    pub(crate) fn lifecycle() -> [Self; 5] {
        [
            Self::destroy(),
            Self::create(),
            Self::converge(),
            Self::setup(),
            Self::new(verify::Verify),
        ]
    }

    /// Does nothing. It also stands for the calls of plugins outside of any action.
    pub(crate) fn idle() -> Self {
        let length = Duration::ZERO;
        Self::new(sleep::Sleep { length })
    }

    /// Switches members off until they are started: with `kill` for [`Power::Kill`], or else with `stop`.
    pub(crate) fn switch_off(power: Power) -> Self {
        let (form, fault): (_, Box<dyn Fault>) = if power == Power::Kill {
            (&Kill::FORM, Box::<Kill>::default())
        } else {
            (&Stop::FORM, Box::<Stop>::default())
        };
        let behavior = Arc::new(FaultStep { fault, lasts: None });
        Self { form, behavior }
    }

    /// Runs `command` on a member, and demands the exit code 0.
    pub(crate) fn exec(command: String) -> Self {
        Self::new(Exec {
            command,
            ..Exec::default()
        })
    }
}

impl Block {
    pub(crate) fn concurrent(children: Vec<StepNode>) -> Self {
        Self::new(blocks::concurrent::Concurrent, children)
    }
}
