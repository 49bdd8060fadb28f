//! An experiment: one form of a scenario on its targets, or a stage of an upgrade.

use std::collections::BTreeSet;
use std::rc::Rc;
use std::time::Duration;

use super::scenario::{Effect, FAILOVER, Form, Scenario};
use super::stage::{Stage, Traffic};
use super::target::{Cast, Extent, Target};
use super::trace::Trace;
use crate::timeline::work::MessageFault;

/// More than the 30 seconds after which many clients give up.
const LONG: Duration = Duration::from_secs(35);
/// A group or a series of faults is split into so many parts, to find the one that matters.
const PARTS: usize = 3;

static STAGE: Scenario = Scenario {
    effect: Effect::Upgrades,
    length: Duration::ZERO,
    ..Scenario::BASE
};

#[derive(Clone)]
pub(crate) struct Experiment {
    pub scenario: &'static Scenario,
    pub form: Form,
    pub cast: Cast,
    pub stage: Option<Rc<Stage>>,
    /// The position of the message with which its sweep begins.
    pub first_message: Option<usize>,
    /// Whether it is the `group` of its scenario, which can have a single service.
    pub is_for_all: bool,
    /// The fault lasts at least this long, because of a measured start or a request that hung.
    pub least_length: Duration,
    /// Whether the check runs during the fault.
    pub has_requests: bool,
    /// The check must pass for at least this time afterwards.
    pub least_aftermath: Duration,
    /// The rules that it does not judge, because their result for its services is known.
    pub skipped_rules: Vec<&'static str>,
}

impl Experiment {
    pub fn new(scenario: &'static Scenario, form: Form, cast: Cast) -> Self {
        Self {
            scenario,
            form,
            cast,
            stage: None,
            first_message: None,
            is_for_all: false,
            least_length: Duration::ZERO,
            has_requests: form != Form::Idle,
            least_aftermath: scenario.aftermath,
            skipped_rules: Vec::new(),
        }
    }

    pub fn from_stage(stage: Stage) -> Self {
        let cast = Cast::one(&Target::new(&stage.target, stage.members.clone()));
        let form = match stage.traffic {
            Traffic::Idle => Form::Idle,
            _ => Form::Plain,
        };
        Self {
            stage: Some(stage.into()),
            ..Self::new(&STAGE, form, cast)
        }
    }

