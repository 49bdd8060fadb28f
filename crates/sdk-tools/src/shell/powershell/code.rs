//! The texts that PowerShell gets.

use banquet_sdk::{Error, Exec, Result, Stdin};
use base64::prelude::{BASE64_STANDARD, Engine};
use serde_json::Value;

/// Reads one frame with a command and its variables, and runs the command.
const BOOTSTRAP: &str = include_str!("bootstrap.ps1");

const PRELUDE: &str = include_str!("prelude.ps1");

const STRICT: &str =
    "$ErrorActionPreference = 'Stop'\ntrap { [Console]::Error.WriteLine($_); exit 1 }";

/// Follows the user's code, so that its last statement decides the exit code (as in the gem winrm).
pub const EXIT_ON_FAILURE: &str =
    "\n\nif (!$?) { if ($LASTEXITCODE) { exit $LASTEXITCODE } else { exit 1 } }";

/// A command that runs `text` with `parameters` in `$kitchen`. The first error ends it with exit code
/// 1. It can call `Expand-KitchenText`, `Resolve-KitchenPath` and `Remove-KitchenPath`.
pub fn script(text: &str, parameters: &Value) -> String {
    wrapper(&format!("{STRICT}\n{text}"), parameters)
}

/// As [`script`], for a text that calls the user's code: errors have their usual effect.
pub fn wrapper(text: &str, parameters: &Value) -> String {
    format!(
        "$kitchen = ConvertFrom-Json {}\n{PRELUDE}{text}",
        quote(&parameters.to_string())
    )
}

/// `text` as a literal string. PowerShell also ends a string at a typographic quote.
pub fn quote(text: &str) -> String {
    let count = |c| {
        if matches!(c, '\'' | '\u{2018}'..='\u{201b}') {
            2
        } else {
            1
        }
    };
    let doubled: String = text
        .chars()
        .flat_map(|c| std::iter::repeat_n(c, count(c)))
        .collect();
    format!("'{doubled}'")
}

/// Arguments with which `powershell` or `pwsh` runs the code `first`, then what [`input`] makes. They
/// need no quotes in any shell.
pub fn arguments(first: &str) -> String {
    let code: Vec<u8> = format!("{first}\n{BOOTSTRAP}")
        .encode_utf16()
        .flat_map(u16::to_le_bytes)
        .collect();
    format!(
        "-NoProfile -NonInteractive -ExecutionPolicy Bypass -InputFormat None -OutputFormat Text -EncodedCommand {}",
        BASE64_STANDARD.encode(code)
    )
}

/// The standard input that makes PowerShell with [`arguments`] run `exec`. Fails if that names a user
/// or contains a NUL.
pub fn input(exec: &Exec) -> Result<Vec<u8>> {
    if let Some(user) = &exec.user {
        return Err(Error::unsupported(format!(
            "PowerShell cannot run a command as user {user}"
        )));
    }
    let mut fields = vec![format!(
        "{}{EXIT_ON_FAILURE}",
        exec.command.trim_start_matches('\u{feff}')
    )];
    fields.extend(
        exec.environment
            .iter()
            .map(|(name, value)| format!("{name}={value}")),
    );
    if fields.iter().any(|field| field.contains('\0')) {
        return Err(Error::unsupported(
            "a command or a variable contains a NUL character",
        ));
    }
    let mut bytes = frame(fields.join("\0").as_bytes());
    if let Stdin::Bytes(more) = &exec.stdin {
        bytes.extend_from_slice(more);
    }
    Ok(bytes)
}

/// What `Read-KitchenFrame` reads: ten digits of length, then Base64, which no code page changes.
pub(super) fn frame(bytes: &[u8]) -> Vec<u8> {
    let text = BASE64_STANDARD.encode(bytes);
    format!("{:010}{text}", text.len()).into()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_quote_ends_a_string() {
        assert_eq!(quote("it's ‘$a’"), "'it''s ‘‘$a’’'");
    }

    #[test]
    fn the_arguments_fit_the_command_line_of_cmd() {
        assert!(arguments("").len() < 8000);
    }

    #[test]
    fn a_value_cannot_add_a_variable() {
        let mut exec = Exec::new("hostname");
        exec.environment.insert("A", "1\0PATH=x");
        assert!(input(&exec).is_err());
    }
}
