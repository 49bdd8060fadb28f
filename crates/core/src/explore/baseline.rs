//! Starts the first copy, and shows that the check is steady and depends on the cluster.

use std::time::Duration;

use banquet_sdk::Status;
use banquet_sdk::wording::time;
use tokio::time::Instant;

use super::experiments::script::Phase;
use super::experiments::writer::{PORT_WAIT, Writer};
use super::findings::contract::{find_stalled_read, refuse_commands, refuse_page};
use super::lab::copy::{FIRST_CHECK, FIRST_SETUP, Lab, Observation};
use super::lab::output::Shapes;
use super::rules::list_crashed;
use super::shared::Shared;
use super::topology::Topology;
use crate::event::{Cause, Failure};
use crate::timeline::Observed;

/// The check must pass so often, and for so long.
const RUNS: u32 = 10;
const LENGTH: Duration = Duration::from_secs(3);
/// A slower check runs fewer times.
const SLOW_CHECK: Duration = Duration::from_secs(3);
/// The time for which the check must pass on new machines, if it has passed too early once.
const SETTLING_TIME: Duration = Duration::from_secs(10);

/// With so few writes, a quick worker that seldom looks for jobs seems slow. So more follow if the budget allows it.
const TIMED_WRITES: u32 = 12;
const MAX_TIMED_WRITES: u32 = 80;
const TIMING_BUDGET: Duration = Duration::from_secs(12);

pub(super) struct Baseline<'a> {
    pub writer: Writer<'a>,
    pub topology: Topology,
    pub usual_lines: Shapes,
}

pub(super) async fn measure<'a>(
    shared: &Shared<'a>,
    lab: &Lab<'_>,
) -> Result<Baseline<'a>, Failure> {
    let stack = shared.stack;
    let mut writer = Writer::new(stack);
    let began = Instant::now();
    let mut runs = start_cluster(shared, lab, &mut writer).await?;
    writer.setup_time = began.elapsed();
    writer.usual_check = runs.last().map_or(Duration::ZERO, slowest_check);
    refuse_redirects(shared, lab, &mut writer).await?;
    let seen = repeat_check(shared, lab, &mut writer).await?;
    writer.usual_check = slowest_check(&seen);
    shared.note(match seen.trace.repetitions(Phase::Health) {
        Some(checks) => format!("The check passed {} times in a row, each within {}.", checks.runs, time(writer.usual_check)),
        None => "There is no check, so only health checks and ports are asked. That proves little: add `--check` or `--url`.".into(),
    });
    let mut topology = Topology::from_baseline(stack, &seen.trace);
    for run in &runs {
        topology.learn(&run.trace);
    }
    if stack.check.is_some() && !topology.is_reached && stack.settings.from.is_none() {
        require_dependence(lab, &writer, &topology).await?;
    }
    runs.push(seen);
    if stack.work.is_some() {
        let seen = time_writes(lab, &mut writer, TIMED_WRITES).await?;
        topology.learn(&seen.trace);
        runs.push(seen);
        let count = TIMING_BUDGET.div_duration_f64(writer.piece_time) as u32;
        if count >= 2 * TIMED_WRITES && !stack.is_upgrade() {
            runs.push(time_writes(lab, &mut writer, count.min(MAX_TIMED_WRITES)).await?);
        }
    }
    let usual_lines = runs.iter().flat_map(|run| run.output.shapes_before_fault());
    Ok(Baseline {
        usual_lines: usual_lines.cloned().collect(),
        writer,
        topology,
    })
}

/// Measures the `piece_time` of `writer`, which decides the size of a burst.
async fn time_writes(
    lab: &Lab<'_>,
    writer: &mut Writer<'_>,
    count: u32,
) -> Result<Observation, Failure> {
    let lines = [writer.work_control(count as usize)];
    let seen = require_pass(lab.run_lines(writer, "writes", &lines).await?, writer, &[])?;
    writer.piece_time = seen.trace.time_of(Phase::Control) / count;
    Ok(seen)
}

/// Replaces the machines by those of the old release. Returns the writer for clusters that start there.
pub(super) async fn start_old_release<'a>(
    shared: &Shared<'a>,
    lab: &Lab<'_>,
    baseline: &mut Baseline<'a>,
) -> Result<Writer<'a>, Failure> {
    let stack = shared.stack.old();
    let is_strict = baseline.writer.check == shared.stack.strict_check.as_ref();
    let mut writer = Writer {
        stack,
        check: if is_strict {
            baseline.writer.check
        } else {
            stack.check.as_ref()
        },
        ..baseline.writer
    };
    let began = Instant::now();
    let runs = start_cluster(shared, lab, &mut writer).await.map_err(|failure| {
        if failure.cause == Cause::Interrupted {
            return failure;
        }
        failure.hint(
            "The old release builds its own images, and runs its own `--prepare` and check. If it no longer builds, \
             name its published image, as in `--upgrade-from TAG=1.4`. To run a script of the working tree, give its absolute path.",
        )
    })?;
    writer.setup_time = writer.setup_time.max(began.elapsed());
    let usual_lines = runs.iter().flat_map(|run| run.output.shapes_before_fault());
    baseline.usual_lines.extend(usual_lines.cloned());
    Ok(writer)
}

