//! The syntax of `cmd.exe`, the shell of local commands on Windows.

use std::borrow::Cow;

/// A variable with the value `%`. Quotes do not protect that character, but `cmd.exe` does not expand
/// the value of a variable again.
pub const PERCENT_VARIABLE: &str = "BANQUET_PERCENT";

/// `text` as one argument of a program that `cmd.exe /C` starts. The program splits its command
/// line by the rules of Microsoft's C runtime.
pub fn quote(text: &str) -> Cow<'_, str> {
    let is_plain = |it: char| it.is_alphanumeric() || r"#$+-./:@\_".contains(it);
    if !text.is_empty() && text.chars().all(is_plain) {
        return text.into();
    }
    let mut quoted = String::from('"');
    let mut backslashes = 0;
    for character in text.chars() {
        match character {
            '"' => quoted += &("\\".repeat(backslashes) + r#""""#),
            '%' => quoted += &format!("%{PERCENT_VARIABLE}%"),
            _ => quoted.push(character),
        }
        backslashes = if character == '\\' {
            backslashes + 1
        } else {
            0
        };
    }
    (quoted + &"\\".repeat(backslashes) + "\"").into()
}

/// Why `cmd.exe` would run only a part of `line`, and could report success for the whole.
pub fn find_problem(line: &str) -> Option<&'static str> {
    let line = line.trim();
    let program = line
        .split([' ', '.'])
        .next()
        .unwrap_or_default()
        .to_lowercase();
    let is_for_other_shell = ["powershell", "pwsh", "wsl"].contains(&program.as_str());
    let mut unquoted = line.split('"').step_by(2);
    if line.contains('\n') {
        Some("cmd.exe runs only one line; join the lines with `&&`, or put them into a script")
    } else if !is_for_other_shell && unquoted.any(|text| text.contains("; ")) {
        Some("cmd.exe does not end a command at `;`; write `&&`, or put the text in double quotes")
    } else {
        None
    }
}

/// The first `&` or `|` of `line` whose left side can fail unnoticed. A search on the right of a pipe
/// fails if it gets no input.
pub fn find_lossy_operator(line: &str) -> Option<char> {
    let mut unquoted: String = line.split('"').step_by(2).collect();
    for harmless in ["^&", "^|", "&&", "||", ">&"] {
        unquoted = unquoted.replace(harmless, " ");
    }
    let is_search = |command: &str| command.trim_start().to_lowercase().starts_with("find");
    if unquoted.contains('&') {
        Some('&')
    } else {
        (!unquoted.split('|').skip(1).all(is_search)).then_some('|')
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn operators_that_lose_a_failure_are_found() {
        for (line, operator) in [
            ("a & b", Some('&')),
            ("a | sort", Some('|')),
            ("a 2>&1 && b || c ^& \"d & e | f\"", None),
            ("a | FINDSTR ok", None),
        ] {
            assert_eq!(find_lossy_operator(line), operator, "{line}");
        }
    }

    #[test]
    fn lists_of_commands_for_a_posix_shell_are_found() {
        for line in ["echo a\nexit 1", "echo a; exit 1", r#"echo "a"; exit 1"#] {
            assert!(find_problem(line).is_some(), "{line}");
        }
        for line in [
            "echo a\n",
            "set PATH=a;b",
            r#"py -c "a; b""#,
            "PowerShell.exe a; b",
        ] {
            assert_eq!(find_problem(line), None, "{line}");
        }
    }

    #[test]
    fn arguments_are_quoted_for_cmd_and_the_c_runtime() {
        for (text, expected) in [
            (r"C:\tests\a.rb", r"C:\tests\a.rb"),
            ("", r#""""#),
            ("a & b", r#""a & b""#),
            (r"C:\my tests\", r#""C:\my tests\\""#),
            (r#"a\"b"#, r#""a\\""b""#),
            ("5%", r#""5%BANQUET_PERCENT%""#),
        ] {
            assert_eq!(quote(text), expected);
        }
    }
}
