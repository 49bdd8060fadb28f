//! Explains a failure that the kitchen's `pipefail` can have caused.

use banquet_sdk_tools::shell::script::simple_commands;

use crate::event::Failure;
use crate::matrix::{Action, Instance, Step};
use crate::plan::{posix_command, runs_one_of};
use crate::run::engine::context::stops_on_error;
use crate::run::engine::job::Job;

/// The exit code of a program that SIGPIPE has ended.
const BROKEN_PIPE: i32 = 141;

pub(crate) fn explain_pipefail(
    job: &Job<'_>,
    action: &Action,
    member: Option<&Instance>,
    step: Option<&Step>,
    mut failure: Failure,
) -> Failure {
    if stops_on_error(job)
        && let Some(code) = failure.exit_code
        && let Some(command) = posix_command(job.registry(), action, member, step)
    {
        failure.hints.extend(find_hint(&command, code));
    }
    failure
}

/// A POSIX shell does not tell which part of a pipe has failed, so only a broken pipe is certain.
fn find_hint(command: &str, exit_code: i32) -> Option<String> {
    // With its own `pipefail`, the command fails without the kitchen too.
    if exit_code == 0 || command.contains("pipefail") || !command.replace("||", "").contains('|') {
        return None;
    }
    if exit_code == BROKEN_PIPE {
        return Some("Exit code 141 is a broken pipe. Commands run with `pipefail`, and the kitchen excuses that only in the command's own text, not in `eval` or a sourced file.".into());
    }
    if command.contains(&format!("exit {exit_code}")) {
        return None;
    }
    let commands = simple_commands(command);
    let writer = commands
        .iter()
        .position(|part| part.is_piped && !runs_one_of(part, &["echo", "printf"]))?;
    let last = commands[writer..].iter().find(|part| !part.is_piped)?;
    // This is how these programs say no. A search in error output probably follows a command that fails.
    let is_no = exit_code == 1 && runs_one_of(last, &["grep", "diff", "cmp", "jq"]);
    if is_no && !command.contains("2>&1") {
        return None;
    }
    Some("Commands run with `pipefail`, so the exit code may be that of an earlier part of a pipe. If that part may fail, write `{ COMMAND || true; } | …`.".into())
}

#[cfg(test)]
mod tests {
    use super::find_hint;

    #[test]
    fn hint_fits_the_pipe() {
        for (command, code, text) in [
            ("eval 'cat f | grep -q a'", 141, "is a broken pipe"),
            ("curl -s web | grep -Eq a", 18, "earlier part"),
            ("wget db 2>&1 | grep refused", 1, "earlier part"),
            ("n=$(grep a f | wc -l)", 1, "|| true"),
        ] {
            assert!(
                find_hint(command, code).unwrap().contains(text),
                "{command}"
            );
        }
    }

    #[test]
    fn other_failures_get_no_hint() {
        for command in [
            "a || b",
            "curl -s web | grep -q a",
            "grep -E 'a|b' f",
            "echo a | grep -q b",
            "set -o pipefail; a | b",
        ] {
            assert_eq!(find_hint(command, 1), None, "{command}");
        }
    }
}
