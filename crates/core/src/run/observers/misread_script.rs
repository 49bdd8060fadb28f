//! Notices that a shell has run a script with CRLF line ends or a byte order mark.
//!
//! The kitchen cleans the scripts that it finds in a command. Others, such as those that `find` or
//! `make` start, can pass although they should fail: `set -e` with a carriage return sets nothing.

use crate::event::{Cause, Failure};

/// The ends of a shell's messages about a word with a carriage return. Bash shows it as `$'…\r'`.
const COMPLAINTS: [&str; 6] = [
    "\\r': command not found",
    "\r: command not found",
    "\r: not found",
    "\r: invalid option",
    "\r: invalid option name",
    "\r: numeric argument required",
];

const HINT: &str = "Save the script as UTF-8 without a byte order mark, with LF line ends.";

/// For work that is not a check, and may have succeeded in spite of the script.
pub(crate) fn warning(script: &str) -> String {
    format!(
        "the script {script} has CRLF line ends or a byte order mark, so it can pass although it should fail. {HINT}"
    )
}

/// The failure for a misread script. It is not a verdict, so `expect_failure` does not accept it.
pub(crate) fn failure(script: &str) -> Failure {
    let message =
        format!("cannot run the script {script}: it has CRLF line ends or a byte order mark");
    Failure::new(Cause::Verify, message).hint(HINT)
}

/// The script in a shell's message `SCRIPT: line 3: …`, if the message shows that it was misread.
pub(crate) fn find_script(line: &str) -> Option<&str> {
    let has_complaint = COMPLAINTS.iter().any(|end| line.ends_with(end));
    let has_byte_order_mark = !line.is_ascii() && line.contains(": \u{FEFF}#!");
    if !has_complaint && !has_byte_order_mark {
        return None;
    }
    let (script, rest) = line.split_once(": ")?;
    let (number, _) = rest.trim_start_matches("line ").split_once(": ")?;
    number.parse::<u32>().ok()?;
    // A profile such as `.bashrc` is not a part of the check.
    let name = script.rsplit('/').next()?;
    (!name.starts_with('.') && !script.starts_with("/etc/profile")).then_some(script)
}

#[cfg(test)]
mod tests {
    use super::find_script;

    #[test]
    fn messages_of_bash_and_dash_name_the_script() {
        for message in [
            "line 3: $'false\\r': command not found",
            "line 2: set: -\r: invalid option",
            "line 1: \u{FEFF}#!/bin/bash: No such file or directory",
            "3: false\r: not found",
        ] {
            assert_eq!(find_script(&format!("t/x.sh: {message}")), Some("t/x.sh"));
        }
    }

    #[test]
    fn other_messages_are_ignored() {
        for line in [
            "t/x.sh: line 3: curl: command not found",
            "t/x.sh: line 5: [: 200\r: integer expression expected",
            "/root/.bashrc: line 1: $'\\r': command not found",
            "GET /a\r: not found",
        ] {
            assert_eq!(find_script(line), None, "{line}");
        }
    }
}
