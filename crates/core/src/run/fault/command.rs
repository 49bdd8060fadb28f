//! Runs the commands that set and undo faults.

use std::time::Duration;

use banquet_sdk::{Exec, ExitStatus};

use crate::event::{Cause, Failure};
use crate::matrix::TimeLimit;
use crate::run::api::handles::Machine;
use crate::run::engine::scope::Scope;
use crate::run::members::ports::access::{Access, LocalCommand};
use crate::run::members::ports::table::placeholder_ports;
use crate::run::members::runner::Runner;

/// The lines of `refuse` and `blame` in the scripts of faults.
const REFUSAL: &str = "kitchen-refusal";
const BLAME: &str = "kitchen-blame";

/// Fails at once if the member is off or paused.
pub(in crate::run) async fn open_runner(machine: &Machine<'_>) -> Result<Runner, Failure> {
    if let Some(broken) = machine.silenced_by() {
        let message = format!(
            "{}: it cannot answer since `{}`",
            machine.instance().name,
            broken.step
        );
        return Err(Failure::refusal(message)
            .hint("Set this fault earlier, or bring the member back first with `heal`."));
    }
    Runner::new(machine.job, Some(machine.member), machine.scope).await
}

/// Forwards the ports whose placeholders are in `line`, and runs it.
pub(in crate::run) async fn run_on_workstation(
    machine: &Machine<'_>,
    line: &str,
    timeout: Duration,
) -> Result<(), Failure> {
    let (job, instance) = (machine.job, machine.instance());
    let command = LocalCommand {
        unprefixed_ports: placeholder_ports(line),
        ..LocalCommand::default()
    };
    // The caller may be undoing a fault of a step that has run out of time.
    let limit = TimeLimit::new(Duration::from_secs(60), "the limit for forwarding ports");
    let scope = Scope::new(&job.run.stop.now).within(Some(&limit));
    let access = Access::open(job, command, &scope).await?;
    let forwarded = access.scope.forwarded.clone().unwrap_or_default();
    let line = forwarded.fill_placeholders(line);
    let running = async {
        let runner = Runner::local(job, Vec::new(), &access.scope);
        let exec = Exec::new(runner.prepare(&line)?)
            .var("KITCHEN_INSTANCE", &instance.name)
            .var("KITCHEN_SUITE", &instance.suite);
        ask(machine, &runner, exec, timeout).await.map(drop)
    };
    let result = running.await;
    access.close(job, result).await
}

/// The standard output of a command that must succeed. Its failure is that of the kitchen's means, unless
/// it prints a line to say otherwise.
pub(in crate::run) async fn ask(
    machine: &Machine<'_>,
    runner: &Runner,
    exec: Exec,
    timeout: Duration,
) -> Result<String, Failure> {
    runner.ask(exec, timeout).await.map_err(|seen| {
        let message = format!("{}: {}", machine.instance().name, seen.text);
        let has_line = |wanted| seen.output.lines().any(|line| line == wanted);
        let lacks_tool = seen
            .exit_code
            .is_some_and(|code| ExitStatus(code).not_started());
        let failure = if has_line(REFUSAL) || lacks_tool {
            Failure::refusal(message)
        } else if has_line(BLAME) {
            Failure::new(Cause::Verify, message)
        } else {
            Failure::new(Cause::Infrastructure, message)
        };
        failure.with_exit_code(seen.exit_code)
    })
}
