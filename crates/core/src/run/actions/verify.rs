//! A verify: the verifier's work within its own limit, and what its cases say.

use std::sync::Arc;

use banquet_sdk::{CaseStatus, Context, State, TestCase, Tests, VerifierKeys};
use banquet_sdk_tools::lookup::{Lookup, look_up, shown};
use futures::FutureExt;

use super::batch::verify_in_batch;
use crate::event::{Cause, EventKind, Failure, NO_TEST};
use crate::matrix::{Action, Kind, TimeLimit};
use crate::run::engine::cancellation::blame_cancellation;
use crate::run::engine::context::{TESTS_NAME, context};
use crate::run::engine::job::Job;
use crate::run::engine::scope::Scope;
use crate::run::engine::work::Work;
use crate::run::members::connect::connect;
use crate::run::members::member::Member;
use crate::run::members::no_machine::NoMachine;
use crate::run::members::ports::plugins::with_member_variables;

/// `setup` and `verify`.
pub(crate) async fn run_tests(
    job: &Job<'_>,
    member: &Member,
    work: &Work,
    state: &mut State,
    scope: &Scope,
) -> Result<(), Failure> {
    let scope = &scope.for_check();
    let used = &work.instance.verifier;
    let verifier = job.registry().verifier(&used.name)?;
    let mut cx = context(job, work, Kind::Verifier, state, scope).await?;
    let failed = |error, cx: &_| Failure::plugin(Cause::Verify, error, cx, Kind::Verifier);
    let keys = cx.config::<VerifierKeys>();
    let keys = keys.map_err(|error| failed(error, &cx))?;
    let looked = look_up(&*verifier, &mut cx);
    let lookup = looked.map_err(|error| failed(error, &cx))?;
    cx.environment.insert(TESTS_NAME, cx.tests_name.as_str());
    if work.action == Action::Verify && lookup.is_vain() {
        return untested(job, &cx, &keys, &lookup, &[], work, scope).await;
    }
    let connection = if work.action == Action::Verify && work.instance.has_no_machine() {
        Arc::new(NoMachine)
    } else {
        let connection = connect(job, member, work, state, scope).await?;
        with_member_variables(job, work, connection, scope)
    };
    let own = keys.timeout.map(|limit| {
        let at = cx.section.origin("/timeout").map(|at| format!(", {at}"));
        let from = format!("`timeout` of the verifier{}", at.unwrap_or_default());
        TimeLimit::new(limit.0, from)
    });
    let scope = &scope.within(own.as_ref());
    cx.deadline = scope.deadline;
    if work.action == Action::Setup {
        return verifier
            .setup(&cx, &*connection, state)
            .await
            .map_err(|error| failed(error, &cx));
    }
    let verifying = async {
        let (cases, has_batch_tests) = if verifier.as_batch().is_some() {
            verify_in_batch(job, work, &cx, scope).boxed().await?
        } else {
            scope.leave_batch();
            (verifier.verify(&cx, &*connection, state).await, false)
        };
        Ok((cases.map_err(|error| failed(error, &cx))?, has_batch_tests))
    };
    let (cases, has_batch_tests) = scope.limit("the tests", verifying).await?;
    let result = blame_cancellation(job, scope, check_cases(&cases)).await;
    let is_cancelled = result
        .as_ref()
        .is_err_and(|it| it.cause == Cause::Interrupted);
    for case in cases
        .iter()
        .filter(|it| !is_cancelled || it.status != CaseStatus::Failed)
    {
        job.send(EventKind::TestFinished {
            place: job.place(&work.instance, scope),
            case: case.clone(),
        })
        .await;
    }
    if !has_batch_tests && cases.iter().all(|it| it.status == CaseStatus::Skipped) {
        return untested(job, &cx, &keys, &lookup, &cases, work, scope).await;
    }
    if cases.is_empty() {
        let message = "no test was run on this member, only on others of the step";
        report_no_test(job, work, message.into(), scope).await;
    }
    scope.check_scripts()?;
    job.tested();
    capture_failures(&cases, scope);
    result
}

