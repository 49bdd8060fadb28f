//! Looks at the cluster after a failure, and adds to it what else has changed there.

use std::collections::{BTreeMap, HashSet};
use std::time::Duration;

use banquet_sdk::{Exec, Shell, Stream, wording};
use banquet_sdk_tools::tool::shorten_line;
use banquet_system::tasks::join_all;
use banquet_system::{Gather, Secrets, escapes};
use tokio::time::{Instant, timeout};

use super::readiness::probe_all;
use super::state::{Depth, READ_LIMIT};
use super::traffic::Refusal;
use super::units::read_units;
use crate::event::{EventKind, Failure};
use crate::plan::DestroyPolicy;
use crate::run::engine::context::quiet_context;
use crate::run::engine::infrastructure::check_infrastructure;
use crate::run::engine::job::Job;
use crate::run::engine::scope::Scope;
use crate::run::members::member::Member;
use crate::run::members::runner::Runner;
use crate::run::observers::log_marking::awaited_logs;
use crate::timeline::members::Change;
use crate::verdict::rules::evidence::Evidence;
use crate::verdict::rules::members::{attribute_failure, is_cause_of_failure, list_unit_failures};
use crate::verdict::text::count_of;

const SHOWN_FINDINGS: usize = 6;
const SHOWN_CLIENTS: usize = 3;
const SHOWN_MEMBERS: usize = 2;
const SHOWN_FILES: usize = 3;
const SHOWN_LINES: usize = 5;
const LOG_LIMIT: Duration = Duration::from_secs(5);

/// Prints the name and the end of the text file `$FILE`, or of the newest file in that directory.
/// It drops a line that the limit of bytes has cut, in which the masker could miss a secret.
const READ_TAIL: &str = r#"[ ! -d "$FILE" ] || FILE=$FILE/$(ls -t "$FILE" | head -n 1)
[ -f "$FILE" ] && echo "$FILE" && { echo; tail -c 16384 "$FILE"; } | tail -c 16384 | tail -n +2 | tail -n "$COUNT""#;

/// Prints the last lines of the programs of `$UNIT`, without those of systemd about it.
const READ_JOURNAL: &str = r#"set -- journalctl --quiet --no-pager --output cat --lines "$COUNT" "_SYSTEMD_UNIT=$UNIT"
{ [ "$(id -u)" != 0 ] && sudo -n "$@"; } 2>/dev/null || "$@""#;

/// The title and the last lines of each.
type Logs = Vec<(String, Vec<String>)>;

/// One line of the explanation, and the instance that it is about.
struct Finding {
    instance: String,
    unit: Option<String>,
    text: String,
}

/// For the failure of a step on `member` that ran since `began`.
pub(crate) async fn explain(
    job: &Job<'_>,
    member: Option<&Member>,
    began: u64,
    failure: Failure,
) -> Failure {
    let is_wanted =
        job.monitor.is_active() && failure.may_pass() && !job.run.stop.soon.is_cancelled();
    if !is_wanted {
        return failure;
    }
    // A gate fails at no particular moment.
    let is_weak_pass = failure.is_weak_pass();
    let failed_at = (!is_weak_pass).then(|| job.clock.now());
    // An engine that restarts ends all containers, and says so by itself.
    if check_infrastructure(job, None).await.is_err() {
        return failure;
    }
    let refusals = examine(job, is_weak_pass).await;
    let (mut failure, findings) = job.recorder.read(|evidence| {
        let member = member.map(|member| member.instance.name.as_str());
        let findings = list_findings(evidence, refusals, (began, failed_at));
        (attribute_failure(evidence, member, failure), findings)
    });
    if let Some(faults) = failed_at
        .filter(|_| failure.verdict)
        .map(|it| job.ledger.at(it))
        .filter(|it| !it.is_empty())
    {
        failure
            .hints
            .push(format!("Faults at that time: {}.", faults.join("; ")));
    }
    if !findings.is_empty() {
        add_findings(job, &findings, &mut failure).await;
    } else if let Some(member) = member.filter(|_| failure.verdict) {
        let hints = describe_logs(job, member, read_files(job, member), &failure).await;
        failure.hints.extend(hints);
    }
    print_logs_for_exploration(job).await;
    failure
}

