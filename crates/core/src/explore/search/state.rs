//! The state of the search, which its other files share.

use std::collections::{BTreeMap, HashSet};
use std::time::Duration;

use tokio::time::Instant;

use super::copy::{Condition, CopyState};
use super::inquiry::Inquiry;
use crate::event::Failure;
use crate::explore::findings::describe::Describer;
use crate::explore::findings::register::Register;
use crate::explore::model::{
    Experiment, Exploration, Finding, Severity, Stack, Topology, Trial, hash,
};
use crate::explore::rules::Rule;
use crate::explore::scripts::writer::Writer;
use crate::news::Shapes;
use crate::verdict::duration;

/// After the budget, the jobs that run get this time to end.
pub(super) const GRACE: Duration = Duration::from_secs(30);
/// A failure is suspected after this time, or after the limit of its rule if that is less.
const SUSPICIOUS_TIME: Duration = Duration::from_secs(10);

/// What the first machines have shown without a fault.
pub(crate) struct Baseline<'a> {
    /// For an upgrade, it starts at the old release.
    pub writer: Writer<'a>,
    pub topology: Topology,
    pub usual_lines: Shapes,
    /// The lines of each `--read` on new machines.
    pub first_lengths: Vec<usize>,
    /// The paths of the user's code.
    pub files: Vec<String>,
    /// Set if its writes were damaged. It stands unless an experiment makes a finding of that.
    pub damage: Option<Failure>,
}

impl<'a> Baseline<'a> {
    pub fn new(writer: Writer<'a>) -> Self {
        Self {
            writer,
            topology: Topology::default(),
            usual_lines: Shapes::new(),
            first_lengths: Vec::new(),
            files: Vec::new(),
            damage: None,
        }
    }
}

pub(crate) struct Search<'a> {
    /// For an upgrade, it is at the new release.
    pub(super) stack: &'a Stack,
    pub writer: Writer<'a>,
    pub register: Register<'a>,
    pub(super) topology: Topology,
    usual_lines: Shapes,
    files: Vec<String>,
    /// The end of the budget.
    pub(super) deadline: Instant,
    /// The number of this part, from 1, and the number of parts.
    pub(super) part: (usize, usize),
    /// The faults that belong to other parts. Those that appear later stay with the part that discovers them.
    pub(super) foreign: HashSet<String>,
    pub(super) copies: Vec<CopyState>,
    /// Whether the workstation has no idle time. A copy may then wait only because it is slow, and a further one would
    /// slow all others down.
    pub is_saturated: bool,
    pub(super) inquiries: Vec<Inquiry>,
    /// The experiments that have had no result once.
    pub(super) repeated: HashSet<String>,
    /// The reproducers of earlier runs that have got a copy.
    pub(super) replayed: HashSet<String>,
    pub(super) failed_replays: Vec<String>,
    /// Each rule and service whose worst result is known.
    pub(super) settled: HashSet<(&'static str, String)>,
    pub(super) first_lengths: Vec<usize>,
    /// A `read` that may return only a page, by its position and lines, and whether a copy has tested that.
    pub(super) pages: BTreeMap<(usize, usize), bool>,
    /// The longest time after which a missing write has appeared.
    pub(super) slowest_repair: Duration,
}

