//! Applies the rules to the trace of an experiment, and sums up its measurements.

use std::time::Duration;

use crate::explore::experiments::experiment::Experiment;
use crate::explore::experiments::script::Phase;
use crate::explore::experiments::writer::Writer;
use crate::explore::lab::trace::Trace;
use crate::explore::results::{Severity, Trial};
use crate::explore::rules::rule::{Breach, Purpose, Rule};
use crate::explore::{rules, symptoms};

#[derive(Clone)]
pub(in crate::explore) struct Symptom {
    pub rule: &'static Rule,
    pub breach: Breach,
}

impl Symptom {
    /// A few words, such as "does not recover".
    pub fn describe(&self) -> String {
        let Self { rule, breach } = self;
        match breach.severity {
            Severity::Damage => symptoms::describe_damage(rule.word, breach.damaged_writes),
            Severity::Delay => {
                symptoms::describe_delay(rule.word, breach.lasted, breach.is_lower_bound)
            }
        }
    }
}

/// The worst come first.
pub(in crate::explore) fn find_symptoms(
    writer: &Writer<'_>,
    experiment: &Experiment,
    purpose: Purpose,
    trace: &Trace,
) -> Vec<Symptom> {
    if trace.find_doubt().is_some() {
        return Vec::new();
    }
    let judge = |rule: &&'static Rule| {
        let case = writer.case(rule, experiment, purpose);
        if !writer.is_judged(rule, &case) {
            return None;
        }
        let breach = (rule.judge)(&case, trace)?;
        Some(Symptom { rule, breach })
    };
    let mut symptoms: Vec<Symptom> = rules::ALL.iter().filter_map(judge).collect();
    // A delay that is allowed must not hide a related one that is not.
    symptoms.sort_by_key(|Symptom { rule, breach }| {
        let fails = writer.stack.settings.fails_on(rule.word, breach.severity);
        std::cmp::Reverse((breach.severity, fails))
    });
    let mut families = Vec::new();
    symptoms.retain(|symptom| {
        let is_first = !families.contains(&symptom.rule.family);
        families.push(symptom.rule.family);
        is_first
    });
    symptoms
}

/// Whether a flaky check or an overloaded workstation could explain a symptom.
pub(in crate::explore) fn needs_control(trace: &Trace, usual_check: Duration) -> bool {
    let mut probes = [Phase::Watch, Phase::Recovery]
        .into_iter()
        .filter_map(|phase| trace.repetitions(phase));
    let has_rare_failures = probes.any(|runs| runs.relapses > 1 && runs.failures * 5 < runs.runs);
    let was_slow_before = trace.repetitions(Phase::Health).is_some_and(|runs| {
        Duration::from_micros(runs.slowest) > 3 * usual_check + Duration::from_secs(1)
    });
    has_rare_failures || was_slow_before
}

pub(in crate::explore) fn summarize(
    experiment: &Experiment,
    subject: &str,
    trace: &Trace,
    symptoms: &[Symptom],
) -> Trial {
    let during = trace.repetitions(Phase::Watch);
    let after = trace.repetitions(Phase::Recovery);
    let recovered_at = after
        .filter(|runs| runs.passed)
        .and_then(|runs| runs.recovered_at);
    let outage = during
        .zip(after)
        .zip(recovered_at)
        .map(|((during, after), recovered_at)| {
            let end = during.passing_since.unwrap_or(after.began);
            let in_fault = during.first_failure.map_or(0, |first| end - first);
            in_fault + after.first_failure.map_or(0, |first| recovered_at - first)
        });
    let seconds = |micros: u64| (micros as f64 / 1e5).round() / 10.0;
    let breaches = || symptoms.iter().map(|symptom| &symptom.breach);
    let has_damage = breaches().any(|breach| breach.severity == Severity::Damage);
    let longest = breaches().map(|breach| breach.lasted).max();
    Trial {
        omissions: Vec::new(),
        name: experiment.name(),
        subject: Some(subject.into()),
        target: experiment.row(),
        fault: experiment.scenario.fault.into(),
        variation: experiment.variation().into(),
        services: experiment.cast.services().cloned().collect(),
        broken: symptoms
            .iter()
            .map(|symptom| symptom.rule.word.into())
            .collect(),
        symptoms: symptoms
            .iter()
            .map(|symptom| (symptom.rule.word.into(), symptom.describe()))
            .collect(),
        delay: longest
            .filter(|_| !has_damage)
            .map(|time| seconds(time.as_micros() as u64)),
        undecided: trace.find_doubt(),
        outage: outage.map(seconds),
        recovery: after
            .zip(recovered_at)
            .map(|(runs, end)| seconds(end - runs.began)),
        noticed: during.iter().chain(&after).any(|runs| runs.failures > 0),
        restarted: trace.has_restarts(),
        survived: during.map(|runs| runs.passing_since.is_some()),
        points: trace.sweep().map(|sweep| sweep.reached),
        seconds: seconds(trace.took.as_micros() as u64),
    }
}