/// Sends the end of each machine's logs as its output. An exploration removes the machines, so nobody
/// can look at them later. It also asks before its steps, to know which lines are old.
pub(super) async fn print_logs_for_exploration(job: &Job<'_>) {
    if !job.run.control.is_exploration() {
        return;
    }
    let scope = &Scope::new(&job.run.stop.soon);
    let printing = job.members.living().map(|member| async move {
        let logs = timeout(LOG_LIMIT, read_files(job, member)).await;
        let lines = logs.into_iter().flatten().flat_map(|(_, lines)| lines);
        for line in lines {
            job.send(EventKind::Printed {
                place: job.place(&member.instance, scope),
                stream: Stream::Out,
                text: mask_apparent_secrets(&job.run.sink.secrets.mask(&line)),
            })
            .await;
        }
    });
    join_all(printing).await;
}

/// For a failure of the whole run, unless it is that of a step.
pub(crate) async fn explain_once(job: &Job<'_>, failure: Failure) -> Failure {
    if job.monitor.examined_at.lock().await.is_some() {
        return failure;
    }
    explain(job, None, job.clock.now(), failure).await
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

fn list_findings(
    evidence: &Evidence,
    refusals: Vec<Refusal>,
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
            text += " during or just after a step on it";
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
            instance,
            unit: None,
            text,
        });
    }
    for failed in list_unit_failures(evidence) {
        findings.push(Finding {
            instance: failed.member.into(),
            unit: failed.unit.map(String::from),
            text: failed.text,
        });
    }
    for ((instance, port), mut refusals) in by_port {
        // The failure itself tells of a refusal that the kitchen or a local test has met.
        refusals.retain(|it| it.last_at > began && it.client.is_some());
        if !refusals.is_empty() {
            let text = describe_refusals(
                evidence,
                &refusals,
                &format!("on port {port} of {}", evidence.plan.suite_of(&instance)),
            );
            findings.push(Finding {
                instance,
                unit: None,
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

async fn add_findings(job: &Job<'_>, findings: &[Finding], failure: &mut Failure) {
    let mut hints = vec!["Observed in the cluster:".to_owned()];
    hints.extend(
        findings
            .iter()
            .take(SHOWN_FINDINGS)
            .map(|it| format!("  {}", it.text)),
    );
    if findings.len() > SHOWN_FINDINGS {
        hints.push(format!(
            "  and {}",
            count_of(findings.len() - SHOWN_FINDINGS, "other change")
        ));
    }
    let mut seen = HashSet::new();
    let instances = findings.iter().filter(|it| seen.insert(&it.instance));
    let members = Vec::from_iter(
        instances
            .filter_map(|it| job.members.named(&it.instance))
            .take(SHOWN_MEMBERS),
    );
    for member in &members {
        let mut own = findings
            .iter()
            .filter(|finding| finding.instance == member.instance.name);
        hints.extend(match own.find_map(|finding| finding.unit.as_ref()) {
            Some(unit) => {
                describe_logs(job, member, read_journal(job, member, unit), failure).await
            }
            None => describe_logs(job, member, read_output(job, member), failure).await,
        });
        hints.extend(describe_logs(job, member, read_files(job, member), failure).await);
    }
    if let Some(member) = members.first().filter(|it| can_run_commands(job, it))
        && !job.run.control.is_exploration()
    {
        let condition = if job.task.cleanup == Some(DestroyPolicy::Always) {
            ", after a run without `--destroy=always`"
        } else {
            ""
        };
        hints.push(format!(
            "Log in there with `kitchen login {}`{condition}.",
            member.instance.name
        ));
    }
    failure.hints.extend(hints);
}

async fn describe_logs(
    job: &Job<'_>,
    member: &Member,
    logs: impl Future<Output = Logs>,
    failure: &Failure,
) -> Vec<String> {
    let mut hints = Vec::new();
    for (title, lines) in timeout(LOG_LIMIT, logs).await.unwrap_or_default() {
        let lines = format_log(job, member, &lines);
        // The failure of a service may already have its output.
        if !lines.iter().all(|line| failure.hints.contains(line)) {
            hints.push(format!("The end of {}:", escapes::shown(&title)));
            hints.extend(lines);
        }
    }
    hints
}

fn format_log(job: &Job<'_>, member: &Member, lines: &[String]) -> Vec<String> {
    let lines = lines.iter().filter(|it| !it.trim().is_empty()).map(|line| {
        // Masked before it is shortened: the masker would not know a part of a secret.
        let masked = mask_apparent_secrets(&job.run.sink.secrets.mask(line));
        format!(
            "  {} | {}",
            member.instance.suite,
            shorten_line(&escapes::shown(&masked))
        )
    });
    lines.collect()
}

/// Nobody has asked for these lines, and a member can make secrets that the run does not know.
pub(crate) fn mask_apparent_secrets(line: &str) -> String {
    let mut found = Gather::default();
    for word in line
        .replace(['"', '\''], "")
        .replace(": ", "=")
        .split([' ', ',', '{', '}'])
    {
        found.variable("", word);
        for (name, value) in word.split('=').zip(word.split('=').skip(1)) {
            found.variable(name, value);
        }
    }
    Secrets::of(found).mask(line).into_owned()
}

fn can_run_commands(job: &Job<'_>, member: &Member) -> bool {
    let name = &member.instance.name;
    job.ledger.silenced(name).is_none() && job.monitor.tracks().member(name).is_running()
}

async fn read_output(job: &Job<'_>, member: &Member) -> Logs {
    let (instance, mut logs) = (&member.instance, Vec::new());
    if let Some(monitor) = job.monitor.instruments.lock().await.get_mut(&instance.name) {
        let lines = monitor
            .last_lines(&quiet_context(job, member), &member.state(), SHOWN_LINES)
            .await;
        logs.push((format!("the output of {}", instance.suite), lines));
    }
    logs
}

async fn read_journal(job: &Job<'_>, member: &Member, unit: &str) -> Logs {
    let Ok(runner) = Runner::new(job, Some(member), &Scope::new(&job.run.stop.soon)).await else {
        return Vec::new();
    };
    let exec = Exec::new(READ_JOURNAL)
        .var("UNIT", unit)
        .var("COUNT", SHOWN_LINES.to_string());
    let text = runner.ask(exec, LOG_LIMIT).await.unwrap_or_default();
    vec![(
        format!("the journal of {unit}"),
        text.lines().map(String::from).collect(),
    )]
}

/// The files that `collect` and waits name.
async fn read_files(job: &Job<'_>, member: &Member) -> Logs {
    let (instance, mut logs) = (&member.instance, Vec::new());
    let mut files = awaited_logs(job, member);
    files.extend(
        instance
            .service
            .collect
            .iter()
            .filter(|it| is_log(it))
            .cloned(),
    );
    if files.is_empty() || instance.shell() != Shell::Posix || !can_run_commands(job, member) {
        return logs;
    }
    let Ok(runner) = Runner::new(job, Some(member), &Scope::new(&job.run.stop.soon)).await else {
        return logs;
    };
    for file in files.iter().take(SHOWN_FILES) {
        let exec = Exec::new(READ_TAIL)
            .var("FILE", file)
            .var("COUNT", SHOWN_LINES.to_string());
        let text = runner.ask(exec, LOG_LIMIT).await.unwrap_or_default();
        if let Some((path, tail)) = text.split_once('\n').filter(|_| !text.contains('\0')) {
            logs.push((path.into(), tail.lines().map(String::from).collect()));
        }
    }
    logs
}

/// `collect` can also name configuration and keys, whose secrets the masker does not know.
fn is_log(path: &str) -> bool {
    path.split(['/', '.', '-', '_']).any(|it| {
        matches!(
            it,
            "log" | "logs" | "out" | "err" | "output" | "stdout" | "stderr"
        )
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn unknown_secrets_in_a_log_are_masked() {
        for line in [
            "FATAL: postgres://shop:correct-horse@db/ is down",
            "env: API_TOKEN=correct-horse",
            r#"{"password": "correct-horse"}"#,
        ] {
            assert!(!mask_apparent_secrets(line).contains("horse"), "{line}");
        }
        let plain = "FATAL: password authentication failed";
        assert_eq!(mask_apparent_secrets(plain), plain);
        let exception = "KeyError: 'DATABASE_URL'";
        assert_eq!(mask_apparent_secrets(exception), exception);
    }
}
