//! Workloads: a `client` prints its operations, the `reader` keeps them, and a check gives the verdict.

mod client;
mod decoder;
mod reader;

use std::time::{Duration, Instant};

use banquet_history::{Check, Operation, Verdict};
use banquet_sdk::{Exec, Shell};
use banquet_sdk_tools::os;
use tokio::sync::mpsc;
use tokio_util::sync::CancellationToken;

use super::observe::observe;
use crate::event::{Cause, Failure};
use crate::matrix::{Checker, Step, TimeLimit, Workload};
use crate::run::engine::context::on_workstation;
use crate::run::engine::infrastructure::blame_infrastructure;
use crate::run::engine::job::Job;
use crate::run::engine::scope::Scope;
use crate::run::events::sink::Printed;
use crate::run::members::ports::access::{Access, LocalCommand};
use crate::verdict::rules::{Fact, Timing, Viewpoint};
use banquet_sdk_tools::shell::stop_on_error_in_gate;
use reader::{Reader, WAITING};

pub(crate) async fn workload(
    job: &Job<'_>,
    step: &Step,
    workload: &Workload,
    scope: &Scope,
) -> Result<(), Failure> {
    let from = step.suite.as_ref().map(|_| job.living(step)).transpose()?;
    if from.is_none() {
        os::needs_unix(
            "a workload on the workstation",
            "Run it on a member, with `from`.",
        )?;
    }
    if matches!(workload.check, Checker::Command(_)) {
        os::needs_unix(
            "a command as the check of a workload",
            "Use a built-in check.",
        )?;
    }
    let instance = from.map(|it| &*it.instance);
    let line = |text, scope: &Scope| {
        job.expressions(instance, step.rolling)
            .with_ports(scope)
            .command(text, step.origin.as_ref())
    };
    let (command, runner) = (
        line(&workload.command, scope)?,
        job.dialer().open_runner(from, scope).await?,
    );
    let command = runner.prepare(&command)?;
    let mut reader = Reader::new(job, job.place_of_member(from, scope))?;
    let (sender, lines) = mpsc::channel(WAITING);
    // The output of a client that has failed is still read to its end.
    let client = async {
        Ok(client::run(&runner, &command, workload.grace, job.clock, sender, scope).await)
    };
    let ran = tokio::try_join!(client, reader.read(lines, scope)).and_then(|it| it.0);
    let finished = reader.finish().await;
    let was_terminated = ran.and_then(|it| finished.map(|()| it))?;
    if let Some(enough) = scope.enough.as_ref().filter(|it| !it.over.is_cancelled()) {
        job.recorder.add_fact(
            &scope.step,
            Fact::EndedEarly {
                observer: "workload",
            },
        );
        enough.over.cancelled().await;
    }
    let (began, timing) = (reader.began, Timing::Continuous(reader.met_faults()));
    let result = match &workload.check {
        Checker::BuiltIn(check) => {
            built_in(job, *check, reader, workload.check_timeout, scope).await
        }
        Checker::Command(command) => {
            let scope = scope.within(Some(&TimeLimit::new(
                workload.check_timeout,
                "`check_timeout`",
            )));
            let local = LocalCommand {
                texts: vec![command],
                own: instance,
                ..LocalCommand::default()
            };
            let access = Access::open(job, local, &scope).await?;
            let command = line(command, &access.scope)?;
            let checking = by_command(job, &command, reader, &access.scope);
            let result = scope.limit("the check", checking).await;
            access.close(job, result).await
        }
    };
    let result = blame_infrastructure(job, from, result).await;
    if let Err(failure) = &result {
        scope.capture(None, &failure.message);
        // An expected failure is not reported, but the user wants to see what the check has found.
        if step.options.expect_failure {
            let finding = failure.message.lines().next().unwrap_or_default();
            job.note(scope, finding.into()).await;
        }
    }
    let viewpoint = Viewpoint {
        observer: instance.map(|it| it.name.clone()),
        ..Viewpoint::default()
    };
    observe(job, scope, (viewpoint, timing), began, &result);
    result.map_err(|failure| {
        if was_terminated {
            failure.hint(client::grace_hint(workload.grace))
        } else {
            failure
        }
    })
}

async fn built_in(
    job: &Job<'_>,
    check: Check,
    reader: Reader<'_>,
    timeout: Duration,
    scope: &Scope,
) -> Result<(), Failure> {
    let (Reader { history, began, .. }, name) = (reader, check.name());
    let last_fault = job.ledger.begun().pop().map(|it| (it.at, it.what));
    let last_change = last_fault
        .into_iter()
        .chain(job.recorder.last_change())
        .max();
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
        let faults: String = job
            .ledger
            .at(it.times.1)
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
                job.recorder
                    .add_fact(&scope.step, Fact::StaleReads(description));
            }
            job.note(scope, format!("check {name} holds for {count} operations"))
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
async fn by_command(
    job: &Job<'_>,
    command: &str,
    reader: Reader<'_>,
    scope: &Scope,
) -> Result<(), Failure> {
    if reader.is_masked {
        return Err(Failure::new(
            Cause::Verify,
            "the history has a secret, so your check would not see its true values",
        ));
    }
    let runner = job.dialer().open_runner(None, scope).await?;
    let mut exec = Exec::new(format!(
        "cut -d ' ' -f 2- \"$KITCHEN_HISTORY\" | sh -c {}",
        shell_words::quote(&stop_on_error_in_gate(
            &runner.prepare(command)?,
            Shell::Posix,
            &on_workstation(job)
        ))
    ));
    exec.environment
        .insert("KITCHEN_HISTORY", reader.path.display().to_string());
    let output = Printed::new(&job.run.sink, job.place_of_subject(scope), scope);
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
