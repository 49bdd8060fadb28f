//! `kitchen test --mutate`: repeats a passing test with one change at a time, and reports the changes
//! that no check notices, and the checks that never fail.

mod files;
mod results;

use std::cell::{Cell, RefCell};
use std::collections::VecDeque;
use std::io::{self, Write};

use banquet_core::Session;
use banquet_core::plan::{Command, Mutation, Plan, Task};
use banquet_core::run::{
    Cause, CheckCoverage, Control, MutatedRun, Options, Outcome, RunHandle, Stop,
};
use banquet_core::verdict::text::count_of;

use self::results::{Finding, Report, Warning, describe_change};
use crate::cli::approval;
use crate::cli::args::{Shown, Test};
use crate::cli::error::CliError;
use crate::cli::exit::Exit;
use crate::cli::run::prepare_test;
use crate::cli::runtime::runtime;
use crate::cli::terminal::mask;
use crate::report::{Style, safe};

pub fn mutate(test: &Test) -> Result<Exit, CliError> {
    let (loaded, mut run) = prepare_test(test)?;
    let is_json = test.pace.reporting.format == Some(Shown::Json);
    if is_json {
        run.report.style = Style::Lines;
        run.out = Box::new(io::stderr());
    }
    let files = run.report.files.clone();
    let tasks = run.plan.tasks.clone();
    let mut control = Control::default();
    control.approver = approval::without_asking(&run.plan, &test.pace, approval::REPEATS)?;

    let options = Options {
        is_recorded: false,
        ..run.options.clone()
    };
    let (first_run, summaries) = run.execute(&loaded.session)?;
    let tasks = Vec::from_iter(
        tasks
            .iter()
            .zip(summaries)
            .map(|(task, summary)| (task, CheckCoverage::new(task, summary.duration))),
    );
    let mut reports = Vec::new();
    if first_run == Exit::Success {
        reports = run_mutations(
            &loaded.session,
            &tasks,
            (&options, &control),
            test.pace.at_once(),
        )?;
    } else {
        mask::note("-----> The test must pass before it is mutated.");
    }
    let warnings = find_warnings(&tasks, &reports);
    if is_json {
        let result = serde_json::json!({
            "test_passed": first_run == Exit::Success,
            "mutations": reports,
            "warnings": warnings,
        });
        writeln!(mask::out_as(true), "{}", mask::json(result))?;
    } else if first_run == Exit::Success {
        print_summary(&reports)?;
        print_warnings(&warnings)?;
    }
    if first_run == Exit::Success {
        let failing = if options.gate { &warnings[..] } else { &[] };
        files::add_results(&files, &reports, failing)?;
    }
    let has_failed = reports.iter().any(|it| it.result == Finding::Unnoticed)
        || (options.gate && !warnings.is_empty());
    let cause = reports
        .iter()
        .filter_map(|it| it.cause)
        .chain(has_failed.then_some(Cause::Verify))
        .max();
    Ok(cause.map_or(first_run, Exit::from))
}

/// Leaves out a task without changes, and one with an undecided change that a check might have noticed.
fn find_warnings(tasks: &[(&Task, CheckCoverage)], reports: &[Report]) -> Vec<Warning> {
    let mut warnings = Vec::new();
    for (task, coverage) in tasks {
        let subject = task.subject.name();
        let mut own = reports.iter().filter(|it| it.subject == subject).peekable();
        if own.peek().is_some() && own.all(|it| it.result != Finding::Undecided) {
            warnings.extend(
                coverage
                    .warnings(task)
                    .into_iter()
                    .map(|weak_pass| Warning {
                        subject: subject.into(),
                        weak_pass,
                    }),
            );
        }
    }
    warnings
}

/// The mutations of one task that no worker has taken, each with its index among all.
type Queue = RefCell<VecDeque<(usize, Mutation)>>;

/// Runs the changed tests. Each worker has its own names for the machines.
struct Runner<'a> {
    session: &'a Session,
    options: &'a Options,
    control: &'a Control,
    stop: Stop,
    queues: Vec<(&'a Task, &'a CheckCoverage, Queue)>,
    done: Cell<usize>,
    total: usize,
}

fn run_mutations(
    session: &Session,
    tasks: &[(&Task, CheckCoverage)],
    (options, control): (&Options, &Control),
    concurrency: usize,
) -> Result<Vec<Report>, CliError> {
    let (mut queues, mut total) = (Vec::new(), 0);
    for (task, coverage) in tasks {
        let queue: VecDeque<_> = (total..).zip(Mutation::list(task)).collect();
        total += queue.len();
        queues.push((*task, coverage, RefCell::new(queue)));
    }
    let runner = Runner {
        session,
        options,
        control,
        stop: Stop::default(),
        queues,
        done: Cell::new(0),
        total,
    };
    mask::note(&format!(
        "-----> Testing {}",
        count_of(runner.total, "change")
    ));
    let workers = (0..concurrency.min(runner.total)).map(|worker| runner.work(worker));
    let reports =
        runtime()?.block_on_with_signals(futures::future::join_all(workers), &runner.stop);
    let mut reports = Vec::from_iter(reports.into_iter().flatten());
    reports.sort_by_key(|(index, _)| *index);
    Ok(reports.into_iter().map(|(_, report)| report).collect())
}

