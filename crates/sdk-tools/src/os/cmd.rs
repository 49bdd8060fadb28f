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

#[cfg(test)]
mod tests {
    use super::*;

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
