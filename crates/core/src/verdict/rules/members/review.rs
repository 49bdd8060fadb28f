//! Turns the rulings on members and units into warnings, notes and failures.

use std::collections::BTreeMap;

use indexmap::IndexMap;

use super::ruling::{Finding, Ruling};
use super::units::judge_units;
use crate::event::{Cause, Failure};
use crate::matrix::{WarningCode, WeakPass};
use crate::timeline::Observed;
use crate::timeline::traffic::FaultClass;
use crate::verdict::rules::evidence::Evidence;
use crate::verdict::text::{TRACE, count_of};

const INTERFERENCE_HINT: &str =
    "Something outside of the test has done this, such as a cleanup job. Run the test again.";
/// At the end, a closed port or a unit gets this many microseconds to come back.
const RECOVERY_TIME: u64 = 3_000_000;
/// A service may need this many microseconds to start after a fault.
const STARTUP_TIME: u64 = 30_000_000;

#[derive(Default)]
pub(in crate::verdict) struct MemberReview {
    pub warnings: Vec<WeakPass>,
    pub notes: Vec<String>,
    pub interference: Option<Failure>,
}

pub(in crate::verdict) fn review_members(evidence: &Evidence) -> MemberReview {
    let incidents = evidence.members.incidents.iter();
    let mut findings: Vec<_> = incidents.map(|incident| incident.judge(evidence)).collect();
    findings.extend(judge_units(evidence));
    // A member that is stopped from the outside closes its ports first.
    findings.sort_by_key(|finding| finding.ruling != Ruling::Interference);
    let mut review = MemberReview::default();
    let mut warned: Vec<&Finding<'_>> = Vec::new();
    let mut notes = IndexMap::new();
    for finding in &findings {
        let is_accepted = finding.ruling.is_warning() && is_accepted(evidence, finding, &findings);
        tracing::debug!(target: TRACE, step = ?finding.step, ruling = ?finding.ruling, is_accepted, "{}", finding.text);
        let remark = match finding.ruling {
            Ruling::Named(remark) => Some(remark),
            _ if is_accepted && finding.ended.is_none() => {
                Some("and is still down, which the file accepts")
            }
            _ => None,
        };
        if let Some(remark) = remark {
            let note = notes.entry((finding.member, finding.unit, remark));
            note.or_insert_with(|| format!("{}, {remark}", finding.text));
        }
        if finding.ruling.is_warning()
            && !is_accepted
            && !warned.iter().any(|first| repeats(finding, first))
        {
            review.warnings.push(warn(evidence, finding));
            warned.push(finding);
        }
    }
    notes.retain(|(member, unit, _), _| {
        !warned
            .iter()
            .any(|finding| unit.is_some() && (finding.member, finding.unit) == (member, *unit))
    });
    review.notes.extend(notes.into_values());
    review.notes.extend(describe_allowed_exits(&findings));
    review.notes.extend(describe_lost_ports_of_checks(evidence));
    let interference = warned
        .iter()
        .find(|finding| finding.ruling == Ruling::Interference);
    review.interference = interference.map(|finding| blame_interference(&finding.text));
    review
}

/// Whether a warning about `first` says all about `finding`.
fn repeats(finding: &Finding<'_>, first: &Finding<'_>) -> bool {
    let is_same_outage = first.ended.is_none_or(|ended| finding.at <= ended);
    (finding.member, finding.unit) == (first.member, first.unit)
        && (finding.unit.is_some() || finding.text == first.text || is_same_outage)
}

fn is_accepted(evidence: &Evidence, finding: &Finding<'_>, findings: &[Finding<'_>]) -> bool {
    let accepts = |step| evidence.plan.accepts(WarningCode::MemberDown, step);
    let has_accepting_step = |moment| {
        evidence.entries.iter().any(|entry| {
            matches!(entry.observed, Observed::StepEnded { began } if began <= moment && moment <= entry.at) && accepts(&entry.step)
        })
    };
    // An outage can show itself again: as the exit after a closed port, or in the last probe of `ready`.
    let is_its_start = |first: &&Finding<'_>| {
        let is_continued = first
            .ended
            .map_or(finding.step.is_empty(), |ended| ended == finding.at);
        first.member == finding.member && first.ruling.is_warning() && is_continued
    };
    let mut starts = findings.iter().filter(is_its_start);
    evidence.plan.accepts(WarningCode::MemberDown, finding.step)
        || has_accepting_step(finding.at)
        || starts.any(|first| has_accepting_step(first.at))
}

