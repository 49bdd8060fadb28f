//! Defines a scenario: a fault with its possible targets, its steps, and its worth for the search.

use std::time::Duration;

use super::experiment::Experiment;
use super::request::Request;
use super::script::Script;
use super::steps::Steps;
use super::survey::Survey;
use super::target::{Cast, Target};
use crate::timeline::work::MessageFault;

/// The variation of the scenarios for the leader of a replicated store.
pub(crate) const FAILOVER: &str = "failover";

/// A kind of bug. The schedule wants each one tried on each service, and two findings with different
/// hazards need other evidence to be merged.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) enum Hazard {
    /// A bug of the target.
    Own(&'static str),
    /// A bug of its clients, so it is unlikely if the target has none.
    OfClients(&'static str),
}

impl Hazard {
    pub fn name(self) -> &'static str {
        let (Self::Own(name) | Self::OfClients(name)) = self;
        name
    }
}

/// The ways in which every scenario can be varied.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) enum Form {
    Plain,
    /// No check runs during the fault.
    Idle,
    /// The fault hits while the check runs without a pause.
    Busy,
    Long,
    /// Twice as long. Single replicas do not get it.
    Longer,
}

impl Form {
    pub(super) fn word(self) -> Option<&'static str> {
        match self {
            Self::Plain => None,
            Self::Idle => Some("idle"),
            Self::Busy => Some("busy"),
            Self::Long => Some("long"),
            Self::Longer => Some("longer"),
        }
    }
}

/// The effect of a scenario on its targets. It decides which rules apply, and which findings can have one cause.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Effect {
    SwitchesOff,
    /// The target neither answers nor reaches its servers.
    Silences,
    /// The target loses its peers, and keeps its clients.
    Splits,
    /// The target moves to another release.
    Upgrades,
    /// Both targets are out at once.
    TakesBoth,
    /// The target is replaced within one step.
    Replaces,
    /// The client starts while the server of the link is off.
    Reorders,
    CutsLink,
    /// A delay adds up over the round trips of a check.
    SlowsLink,
    /// Work piles up, or has no room. Requests may be slow meanwhile.
    Overloads,
    /// One fault at each message of the link.
    AtMessages(MessageFault),
    /// There is no fault, only work.
    Nothing,
}

/// How a scenario uses `--write`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Writers {
    /// Before, during and after the fault.
    Throughout,
    /// Very often: the fault meets as many writes as the cluster can work off in this time. It may do that before it
    /// must recover.
    Burst(Duration),
    /// Only after the recovery, because the fault must meet an idle member.
    Afterwards,
    /// Its own steps write, and apply the rules.
    Own,
}

/// The measured time on which the length of a fault depends.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Timing {
    Fixed,
    AfterStart,
    AfterFailover,
    DuringFailover,
}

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
