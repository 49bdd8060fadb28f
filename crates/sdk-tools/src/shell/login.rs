//! Runs the user's code as Test Kitchen does: as the command of an ssh login.
//!
//! This applies outside of clusters. The commands of a cluster always run in `sh`.

use banquet_sdk::{Context, Exec, Section, Shell};

/// Set for an instance outside of clusters if its file has multisuites.
pub const MULTISUITES_VARIABLE: &str = "KITCHEN_MULTISUITES";

/// The key of the state with the reason why the driver has used an image without its preparation.
pub const NOT_PREPARED: &str = "not_prepared";

/// Names of the transport `ssh`.
const SSH: [&str; 4] = ["ssh", "sftp", "rsync", "speedy_ssh"];

/// Carries the code. In an argument, `pgrep -f NAME` would find the shell that runs it.
const CODE_VARIABLE: &str = "BANQUET_CODE";

/// Bash reads this file if sshd starts it. Its output is not that of the command.
const READ_BASHRC: &str = "[ ! -r ~/.bashrc ] || . ~/.bashrc >/dev/null 2>&1 </dev/null; ";

/// Whether the file of the instance has multisuites, so that Test Kitchen cannot have run it.
pub fn has_multisuites(cx: &Context) -> bool {
    cx.identity.cluster.is_some() || cx.environment.get(MULTISUITES_VARIABLE).is_some()
}

/// Whether commands go through Docker's engine where Test Kitchen logs in by ssh, because the file
/// names no transport.
pub fn engine_replaces_ssh(cx: &Context) -> bool {
    cx.identity.cluster.is_none() && uses_engine(cx) && !names_transport(cx)
}

/// Whether a file names the transport of the instance.
pub fn names_transport(cx: &Context) -> bool {
    // A transport's own calls have no `transport`.
    let section: &Section = cx.transport.as_ref().map_or(&cx.section, |it| &it.1);
    section.origins.contains_key("/name")
}

/// Whether the transport of the instance is `ssh`, under any of its names.
pub fn uses_ssh(cx: &Context) -> bool {
    SSH.contains(&cx.plugins.transport.as_str())
}

fn uses_engine(cx: &Context) -> bool {
    cx.plugins.driver == "docker" && cx.plugins.transport == "docker"
}

/// Whether [`exec`] imitates a login for this instance.
pub fn applies(cx: &Context) -> bool {
    cx.identity.cluster.is_none() && cx.shell() == Shell::Posix && (uses_engine(cx) || uses_ssh(cx))
}

/// A command that runs `code` in bash if that is the user's login shell, and otherwise in `sh`.
pub fn exec(cx: &Context, code: impl Into<String>) -> Exec {
    let code = code.into();
    if !applies(cx) {
        return Exec::new(code);
    }
    let run = format!(
        "banquet_code=${CODE_VARIABLE}; unset {CODE_VARIABLE}; eval \"unset banquet_code; $banquet_code\""
    );
    let bashrc = if engine_replaces_ssh(cx) {
        READ_BASHRC
    } else {
        ""
    };
    // The transport `ssh` looks for this word, to find out whether sudo needs a terminal.
    let comment = if code.contains("sudo") { " # sudo" } else { "" };
    let is_login = engine_replaces_ssh(cx) || !uses_engine(cx);
    let language = std::env::var("LANG").ok().filter(|_| is_login);
    let variables = login_variables(language.as_deref().unwrap_or_default());
    // Over ssh, the login shell has already read its files.
    Exec::new(format!(
        "{variables}; case ${{SHELL-}} in \
         */bash) \"$SHELL\" --norc -c '{bashrc}{run}' bash ;; *) sh -c '{run}' sh ;; esac{comment}"
    ))
    .var(CODE_VARIABLE, code)
}

/// Shell code that sets `TERM` and `LANG` as Test Kitchen's login does. A locale that the instance
/// lacks is left out: it would only cause warnings.
fn login_variables(language: &str) -> String {
    let terminal = "[ \"${TERM:-dumb}\" != dumb ] || export TERM=xterm";
    if language.is_empty() {
        return terminal.into();
    }
    let language = shell_words::quote(language);
    format!(
        "{terminal}; [ -n \"${{LANG-}}\" ] || \
         [ -n \"$(env LC_ALL={language} locale 2>&1 >/dev/null)\" ] || export LANG={language}"
    )
}

#[cfg(all(test, target_os = "linux"))]
mod tests {
    use std::process::Command;

    use banquet_sdk::Identity;

    use super::*;

    fn context(transport: &str, cluster: Option<&str>) -> Context {
        let identity = Identity {
            cluster: cluster.map(String::from),
            ..Identity::for_tests()
        };
        let mut cx = Context::for_tests(identity, "/".into(), Section::default());
        cx.plugins.driver = "docker".into();
        cx.plugins.transport = transport.into();
        cx
    }

    /// Runs the command as a transport does, and returns its output and exit code.
    fn run(exec: &Exec, login_shell: &str) -> (String, Option<i32>) {
        let home = tempfile::tempdir().unwrap();
        std::fs::write(home.path().join(".bashrc"), "echo noise; FROM_RC=1").unwrap();
        let output = Command::new("sh")
            .args(["-c", &exec.command])
            .envs(&exec.environment)
            .env("SHELL", login_shell)
            .env("HOME", home.path())
            .output()
            .unwrap();
        let text = String::from_utf8(output.stdout).unwrap();
        (text, output.status.code())
    }

    #[test]
    fn only_a_login_shell_of_bash_runs_the_code() {
        let command = exec(&context("ssh", None), "echo \"$0\" 'it'\\''s'; exit 7");
        assert_eq!(run(&command, "/bin/bash"), ("bash it's\n".into(), Some(7)));
        assert_eq!(run(&command, "/bin/fish"), ("sh it's\n".into(), Some(7)));
    }

    #[test]
    fn the_code_is_neither_in_an_argument_nor_in_a_variable() {
        let code = "cat /proc/$$/cmdline /proc/$PPID/cmdline; env # needle";
        let (text, code) = run(&exec(&context("ssh", None), code), "/bin/bash");
        assert!(
            text.contains("--norc") && !text.contains("needle"),
            "{text}"
        );
        assert_eq!(code, Some(0));
    }

    #[test]
    fn bashrc_is_read_silently_where_the_engine_replaces_ssh() {
        let output = |transport| {
            let command = exec(&context(transport, None), "echo \"[${FROM_RC-}]\"");
            run(&command, "/bin/bash").0
        };
        assert_eq!(
            (output("docker"), output("ssh")),
            ("[1]\n".into(), "[]\n".into())
        );
    }

    #[test]
    fn only_a_locale_that_exists_is_set_and_none_is_replaced() {
        let language = |wanted: &str, own: &str| {
            let code = format!("{}; echo \"$TERM $LANG\"", login_variables(wanted));
            let mut shell = Command::new("sh");
            shell
                .args(["-c", &code])
                .env("LANG", own)
                .env("TERM", "dumb");
            String::from_utf8(shell.output().unwrap().stdout).unwrap()
        };
        assert_eq!(language("POSIX", ""), "xterm POSIX\n");
        assert_eq!(language("POSIX", "C"), "xterm C\n");
        assert_eq!(language("xx_XX; echo", ""), "xterm \n");
    }

    #[test]
    fn clusters_and_other_transports_get_the_code_as_it_is() {
        for cx in [context("ssh", Some("shop")), context("exec", None)] {
            assert_eq!(exec(&cx, "id").command, "id");
        }
    }
}
