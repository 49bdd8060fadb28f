//! Starts the cluster, and shows that the check is steady and depends on it.

use std::time::Duration;

use banquet_sdk::wording::time;

use super::lab::{FIRST_SETUP, Lab};
use super::observation::{LineShapes, Observation};
use super::script::{Role, Writer};
use super::shared::Shared;
use super::symptom::list_crashed;
use super::topology::Topology;
use crate::event::{Cause, Failure};

pub(super) struct Baseline<'a> {
    pub writer: Writer<'a>,
    pub topology: Topology,
    pub usual_lines: LineShapes,
}

pub(super) async fn measure<'a>(
    shared: &Shared<'a>,
    lab: &Lab<'_>,
) -> Result<Baseline<'a>, Failure> {
    let (stack, mut writer) = (shared.stack, Writer::new(shared.stack));
    let slowest = |seen: &Observation| {
        Duration::from_micros(seen.repetitions(Role::Health).map_or(0, |it| it.slowest))
    };
    let setup = set_up(lab, writer, FIRST_SETUP).await?;
    (writer.usual_check, writer.setup_time) = (slowest(&setup), setup.took);
    let seen = require_pass(
        lab.run(
            "baseline",
            lab.prepare(&writer.setup(), &writer.baseline())?,
        )
        .await?,
        writer,
        true,
    )?;
    writer.usual_check = slowest(&seen);
    shared.note(match seen.repetitions(Role::Health) {
        Some(it) => format!("The check passed {} times in a row, each within {}.", it.runs, time(writer.usual_check)),
        None => "There is no check, so only health checks and ports are asked. That proves little: add `--check` or `--url`.".into(),
    });
    let mut topology = Topology::from_baseline(stack, &seen);
    topology.learn(&setup);
    if stack.check.is_some() && !topology.is_reached && stack.settings.from.is_none() {
        require_dependence(lab, writer, &topology).await?;
    }
    Ok(Baseline {
        writer,
        topology,
        usual_lines: setup.line_shapes().chain(seen.line_shapes()).collect(),
    })
}

/// Replaces the machines of `lab` by new ones that work.
pub(super) async fn set_up(
    lab: &Lab<'_>,
    writer: Writer<'_>,
    name: &str,
) -> Result<Observation, Failure> {
    lab.history.take();
    require_pass(
        lab.run(name, lab.prepare(&[], &writer.setup())?).await?,
        writer,
        false,
    )
}

/// A check can reach members without a counted packet, for example with `docker exec`.
async fn require_dependence(
    lab: &Lab<'_>,
    writer: Writer<'_>,
    topology: &Topology,
) -> Result<(), Failure> {
    let members = Vec::from_iter(
        topology
            .map(writer.stack)
            .services
            .into_iter()
            .flat_map(|it| it.members),
    );
    // If the driver cannot pause, such a check ends as a weak pass.
    let Ok(test) = lab.prepare(&writer.setup(), &writer.blackout(&members)) else {
        return Ok(());
    };
    if lab
        .run("pause all", test)
        .await?
        .repetitions(Role::Watch)
        .is_none_or(|it| it.failures > 0)
    {
        return Ok(());
    }
    Err(Failure::new(Cause::Config, "the check never reaches the cluster: it passes while all members are paused")
        .hint("Let it ask a host port of the Compose file, or `{{peers.MEMBER.ports.PORT}}`, and exit with an error if that fails."))
}

/// Exit code 10 is for findings, so these failures get other causes.
fn require_pass(
    seen: Observation,
    writer: Writer<'_>,
    has_passed_before: bool,
) -> Result<Observation, Failure> {
    let Some(mut failure) = seen.failure().cloned() else {
        return Ok(seen);
    };
    // The machines and their logs do not stay.
    failure.hints.retain(|it| {
        !["`kitchen ", "allow_exit", "ports: publish"]
            .iter()
            .any(|word| it.contains(word))
    });
    let mut ports = Vec::new();
    let (summary, hint) = match seen.repetitions(Role::Health).filter(|it| !it.passed) {
        Some(it) if it.has_hung => {
            let limit = time(writer.stack.settings.check_timeout());
            failure.message = format!("It had no result after {limit}.");
            (
                "the check hangs without any fault",
                "If it needs more time, raise `--check-timeout`.",
            )
        }
        Some(it) if has_passed_before || it.failures < it.runs => (
            "the check is flaky without any fault: it has passed, and then failed",
            "It runs hundreds of times, so it must be safe to repeat. Put one-time work into `--prepare`.",
        ),
        Some(_) => {
            ports.extend(writer.stack.host_ports().map(|it| it.to_string()));
            (
                "the check always fails, even without a fault",
                "It must exit with 0 on a new cluster. Compare its port with the file, and store its data with `--prepare`.",
            )
        }
        None if seen.last_role() == Role::Health
            && writer.stack.check.is_some()
            && list_crashed(&seen).is_empty()
            && failure.cause == Cause::Verify =>
        {
            (
                "the check could not run",
                "It is a command for a shell. Write a script of the project as `./NAME`, quote a name with spaces, and make it executable.",
            )
        }
        None => return Err(explain_setup(&seen, failure)),
    };
    if failure.cause == Cause::Verify {
        failure.cause = Cause::Config;
    }
    // The output of the services is long, and says the least.
    let (check, others): (Vec<_>, Vec<_>) = failure
        .hints
        .drain(..)
        .partition(|it| it.starts_with("  check | "));
    let detail = std::mem::replace(&mut failure.message, summary.into());
    let ports = (!ports.is_empty())
        .then(|| format!("The host ports of the file are: {}.", ports.join(", ")));
    failure.hints = [
        vec![detail],
        check,
        vec![hint.into()],
        Vec::from_iter(ports),
        others,
    ]
    .concat();
    Err(failure)
}

/// Puts the output of the user's commands before that of the services.
fn explain_setup(seen: &Observation, mut failure: Failure) -> Failure {
    let lines = seen.unusual_lines(&LineShapes::new(), &["workstation".into()]);
    let lines = lines.iter().map(|it| format!("  {it}"));
    let (own, others): (Vec<_>, Vec<_>) = lines
        .filter(|it| !failure.hints.contains(it))
        .partition(|it| it.starts_with("  workstation | "));
    let heading = (!own.is_empty()).then(|| "Last output of the command:".into());
    failure.hints = [Vec::from_iter(heading), own, failure.hints, others].concat();
    failure.cause = failure.cause.max(Cause::Converge);
    failure.prefixed(if seen.last_role() == Role::Prepare {
        "`--prepare` failed"
    } else {
        "the cluster could not be set up"
    })
}
