//! Runs shell code without showing it in the list of processes, as a script file does.
//!
//! With `sh -c CODE`, a `pgrep -f worker` in the code would find its own shell, and `pkill -f worker`
//! would end it. So the code travels in a variable, which is removed before the code starts.

use banquet_sdk::Exec;
use shell_words::quote;

/// The variable that carries the code.
pub const VARIABLE: &str = "BANQUET_SCRIPT";

/// Shell code that runs the code in [`VARIABLE`]. It fails if the variable has not arrived.
pub const RUN: &str = r#"eval "unset BANQUET_SCRIPT; ${BANQUET_SCRIPT?}""#;

/// The same command with its code in [`VARIABLE`], for a transport that starts `sh -c`.
pub fn exec(exec: &Exec) -> Exec {
    let mut unlisted = exec.clone();
    if exec.command != RUN {
        let code = std::mem::replace(&mut unlisted.command, RUN.into());
        unlisted.environment.insert(VARIABLE, code);
    }
    unlisted
}

/// A line that runs `code` in a new `sh`. The line contains the code, so it must be unlisted itself.
pub fn in_new_shell(code: &str) -> String {
    format!("{VARIABLE}={} sh -c '{RUN}'", quote(code))
}

/// Whether `code` may read the command lines of processes. It decides if a program that we do not
/// know starts the shell, because that program may need the code as it is.
pub fn reads_process_list(code: &str) -> bool {
    code.split(|character: char| !character.is_ascii_alphanumeric())
        .any(|word| ["pgrep", "pkill", "ps", "pstree", "top", "cmdline"].contains(&word))
}

#[cfg(all(test, target_os = "linux"))]
mod tests {
    use std::process::{Command, Output};

    use super::*;

    fn run(exec: &Exec) -> Output {
        Command::new("sh")
            .args(["-c", &exec.command])
            .envs(&exec.environment)
            .output()
            .unwrap()
    }

    #[test]
    fn code_is_in_no_argument_and_no_variable() {
        let code = "cat /proc/$$/cmdline /proc/$PPID/cmdline; env; exit 7 # needle";
        let plain = exec(&Exec::new(code));
        let nested = exec(&Exec::new(in_new_shell(code)));
        for command in [&plain, &exec(&plain), &nested] {
            let output = run(command);
            assert_eq!(output.status.code(), Some(7));
            assert!(!String::from_utf8_lossy(&output.stdout).contains("needle"));
        }
    }

    #[test]
    fn lost_variable_fails_the_command() {
        assert!(!run(&Exec::new(RUN)).status.success());
        assert!(run(&exec(&Exec::new(""))).status.success());
    }
}