fn slowest_check(seen: &Observation) -> Duration {
    let checks = seen.trace.repetitions(Phase::Health);
    Duration::from_micros(checks.map_or(0, |checks| checks.slowest))
}

/// The first start tells how long later ones must wait for their ports.
async fn start_cluster(
    shared: &Shared<'_>,
    lab: &Lab<'_>,
    writer: &mut Writer<'_>,
) -> Result<Vec<Observation>, Failure> {
    let mut setup = writer.setup();
    // If `write` and `read` are the check, test them first. A mistake would otherwise show only after `start_timeout`.
    let position = setup.len() - usize::from(writer.stack.is_checked_by_work());
    setup.insert(position, writer.work_control(1));
    let (wait, rest) = setup.split_at(usize::from(writer.wait_for_first_start().is_some()));
    if wait.is_empty() {
        let seen = lab
            .run(FIRST_SETUP, lab.prepare(writer, None, rest)?)
            .await?;
        return Ok(vec![require_pass(seen, writer, &[])?]);
    }
    let seen = lab
        .run(FIRST_SETUP, lab.prepare(writer, None, wait)?)
        .await?;
    let mut runs = vec![require_pass(seen, writer, &[])?];
    let began = Instant::now();
    let limit = shared.stack.settings.start_timeout();
    while let Some(member) = runs.last().and_then(|seen| find_starting(seen, writer)) {
        if began.elapsed() + PORT_WAIT / 2 >= limit {
            shared.note(format!("{member} has opened no port in {}. If it needs more time, raise `start_timeout` of `explore`.", time(limit)));
            writer.port_wait = PORT_WAIT;
            break;
        }
        if runs.len() == 1 {
            shared.note(format!(
                "Waiting up to {} for {member} to open a port.",
                time(limit)
            ));
        }
        let seen = lab
            .run("first start", lab.prepare(writer, Some(&[]), wait)?)
            .await?;
        runs.push(require_pass(seen, writer, &runs)?);
        // The wait gives up after half of its time, and the next start may take twice as long.
        writer.port_wait = 4 * (PORT_WAIT / 2 + Duration::from_secs(began.elapsed().as_secs()));
    }
    let seen = lab
        .run(FIRST_CHECK, lab.prepare(writer, Some(wait), rest)?)
        .await?;
    runs.push(require_pass(seen, writer, &runs)?);
    Ok(runs)
}

/// A service with a host port and without a health check, which listens on no port yet.
fn find_starting(seen: &Observation, writer: &Writer<'_>) -> Option<String> {
    // A wait that has found all ports open ends earlier.
    if seen.trace.time_of(Phase::Ports) < PORT_WAIT / 2 {
        return None;
    }
    let states = seen.trace.last_states();
    let mut members = writer.stack.outline.members();
    let (_, member) = members.find(|(service, member)| {
        let is_published = service
            .ports
            .iter()
            .any(|port| port.host_ports.is_some() && !port.is_udp);
        let is_silent = states.get(member).is_some_and(|state| {
            let ports = state.ports.as_ref();
            state.status == Status::Running
                && ports.is_some_and(|ports| ports.is_subset(&state.loopback_ports))
        });
        is_published && !service.has_health_check && is_silent
    })?;
    Some(member.into())
}

/// An application that has lost its data often redirects to its installer.
async fn refuse_redirects<'a>(
    shared: &Shared<'a>,
    lab: &Lab<'_>,
    writer: &mut Writer<'a>,
) -> Result<(), Failure> {
    let Some(check) = &shared.stack.strict_check else {
        return Ok(());
    };
    let strict = Writer {
        check: Some(check),
        ..*writer
    };
    let seen = lab
        .run_lines(&strict, "redirects", &strict.checks(1, None))
        .await?;
    if seen.trace.failure().is_none() {
        *writer = strict;
    } else {
        shared.note("The URL redirects, so every redirect passes, also one to an installer. The page that it leads to is a better check.");
    }
    Ok(())
}

/// A proxy can pass the first checks before it has asked its servers, so one failure gets another chance.
async fn repeat_check(
    shared: &Shared<'_>,
    lab: &Lab<'_>,
    writer: &mut Writer<'_>,
) -> Result<Observation, Failure> {
    let count = if writer.usual_check > SLOW_CHECK {
        RUNS.div_ceil(3)
    } else {
        RUNS
    };
    let lines = writer.checks(count, Some(LENGTH));
    let seen = lab.run_lines(writer, "baseline", &lines).await?;
    let checks = seen.trace.repetitions(Phase::Health);
    if checks.is_none_or(|checks| checks.passed || checks.has_hung) {
        return require_pass(seen, writer, &[]);
    }
    shared.note(format!(
        "The check has failed after it passed, so new machines must pass it for {}.",
        time(SETTLING_TIME)
    ));
    writer.settling_time = Some(SETTLING_TIME);
    let failure = explain_failure(&seen, writer, &[], true);
    let lines = [writer.first_checks(), lines].concat();
    let seen = lab.run_lines(writer, "baseline", &lines).await?;
    let is_flaky = seen.trace.entries.iter().any(
        |entry| matches!(&entry.observed, Observed::Repetitions(checks) if checks.relapses > 0),
    );
    match failure {
        Some(failure) if is_flaky || seen.trace.failure().is_some() => Err(failure),
        _ => Ok(seen),
    }
}

