//! `workload: {…}` and its `check`.

use std::time::Duration;

use banquet_history::Check;

use crate::config::key::{Key, keys};
use crate::matrix::action::form::{Effect, Form};
use crate::matrix::fields::{Fields, Incomplete, incomplete};
use crate::matrix::kind::Kind;
use crate::matrix::workload::{Checker, Workload};

pub(super) const WORKLOAD: Form = Form {
    meaning: "Runs a client that prints its operations, and checks this history with `set`, \
              `counter`, `queue`, `register` or `{command: …}`. In `during`, it ends with the steps.",
    example: "- during:\n    workload: {command: ./writer, from: web1}\n    check: set\n  steps:\n  - reboot db",
    plugins: &[Kind::Transport],
    effect: Effect::Checks,
    group: "heartbeat",
    block_keys: keys! {
        /// Runs a client that prints `invoke|ok|fail|info PROCESS OPERATION KEY VALUE…`.
        workload: Object(KEYS);
        /// Checks the history of `workload`: `set`, `counter`, `queue`, `register`, or a command.
        check: Either(&[Text, Object(keys! {
            /// A command of the workstation that reads the history, and exits with 1 if it is wrong.
            command: Text, required;
        })]);
    },
    never_reused: Some("each run has its own history"),
    ..Form::new("workload: {…} beside check: NAME")
};

const KEYS: &[Key] = keys! {
    /// The command, for a shell. It should end when its standard input ends.
    command: Text, required;
    /// The suite that runs it.
    from: Text, default "the workstation";
    /// Time from the end of its input to SIGTERM, and from there to a failure.
    grace: DURATION, default "10s";
    /// Time limit of the check.
    check_timeout: DURATION, default "60s";
};

pub(super) fn workload(fields: &mut Fields<'_, '_>) -> Result<Workload, Incomplete> {
    Ok(Workload {
        command: fields.command("command").ok_or_else(|| {
            incomplete(
                "a workload without a `command`",
                "write `workload: {command: COMMAND}`",
            )
        })?,
        grace: fields.span("grace").unwrap_or(Duration::from_secs(10)),
        check: check(fields).ok_or_else(|| {
            incomplete(
                "a workload without a `check`",
                "write `check:` beside it: set, counter, queue, register, or `{command: COMMAND}`",
            )
        })?,
        check_timeout: fields
            .span("check_timeout")
            .unwrap_or(Duration::from_secs(60)),
    })
}

fn check(fields: &mut Fields<'_, '_>) -> Option<Checker> {
    fields.declare(WORKLOAD.block_keys);
    if fields.take("check")?.as_map().is_none() {
        return Check::named(fields.one_of("check", &["set", "counter", "queue", "register"])?)
            .map(Checker::BuiltIn);
    }
    let mut inner = fields.inner("check")?;
    let command = inner.command("command");
    inner.finish("`check`");
    command.map(Checker::Command)
}
