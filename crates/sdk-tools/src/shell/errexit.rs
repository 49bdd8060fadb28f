//! Makes a user's command stop at its first failure, in a multisuite and in a gate.

use banquet_sdk::{Environment, Shell};
use banquet_system::process::unlisted::{RUN, VARIABLE};
use shell_words::quote;

use crate::shell::powershell;
use crate::shell::script::allow_broken_pipes;

/// The variable that is `1` in all commands and plugins during `kitchen test --gate`.
pub const GATE_VARIABLE: &str = "KITCHEN_GATE";
/// The variable that is `1` for plugins if the user's commands must stop at their first failure.
pub const ERREXIT_VARIABLE: &str = "KITCHEN_ERREXIT";

const POWERSHELL_ERREXIT: &str = include_str!("errexit.ps1");

/// Dash has no `pipefail` before 0.5.13. With these options, bash reads a command as dash does.
const BASH: &str = "bash --posix +B -O xpg_echo -eo pipefail";

/// With the options of [`BASH`], `echo` would print `-n`.
const ECHO: &str = r#"echo() { local IFS=" "; if [ "${1-}" = -n ]; then shift; printf %b "$*"; else builtin echo "$@"; fi; }; "#;

/// The user's `command`, changed so that it ends at the first failure if `environment` asks for that.
pub fn stop_on_error(command: &str, shell: Shell, environment: &Environment) -> String {
    rewrite(command, shell, environment, false)
}

/// As [`stop_on_error`], for a check whose output nothing reads. In PowerShell, `False` fails it too.
pub fn stop_on_error_or_false(command: &str, shell: Shell, environment: &Environment) -> String {
    rewrite(command, shell, environment, true)
}

/// Applies [`stop_on_error`] to a command for the workstation's shell. `cmd.exe` has no such mode, so
/// the plan refuses a line in which it would lose a failure.
pub fn stop_locally_on_error(command: &str, environment: &Environment) -> String {
    if banquet_system::os::IS_WINDOWS {
        return command.to_owned();
    }
    stop_on_error(command, Shell::Posix, environment)
}

fn rewrite(command: &str, shell: Shell, environment: &Environment, false_fails: bool) -> String {
    match shell {
        _ if environment.get(ERREXIT_VARIABLE) != Some("1") => command.to_owned(),
        Shell::Posix if !command.replace("||", "").contains('|') => format!("set -e; {command}"),
        Shell::Posix => with_pipefail(command),
        Shell::PowerShell => format!(
            "$kitchenCode = {}; $kitchenEnding = {}; $kitchenFalseFails = ${false_fails}\n{POWERSHELL_ERREXIT}",
            powershell::quote(command),
            powershell::quote(powershell::EXIT_ON_FAILURE),
        ),
    }
}

fn with_pipefail(command: &str) -> String {
    format!(
        "{VARIABLE}={}; if (set -o pipefail) 2>/dev/null; then set -o pipefail; \
         elif command -v bash >/dev/null; then {VARIABLE}='{ECHO}'${VARIABLE}; export {VARIABLE}; \
         exec {BASH} -c '{RUN}' sh; fi; set -e; {RUN}",
        quote(&allow_broken_pipes(command))
    )
}

#[cfg(all(test, target_os = "linux"))]
mod tests {
    use std::process::Command;

    use super::with_pipefail;

    const SHELLS: [&str; 2] = ["sh", "bash"];

    fn run(shell: &str, code: &str) -> (Option<i32>, String) {
        let output = Command::new("timeout")
            .args(["60", shell, "-c", code])
            .output()
            .unwrap();
        (
            output.status.code(),
            String::from_utf8(output.stdout).unwrap(),
        )
    }

    #[banquet_test_kit::needs("bash")]
    #[test]
    fn sound_commands_give_the_same_result_as_without_pipefail() {
        for code in [
            "seq 200000 | grep -q 1; echo after",
            "yes | tr y n | sed q",
            "first=$(seq 200000 | head -1); echo $first \"`yes | head -1`\"",
            "if seq 200000 | grep -q 1; then echo found; fi",
            "! seq 200000 | grep -q 1 || echo found",
            "while :; do echo a; done | head -2",
            "{ echo a; (yes) | cat; } 2>&1 |\n head -2",
            "list() { yes | head -1; }; list | cat",
            "case a in b|a) yes | head -1;; esac | cat",
            "for word in if '|' do; do echo $word | cat; done",
            "cat <<END | grep -q a\na | b\nEND\necho after",
            "</dev/zero tr '\\0' a | head -c 3",
            "false || echo $? | cat",
            "! { echo a; exit 3; } | grep -q a || echo found",
            "if { echo a; exit 3; } | (cat; exit 4) | grep a; then echo found; fi",
            "if true && { echo a; exit 3; } | grep -q a; then echo found; fi",
            "f() { if false; then :; elif false || (echo a; exit 3) | grep a; then echo b; fi; }; f",
            "until true\n { echo a; exit 3; } | grep a; do exit 4; done",
            "false | grep -q a && exit 1; echo after",
            "echo -n a 'b\\tc' {d,e} $# | cat",
            "perl -e '$SIG{PIPE} = q(IGNORE); 1 while print qq(a\\n); exit 23' | grep -q a",
        ] {
            for shell in SHELLS {
                let plain = run(shell, code);
                assert_eq!(plain.0, Some(0), "{shell}: {code}");
                assert_eq!(run(shell, &with_pipefail(code)), plain, "{shell}: {code}");
            }
        }
    }

    #[banquet_test_kit::needs("bash")]
    #[test]
    fn other_failures_in_a_pipe_end_the_command() {
        for (code, expected) in [
            ("false | cat", 1),
            ("{ echo a; exit 3; } | grep -q a", 3),
            ("{ false; echo a; } | grep -q a", 1),
            ("{ seq 200000; exit 3; } | sort | head -1 >/dev/null", 3),
            ("if true; then true; false | cat; fi", 1),
            ("while true; do false | cat; break; done", 1),
            (": if while; false | cat", 1),
            ("{ echo a; exit 3; } | grep -q a && exit 4", 4),
            ("(echo a; exit 3) | cat |\n grep -q a &&\n exit 4 || :", 4),
            ("(echo a; exit 3) | grep -q a && { : >&2\n exit 4; }", 4),
            ("f() { (echo a; exit 3) | grep -q a && return 4; :; }; f", 4),
            ("die() { exit 4; }; (echo a; false) | grep -q a && die b", 4),
            ("(exit 3) | cat && true || exit", 3),
            ("(exit 3) | cat && { true || exit 4; } || exit", 3),
            ("(exit 3) | cat && exit 0 || exit", 3),
            ("a=$(false | cat) && exit 4 || exit", 1),
            ("seq 200000 | grep -q a", 1),
            ("yes | grep -q y; false", 1),
            ("echo a | (exit 141)", 141),
            ("set -o pipefail; yes | grep -q y", 141),
        ] {
            for shell in SHELLS {
                let strict = with_pipefail(&format!("{code}; echo after"));
                assert_eq!(
                    run(shell, &strict),
                    (Some(expected), String::new()),
                    "{shell}: {code}"
                );
            }
        }
    }
}