/// The member's current state with the changes that a verifier has made to its copy of `initial`.
/// A step that the tests requested may have restarted the member meanwhile.
pub(crate) fn rebase_state(member: &Member, initial: &State, changed: &State) -> State {
    let mut state = member.state();
    for (key, value) in changed.values() {
        if initial.get(key) != Some(value) {
            state.set(key, value.clone());
        }
    }
    for key in initial.values().keys() {
        if changed.get(key).is_none() {
            state.remove(key);
        }
    }
    state
}

/// Keeps the messages of the failed tests, and the exit code that a verifier gives as its message.
fn capture_failures(cases: &[TestCase], scope: &Scope) {
    let failed = cases
        .iter()
        .filter(|case| case.status == CaseStatus::Failed);
    for message in failed.filter_map(|case| case.message.as_deref()) {
        let code = message
            .lines()
            .next()
            .and_then(|line| line.strip_prefix("exit code ")?.parse().ok());
        scope.capture(code, message);
    }
}

/// A verify that ran no test: in a cluster it has failed, else it is warned of, as in Test
/// Kitchen, unless the step, the command line or the verifier's settings say otherwise, in this
/// order.
async fn untested(
    job: &Job<'_>,
    cx: &Context,
    keys: &VerifierKeys,
    lookup: &Lookup,
    skipped: &[TestCase],
    work: &Work,
    scope: &Scope,
) -> Result<(), Failure> {
    let message = format!("no test was run: {}", why_none(cx, lookup, skipped));
    let options = &job.run.options;
    let in_file = keys.require_tests.unwrap_or(work.tests.required);
    if !work.tests.allow_empty && (options.require_tests || in_file) {
        let failure = Failure::new(Cause::Verify, message).hint(
            "`kitchen plan` shows where each step looks. `allow_empty: true` on the step, or \
                 `verifier: {require_tests: false}`, lets it pass as skipped.",
        );
        return Err(failure);
    }
    if skipped.is_empty() {
        report_no_test(job, work, message.clone(), scope).await;
    }
    let place = job.place(&work.instance, scope);
    job.send(EventKind::Warned { place, message }).await;
    Ok(())
}

async fn report_no_test(job: &Job<'_>, work: &Work, message: String, scope: &Scope) {
    let mut case = TestCase::new(NO_TEST, CaseStatus::Skipped);
    case.message = Some(message);
    let place = job.place(&work.instance, scope);
    job.send(EventKind::TestFinished { place, case }).await;
}

/// Why a verify ran no test, and where it looked.
fn why_none(cx: &Context, lookup: &Lookup, skipped: &[TestCase]) -> String {
    let verifier = &cx.plugins.verifier;
    match (skipped.len(), lookup.taken()) {
        (0, _) if lookup.is_vain() => {
            format!("there is none; looked for {}", lookup.places(&cx.root))
        }
        (
            0,
            Some(Tests::Directory {
                directory, files, ..
            }),
        ) => format!(
            "{verifier} ran none of the {} in {}",
            counted(files.len()),
            shown(directory, &cx.root)
        ),
        (0, _) => format!("{verifier} reported none"),
        (1, _) => "the only one is skipped".into(),
        (many, _) => format!("all {many} are skipped"),
    }
}

fn counted(files: usize) -> String {
    match files {
        1 => "tests of 1 file".into(),
        many => format!("tests of {many} files"),
    }
}

fn check_cases(cases: &[TestCase]) -> Result<(), Failure> {
    let failed: Vec<&TestCase> = cases
        .iter()
        .filter(|case| case.status == CaseStatus::Failed)
        .collect();
    let Some(first) = failed.first() else {
        return Ok(());
    };
    let reason = first.message.as_deref().unwrap_or("failed");
    let others = match failed.len() {
        1 => String::new(),
        2 => " (and 1 other)".into(),
        more => format!(" (and {} others)", more - 1),
    };
    let (many, all) = (failed.len(), cases.len());
    let message = format!(
        "{many} of {all} tests failed: {}: {reason}{others}",
        first.name
    );
    let verdict = failed.iter().all(|case| !case.broken);
    Err(Failure::new(Cause::Verify, message).with_verdict(verdict))
}
