//! The error of a tool that failed.

use banquet_sdk::{Error, ErrorKind};

/// The longest line of a tool's output in an error, in characters.
const LONGEST_LINE: usize = 1500;

/// The error `{what}: exit code {code}{details}`.
pub fn exit_error(what: &str, code: i32, details: &str) -> Error {
    let mut error = Error::action(format!("{what}: exit code {code}{details}"));
    error.exit_code = Some(code);
    error
}

/// As [`exit_error`], for a plugin's own tool and not the user's script. The shell's code for a
/// command that it cannot find then means that the tool is not installed.
pub fn tool_exit_error(what: &str, code: i32, details: &str) -> Error {
    let mut error = exit_error(what, code, details);
    if code == 127 {
        error.kind = ErrorKind::Unsupported;
    }
    error
}

/// Formats `lines` for the end of an error message, each indented on a new line.
pub fn indent_lines<'a>(lines: impl IntoIterator<Item = &'a String>) -> String {
    lines.into_iter().map(|it| format!("\n    {it}")).collect()
}

/// Cuts a line that is too long for an error message.
pub fn shorten_line(line: &str) -> String {
    match line.char_indices().nth(LONGEST_LINE) {
        Some((end, _)) => format!("{}…", &line[..end]),
        None => line.to_owned(),
    }
}
