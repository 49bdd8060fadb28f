//! Explains a failure before the first experiment.

use banquet_sdk::wording::time;

use super::findings::contract::{describe_page, refuse_commands};
use super::scripts::writer::Writer;
use crate::event::{Cause, Failure};
use crate::explore::model::{Observation, Phase};
use crate::explore::rules::list_crashed;

/// `earlier` are the runs before it on the same machines.
pub(super) fn require_pass(
    seen: Observation,
    writer: &Writer<'_>,
    earlier: &[Observation],
) -> Result<Observation, Failure> {
    explain_failure(&seen, writer, earlier, false).map_or(Ok(seen), Err)
}

/// Exit code 10 is for findings, so these failures get other causes.
pub(super) fn explain_failure(
    seen: &Observation,
    writer: &Writer<'_>,
    earlier: &[Observation],
    has_passed_before: bool,
) -> Option<Failure> {
    let trace = &seen.trace;
    let failure = trace.failure()?;
    let has_crash = !list_crashed(trace).is_empty();
    let has_worked = !writer.setup_time.is_zero() && writer.stack.release.is_none();
    if has_worked && let Some((_, lines)) = trace.find_stalled_read() {
        return Some(refuse_commands(&describe_page(lines)));
    }
    if let Some(problem) = trace.work_problem().filter(|_| !has_crash) {
        return Some(refuse_commands(problem));
    }
    let runs = [seen].into_iter().chain(earlier.iter().rev());
    let output = runs.flat_map(|run| run.output.quote_setup());
    let mut output: Vec<String> = output.map(|line| format!("  {line}")).collect();
    output.retain(|line| !failure.hints.contains(line));
    let is_of_check = failure.cause == Cause::Verify;
    let mut detail = failure.message.clone();
    let (summary, advice) = match trace.repetitions(Phase::Health).filter(|checks| !checks.passed) {
        Some(checks) if checks.has_hung => {
            detail = format!("It had no result after {}.", time(writer.stack.settings.check_timeout()));
            ("the check hangs without any fault", "If it needs more time, raise `--check-timeout`.".into())
        }
        Some(checks) if has_passed_before || checks.failures < checks.runs => (
            "the check is flaky without any fault: it has passed, and then failed",
            if writer.stack.is_checked_by_work() {
                "Each `--write` must succeed while nothing is broken.".into()
            } else {
                "It runs hundreds of times, so it must be safe to repeat. Put one-time work into `--prepare`.".into()
            },
        ),
        Some(_) => ("the check always fails, even without a fault", advise_on_first_check(writer)),
        None if trace.last_phase() == Phase::Health && writer.check.is_some() && !has_crash && is_of_check => (
            "the check could not run",
            "It is a command for a shell. Write a script of the project as `./NAME`, quote a name with spaces, and make it executable.".into(),
        ),
        None => return Some(explain_setup(seen, failure.clone(), output)),
    };
    let cause = if is_of_check {
        Cause::Config
    } else {
        failure.cause
    };
    // The failure has the last lines of the check, and what has changed in the cluster.
    let hints = [vec![detail, advice], failure.hints.clone(), output].concat();
    Some(Failure::new(cause, summary).with_hints(hints))
}

fn advise_on_first_check(writer: &Writer<'_>) -> String {
    let mut advice = "It must exit with 0 on a new cluster. Compare its port with the file, and store its data with \
                      `--prepare`. If the first start needs more time, raise `start_timeout` of `explore` in kitchen.yml."
        .to_owned();
    let ports = Vec::from_iter(writer.stack.host_ports().map(|port| port.to_string()));
    if !ports.is_empty() {
        advice += &format!("\nThe host ports of the file are: {}.", ports.join(", "));
    }
    advice
}

fn explain_setup(seen: &Observation, mut failure: Failure, mut output: Vec<String>) -> Failure {
    output.retain(|line| !failure.quotes(line));
    if !output.is_empty() {
        failure.hints = [vec!["From the logs:".into()], output, failure.hints].concat();
    }
    failure.cause = failure.cause.max(Cause::Converge);
    failure.prefixed(if seen.trace.last_phase() == Phase::Prepare {
        "`--prepare` failed"
    } else {
        "the cluster could not be set up"
    })
}
