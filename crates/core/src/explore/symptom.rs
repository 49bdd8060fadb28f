//! Names the rules behind the failed steps of an experiment, and sums up its measurements.

use std::time::Duration;

use banquet_sdk::Status;
use banquet_sdk::monitor::Ending;
use banquet_sdk::wording::time;

use super::experiment::{Experiment, Fault, Rule, Variation};
use super::observation::Observation;
use super::results::Trial;
use super::script::Role;
use super::settings::Settings;
use crate::event::Cause;
use crate::timeline::members::Change;
use crate::timeline::{Observed, Repetitions};

/// So many restarts after the end of the fault are a loop.
const CRASH_LOOP: u64 = 3;

pub(super) struct Symptom {
    pub rule: Rule,
    /// The members that broke.
    pub members: Vec<String>,
    pub message: String,
    /// The last output of the check, or the message of the failed step.
    pub detail: Option<String>,
}

/// Why the run says nothing about the fault.
pub(super) fn find_doubt(experiment: &Experiment, seen: &Observation) -> Option<String> {
    let is_too_long = experiment
        .rounds()
        .any(|it| it.variation == Variation::Longer)
        && matches!(seen.last_role(), Role::Recovery | Role::Return)
        && seen.failure().is_some()
        && seen.has_restarts();
    find_disturbance(seen).or_else(|| {
        is_too_long
            .then(|| "after so long an outage, a restart policy pauses for up to a minute".into())
    })
}

/// A problem beside the fault, which new machines may not have.
pub(super) fn find_disturbance(seen: &Observation) -> Option<String> {
    let failure = seen.failure()?;
    if matches!(seen.last_role(), Role::Setup | Role::Prepare | Role::Health) {
        return Some(format!(
            "the cluster did not work before the fault: {}",
            failure.message
        ));
    }
    (!matches!(failure.cause, Cause::Verify | Cause::Converge)).then(|| failure.message.clone())
}

pub(super) fn find_symptoms(
    experiment: &Experiment,
    seen: &Observation,
    settings: &Settings,
) -> Vec<Symptom> {
    if find_doubt(experiment, seen).is_some() {
        return Vec::new();
    }
    let event = experiment.describe();
    let forced =
        forced_stop(seen).filter(|_| matches!(experiment.fault, Fault::Stop | Fault::NewAddress));
    let during = seen
        .repetitions(Role::Watch)
        .filter(|it| !it.passed)
        .map(|it| during_fault(it, &event, settings));
    // A reproducer ends with the step of its rule.
    let is_explained = match seen.last_role() {
        Role::Fault => forced.is_some(),
        Role::Watch => during.is_some(),
        _ => false,
    };
    let after = after_fault(seen, &event, settings).filter(|_| !is_explained);
    [after, during, forced]
        .into_iter()
        .flatten()
        .filter(|it| settings.is_on(it.rule))
        .collect()
}

/// Whether a rule broke by so few failures that a flaky check could explain them.
pub(super) fn has_rare_failures(seen: &Observation) -> bool {
    let mut probes = [Role::Watch, Role::Recovery]
        .into_iter()
        .filter_map(|it| seen.repetitions(it));
    probes.any(|it| !it.passed && !it.has_hung && it.failures * 5 < it.runs)
}

/// Whether the check was much slower than `usual` before the fault, as on an overloaded workstation.
pub(super) fn was_slow_before(seen: &Observation, usual: Duration) -> bool {
    seen.repetitions(Role::Health)
        .is_some_and(|it| Duration::from_micros(it.slowest) > 3 * usual + Duration::from_secs(1))
}

fn forced_stop(seen: &Observation) -> Option<Symptom> {
    let (mut members, mut how) = (Vec::new(), None);
    for entry in &seen.entries {
        if let Observed::Shutdown {
            member,
            request,
            took,
            forced_by: Some(force),
            ..
        } = &entry.observed
        {
            members.extend(seen.suite(member).map(String::from));
            how = Some(format!(
                "still ran {} after {request}, and needed {force}",
                time(Duration::from_micros(*took))
            ));
        }
    }
    members.sort();
    Some(Symptom {
        rule: Rule::Stops,
        message: format!("{} {}.", members.join(" and "), how?),
        members,
        detail: None,
    })
}

fn during_fault(measured: &Repetitions, event: &str, settings: &Settings) -> Symptom {
    let (rule, message) = if measured.has_hung && settings.is_on(Rule::Answers) {
        let extra = time(settings.limit(Rule::Answers));
        (
            Rule::Answers,
            format!("During {event}, the check hangs for more than {extra}."),
        )
    } else {
        let limit = time(settings.limit(Rule::FailsOver));
        (
            Rule::FailsOver,
            format!("{limit} into {event}, the check still fails, although other replicas run."),
        )
    };
    Symptom {
        rule,
        message,
        members: Vec::new(),
        detail: describe_error(measured),
    }
}