impl Runner<'_> {
    async fn work(&self, worker: usize) -> Vec<(usize, Report)> {
        let suffix = if worker == 0 {
            String::new()
        } else {
            format!("-m{worker}")
        };
        let mut reports = Vec::new();
        // Under other names or beside a twin, a test may fail without any change, for example because of
        // a fixed port. That would count as noticed, so such a worker leaves the work to the first one.
        for (task, coverage, queue) in &self.queues {
            let next = || queue.borrow_mut().pop_front();
            let is_empty = queue.borrow().is_empty();
            if worker > 0 && (is_empty || !self.passes_unchanged(task, &suffix).await) {
                continue;
            }
            while let Some((index, mutation)) = next() {
                let report = self.try_mutation(task, coverage, mutation, &suffix).await;
                self.done.update(|done| done + 1);
                let (done, total) = (self.done.get(), self.total);
                mask::note(&format!("       [{done}/{total}] {}", describe(&report)));
                reports.push((index, report));
            }
        }
        reports
    }

    async fn passes_unchanged(&self, task: &Task, suffix: &str) -> bool {
        let mut twin = task.with_name_suffix(suffix);
        twin.cleanup = Some(banquet_core::plan::DestroyPolicy::Always);
        self.run(twin, None).await == Outcome::Passed
    }

    async fn try_mutation(
        &self,
        task: &Task,
        coverage: &CheckCoverage,
        mutation: Mutation,
        suffix: &str,
    ) -> Report {
        let needed = match &mutation {
            Mutation::SkipConverge { suite, .. } => format!("this converge of {suite}"),
            Mutation::SwitchOff { suite, .. } => suite.clone(),
        };
        let run = Some(coverage.begin_run(&mutation));
        let (result, message, cause) = match mutation.apply(task, self.session.registry()) {
            Err(reason) => (Finding::Skipped, reason.to_string(), None),
            Ok(changed) => match self.run(changed.with_name_suffix(suffix), run).await {
                Outcome::Failed(failure)
                    if !failure.is_weak_pass()
                        && matches!(failure.cause, Cause::Verify | Cause::Converge) =>
                {
                    (Finding::Noticed, failure.message, None)
                }
                Outcome::Failed(failure) if !failure.is_weak_pass() => {
                    (Finding::Undecided, failure.message, Some(failure.cause))
                }
                Outcome::Skipped(reason) => (Finding::Undecided, reason, Some(Cause::Interrupted)),
                _ => (Finding::Unnoticed, format!("no check needs {needed}"), None),
            },
        };
        Report {
            subject: task.subject.name().into(),
            mutation,
            result,
            message,
            cause,
        }
    }

    async fn run(&self, task: Task, mutated: Option<MutatedRun>) -> Outcome {
        if self.stop.soon.is_cancelled() {
            return Outcome::Skipped("the run was interrupted".into());
        }
        let plan = Plan {
            command: Command::Test,
            tasks: vec![task],
        };
        let mut control = self.control.clone();
        control.mutated_run.clone_from(&mutated);
        let RunHandle { events, stop, run } =
            self.session
                .start_controlled(plan, self.options.clone(), control);
        drop(events);
        let forward_signals = async {
            self.stop.soon.cancelled().await;
            stop.soon.cancel();
            self.stop.now.cancelled().await;
            stop.now.cancel();
            std::future::pending().await
        };
        let mut summary = tokio::select! {
            summary = run => summary,
            never = forward_signals => never,
        };
        match mutated.as_ref().and_then(MutatedRun::first_failure) {
            Some(_) if self.stop.soon.is_cancelled() => {
                Outcome::Skipped("the run was interrupted".into())
            }
            Some(failure) => Outcome::Failed(failure.clone()),
            None => summary.subjects.remove(0).outcome,
        }
    }
}

fn describe(report: &Report) -> String {
    let change = describe_change(&report.mutation);
    let result = match report.result {
        Finding::Noticed => "noticed",
        Finding::Unnoticed => "NOT NOTICED",
        Finding::Undecided => "undecided",
        Finding::Skipped => "skipped",
    };
    let reason = report.message.lines().next().unwrap_or_default();
    safe(
        &format!("{} {change}: {result}: {reason}", report.subject),
        false,
    )
    .into_owned()
}

fn print_summary(reports: &[Report]) -> io::Result<()> {
    let mut out = mask::out();
    let noticed = reports
        .iter()
        .filter(|it| it.result == Finding::Noticed)
        .count();
    writeln!(
        out,
        "-----> The checks noticed {noticed} of {}",
        count_of(reports.len(), "change")
    )?;
    for report in reports.iter().filter(|it| it.result != Finding::Noticed) {
        writeln!(out, "       {}", describe(report))?;
    }
    if reports.iter().any(|it| it.result == Finding::Unnoticed) {
        writeln!(
            out,
            "       Add a check that needs it, or write `mutate: false` on its suite or step."
        )?;
    }
    Ok(())
}

fn print_warnings(warnings: &[Warning]) -> io::Result<()> {
    let Some(first) = warnings.first() else {
        return Ok(());
    };
    let mut out = mask::out();
    writeln!(
        out,
        "-----> {} never failed",
        count_of(warnings.len(), "check")
    )?;
    for Warning { subject, weak_pass } in warnings {
        writeln!(
            out,
            "       {}",
            safe(&format!("{subject}: {weak_pass}"), false)
        )?;
    }
    writeln!(out, "       {}", first.weak_pass.help)
}