fn warn(evidence: &Evidence, finding: &Finding<'_>) -> WeakPass {
    let Finding { member, text, .. } = finding;
    let message = match finding.ruling {
        Ruling::NotRecovered => format!("{text} under a fault, and is still down at the end"),
        Ruling::LeftFailed => format!("{text} during a step, and is still down at the end"),
        Ruling::Quit => format!("{text}, and nothing says that it is a job"),
        Ruling::Restart => format!("{text}, and no fault explains that"),
        _ if finding.unit.is_some() => format!("{text}, and no step explains that"),
        _ => format!("{text}, and no step was acting on it"),
    };
    let help = match (finding.ruling, finding.unit) {
        (Ruling::Interference, _) => INTERFERENCE_HINT.into(),
        (Ruling::Quit, _) => format!(
            "Let it keep running, and connect again after a fault. If it is a job, say so with the step `{{step: wait {}, exit_code: 0}}`.",
            evidence.plan.suite_of(member)
        ),
        (Ruling::Restart, _) => format!(
            "Its restart policy hides the crash. Look for the cause with `kitchen logs {member}`. If it may exit, give its suite `driver: {{allow_exit: true}}`."
        ),
        (_, Some(unit)) => format!(
            "Look for the cause with `--destroy=never`, `kitchen login {member}` and `journalctl -u {}`. If it is meant to end, accept this warning on that step or on the multisuite.",
            shell_words::quote(unit)
        ),
        (_, None) => format!(
            "Look for the cause with `--destroy=never` and `kitchen login {member}`. If it is meant to go down, accept this warning on the multisuite."
        ),
    };
    WeakPass::new(WarningCode::MemberDown, finding.step, message, help)
        .fails_if(finding.ruling != Ruling::Quit)
}

fn describe_allowed_exits(findings: &[Finding<'_>]) -> Vec<String> {
    let mut exits: BTreeMap<&str, Vec<&str>> = BTreeMap::new();
    for finding in findings
        .iter()
        .filter(|finding| finding.ruling == Ruling::Allowed)
    {
        exits.entry(finding.member).or_default().push(&finding.text);
    }
    let describe = |texts: Vec<&str>| {
        format!(
            "{}, which its settings allow ({} seen)",
            texts[0],
            count_of(texts.len(), "exit")
        )
    };
    exits.into_values().map(describe).collect()
}

/// An `exec` may start a service, or a listener that is meant to end. So these give no warning.
fn describe_lost_ports_of_checks(evidence: &Evidence) -> Vec<String> {
    let mut notes = Vec::new();
    for member in evidence.plan.members.keys() {
        let suite = evidence.plan.suite_of(member);
        for port in &evidence.members.member(member).lost_ports_of_checks {
            notes.push(format!(
                "{suite} stopped listening on {port}, which a command had opened; if it must stay open, `wait` for that port"
            ));
        }
    }
    notes
}

/// The ports, units and restarting members that are down, each with the moment until which it may still come back.
pub(crate) fn awaited_recoveries(evidence: &Evidence, steps_ended: u64) -> Vec<(Finding<'_>, u64)> {
    let incidents = evidence
        .members
        .incidents
        .iter()
        .filter(|incident| incident.is_of_port() || incident.state.is_restart());
    let findings = incidents
        .map(|incident| incident.judge(evidence))
        .chain(judge_units(evidence));
    let mut awaited = Vec::new();
    for finding in findings {
        if finding.ended.is_some()
            || !finding.ruling.is_warning()
            || is_accepted(evidence, &finding, &[])
        {
            continue;
        }
        let faults = evidence.faults.iter().filter(|fault| {
            finding.ruling == Ruling::NotRecovered
                || (fault.concerns(finding.member)
                    && fault.class == FaultClass::Network
                    && fault.overlaps(finding.at, finding.at))
        });
        let healed = faults.filter_map(|fault| fault.until).max().unwrap_or(0);
        let deadline = (steps_ended + RECOVERY_TIME).max(healed + STARTUP_TIME);
        awaited.push((finding, deadline));
    }
    awaited
}

fn blame_interference(change: &str) -> Failure {
    Failure::new(
        Cause::Infrastructure,
        format!("{change}, and not by a step"),
    )
    .hint(INTERFERENCE_HINT)
}

/// Gives a failure to the infrastructure if something outside has removed a member, and to the system
/// if a member could not be reached because it had crashed. `member` is that of the failed step.
pub(crate) fn attribute_failure(
    evidence: &Evidence,
    member: Option<&str>,
    failure: Failure,
) -> Failure {
    let mut open = evidence
        .members
        .incidents
        .iter()
        .filter(|incident| incident.end.is_none());
    let interference = open
        .clone()
        .find(|incident| incident.rule(evidence) == Ruling::Interference);
    let crash = open.find(|incident| {
        let state = &incident.state;
        let is_needed = member.map_or(!state.may_exit && !state.is_planned, |name| {
            name == state.member
        });
        is_needed && state.change.is_crash()
    });
    let replacement = match (interference, crash, failure.cause) {
        (Some(_), _, Cause::Infrastructure) => return failure,
        (Some(interference), ..) => blame_interference(&interference.describe(evidence)),
        (None, Some(crash), Cause::Infrastructure | Cause::Timeout) => {
            Failure::new(Cause::Verify, crash.describe(evidence))
        }
        _ => return failure,
    };
    tracing::debug!(target: TRACE, cause = ?replacement.cause, "the failure is attributed to this: {}", replacement.message);
    replacement.hint(format!("The failure was: {}", failure.message))
}
