//! Applies the rules to the trace of an experiment, and sums up its measurements.

use std::collections::HashSet;
use std::time::Duration;

use super::upgrade::judge::{doubt_stage, judge_stage, measure_stage};
use crate::explore::model::{Cure, Experiment, Observation, Phase, Response, Stack, Trace, Trial};
use crate::explore::rules::{self, Purpose, Rule, STEADY, Symptom, list_crashed};
use crate::explore::scenarios::SOAK;
use crate::explore::scripts::writer::Writer;
use crate::timeline::work::ProblemKind;

/// Why the run says nothing about `experiment`.
pub(crate) fn find_doubt(experiment: &Experiment, trace: &Trace) -> Option<String> {
    match experiment.stage {
        Some(_) => doubt_stage(trace),
        None => trace.find_doubt(),
    }
}

/// The reason, if a failure is not that of the user's own services.
pub(crate) fn find_excuse(
    stack: &Stack,
    experiment: &Experiment,
    seen: &Observation,
) -> Option<String> {
    let trace = &seen.trace;
    trace.failure()?;
    if let Some((mock, how)) = find_crashed_mock(stack, trace) {
        return Some(format!("the outside service {mock} {how}"));
    }
    // A stock that is sold out or a quota that is used up looks the same, but no restart cures that.
    let problem = trace
        .work_problem()
        .filter(|own| own.kind == ProblemKind::Unavailable)?;
    let is_cured = seen
        .attempts
        .iter()
        .any(|attempt| attempt.response == Response::Works && attempt.cure != Cure::Nothing);
    let is_explained = is_cured || trace.find_leak().is_some() || !list_crashed(trace).is_empty();
    let count = trace.failed_work()?.acknowledged;
    (experiment.fault() == SOAK.fault && !is_explained).then(|| {
        format!(
            "after {count} writes, {}. If a stock or quota is used up, raise it",
            problem.summary
        )
    })
}

fn find_crashed_mock(stack: &Stack, trace: &Trace) -> Option<(String, String)> {
    let mut crashed = list_crashed(trace).into_iter();
    crashed.find(|(member, _)| stack.is_outside(member))
}

/// The worst come first.
pub(crate) fn find_symptoms(
    writer: &Writer<'_>,
    experiment: &Experiment,
    purpose: Purpose,
    trace: &Trace,
) -> Vec<Symptom> {
    if find_doubt(experiment, trace).is_some() || find_crashed_mock(writer.stack, trace).is_some() {
        return Vec::new();
    }
    if let Some(stage) = &experiment.stage {
        return Vec::from_iter(judge_stage(stage, trace, writer.stages().window));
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
    // A leak explains the failures that follow it.
    if trace.find_leak().is_some() {
        symptoms.retain(|symptom| symptom.rule.word == STEADY.word);
    }
    // A delay that is allowed must not hide a related one that is not.
    symptoms.sort_by_key(|Symptom { rule, breach }| {
        let fails = writer.stack.settings.fails_on(rule.word, breach.severity);
        std::cmp::Reverse((breach.severity, fails))
    });
    let mut families = HashSet::new();
    symptoms.retain(|symptom| families.insert(symptom.rule.family));
    symptoms
}

/// Whether a flaky check, an overloaded workstation or the delays of a stage could explain a symptom.
pub(crate) fn needs_control(experiment: &Experiment, trace: &Trace, usual_check: Duration) -> bool {
    if let Some(stage) = &experiment.stage {
        return !stage.controls.is_empty() && trace.failed_phase() == Some(Phase::Fault);
    }
    let probes = [Phase::Watch, Phase::Recovery].map(|phase| trace.repetitions(phase));
    let mut probes = probes.into_iter().flatten();
    let has_rare_failures = probes.any(|runs| runs.relapses > 1 && runs.failures * 5 < runs.runs);
    let was_slow_before = trace.repetitions(Phase::Health).is_some_and(|runs| {
        Duration::from_micros(runs.slowest) > 3 * usual_check + Duration::from_secs(1)
    });
    has_rare_failures || was_slow_before
}

/// The register adds the broken rules.
pub(crate) fn summarize(experiment: &Experiment, seen: &Observation) -> Trial {
    let trace = &seen.trace;
    let during = trace.repetitions(Phase::Watch);
    let after = trace.repetitions(Phase::Recovery);
    let has_fault = experiment.scenario.has_fault();
    let recovery = after.and_then(|runs| Some((runs, runs.recovered_at.filter(|_| runs.passed)?)));
    let outage = during.zip(recovery).map(|(during, (after, recovered_at))| {
        let end = during.passing_since.unwrap_or(after.began);
        let in_fault = during.first_failure.map_or(0, |first| end - first);
        in_fault + after.first_failure.map_or(0, |first| recovered_at - first)
    });
    let mut trial = Trial {
        name: experiment.name(),
        subject: Some(seen.subject.clone()),
        target: experiment.row(),
        fault: experiment.fault().into(),
        variation: experiment.variation().into(),
        services: experiment.cast.services().cloned().collect(),
        undecided: find_doubt(experiment, trace),
        outage: outage.map(to_seconds),
        recovery: recovery
            .filter(|_| has_fault)
            .map(|(runs, end)| to_seconds(end - runs.began)),
        noticed: during.iter().chain(&after).any(|runs| runs.failures > 0),
        restarted: trace.has_restarts(),
        survived: during.map(|runs| runs.passing_since.is_some()),
        points: trace.sweep().map(|sweep| sweep.reached),
        seconds: to_seconds(trace.took.as_micros() as u64),
        ..Trial::default()
    };
    if let Some(stage) = &experiment.stage {
        trial.outage = measure_stage(stage, trace, &mut trial).map(to_seconds);
    }
    trial
}

/// Rounds to a tenth.
pub(crate) fn to_seconds(micros: u64) -> f64 {
    (micros as f64 / 1e5).round() / 10.0
}
