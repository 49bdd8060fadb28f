//! Chooses the interpreter of a script on Windows, which does not read a first line `#!`.
#![cfg_attr(not(any(windows, test)), expect(dead_code))]

use std::path::Path;

/// Extensions that Windows starts by itself.
pub const NATIVE_EXTENSIONS: [&str; 4] = ["exe", "com", "cmd", "bat"];

/// Extensions of scripts, each with its interpreter.
pub const SCRIPT_EXTENSIONS: [(&str, &str); 6] = [
    ("py", "python"),
    ("rb", "ruby"),
    ("js", "node"),
    ("pl", "perl"),
    ("sh", "sh"),
    ("ps1", "powershell"),
];

#[derive(Debug, PartialEq, Eq)]
pub struct Interpreter {
    /// The names to look for on the `PATH`, the best first.
    pub names: Vec<String>,
    /// The arguments before the script.
    pub arguments: Vec<String>,
}

/// The interpreter of `script`, whose content begins with `head`. `None` for a native program.
pub fn of_script(script: &Path, head: &[u8]) -> Option<Interpreter> {
    let extension = script.extension().unwrap_or_default();
    let has_extension = |known: &str| extension.eq_ignore_ascii_case(known);
    if NATIVE_EXTENSIONS.into_iter().any(has_extension) {
        return None;
    }
    let by_extension = || {
        let (_, name) = SCRIPT_EXTENSIONS.iter().find(|it| has_extension(it.0))?;
        Some(((*name).to_owned(), Vec::new()))
    };
    let (name, mut arguments) = parse_first_line(head).or_else(by_extension)?;
    let names = match name.as_str() {
        // Without an installed Python, `python3` is a link to the Microsoft Store.
        "python" | "python3" => ["py", "python", "python3"].map(String::from).into(),
        "powershell" | "pwsh" => {
            arguments.extend(["-NoProfile", "-ExecutionPolicy", "Bypass", "-File"].map(Into::into));
            vec![name]
        }
        _ => vec![name],
    };
    Some(Interpreter { names, arguments })
}

/// The name of the program in a line `#!`, without its directory, and its arguments.
fn parse_first_line(head: &[u8]) -> Option<(String, Vec<String>)> {
    let text = crate::text::from_bytes(head);
    let line = text.lines().next()?.strip_prefix("#!")?;
    let mut words = line.split_whitespace();
    let mut name = words.next()?.rsplit(['/', '\\']).next()?;
    if name == "env" {
        name = words.find(|word| !word.starts_with('-'))?;
    }
    Some((name.into(), words.map(Into::into).collect()))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn chosen(script: &str, head: &str) -> Option<String> {
        let found = of_script(Path::new(script), head.as_bytes())?;
        Some(
            [vec![found.names.join("|")], found.arguments]
                .concat()
                .join(" "),
        )
    }

    #[test]
    fn the_first_line_wins_over_the_extension() {
        for (script, head, expected) in [
            ("a", "#!/usr/bin/env python3\r\n", "py|python|python3"),
            ("a", "\u{feff}#!/usr/bin/env -S ruby -w\n", "ruby -w"),
            ("a.sh", "#! /bin/bash -eu\necho", "bash -eu"),
            ("a.RB", "puts 1", "ruby"),
            (
                "a.ps1",
                "",
                "powershell -NoProfile -ExecutionPolicy Bypass -File",
            ),
        ] {
            assert_eq!(chosen(script, head).as_deref(), Some(expected));
        }
    }

    #[test]
    fn programs_and_unknown_files_have_no_interpreter() {
        assert_eq!(chosen("a.CMD", "#!/bin/sh"), None);
        assert_eq!(chosen("a.txt", "text"), None);
    }
}