impl<'a> Search<'a> {
    /// `copies` has the condition of each copy that may take part.
    pub fn new(
        stack: &'a Stack,
        (baseline, results): (Baseline<'a>, Exploration),
        copies: &[Condition],
        (started, part): (Instant, Option<(usize, usize)>),
    ) -> Self {
        let copies = copies
            .iter()
            .map(|condition| CopyState::new(*condition, started));
        let mut search = Self {
            register: Register::new(stack, results),
            writer: baseline.writer,
            topology: baseline.topology,
            usual_lines: baseline.usual_lines,
            deadline: started + stack.settings.budget(),
            part: part.unwrap_or((1, 1)),
            foreign: HashSet::new(),
            copies: copies.collect(),
            is_saturated: false,
            inquiries: Vec::new(),
            repeated: HashSet::new(),
            replayed: HashSet::new(),
            failed_replays: Vec::new(),
            files: baseline.files,
            settled: HashSet::new(),
            first_lengths: baseline.first_lengths,
            pages: BTreeMap::new(),
            slowest_repair: Duration::ZERO,
            stack,
        };
        search.update_map();
        search.update_upgrade();
        let (number, parts) = search.part;
        let names = search.list_faults().into_iter().map(|fault| fault.name());
        let is_foreign = |name: &String| hash(name) as usize % parts != number - 1;
        search.foreign = names.filter(is_foreign).collect();
        search
    }

    pub(super) fn results(&self) -> &Exploration {
        &self.register.results
    }

    pub(super) fn list_running(&self) -> impl Iterator<Item = &Experiment> {
        self.copies.iter().filter_map(CopyState::find_experiment)
    }

    pub(super) fn update_map(&mut self) {
        let topology = &self.topology;
        let results = &mut self.register.results;
        results.map = topology.map(self.stack);
        results.not_covered.finished_jobs = topology.finished_jobs.iter().cloned().collect();
        let not_measured = topology.not_measured.difference(&topology.finished_jobs);
        results.not_covered.not_measured = not_measured.cloned().collect();
        self.writer.replicas = results.map.to_replicas();
        self.writer.stores = self.list_stores();
    }

    /// A service that uses others counts only with a named volume, because a directory of the host often has its code.
    fn list_stores(&self) -> Vec<String> {
        let has_volume = |member: &String| {
            let service = self.stack.outline.service_of(member);
            service.is_some_and(|service| service.has_plain_volume)
        };
        let survey = self.survey();
        let stores = survey.list_own().filter(|service| {
            let is_volume_shared = service.has_clients && service.members.iter().any(has_volume);
            service.servers.is_empty() || is_volume_shared || !service.peers.is_empty()
        });
        stores.flat_map(|service| service.members.clone()).collect()
    }

    pub(super) fn describer(&self) -> Describer<'_> {
        Describer {
            stack: self.stack,
            survey: self.survey(),
            usual_lines: &self.usual_lines,
            results: self.results(),
            files: &self.files,
        }
    }

    /// The time after which a failure of `rule` is unusual enough to begin its confirmation. That decides nothing, and
    /// only saves time if the failure lasts.
    pub(super) fn time_for_suspicion(&self, rule: &Rule) -> Duration {
        let trials = self.results().experiments.iter();
        let ended = trials.filter(|trial| trial.broken.is_empty() || trial.delay.is_some());
        let times = ended.flat_map(|trial| {
            let is_own = trial.broken.iter().any(|word| word == rule.word);
            let delay = trial.delay.filter(|_| is_own);
            [trial.recovery, trial.find_failover(), delay]
        });
        let slowest = if rule.is_about_work() {
            self.slowest_repair
        } else {
            duration(times.flatten().fold(0.0, f64::max))
        };
        self.stack.settings.limit(rule).min(SUSPICIOUS_TIME) + 2 * slowest
    }

    /// Whether `--fail-fast` has its finding.
    pub(super) fn has_enough(&self) -> bool {
        self.stack.settings.fail_fast && !self.results().findings.is_empty()
    }

    /// Whether only the reproducer of that finding is still wanted. A delay must not end the search for damage.
    pub(super) fn is_ending(&self) -> bool {
        let is_damage = |finding: &Finding| finding.severity() == Severity::Damage;
        let mut suspicions = self.inquiries.iter().map(|own| &own.suspicion.finding);
        self.has_enough()
            && (self.results().findings.iter().any(is_damage) || !suspicions.any(is_damage))
    }
}

impl Trial {
    /// The time in which other replicas have taken over.
    pub(super) fn find_failover(&self) -> Option<f64> {
        self.outage
            .filter(|_| self.noticed && self.survived == Some(true))
    }
}
