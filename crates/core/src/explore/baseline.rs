//! Starts the first copy, and shows that the check is steady and depends on the cluster.

use std::time::Duration;

use banquet_sdk::Status;
use banquet_sdk::wording::time;
use tokio::time::Instant;

use super::first_failure::{explain_failure, require_pass};
use super::first_writes::try_writes;
use super::lab::copy::{FIRST_CHECK, FIRST_SETUP, Lab};
use super::lab::journal::Journal;
use super::outside::Guard;
use super::scripts::writer::{PORT_WAIT, Writer};
use super::search::state::Baseline;
use crate::event::{Cause, Failure};
use crate::explore::model::{Line, Observation, Phase, Topology};
use crate::timeline::Observed;

/// The check must pass so often, and for so long.
const RUNS: u32 = 10;
const LENGTH: Duration = Duration::from_secs(3);
/// The time for which the check must pass on new machines, if it has passed too early once.
const SETTLING_TIME: Duration = Duration::from_secs(10);

/// Also returns each member that has addressed a server outside of the cluster, with the port.
pub(super) async fn measure<'a>(
    journal: &Journal<'a>,
    lab: &Lab<'_>,
) -> Result<(Baseline<'a>, Option<(String, u16)>), Failure> {
    let stack = &journal.workspace.stack;
    let mut baseline = Baseline::new(Writer::new(stack));
    let (writer, topology) = (&mut baseline.writer, &mut baseline.topology);
    let mut runs = start_cluster(journal, lab, writer).await?;
    writer.usual_check = runs.last().map_or(Duration::ZERO, slowest_check);
    let mut guard = Guard::default();
    guard.examine(lab, writer, &runs).await?;
    refuse_redirects(journal, lab, writer).await?;
    let seen = repeat_check(journal, lab, writer).await?;
    writer.usual_check = slowest_check(&seen);
    journal.note(match seen.trace.repetitions(Phase::Health) {
        Some(checks) => format!("The check passed {} times in a row, each within {}.", checks.runs, time(writer.usual_check)),
        None => "There is no check, so only health checks and ports are asked. That proves little: add `--check` or `--url`.".into(),
    });
    *topology = Topology::from_baseline(stack, &seen.trace);
    for run in &runs {
        topology.learn(&run.trace);
    }
    if stack.check.is_some() && !topology.is_reached && stack.settings.from.is_none() {
        require_dependence(lab, writer, topology).await?;
    }
    if let Some((_, report)) = runs.iter().find_map(|run| run.trace.work_reports().next()) {
        baseline.first_lengths.clone_from(&report.most_lines);
    }
    let setups = runs.len();
    runs.push(seen);
    guard.examine(lab, writer, &runs).await?;
    if stack.work.is_some() {
        baseline.damage = try_writes(journal, lab, writer, &mut guard, &mut runs).await?;
    }
    for run in &runs[setups..] {
        topology.learn(&run.trace);
    }
    topology.outside_hosts = guard.hosts;
    runs.retain(|run| run.trace.failure().is_none());
    let usual_lines = runs.iter().flat_map(|run| run.output.shapes_before_fault());
    baseline.usual_lines.extend(usual_lines.cloned());
    // The setup may download packages.
    let outside = runs[setups..].iter().find_map(|run| {
        let (instance, port) = run
            .trace
            .list_traffic()
            .find_map(|own| own.outside.first())?;
        Some((run.trace.suite(instance)?.into(), *port))
    });
    Ok((baseline, outside))
}

impl Lab<'_> {
    /// Runs `lines` on machines that are set up.
    pub(super) async fn continue_with(
        &self,
        name: &str,
        writer: &Writer<'_>,
        lines: &[Line],
    ) -> Result<Observation, Failure> {
        let setup = writer.setup();
        self.run(name, writer.stack, Some(&setup), lines).await
    }
}

/// Replaces the machines by those of the old release. The writer of `baseline` then starts clusters there.
pub(super) async fn start_old_release<'a>(
    journal: &Journal<'a>,
    lab: &Lab<'_>,
    baseline: &mut Baseline<'a>,
) -> Result<(), Failure> {
    let writer = &mut baseline.writer;
    let new = writer.stack;
    writer.stack = journal.workspace.stack.old();
    if writer.check != new.strict_check.as_ref() {
        writer.check = writer.stack.check.as_ref();
    }
    let runs = start_cluster(journal, lab, writer).await.map_err(|failure| {
        let hint = "The old release builds its own images, and runs its own `--prepare` and check. If it no longer builds, \
             name its published image, as in `--upgrade-from TAG=1.4`. To run a script of the working tree, give its absolute path.";
        let is_broken = failure.cause != Cause::Interrupted;
        failure.with_hints(is_broken.then_some(hint))
    })?;
    let usual_lines = runs.iter().flat_map(|run| run.output.shapes_before_fault());
    baseline.usual_lines.extend(usual_lines.cloned());
    Ok(())
}

