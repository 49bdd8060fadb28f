//! Explains a failure that the gate's `pipefail` can have caused.

use banquet_sdk_tools::script::{SimpleCommand, simple_commands};

use crate::event::Failure;
use crate::matrix::{Action, Instance, Step};
use crate::plan::{posix_command, runs_one_of};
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
    if job.run.options.gate
        && let Some(code) = failure.exit_code()
        && let Some(command) = posix_command(job.registry(), action, member, step)
    {
        failure.hints.extend(find_hint(&command, code));
    }
    failure
}

/// A POSIX shell does not tell which part of a pipe has failed, so only a broken pipe is certain.
fn find_hint(command: &str, exit_code: i32) -> Option<String> {
    const EARLY_READER: &str = "A reader that stops early, such as `grep -q` or `head`, makes the writer fail. Read all of the input: `grep PATTERN >/dev/null`.";
    // With its own `pipefail`, the command fails outside of a gate too.
    if exit_code == 0 || command.contains("pipefail") || !command.replace("||", "").contains('|') {
        return None;
    }
    if exit_code == BROKEN_PIPE {
        return Some(format!(
            "Exit code 141 is a broken pipe, which fails the command because a gate sets `pipefail`. {EARLY_READER}"
        ));
    }
    let commands = simple_commands(command);
    let writer = commands
        .iter()
        .position(|it| it.is_piped && !runs_one_of(it, &["echo", "printf"]))?;
    let advice = if commands[writer + 1..].iter().any(stops_early) {
        EARLY_READER
    } else {
        "If that part may fail, write `{ COMMAND || true; } | …`."
    };
    Some(format!(
        "A gate sets `pipefail`, so the exit code may be that of an earlier part of a pipe. {advice}"
    ))
}

fn stops_early(reader: &SimpleCommand) -> bool {
    let is_quiet = |word: &String| word.starts_with('-') && word.contains(['q', 'm']);
    runs_one_of(reader, &["head"])
        || (runs_one_of(reader, &["grep"]) && reader.words.iter().any(is_quiet))
}

#[cfg(test)]
mod tests {
    use super::find_hint;

    #[test]
    fn hint_fits_the_pipe() {
        for (command, code, text) in [
            ("(cat f) | grep -q a", 141, "is a broken pipe"),
            ("curl -s web | grep -Eq a", 23, "stops early"),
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
            "grep -E 'a|b' f",
            "echo a | grep -q b",
            "set -o pipefail; a | b",
        ] {
            assert_eq!(find_hint(command, 1), None, "{command}");
        }
    }
}
