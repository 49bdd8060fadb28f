//! What a job knows about its services.

use std::collections::{BTreeSet, HashMap, HashSet};
use std::sync::{Arc, Mutex, OnceLock};

use banquet_sdk::project_copy::CommandGuard;
use tokio::sync::OnceCell;
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;

use super::addresses::AddressClaims;
use crate::event::Failure;
use crate::run::mutex::locked;

/// Services are named by their suites.
#[derive(Default)]
pub(crate) struct ServiceTable {
    /// Cancelled when the cluster has been created. Before that, services need not run.
    started: CancellationToken,
    /// Set when the masker knows the secrets in the services' variables.
    pub secrets: OnceCell<()>,
    pub addresses: AddressClaims,
    /// The services that have yet to show that they stay up: until when, and the step of their update.
    pub recent_updates: Mutex<HashMap<String, (Instant, Vec<usize>)>>,
    /// The members whose restart policy is on, each with its last launch that the job has dealt with.
    pub restarting: Mutex<HashMap<String, Arc<tokio::sync::Mutex<String>>>>,
    /// The numbers of the faults whose signal has ended a main process.
    pub crashes: Mutex<HashSet<u64>>,
    /// The services whose exit code a step judges.
    pub awaited_exits: OnceLock<HashSet<String>>,
    /// Whether the project's own command upgrades the cluster.
    pub has_upgrade_command: OnceLock<bool>,
    /// The ports of each service that have answered a wait.
    pub answering_ports: Mutex<HashMap<String, BTreeSet<u16>>>,
    pub guard: OnceCell<Box<dyn CommandGuard>>,
    facts: Mutex<Facts>,
}

/// While it lives, an exit of its service is expected.
pub(crate) struct Excuse {
    _count: Arc<()>,
}

#[derive(Default)]
struct Facts {
    /// Created by this job, and their output has not been read yet.
    new: HashSet<String>,
    ended: HashSet<String>,
    /// Being updated, or their last update has failed.
    updating: HashSet<String>,
    /// Started by a step or after its crash, and not found healthy since.
    starting: HashSet<String>,
    /// Each [`Excuse`] holds a reference.
    excuses: HashMap<String, Arc<()>>,
    first_exit: Option<Failure>,
}

impl ServiceTable {
    pub fn start(&self) {
        self.started.cancel();
    }

    pub fn has_started(&self) -> bool {
        self.started.is_cancelled()
    }

    pub async fn started(&self) {
        self.started.cancelled().await;
    }

    pub fn mark_new(&self, suite: &str) {
        self.stop_following(suite);
        let mut facts = locked(&self.facts);
        facts.new.insert(suite.into());
        facts.ended.remove(suite);
    }

    pub fn take_new(&self, suite: &str) -> bool {
        locked(&self.facts).new.remove(suite)
    }

    pub fn set_ended(&self, suite: &str, has_ended: bool) {
        set_member(&mut locked(&self.facts).ended, suite, has_ended);
    }

    /// Whether the service was last seen ended in a way that is no failure.
    pub fn has_ended(&self, suite: &str) -> bool {
        locked(&self.facts).ended.contains(suite)
    }

    pub fn set_updating(&self, suite: &str, is_updating: bool) {
        // An update sets the restart policy itself.
        self.stop_following(suite);
        set_member(&mut locked(&self.facts).updating, suite, is_updating);
    }

    pub fn is_updating(&self, suite: &str) -> bool {
        locked(&self.facts).updating.contains(suite)
    }

    pub fn excuse(&self, suite: &str) -> Excuse {
        let _count = locked(&self.facts)
            .excuses
            .entry(suite.into())
            .or_default()
            .clone();
        Excuse { _count }
    }

    pub fn is_excused(&self, suite: &str) -> bool {
        locked(&self.facts)
            .excuses
            .get(suite)
            .is_some_and(|it| Arc::strong_count(it) > 1)
    }

    pub fn is_exit_awaited(&self, suite: &str) -> bool {
        self.awaited_exits
            .get()
            .is_some_and(|it| it.contains(suite))
    }

    pub fn may_restart(&self, suite: &str) -> bool {
        locked(&self.restarting).contains_key(suite)
    }

    /// `known` is the id of the last launch that the job has dealt with.
    pub fn follow(&self, suite: &str, known: &str) {
        let known = Arc::new(tokio::sync::Mutex::new(known.to_owned()));
        locked(&self.restarting).insert(suite.into(), known);
    }

    pub fn stop_following(&self, suite: &str) {
        locked(&self.restarting).remove(suite);
        self.set_starting(suite, false);
    }

    pub fn set_starting(&self, suite: &str, is_starting: bool) {
        set_member(&mut locked(&self.facts).starting, suite, is_starting);
    }

    pub fn is_starting(&self, suite: &str) -> bool {
        locked(&self.facts).starting.contains(suite)
    }

    pub fn is_crash(&self, fault: u64) -> bool {
        locked(&self.crashes).contains(&fault)
    }

    pub fn record_exit(&self, failure: Failure) {
        locked(&self.facts).first_exit.get_or_insert(failure);
    }

    /// Fails if a service has exited, even if a later step has started it again.
    pub fn check_exits(&self) -> Result<(), Failure> {
        locked(&self.facts).first_exit.clone().map_or(Ok(()), Err)
    }
}

fn set_member(set: &mut HashSet<String>, suite: &str, is_member: bool) {
    if is_member {
        set.insert(suite.into());
    } else {
        set.remove(suite);
    }
}
