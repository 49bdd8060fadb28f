//! Reads the file of a `wait` with `log`. A pipe or a device is refused: reading it may never end, and
//! takes the lines from their real reader.

use banquet_sdk::{Exec, ExitStatus, Shell};
use banquet_sdk_tools::shell::Commands;

use crate::step::*;

/// The exit code of [`read_command`] for such a file.
pub(super) const NOT_REGULAR: ExitStatus = ExitStatus(65);

pub(super) fn read_command(shell: Shell, file: &str) -> Exec {
    let mut exec = shell.read(file);
    if shell == Shell::Posix {
        let file = shell_words::quote(file);
        exec.command = format!(
            "test -f {file} || test ! -e {file} || exit {}; {}",
            NOT_REGULAR.0, exec.command
        );
    }
    exec
}

pub(super) fn refuse(file: &str) -> Failure {
    Failure::new(Cause::Verify, format!("{file} is not a regular file, so `wait` does not read it"))
        .hint("If it is a link to the output of a Compose service, write `log` without `file`. Otherwise let the program log to a regular file.")
}
