//! Defines a rule: the steps that measure it, and a pure function of their timeline.

use std::time::Duration;

use crate::explore::model::{Experiment, Phase, Script, Severity, Steps, Trace};
use crate::timeline::work::{Problem, Sweep};

pub(crate) struct Rule {
    pub word: &'static str,
    /// Its key in `rules`.
    pub key: &'static str,
    /// The word of the rule that one bug commonly breaks in its place, or its own.
    pub family: &'static str,
    /// The words for a breach that lasts, such as "does not recover". `{}` stands for the damaged writes.
    pub damage: Option<&'static str>,
    /// The words for a breach that ends by itself. `{}` stands for the time.
    pub delay: Option<&'static str>,
    /// Without one, its key takes only `true` and `false`.
    pub default_limit: Option<Duration>,
    /// The rule whose limit counts if the file sets only that.
    pub inherits_limit_of: Option<&'static Self>,
    /// A reproducer ends with the steps of this phase.
    pub phase: Phase,
    /// The worst that a breach can be.
    pub worst: Severity,
    /// Whether it is a promise of one service, so that all breaches by its loss are one finding.
    pub is_about_service: bool,
    /// Whether its steps run even if it is off, because the next fault needs a healthy cluster.
    pub is_always_measured: bool,
    pub applies: fn(&Case<'_>) -> bool,
    /// Adds its steps to those of the scenario. In a reproducer, they must fail if it is broken.
    pub add_steps: fn(&Case<'_>, &mut Script),
    pub judge: fn(&Case<'_>, &Trace) -> Option<Breach>,
}

impl Rule {
    /// The usual values.
    pub(crate) const BASE: Self = Self {
        word: "",
        key: "",
        family: "",
        damage: None,
        delay: None,
        default_limit: None,
        inherits_limit_of: None,
        phase: Phase::Recovery,
        worst: Severity::Damage,
        is_about_service: false,
        is_always_measured: false,
        applies: |_| true,
        add_steps: |_, _| {},
        judge: |_, _| None,
    };

    pub(crate) fn is_about_work(&self) -> bool {
        self.phase == Phase::Audit
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Purpose {
    /// The steps measure, and go on after a broken rule if they can.
    Search,
    /// The steps fail if the rule is broken this badly.
    Reproduce(Severity),
}

impl Purpose {
    /// See [`Case::window`].
    pub(crate) fn window(self, limit: Duration, patience: Duration) -> Duration {
        match self {
            Self::Search => Duration::from_secs((limit + patience).as_secs() / 2),
            Self::Reproduce(Severity::Damage) => patience,
            Self::Reproduce(Severity::Delay) => limit,
        }
        .max(limit)
    }
}

/// One experiment, as one rule sees it.
pub(crate) struct Case<'a> {
    pub experiment: &'a Experiment,
    pub purpose: Purpose,
    /// A longer failure breaks the rule.
    pub limit: Duration,
    /// A longer failure is damage.
    pub patience: Duration,
    pub steps: Steps<'a>,
    /// The services with ports, which stand in for a missing check.
    pub members_with_ports: Option<String>,
    /// The messages that one run of `write` sends.
    pub write_messages: u64,
    /// A check that takes longer hangs.
    pub hang_limit: Duration,
}

impl Case<'_> {
    pub(crate) fn is_search(&self) -> bool {
        self.purpose == Purpose::Search
    }

    /// How long a step waits for a failure to end. The search leaves the second half of the patience to
    /// the confirmation.
    pub(crate) fn window(&self) -> Duration {
        self.purpose.window(self.limit, self.patience)
    }

    pub(crate) fn has_check(&self) -> bool {
        self.steps.check.is_some()
    }

    /// The passes in a row that a probe demands. A reproducer asks twice as often, so that it does not
    /// pass by luck.
    pub fn runs(&self, usual: u32) -> u32 {
        let count = self.steps.count_runs(usual);
        if self.is_search() { count } else { 2 * count }
    }

    /// A failure that has outlasted the [window](Self::window).
    pub(crate) fn unfinished(&self, message: String) -> Breach {
        let severity = match self.purpose {
            Purpose::Search => Severity::Damage,
            Purpose::Reproduce(severity) => severity,
        };
        Breach {
            severity,
            is_lower_bound: true,
            ..Breach::delay(message, self.window())
        }
    }
}

#[derive(Clone, Debug)]
pub(crate) struct Breach {
    pub severity: Severity,
    /// A sentence that says what was measured.
    pub message: String,
    /// For its trial, if the words of its rule would say less.
    pub words: Option<String>,
    /// The same for its finding too.
    pub symptom: Option<&'static str>,
    pub lasted: Duration,
    /// Whether the measurement has ended before the failure.
    pub is_lower_bound: bool,
    /// The members that broke.
    pub members: Vec<String>,
    /// The last output of the check.
    pub error: Option<String>,
    /// Its pieces are the damaged work.
    pub problem: Option<Problem>,
    /// Set if a fault at one message has caused it.
    pub sweep: Option<Sweep>,
}

impl Breach {
    /// A failure that has ended by itself.
    pub fn delay(message: String, lasted: Duration) -> Self {
        Self {
            severity: Severity::Delay,
            message,
            words: None,
            symptom: None,
            lasted,
            is_lower_bound: false,
            members: Vec::new(),
            error: None,
            problem: None,
            sweep: None,
        }
    }

    /// A failure that has not ended.
    pub fn damage(message: String) -> Self {
        Self {
            severity: Severity::Damage,
            ..Self::delay(message, Duration::ZERO)
        }
    }
}

#[derive(Clone)]
pub(crate) struct Symptom {
    pub rule: &'static Rule,
    pub breach: Breach,
}

/// Names `experiment`, or the fault and the message at which its `sweep` has failed.
pub(crate) fn describe_event(experiment: &Experiment, sweep: Option<&Sweep>) -> String {
    let culprit = sweep.and_then(|sweep| Some(sweep.describe(sweep.culprit?)));
    culprit.unwrap_or_else(|| experiment.describe())
}
