//! Looks at the cluster after a failure, and adds to it what else has changed there.

use std::collections::{BTreeMap, HashMap, HashSet};
use std::time::Duration;

use banquet_sdk::wording;
use tokio::time::Instant;

use super::readiness::probe_all;
use super::state::{Depth, READ_LIMIT};
use super::traffic::Refusal;
use super::units::{can_run_commands, read_units};
use crate::event::{Cause, Failure};
use crate::plan::{Command, DestroyPolicy};
use crate::run::engine::infrastructure::check_infrastructure;
use crate::run::engine::job::Job;
use crate::run::logs::quoting::quote_logs;
use crate::run::logs::reading::{Suspect, keep_evidence};
use crate::run::members::member::Member;
use crate::timeline::members::Change;
use crate::timeline::traffic::FaultClass;
use crate::verdict::rules::evidence::Evidence;
use crate::verdict::rules::members::{attribute_failure, is_cause_of_failure, list_unit_failures};
use crate::verdict::text::count_of;

const SHOWN_FINDINGS: usize = 6;
const SHOWN_CLIENTS: usize = 3;

/// One line of the explanation.
struct Finding {
    suspect: Suspect,
    text: String,
}

/// For the failure of a step on `member` that ran since `began`.
pub(crate) async fn explain(
    job: &Job<'_>,
    member: Option<&Member>,
    began: u64,
    failure: Failure,
) -> Failure {
    if !failure.may_pass() || job.run.stop.soon.is_cancelled() {
        return failure;
    }
    if !job.monitor.is_active() {
        return quote_logs(job, member, began, &[], failure).await;
    }
    // A gate fails at no particular moment.
    let is_weak_pass = failure.is_weak_pass();
    let failed_at = (!is_weak_pass).then(|| job.clock.now());
    // An engine that restarts ends all containers, and says so by itself.
    if check_infrastructure(job, None).await.is_err() {
        return failure;
    }
    let refusals = examine(job, is_weak_pass).await;
    let reasons = explain_refusals(job, &refusals);
    let (mut failure, findings) = job.recorder.read(|evidence| {
        let member = member.map(|member| member.instance.name.as_str());
        let findings = list_findings(evidence, refusals, &reasons, (began, failed_at));
        (attribute_failure(evidence, member, failure), findings)
    });
    if let Some(moment) = failed_at.filter(|_| failure.verdict) {
        failure.hints.extend(describe_faults(job, moment));
    }
    if is_weak_pass && findings.is_empty() {
        return failure;
    }
    failure.hints.extend(describe_findings(&findings));
    let suspects: Vec<Suspect> = findings
        .into_iter()
        .map(|finding| finding.suspect)
        .collect();
    let failure = quote_logs(job, member, began, &suspects, failure).await;
    failure.with_hints(suggest_login(job, &suspects))
}

/// The faults that were in force at `moment`, or else the last one before it.
fn describe_faults(job: &Job<'_>, moment: u64) -> Option<String> {
    let faults = job.ledger.at(moment);
    if !faults.is_empty() {
        return Some(format!("Faults at that time: {}.", faults.join("; ")));
    }
    job.recorder.read(|evidence| {
        let mut spans = evidence.faults.iter();
        let last = spans.rfind(|span| span.class != FaultClass::Converge)?;
        let tenths = moment.checked_sub(last.until?)? / 100_000;
        let when = match tenths {
            0 => "just before".into(),
            _ => format!(
                "{} earlier",
                wording::time(Duration::from_millis(tenths * 100))
            ),
        };
        Some(format!("The last fault, `{}`, ended {when}.", last.text))
    })
}

/// For a failure of the whole run. It is explained unless it is that of a step, and the record gets the logs.
pub(crate) async fn explain_once(job: &Job<'_>, mut failure: Failure) -> Failure {
    if job.monitor.is_active() && job.monitor.examined_at.lock().await.is_none() {
        failure = explain(job, None, job.clock.now(), failure).await;
    }
    let may_read = failure.may_pass()
        && !matches!(job.run.command, Command::Destroy)
        && (failure.cause != Cause::Infrastructure
            || check_infrastructure(job, None).await.is_ok());
    keep_evidence(job, may_read).await;
    failure
}

/// Reads and probes all members, unless the timeline `is_complete`. Returns the refusals before the probes.
async fn examine(job: &Job<'_>, is_complete: bool) -> Vec<Refusal> {
    let asked_at = Instant::now();
    if !is_complete {
        job.monitor.read(Depth::AllDrivers, READ_LIMIT).await;
    }
    let refusals = job.monitor.tracks().traffic.list_refusals();
    let mut examined_at = job.monitor.examined_at.lock().await;
    if !is_complete && examined_at.is_none_or(|it| it < asked_at) {
        read_units(job, job.members.iter().collect()).await;
        probe_all(job).await;
        *examined_at = Some(Instant::now());
    }
    refusals
}

