//! A scenario, and an experiment: one form of a scenario on its targets, or a stage of an upgrade.

use std::collections::BTreeSet;
use std::rc::Rc;
use std::time::Duration;

use super::properties::{Effect, FAILOVER, Form, Hazard, Timing, Writers};
use super::request::Request;
use super::script::Script;
use super::stage::{Stage, Traffic};
use super::steps::Steps;
use super::survey::Survey;
use super::target::{Cast, Extent, Target};
use super::trace::Trace;
use crate::timeline::work::MessageFault;

/// More than the 30 seconds after which many clients give up.
const LONG: Duration = Duration::from_secs(35);
/// A group or a series of faults is split into so many parts, to find the one that matters.
const PARTS: usize = 3;

pub(crate) struct Scenario {
    /// The `fault` of the results, and its column in the table.
    pub fault: &'static str,
    /// Explains that column in a few words. Only the first scenario with this `fault` needs it.
    pub title: &'static str,
    /// The `variation` of its plain form. It tells scenarios with the same `fault` apart.
    pub variation: &'static str,
    /// Follows the fault and the target in the name of an experiment. `{other}` stands for its second target.
    pub suffix: &'static str,
    /// A noun phrase with `{target}` and `{other}`. In a long form, `{long}` becomes "long ".
    pub event: &'static str,
    /// Replaces it in a long form.
    pub long_event: Option<&'static str>,
    pub casts: fn(&Survey) -> Vec<Cast>,
    /// A long form on many services at once, which takes no more time than on one.
    pub group: fn(&Survey) -> Option<(Cast, Form)>,
    pub steps: fn(&Experiment, Steps<'_>) -> Script,
    pub effect: Effect,
    /// The least time between the faults and the repairs of the plain form.
    pub length: Duration,
    /// Adapts that time to the cluster.
    pub timing: Timing,
    /// The least time for which the cluster is watched afterwards.
    pub aftermath: Duration,
    /// The time that it takes besides, on a cluster that starts at once.
    pub cost: Duration,
    pub hazards: &'static [Hazard],
    /// The worth of trying one of its hazards on a service for the first time.
    pub worth: f64,
    /// Reduces that worth for targets that the work is unlikely to depend on.
    pub chance: fn(Request<'_>, &Cast) -> f64,
    /// Forms that have bugs of their own.
    pub forms: &'static [Form],
    /// Forms that seldom show more. They fill the rest of the budget.
    pub spare_forms: &'static [Form],
    /// The experiments that it includes. If one of them shows a bug too, that one is the finding.
    pub milder: fn(&Cast) -> Vec<Experiment>,
    /// Whether it shows its bugs only if it hits a request at the right moment.
    pub needs_luck: bool,
    /// Whether its fault meets the work at a certain stage in every run.
    pub is_exact: bool,
    /// Whether it loses data that an orderly stop would have saved. On a store, it then needs machines on which that has had no fault.
    pub needs_unsaved_data: bool,
    /// Whether clients can fail under it for another reason than under its milder forms, with the same
    /// symptom. Their findings then keep separate reproducers.
    pub is_distinct: bool,
    /// Whether its steps fill volumes, which needs machines that have them in memory.
    pub fills_volumes: bool,
    /// Whether its steps replace machines, which then lack what the commands of the setup have written.
    pub replaces_machines: bool,
    pub writers: Writers,
}

impl Scenario {
    /// The usual values.
    pub(crate) const BASE: Self = Self {
        fault: "",
        title: "",
        variation: "brief",
        suffix: "",
        event: "",
        long_event: None,
        casts: Survey::members,
        group: |_| None,
        steps: |_, _| Script::default(),
        effect: Effect::SwitchesOff,
        length: Duration::from_secs(2),
        timing: Timing::Fixed,
        aftermath: Duration::ZERO,
        cost: Duration::from_secs(5),
        hazards: &[],
        worth: 1.0,
        chance: |_, _| 1.0,
        forms: &[],
        spare_forms: &[],
        milder: |_| Vec::new(),
        needs_luck: false,
        is_exact: false,
        needs_unsaved_data: false,
        is_distinct: false,
        fills_volumes: false,
        replaces_machines: false,
        writers: Writers::Throughout,
    };

    pub(crate) fn is_of_link(&self) -> bool {
        matches!(
            self.effect,
            Effect::Reorders | Effect::CutsLink | Effect::SlowsLink | Effect::AtMessages(_)
        )
    }

    pub(crate) fn is_sweep(&self) -> bool {
        matches!(self.effect, Effect::AtMessages(_))
    }

    /// Whether its faults are wrong answers, or the like.
    pub(crate) fn needs_http(&self) -> bool {
        matches!(self.effect, Effect::AtMessages(fault) if fault.needs_http())
    }

    pub(crate) fn has_fault(&self) -> bool {
        self.effect != Effect::Nothing
    }

    /// Whether it runs only with `--write`.
    pub(crate) fn needs_work(&self) -> bool {
        self.writers != Writers::Throughout
    }

    /// Its plain form on one target.
    pub fn on(&'static self, target: &Target) -> Experiment {
        Experiment::new(self, Form::Plain, Cast::one(target))
    }
}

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