/// A check can reach members without a counted packet, for example with `docker exec`.
async fn require_dependence(
    lab: &Lab<'_>,
    writer: &Writer<'_>,
    topology: &Topology,
) -> Result<(), Failure> {
    let services = topology.map(writer.stack).services.into_iter();
    let members: Vec<String> = services.flat_map(|service| service.members).collect();
    // If the driver cannot pause, such a check ends as a weak pass.
    let Ok(test) = lab.prepare(writer, Some(&writer.setup()), &writer.blackout(&members)) else {
        return Ok(());
    };
    let seen = lab.run("pause all", test).await?;
    let checks = seen.trace.repetitions(Phase::Watch);
    if checks.is_none_or(|checks| checks.failures > 0) {
        return Ok(());
    }
    Err(Failure::new(Cause::Config, "the check never reaches the cluster: it passes while all members are paused")
        .hint("Let it ask a host port of the Compose file, or `{{peers.MEMBER.ports.PORT}}`, and exit with an error if that fails."))
}

/// `earlier` are the runs before it on the same machines.
fn require_pass(
    seen: Observation,
    writer: &Writer<'_>,
    earlier: &[Observation],
) -> Result<Observation, Failure> {
    explain_failure(&seen, writer, earlier, false).map_or(Ok(seen), Err)
}

/// Exit code 10 is for findings, so these failures get other causes.
fn explain_failure(
    seen: &Observation,
    writer: &Writer<'_>,
    earlier: &[Observation],
    has_passed_before: bool,
) -> Option<Failure> {
    let trace = &seen.trace;
    let failure = trace.failure()?;
    let has_worked = !writer.setup_time.is_zero() && writer.stack.release.is_none();
    if has_worked && let Some((_, lines)) = find_stalled_read(trace) {
        return Some(refuse_page(lines));
    }
    if let Some(problem) = trace.work_problem()
        && list_crashed(trace).is_empty()
    {
        return Some(refuse_commands(problem));
    }
    let settings = &writer.stack.settings;
    let runs = [seen].into_iter().chain(earlier.iter().rev());
    let output = runs.flat_map(|run| run.output.quote_setup());
    let output: Vec<String> = output.map(|line| format!("  {line}")).collect();
    let (summary, detail, advice) = match trace.repetitions(Phase::Health).filter(|checks| !checks.passed) {
        Some(checks) if checks.has_hung => (
            "the check hangs without any fault",
            format!("It had no result after {}.", time(settings.check_timeout())),
            "If it needs more time, raise `--check-timeout`.".into(),
        ),
        Some(checks) if has_passed_before || checks.failures < checks.runs => (
            "the check is flaky without any fault: it has passed, and then failed",
            failure.message.clone(),
            if writer.stack.is_checked_by_work() {
                "Each `--write` must succeed while nothing is broken.".into()
            } else {
                "It runs hundreds of times, so it must be safe to repeat. Put one-time work into `--prepare`.".into()
            },
        ),
        Some(_) => ("the check always fails, even without a fault", failure.message.clone(), advise_on_first_check(writer)),
        None if trace.last_phase() == Phase::Health
            && writer.check.is_some()
            && list_crashed(trace).is_empty()
            && failure.cause == Cause::Verify =>
        {
            (
                "the check could not run",
                failure.message.clone(),
                "It is a command for a shell. Write a script of the project as `./NAME`, quote a name with spaces, and make it executable.".into(),
            )
        }
        None => return Some(explain_setup(seen, failure.clone(), output)),
    };
    let cause = if failure.cause == Cause::Verify {
        Cause::Config
    } else {
        failure.cause
    };
    // The failure has the last lines of the check, and what has changed in the cluster.
    let mut hints = [vec![detail, advice], failure.hints.clone()].concat();
    hints.extend(
        output
            .into_iter()
            .filter(|line| !failure.hints.contains(line)),
    );
    Some(Failure::new(cause, summary).with_hints(hints))
}

fn advise_on_first_check(writer: &Writer<'_>) -> String {
    let mut advice = "It must exit with 0 on a new cluster. Compare its port with the file, and store its data with \
                      `--prepare`. If the first start needs more time, raise `start_timeout` of `explore` in kitchen.yml."
        .to_owned();
    let ports: Vec<String> = writer
        .stack
        .host_ports()
        .map(|port| port.to_string())
        .collect();
    if !ports.is_empty() {
        advice += &format!("\nThe host ports of the file are: {}.", ports.join(", "));
    }
    advice
}

fn explain_setup(seen: &Observation, mut failure: Failure, mut output: Vec<String>) -> Failure {
    output.retain(|line| !failure.hints.contains(line) && !failure.quotes(line));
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