/// What the servers of `refusals` listen on instead, by server and port.
fn explain_refusals(job: &Job<'_>, refusals: &[Refusal]) -> HashMap<(String, u16), String> {
    let mut tracks = job.monitor.tracks();
    let reasons = refusals.iter().filter_map(|refusal| {
        let reason = tracks
            .member(&refusal.server)
            .explain_refusal(refusal.port)?;
        Some(((refusal.server.clone(), refusal.port), reason))
    });
    reasons.collect()
}

fn list_findings(
    evidence: &Evidence,
    refusals: Vec<Refusal>,
    reasons: &HashMap<(String, u16), String>,
    (began, failed_at): (u64, Option<u64>),
) -> Vec<Finding> {
    let mut by_port: BTreeMap<_, Vec<_>> = BTreeMap::new();
    for refusal in refusals {
        by_port
            .entry((refusal.server.clone(), refusal.port))
            .or_default()
            .push(refusal);
    }
    // Of a change that repeats itself, the last one is shown. The earliest surprise comes first.
    let mut seen = HashSet::new();
    let mut incidents: Vec<_> = evidence.members.incidents.iter().rev().collect();
    incidents.retain(|incident| is_cause_of_failure(incident, evidence, began));
    incidents.retain(|incident| seen.insert(incident.describe(evidence)));
    incidents.sort_by_key(|it| {
        (
            matches!(it.state.change, Change::NotReady { .. }),
            it.state.is_planned,
            it.at,
        )
    });
    let mut findings = Vec::new();
    for incident in incidents {
        let instance = incident.state.member.clone();
        let mut text = incident.describe(evidence);
        let tenths = failed_at.map_or(0, |it| it.saturating_sub(incident.at)) / 100_000;
        if incident.state.is_planned && !matches!(incident.state.change, Change::NotReady { .. }) {
            text += " while or just after a step acted on it";
        }
        if tenths > 0 {
            text += &format!(
                ", {} earlier",
                wording::time(Duration::from_millis(tenths * 100))
            );
        }
        if let Change::PortClosed { port, .. } = incident.state.change
            && !incident.follows_power_loss()
            && let Some(refusals) = by_port.remove(&(instance.clone(), port))
        {
            text += &format!("; {}", describe_refusals(evidence, &refusals, "there"));
        }
        findings.push(Finding {
            suspect: Suspect {
                instance,
                unit: None,
            },
            text,
        });
    }
    for failed in list_unit_failures(evidence) {
        findings.push(Finding {
            suspect: Suspect {
                instance: failed.member.into(),
                unit: failed.unit.map(String::from),
            },
            text: failed.text,
        });
    }
    for ((instance, port), mut refusals) in by_port {
        // The failure itself tells of a refusal that the kitchen or a local test has met.
        refusals.retain(|it| it.last_at > began && it.client.is_some());
        if !refusals.is_empty() {
            let server = evidence.plan.suite_of(&instance);
            let place = format!("on port {port} of {server}");
            let mut text = describe_refusals(evidence, &refusals, &place);
            if let Some(reason) = reasons.get(&(instance.clone(), port)) {
                text += &format!("; {server} {reason}");
            }
            findings.push(Finding {
                suspect: Suspect {
                    instance,
                    unit: None,
                },
                text,
            });
        }
    }
    findings
}

fn describe_refusals(evidence: &Evidence, refusals: &[Refusal], place: &str) -> String {
    let texts = refusals.iter().rev().take(SHOWN_CLIENTS).map(|refusal| {
        let client = refusal
            .client
            .as_ref()
            .map_or("the workstation", |client| evidence.plan.suite_of(client));
        match refusal.count {
            1 => format!("{client} was refused {place} once"),
            count => format!("{client} was refused {place} {count} times"),
        }
    });
    Vec::from_iter(texts).join("; ")
}

fn describe_findings(findings: &[Finding]) -> Vec<String> {
    if findings.is_empty() {
        return Vec::new();
    }
    let mut hints = vec!["Observed in the cluster:".to_owned()];
    let shown = findings.iter().take(SHOWN_FINDINGS);
    hints.extend(shown.map(|finding| format!("  {}", finding.text)));
    if findings.len() > SHOWN_FINDINGS {
        let others = count_of(findings.len() - SHOWN_FINDINGS, "other change");
        hints.push(format!("  and {others}"));
    }
    hints
}

fn suggest_login(job: &Job<'_>, suspects: &[Suspect]) -> Option<String> {
    let member = job.members.named(&suspects.first()?.instance)?;
    if !can_run_commands(job, member) || job.run.control.is_exploration() {
        return None;
    }
    let condition = if job.task.cleanup == Some(DestroyPolicy::Always) {
        ", after a run without `--destroy=always`"
    } else {
        ""
    };
    let name = &member.instance.name;
    Some(format!(
        "Log in there with `kitchen login {name}`{condition}."
    ))
}