    pub fn fault(&self) -> &'static str {
        let stage = self.stage.as_ref();
        stage.map_or(self.scenario.fault, |stage| stage.fault)
    }

    pub(crate) fn with_form(&self, form: Form) -> Self {
        Self::new(self.scenario, form, self.cast.clone())
    }

    pub(crate) fn with_cast(&self, cast: Cast) -> Self {
        Self {
            cast,
            ..self.clone()
        }
    }

    /// It identifies the experiment, also between runs and releases.
    pub fn name(&self) -> String {
        let suffix = self
            .scenario
            .suffix
            .replace("{other}", &self.cast.other.name);
        let form = self.form.word().map(|word| format!(", {word}"));
        let fault = self.fault();
        format!("{fault} {}{suffix}{}", self.row(), form.unwrap_or_default())
    }

    /// The same for all replicas of a service.
    pub fn kind(&self) -> String {
        let services: Vec<&str> = self.cast.services().map(String::as_str).collect();
        let (fault, variation) = (self.fault(), self.variation());
        let is_varied = self.scenario.variation == FAILOVER && self.form != Form::Plain;
        let prefix = if is_varied { FAILOVER } else { "" };
        format!("{fault} {prefix}{variation} {}", services.join(" "))
    }

    pub fn variation(&self) -> &'static str {
        self.form.word().unwrap_or(self.scenario.variation)
    }

    /// Its row in the table.
    pub fn row(&self) -> String {
        let Cast { target, other } = &self.cast;
        if self.scenario.is_of_link() {
            format!("{} > {}", target.name, other.name)
        } else {
            target.name.clone()
        }
    }

    /// A noun phrase, such as "a pause of db".
    pub fn describe(&self) -> String {
        if let Some(stage) = &self.stage {
            return stage.event.clone();
        }
        let long = if self.is_long() { "long " } else { "" };
        let (scenario, Cast { target, other }) = (self.scenario, &self.cast);
        let template = scenario.long_event.filter(|_| self.is_long());
        let mut event = template.unwrap_or(scenario.event).replace("{long}", long);
        event = event.replace("{target}", &target.to_string());
        event = event.replace("{other}", &other.to_string());
        if let Effect::AtMessages(fault) = scenario.effect
            && !fault.needs_http()
        {
            event = format!("{} {event}", fault.describe(&target.name, &other.name));
        }
        match self.form {
            Form::Idle => format!("{event}, without requests"),
            Form::Busy => format!("{event}, under traffic"),
            Form::Plain | Form::Long | Form::Longer => event,
        }
    }

    /// Whether it only replaces machines.
    pub(crate) fn is_replacement(&self) -> bool {
        self.scenario.effect == Effect::Replaces
    }

    pub(crate) fn is_long(&self) -> bool {
        matches!(self.form, Form::Long | Form::Longer)
    }

    pub(crate) fn needs_luck(&self) -> bool {
        self.scenario.needs_luck || self.form == Form::Busy
    }

    pub(crate) fn needs_unsaved_data(&self) -> bool {
        let target = &self.cast.target;
        self.scenario.needs_unsaved_data
            && self.form == Form::Plain
            && target.extent == Extent::Service
            && target.is_store
    }

    /// The least time for which the fault is in force.
    pub fn length(&self) -> Duration {
        let length = match self.form {
            Form::Long => LONG,
            Form::Longer => 2 * LONG,
            Form::Plain | Form::Idle | Form::Busy => self.scenario.length,
        };
        length.max(self.least_length)
    }

    /// Whether other replicas should do the work of its target meanwhile.
    pub(crate) fn takes_one_replica(&self) -> bool {
        self.cast.target.is_redundant
            && matches!(self.scenario.effect, Effect::SwitchesOff | Effect::Silences)
    }

    /// The targets that their clients lose.
    pub(crate) fn lost_targets(&self) -> Vec<&Target> {
        match self.scenario.effect {
            Effect::CutsLink | Effect::SlowsLink => vec![&self.cast.other],
            Effect::Reorders => vec![&self.cast.target],
            _ => self.cast.targets().collect(),
        }
    }

    pub(crate) fn lost_services(&self) -> BTreeSet<String> {
        let singles = self.lost_targets().into_iter().flat_map(Target::singles);
        singles.map(|target| target.service.clone()).collect()
    }

    /// The services whose processes it ends.
    pub fn restarted_services(&self) -> BTreeSet<String> {
        let Cast { target, other } = &self.cast;
        match self.scenario.effect {
            Effect::AtMessages(MessageFault::KillClient) => [target.service.clone()].into(),
            Effect::AtMessages(MessageFault::KillServer) => [other.service.clone()].into(),
            Effect::Overloads if self.scenario.fills_volumes => BTreeSet::new(),
            Effect::SwitchesOff
            | Effect::TakesBoth
            | Effect::Replaces
            | Effect::Reorders
            | Effect::Overloads => self.cast.services().cloned().collect(),
            _ => BTreeSet::new(),
        }
    }

    /// The experiments that are one step milder. The most promising one comes first.
    pub(crate) fn list_milder(&self) -> Vec<Self> {
        if self.cast.has_group() {
            return self.list_smaller_groups();
        }
        let mut milder = match self.form {
            Form::Plain => return (self.scenario.milder)(&self.cast),
            Form::Longer => vec![self.with_form(Form::Long)],
            Form::Idle | Form::Busy | Form::Long => vec![self.with_form(Form::Plain)],
        };
        let included = (self.scenario.milder)(&self.cast).into_iter();
        milder.extend(included.map(|experiment| experiment.with_form(self.form)));
        milder.retain(Self::is_offered);
        milder
    }

    /// The same experiment on each single service or link of its groups.
    pub(crate) fn list_parts(&self) -> Vec<Self> {
        let mut parts = Vec::new();
        for target in self.cast.target.singles() {
            let others = self.cast.other.singles().iter();
            let fitting = others.filter(|other| other.members.is_empty() || target.uses(other));
            parts.extend(fitting.map(|other| self.with_cast(Cast::two(target, other))));
        }
        parts
    }

    fn is_offered(&self) -> bool {
        let mut forms = self.scenario.forms.iter().chain(self.scenario.spare_forms);
        self.form == Form::Plain || forms.any(|form| *form == self.form)
    }

    fn list_smaller_groups(&self) -> Vec<Self> {
        let Cast { target, other } = &self.cast;
        if !other.parts.is_empty() {
            let servers = split(&other.parts).filter_map(|parts| join(parts.to_vec()));
            let casts = servers.filter_map(|servers| Cast::of_clients(target.singles(), &servers));
            return casts.map(|cast| self.with_cast(cast)).collect();
        }
        let mut milder = Vec::new();
        let mut groups: Vec<Vec<Target>> = split(&target.parts).map(<[Target]>::to_vec).collect();
        if self.form == Form::Plain {
            // Each service has had this fault by itself, so the bug needs several of them.
            for group in &mut groups {
                let mut rest = target.parts.clone();
                rest.retain(|part| group.iter().all(|left_out| left_out.name != part.name));
                *group = rest;
            }
        } else if !self.scenario.is_of_link() {
            milder.push(self.with_form(Form::Plain));
        }
        let smaller = groups.into_iter().filter_map(join);
        milder.extend(smaller.map(|group| self.with_cast(Cast::two(&group, other))));
        milder
    }
}

pub(crate) fn split<T>(all: &[T]) -> impl DoubleEndedIterator<Item = &[T]> {
    all.chunks(all.len().div_ceil(PARTS))
}

fn join(parts: Vec<Target>) -> Option<Target> {
    let names: Vec<&str> = parts.iter().map(|part| &*part.name).collect();
    Target::group(&names.join(", "), parts)
}

/// The faults of a reproducer, one after another.
#[derive(Clone)]
pub(crate) struct Rounds {
    pub experiments: Vec<Experiment>,
    /// Whether they differ only in their replica, and each may show the bug by itself.
    pub are_alternatives: bool,
}

impl Rounds {
    /// The position of the fault at which the run has ended.
    pub fn find_last(&self, trace: &Trace) -> usize {
        trace.last_round().min(self.experiments.len() - 1)
    }

    /// The faults that have led to the end of the run.
    pub fn list_needed(&self, trace: &Trace) -> &[Experiment] {
        let last = self.find_last(trace);
        let first = if self.are_alternatives { last } else { 0 };
        &self.experiments[first..=last]
    }

    pub fn once(experiment: &Experiment) -> Self {
        Self::series(vec![experiment.clone()])
    }

    pub(crate) fn series(experiments: Vec<Experiment>) -> Self {
        Self {
            experiments,
            are_alternatives: false,
        }
    }
}
