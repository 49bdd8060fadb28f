//! Checks the history of a workload.

use std::time::Duration;
use std::time::Instant;

use banquet_history::{Model, Operation, Verdict};
use banquet_sdk::{Exec, Shell};
use banquet_sdk_tools::shell::stop_on_error;
use banquet_system::tasks::spawn_blocking;
use tokio_util::sync::CancellationToken;

use super::reader::Reader;
use crate::step::*;
use crate::timeline::{Availability, NamedOperation, Observed, Period};
use crate::verdict::rules::stalls;

/// Applies `max_outage`, and returns what the verdict must know about a pass.
pub(super) fn availability(
    cx: StepContext<'_>,
    reader: &Reader<'_>,
) -> Result<Availability, Failure> {
    let (operations, around) = (
        &reader.operations,
        cx.evidence().circumstances(reader.began),
    );
    operations.check_max_outage(&around)?;
    let blind = operations.find_blind_stalls(&around);
    let unobserved = blind.iter().map(|it| it.length()).sum();
    if operations.has_loss_during(&blind) || cx.evidence().was_fault_in_force(&blind) {
        return Err(stalls::undecided(
            "the workload kept its `max_outage`",
            unobserved,
        ));
    }
    Ok(Availability {
        began: reader.began,
        requests: reader.completed,
        interval: operations.longest_pause,
        max_outage: operations.max_outage,
        has_changes: !around.changes.is_empty(),
        unobserved,
        unsteady: operations.find_unrecovered(&around),
    })
}

/// Records the operations that show a failure, and returns a line for each.
fn report_witnesses(evidence: EvidenceService<'_>, witnesses: &[Operation]) -> String {
    let name = |it: &Operation| NamedOperation {
        period: Period::new(it.times.0, it.times.1),
        text: it.to_string(),
    };
    let operations = witnesses.iter().map(name).collect();
    evidence.record(Observed::NamedOperations { operations });
    let start = evidence.run_start();
    let describe = |it: &Operation| {
        let [from, to] = [it.times.0, it.times.1].map(|at| at.saturating_sub(start) as f64 / 1e6);
        let faults = evidence.faults_at(it.times.1);
        let faults: String = faults.iter().flat_map(|it| [", under ", it]).collect();
        format!("\n  {from:.3}s to {to:.3}s  {it}{faults}")
    };
    witnesses.iter().map(describe).collect()
}

pub(super) async fn built_in(
    cx: StepContext<'_>,
    check: Model,
    reader: Reader<'_>,
    timeout: Duration,
) -> Result<(), Failure> {
    let (began, history, name) = (reader.began, reader.input.into_history(), check.name());
    let open = history.describe_open_operations();
    let last_change = cx.evidence().last_change();
    let (started, dropped) = (Instant::now(), CancellationToken::new());
    let _guard = dropped.clone().drop_guard();
    let verdict = spawn_blocking(move || {
        let verdict = check.run(&history, &|| {
            dropped.is_cancelled() || started.elapsed() > timeout
        });
        let unseen =
            last_change.filter(|(at, _)| *at >= began && !check.reads_since(&history, *at));
        (verdict, unseen, check.describe_stale_reads(&history))
    });
    let undecided = |why: String| {
        Failure::new(Cause::Verify, format!("check {name} is undecided: {why}"))
            .hint("A workload should read everything once more when its input ends.")
    };
    let (verdict, unseen, stale_reads) = verdict.await?;
    match verdict {
        Verdict::Holds(_) if let Some((_, step)) = unseen => {
            Err(undecided(format!("a key was not read after `{step}`")))
        }
        Verdict::Holds(count) => {
            if let Some(description) = stale_reads {
                cx.evidence().add_fact(match check {
                    Model::ListAppend(_) => Fact::StaleLastRead(description),
                    _ => Fact::StaleReads(description),
                });
            }
            cx.report()
                .note(format!("check {name} holds for {count} operations{open}"))
                .await;
            Ok(())
        }
        Verdict::Broken(why, witnesses) => Err(Failure::verdict(
            Cause::Verify,
            format!(
                "check {name}: {why}{}",
                report_witnesses(cx.evidence(), &witnesses)
            ),
        )),
        Verdict::Undecided(why) => Err(undecided(why)),
    }
}

/// Exit code 1 means that the history is wrong. Any other failure is one of the check.
pub(super) async fn by_command(
    cx: StepContext<'_>,
    command: &str,
    reader: Reader<'_>,
) -> Result<(), Failure> {
    if reader.is_masked {
        return Err(Failure::new(
            Cause::Verify,
            "the history has a secret, so your check would not see its true values",
        ));
    }
    let runner = cx.dialer().open_runner(None, cx.scope).await?;
    let mut exec = Exec::new(format!(
        "cut -d ' ' -f 2- \"$KITCHEN_HISTORY\" | sh -c {}",
        shell_words::quote(&stop_on_error(
            &runner.prepare(command)?,
            Shell::Posix,
            &cx.workstation().variables()
        ))
    ));
    exec.environment
        .insert("KITCHEN_HISTORY", reader.path.display().to_string());
    let output = cx.report().for_subject().output();
    let status = runner.exec(exec, &output).await;
    match status?.0 {
        0 => Ok(()),
        code => Err(Failure::new(
            Cause::Verify,
            format!("check `{command}`: exit code {code}"),
        )
        .with_verdict(code == 1)),
    }
}
