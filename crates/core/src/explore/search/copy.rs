//! What the search knows about one copy of the cluster.

use std::collections::HashSet;
use std::rc::Rc;
use std::time::Duration;

use tokio::time::Instant;

use crate::explore::model::{Experiment, FAILOVER, Observation, Progress, Writes};

/// Before the search ends, each copy is read once more, so long after its last fault.
pub(super) const LATE_DAMAGE: Duration = Duration::from_secs(20);

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Condition {
    /// It works, and has only been set up.
    New,
    /// Its last run has failed, or has left a fault in force.
    Broken,
    /// It works, but lacks a part of the setup.
    Spent,
    /// It works, but may lack what `--prepare` has stored. Only further replacements can do without that.
    Unprepared,
    Absent,
    /// It works, and has had faults or writes.
    Used,
}

pub(super) enum Task {
    Try(Box<Experiment>),
    /// It runs a candidate of an inquiry.
    Confirm,
    /// It rests, and then reads its writes again.
    Audit,
    /// Its check has failed before a fault, so the one before may have done damage that showed late.
    Recheck,
    /// It gets more writes without a fault than the `read` at this position has shown lines.
    FillPage(usize, usize),
    /// It runs the reproducer with this path.
    Replay(String),
    Renew,
    Remove,
}

/// An experiment that the machines have been through.
#[derive(Clone)]
pub(super) struct Past {
    pub experiment: Experiment,
    pub seen: Rc<Observation>,
}

/// It ends with the machines of a copy.
#[derive(Default)]
pub(super) struct Life {
    pub has_memory_volumes: bool,
    pub history: Vec<Past>,
    /// Without the damage that has been `judged`.
    pub writes: Writes,
    /// The ids of that damage.
    pub judged: HashSet<String>,
    /// The audits in a row in which no `read` has grown.
    pub audits_without_growth: usize,
    pub needs_recheck: bool,
}

pub(super) struct CopyState {
    pub task: Option<Task>,
    /// Whether its job has begun with new machines.
    pub is_renewing: bool,
    pub progress: Progress,
    pub condition: Condition,
    pub life: Life,
    pub has_worked: bool,
    /// In a row.
    pub failed_setups: usize,
    pub is_retired: bool,
}

impl CopyState {
    pub fn new(condition: Condition, now: Instant) -> Self {
        Self {
            task: None,
            is_renewing: false,
            progress: Progress::new(now),
            life: Life::default(),
            has_worked: condition != Condition::Absent,
            failed_setups: 0,
            is_retired: false,
            condition,
        }
    }

    pub fn is_idle(&self) -> bool {
        self.task.is_none() && !self.is_retired
    }

    pub fn works(&self) -> bool {
        matches!(self.condition, Condition::New | Condition::Used)
    }

    /// Whether it has damaged writes whose time is not up.
    pub fn has_losses(&self) -> bool {
        !self.life.writes.damage.is_empty()
    }

    /// Whether it may get new machines.
    pub fn is_free(&self) -> bool {
        self.is_idle() && !self.has_losses() && !self.life.needs_recheck
    }

    /// When it should be read for the last time, if that has not happened yet.
    pub fn find_last_read(&self) -> Option<Instant> {
        let last = self.life.history.last().filter(|_| self.works())?;
        let due = last.seen.calm_since() + LATE_DAMAGE;
        (self.life.writes.read_at? < due).then_some(due)
    }

    pub fn find_experiment(&self) -> Option<&Experiment> {
        match &self.task {
            Some(Task::Try(experiment)) => Some(experiment),
            _ => None,
        }
    }

    /// Whether `experiment` can begin on its machines as they are.
    pub fn fits(&self, experiment: &Experiment) -> bool {
        let mut history = self.life.history.iter().map(|past| &past.experiment);
        let is_ready = match &experiment.stage {
            Some(stage) => {
                let last = history.next_back().and_then(|last| last.stage.as_ref());
                last.is_none_or(|last| stage.follows(last))
            }
            None if experiment.scenario.fills_volumes => self.life.has_memory_volumes,
            // After another fault of the store, its peers may elect no leader for a while.
            None if experiment.scenario.variation == FAILOVER => {
                let peers = &experiment.cast.target.peers;
                history.all(|past| {
                    past.scenario.is_of_link()
                        || past.cast.members().all(|member| !peers.contains(member))
                })
            }
            // Any other fault of the store may have made it save the prepared data.
            None if experiment.needs_unsaved_data() => {
                let store = &experiment.cast.target.service;
                history.all(|past| !past.restarted_services().contains(store))
            }
            None => true,
        };
        let is_enough = self.condition == Condition::Unprepared && experiment.is_replacement();
        (self.works() || is_enough) && is_ready
    }
}