fn after_fault(seen: &Observation, event: &str, settings: &Settings) -> Option<Symptom> {
    let (failure, crashed) = (seen.failure()?, list_crashed(seen));
    let measured = seen.repetitions(Role::Recovery).filter(|it| !it.passed);
    let (limit, unready) = (
        time(settings.limit(Rule::Recovers)),
        seen.failed_members.join(" and "),
    );
    let (rule, effect, members) = match (crashed.first(), measured) {
        (Some((member, how)), _) if measured.is_none() || settings.is_on(Rule::Returns) => (
            Rule::Returns,
            format!("{member} {how}"),
            crashed.iter().map(|it| it.0.clone()).collect(),
        ),
        (_, Some(it)) if it.relapses > 1 => (
            Rule::Recovers,
            format!("some checks still fail {limit} later"),
            Vec::new(),
        ),
        (_, Some(_)) => (
            Rule::Recovers,
            format!("the check still fails {limit} later"),
            Vec::new(),
        ),
        _ if failure.cause == Cause::Converge => {
            (Rule::Returns, "a converge fails".into(), Vec::new())
        }
        _ if unready.is_empty() => (
            Rule::Returns,
            "a member does not come back".into(),
            Vec::new(),
        ),
        _ if seen.last_role() == Role::Recovery => (
            Rule::Recovers,
            format!("a port of {unready} stays closed"),
            seen.failed_members.clone(),
        ),
        _ => (
            Rule::Returns,
            format!("{unready} did not become ready again"),
            seen.failed_members.clone(),
        ),
    };
    let detail = measured.map_or_else(
        || {
            failure
                .message
                .lines()
                .next()
                .map(|it| format!("kitchen | {it}"))
        },
        describe_error,
    );
    Some(Symptom {
        rule,
        members,
        message: format!("After {event}, {effect}."),
        detail,
    })
}

fn describe_error(measured: &Repetitions) -> Option<String> {
    measured
        .last_error
        .as_ref()
        .filter(|_| !measured.has_hung)
        .map(|it| format!("check | {it}"))
}

/// The members that have ended by themselves and are not back, each with the rest of a sentence.
pub(super) fn list_crashed(seen: &Observation) -> Vec<(String, String)> {
    let crashed = seen.last_states().into_iter().filter_map(|(suite, last)| {
        let own = || seen.changes().filter(|it| it.0 == suite);
        let after =
            own().filter(|it| matches!(seen.role_of(it.1), Some(Role::Recovery | Role::Return)));
        let least = after.map(|it| it.2.restarts).min().unwrap_or(last.restarts);
        if last.restarts >= least + CRASH_LOOP {
            return Some((suite.into(), "crashes in a loop".into()));
        }
        let ending = own()
            .map(|it| it.2.change)
            .filter(|it| matches!(it, Change::Ended(_)))
            .last()?;
        // Exit code 0 is the normal end of a job, or of a member that a step has stopped.
        let is_normal = ending == Change::Ended(Some(Ending::Exit(0)))
            && (seen.last_repetitions().is_some()
                || !own().any(|it| it.2.status == Status::Running)
                || own().any(|it| it.2.change == ending && it.2.is_planned));
        (last.status == Status::Stopped && ending.is_crash() && !is_normal)
            .then(|| (suite.into(), format!("{ending} and stays down")))
    });
    crashed.collect()
}

pub(super) fn summarize(
    experiment: &Experiment,
    seen: &Observation,
    symptoms: &[Symptom],
) -> Trial {
    let (during, after) = (
        seen.repetitions(Role::Watch),
        seen.repetitions(Role::Recovery),
    );
    let seconds = |micros: u64| (micros as f64 / 1e5).round() / 10.0;
    let recovery = after
        .filter(|it| it.passed)
        .and_then(|it| Some(it.recovered_at? - it.began));
    let outage = during
        .zip(after)
        .zip(recovery)
        .map(|((during, after), recovery)| {
            let end = during.passing_since.unwrap_or(after.began);
            during.first_failure.map_or(0, |it| end - it)
                + after
                    .first_failure
                    .map_or(0, |it| after.began + recovery - it)
        });
    Trial {
        name: experiment.name(),
        subject: Some(seen.subject.clone()),
        target: experiment.row(),
        fault: experiment.fault,
        variation: experiment.variation,
        broken: symptoms.iter().map(|it| it.rule).collect(),
        undecided: find_doubt(experiment, seen),
        outage: outage.map(seconds),
        recovery: recovery.map(seconds),
        noticed: during.iter().chain(&after).any(|it| it.failures > 0),
        restarted: seen.has_restarts(),
        survived: during.map(|it| it.passing_since.is_some()),
        seconds: seconds(seen.took.as_micros() as u64),
    }
}