fn slowest_check(seen: &Observation) -> Duration {
    let checks = seen.trace.repetitions(Phase::Health);
    Duration::from_micros(checks.map_or(0, |checks| checks.slowest))
}

/// The first start tells how long later ones must wait for their ports.
async fn start_cluster(
    journal: &Journal<'_>,
    lab: &Lab<'_>,
    writer: &mut Writer<'_>,
) -> Result<Vec<Observation>, Failure> {
    let (stack, started) = (writer.stack, Instant::now());
    let mut setup = writer.setup();
    // If `write` and `read` are the check, test them first. A mistake would otherwise show only after `start_timeout`.
    let position = setup.len() - usize::from(stack.is_checked_by_work());
    setup.insert(position, writer.work_control(1));
    let (wait, rest) = setup.split_at(usize::from(writer.wait_for_first_start().is_some()));
    let first = if wait.is_empty() { rest } else { wait };
    let seen = lab.run(FIRST_SETUP, stack, None, first).await?;
    let mut runs = vec![require_pass(seen, writer, &[])?];
    let began = Instant::now();
    let limit = stack.settings.start_timeout();
    while let Some(member) = runs.last().and_then(|seen| find_starting(seen, writer)) {
        let length = time(limit);
        if began.elapsed() + PORT_WAIT / 2 >= limit {
            journal.note(format!("{member} has opened no port in {length}. If it needs more time, raise `start_timeout` of `explore`."));
            writer.port_wait = PORT_WAIT;
            break;
        } else if runs.len() == 1 {
            journal.note(format!(
                "Waiting up to {length} for {member} to open a port."
            ));
        }
        let seen = lab.run("first start", stack, Some(&[]), wait).await?;
        runs.push(require_pass(seen, writer, &runs)?);
        // The wait gives up after half of its time, and the next start may take twice as long.
        writer.port_wait = 4 * (PORT_WAIT / 2 + Duration::from_secs(began.elapsed().as_secs()));
    }
    if !wait.is_empty() {
        let seen = lab.run(FIRST_CHECK, stack, Some(wait), rest).await?;
        runs.push(require_pass(seen, writer, &runs)?);
    }
    writer.setup_time = writer.setup_time.max(started.elapsed());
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
        let mut ports = service.ports.iter();
        let is_published = ports.any(|port| port.host_ports.is_some() && !port.is_udp);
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
    journal: &Journal<'a>,
    lab: &Lab<'_>,
    writer: &mut Writer<'a>,
) -> Result<(), Failure> {
    if let Some(strict) = &journal.workspace.stack.strict_check {
        let plain = writer.check.replace(strict);
        let lines = writer.checks(1, Duration::ZERO);
        let seen = lab.continue_with("redirects", writer, &lines).await?;
        if seen.trace.failure().is_some() {
            writer.check = plain;
            journal.note("The URL redirects, so every redirect passes, also one to an installer. The page that it leads to is a better check.");
        }
    }
    Ok(())
}

/// A proxy can pass the first checks before it has asked its servers, so one failure gets another chance.
async fn repeat_check(
    journal: &Journal<'_>,
    lab: &Lab<'_>,
    writer: &mut Writer<'_>,
) -> Result<Observation, Failure> {
    let count = writer.steps().count_runs(RUNS);
    let lines = writer.checks(count, LENGTH);
    let seen = lab.continue_with("baseline", writer, &lines).await?;
    let checks = seen.trace.repetitions(Phase::Health);
    if checks.is_none_or(|checks| checks.passed || checks.has_hung) {
        return require_pass(seen, writer, &[]);
    }
    let length = time(SETTLING_TIME);
    journal.note(format!(
        "The check has failed after it passed, so new machines must pass it for {length}."
    ));
    writer.settling_time = SETTLING_TIME;
    let failure = explain_failure(&seen, writer, &[], true);
    let lines = [writer.first_checks(), lines].concat();
    let seen = lab.continue_with("baseline", writer, &lines).await?;
    let has_relapse =
        |own: &Observed| matches!(own, Observed::Repetitions(all) if all.relapses > 0);
    let is_flaky = seen.trace.list_observed().any(has_relapse);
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
    let seen = match lab
        .continue_with("pause all", writer, &writer.blackout(members))
        .await
    {
        // If the driver cannot pause, such a check ends as a weak pass.
        Err(failure) if failure.cause == Cause::Config => return Ok(()),
        result => result?,
    };
    let checks = seen.trace.repetitions(Phase::Watch);
    if checks.is_none_or(|checks| checks.failures > 0) {
        return Ok(());
    }
    Err(Failure::new(Cause::Config, "the check never reaches the cluster: it passes while all members are paused")
        .hint("Let it ask a host port of the Compose file, or `{{peers.MEMBER.ports.PORT}}`, and exit with an error if that fails."))
}
