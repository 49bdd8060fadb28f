//! Checks the history of a workload.

use std::time::Duration;
use std::time::Instant;

use banquet_history::{Check, Operation, Verdict};
use banquet_sdk::{Exec, Shell};
use banquet_sdk_tools::shell::stop_on_error_in_gate;
use tokio_util::sync::CancellationToken;

use super::reader::Reader;
use crate::step::*;

pub(super) async fn built_in(
    cx: StepContext<'_>,
    check: Check,
    reader: Reader<'_>,
    timeout: Duration,
) -> Result<(), Failure> {
    let (Reader { history, began, .. }, name) = (reader, check.name());
    let last_change = cx.evidence().last_change();
    let unseen = last_change.filter(|(at, _)| *at >= began && !check.reads_since(&history, *at));
    let (started, dropped) = (Instant::now(), CancellationToken::new());
    let _guard = dropped.clone().drop_guard();
    let verdict = tokio::task::spawn_blocking(move || {
        let verdict = check.run(&history, &|| {
            dropped.is_cancelled() || started.elapsed() > timeout
        });
        (verdict, check.describe_stale_reads(&history))
    });
    let undecided = |why: String| {
        Failure::new(Cause::Verify, format!("check {name} is undecided: {why}"))
            .hint("A workload should read everything once more when its input ends.")
    };
    let shown = |it: &Operation| {
        let [from, to] = [it.times.0, it.times.1].map(|at| at.saturating_sub(began) as f64 / 1e6);
        let faults: String = cx
            .evidence()
            .faults_at(it.times.1)
            .iter()
            .flat_map(|it| [", under ", it])
            .collect();
        format!("\n  {from:.3}s to {to:.3}s  {it}{faults}")
    };
    let (verdict, stale_reads) = verdict
        .await
        .map_err(|error| Failure::new(Cause::Internal, error.to_string()))?;
    match verdict {
        Verdict::Holds(_) if let Some((_, step)) = unseen => {
            Err(undecided(format!("a key was not read after `{step}`")))
        }
        Verdict::Holds(count) => {
            if let Some(description) = stale_reads {
                cx.evidence().add_fact(Fact::StaleReads(description));
            }
            cx.report()
                .note(format!("check {name} holds for {count} operations"))
                .await;
            Ok(())
        }
        Verdict::Broken(why, witnesses) => Err(Failure::verdict(
            Cause::Verify,
            format!(
                "check {name}: {why}{}",
                String::from_iter(witnesses.iter().map(shown))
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
        shell_words::quote(&stop_on_error_in_gate(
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
