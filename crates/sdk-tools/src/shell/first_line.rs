//! Why a script does not start: its first line ends with a carriage return, or asks for an
//! interpreter that is not there. Shells say neither: they say `not found`.

use std::io::Read;
use std::path::Path;

use banquet_sdk::{Connection, Exec, ExitStatus};
use banquet_system::process::Collect;

/// Bytes of a file that are looked at.
const LONGEST: u64 = 512;

/// Exit codes of shells that could not run a file, or not a line of it.
const NOT_RUN: [i32; 3] = [2, 126, 127];

/// The interpreter that the first line of `head` asks for, or the program that `env` finds. A line
/// that ends with a carriage return has none.
fn find_interpreter(head: &str) -> Option<&str> {
    let line = head.split_inclusive('\n').next()?;
    if line.ends_with("\r\n") {
        return None;
    }
    let mut words = line.strip_prefix("#!")?.split_whitespace();
    let program = words.next().unwrap_or_default();
    if program.ends_with("/env") {
        words.find(|word| !word.starts_with('-') && !word.contains('='))
    } else {
        Some(program)
    }
}

/// Sentences about a file of the workstation that `command` names, where its first line explains
/// how the command ended. Paths begin at `directory`.
pub fn of_command(command: &str, directory: &Path, status: ExitStatus) -> Vec<String> {
    if status.success() {
        return Vec::new();
    }
    let files = files(command);
    let mut answers = files
        .iter()
        .filter_map(|file| of_file(&directory.join(file), file, status));
    answers.next().unwrap_or_default()
}

/// As [`of_command`], of one file that people call `name`, which runs on the workstation.
fn of_file(path: &Path, name: &str, status: ExitStatus) -> Option<Vec<String>> {
    // The workstation has run the clean version.
    let head = banquet_system::text::from_bytes(head(path)?);
    let program = find_interpreter(&head)?;
    let is_missing = NOT_RUN.contains(&status.0) && !is_here(program);
    is_missing.then(|| missing(name, program, "on this workstation"))
}

/// As [`of_command`], of a command on a machine, which is asked for the files' first lines.
pub async fn on_machine(
    shell: banquet_sdk::Shell,
    command: &str,
    connection: &dyn Connection,
    status: ExitStatus,
) -> Vec<String> {
    if shell != banquet_sdk::Shell::Posix || !NOT_RUN.contains(&status.0) {
        return Vec::new();
    }
    for file in files(command) {
        let quoted = shell_words::quote(&file);
        // A transport may take a carriage return for a part of the line's end: the machine decides.
        let look = format!(
            "test -f {quoted} || exit 1; \
             if head -n 1 {quoted} | grep -q \"$(printf '\\r')$\"; then echo return; else echo; fi; \
             head -n 1 {quoted} | head -c {LONGEST}"
        );
        let Some(answers) = answer(connection, look).await else {
            continue;
        };
        let (ends, head) = answers.split_once('\n').unwrap_or((&answers, ""));
        if ends.trim() == "return" {
            return carriage_return(&file);
        }
        if let Some(program) = find_interpreter(head) {
            let look = format!("command -v {} || echo", shell_words::quote(program));
            let found = answer(connection, look).await;
            if found.is_some_and(|path| path.trim().is_empty()) {
                return missing(&file, program, "on the machine");
            }
        }
    }
    Vec::new()
}

/// What a command prints; none where it fails.
async fn answer(connection: &dyn Connection, command: String) -> Option<String> {
    let output = Collect::default();
    let ended = connection.exec(&Exec::new(command), &output).await;
    let (out, _) = output.into_parts();
    ended.is_ok_and(ExitStatus::success).then_some(out)
}

/// The words of a command that may be files of its own: those with a slash, and scripts by name.
fn files(command: &str) -> Vec<String> {
    let words = shell_words::split(command);
    let words = words.unwrap_or_else(|_| command.split_whitespace().map(str::to_owned).collect());
    let words = words
        .into_iter()
        .map(|word| word.trim_end_matches([';', '&', '|']).to_owned());
    let is_file = |word: &String| {
        let extension = Path::new(word).extension();
        !word.starts_with('-') && (word.contains('/') || extension.is_some())
    };
    words.filter(is_file).take(5).collect()
}

fn head(path: &Path) -> Option<Vec<u8>> {
    let mut head = Vec::new();
    // What is no file (a device, a pipe) is not read.
    if !path.is_file() {
        return None;
    }
    let file = std::fs::File::open(path).ok()?;
    file.take(LONGEST).read_to_end(&mut head).ok()?;
    Some(head)
}

fn is_here(program: &str) -> bool {
    if program.contains('/') {
        return Path::new(program).is_file();
    }
    banquet_system::os::on_path(program).is_some()
}

fn carriage_return(name: &str) -> Vec<String> {
    vec![
        format!(
            "The first line of {name} ends with a carriage return (line ends of Windows, CRLF), \
             which a shell takes for a part of the interpreter's name or of the command."
        ),
        format!(
            "Give it line ends of Unix: `sed -i 's/\\r$//' {name}`; a line `*.sh text eol=lf` in \
             .gitattributes keeps them."
        ),
    ]
}

fn missing(name: &str, program: &str, place: &str) -> Vec<String> {
    vec![
        format!(
            "The first line of {name} asks for the interpreter `{program}`, which is not {place}."
        ),
        format!("Install `{program}`, or name another interpreter in the first line."),
    ]
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn first_lines_are_read_as_kernels_and_env_read_them() {
        for (head, program) in [
            ("#!/bin/sh\r\necho\r\n", None),
            ("set -e\r\n", None),
            ("#!/bin/sh\necho\r\n", Some("/bin/sh")),
            ("#! /usr/bin/env python3\n", Some("python3")),
            ("#!/usr/bin/env -S A=1 ruby -w\n", Some("ruby")),
            ("echo\n", None),
            ("", None),
            ("\u{7f}ELF", None),
        ] {
            assert_eq!(find_interpreter(head), program, "{head:?}");
        }
    }

    #[test]
    fn a_script_of_the_workstation_that_cannot_start_is_named() {
        let directory = tempfile::tempdir().expect("a directory");
        let write = |name: &str, text: &str| {
            std::fs::write(directory.path().join(name), text).expect("a file");
        };
        write("crlf.sh", "#!/bin/sh\r\n");
        write("gone.sh", "#!/opt/nonesuch/bin/ruby\r\n");
        write("good.sh", "#!/bin/sh\nexit 127\n");
        let of =
            |command: &str, code| of_command(command, directory.path(), ExitStatus(code)).join(" ");
        assert!(of("./gone.sh", 127).contains("`/opt/nonesuch/bin/ruby`, which is not on this"));
        for (command, code) in [
            ("./good.sh", 127),
            ("./gone.sh", 1),
            ("./crlf.sh", 127),
            ("no.sh", 127),
        ] {
            assert_eq!(of(command, code), "", "{command}");
        }
    }
}
