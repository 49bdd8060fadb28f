//! Mistakes in the user's code. A script with a syntax error exits like a check that says no, so a
//! step that must fail looks at what the interpreter printed.

/// Whether a shell or Python says in `line` that it cannot read the code, or does not find what the
/// code calls.
pub(crate) fn is_mistake(line: &str) -> bool {
    const PYTHON: [&str; 4] = [
        "SyntaxError",
        "IndentationError",
        "ModuleNotFoundError",
        "NameError",
    ];
    const SHELL: [&str; 3] = ["Syntax error", "syntax error", "unexpected EOF"];
    const POWERSHELL: [&str; 4] = [
        "ParserError: ",
        "CommandNotFoundException",
        "is not recognized as a name of a cmdlet",
        "is not recognized as the name of a cmdlet",
    ];
    const ANSIBLE: [&str; 3] = [
        "Unsupported parameters for (",
        "Ansible cannot run the playbook",
        "includes an option with an undefined variable",
    ];
    // BATS prints what a test printed as a comment.
    let mut parts = line.trim_start_matches("# ").split(": ");
    let speaker = parts.next().unwrap_or_default();
    let parts: Vec<&str> = parts.collect();
    let is_line = |part: &&str| part.trim_start_matches("line ").parse::<u32>().is_ok();
    let program = speaker.rsplit('/').next().unwrap_or_default();
    let is_shell = ["sh", "ash", "bash", "dash"].contains(&program)
        || (!speaker.contains(' ') && parts.iter().take(2).any(is_line));
    let complains = |part: &&str| SHELL.iter().any(|start| part.starts_with(start));
    let not_found = matches!(parts[..], [.., _, "not found" | "command not found"]);
    PYTHON.contains(&speaker) || POWERSHELL.iter().any(|words| line.contains(words))
        // cmd.exe
        || line.contains("is not recognized as an internal or external command")
        // The warning of BATS that `run` did not find its command.
        || speaker == "BW01"
        || ANSIBLE.iter().any(|words| line.contains(words))
        || (is_shell && (not_found || parts.iter().any(complains)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn complaints_of_interpreters_differ_from_answers() {
        for line in [
            "sh: 1: Syntax error: end of file unexpected",
            "/bin/sh: crul: not found",
            "bash: -c: line 2: syntax error: unexpected end of file",
            "# /tmp/a.bats: line 2: crul: command not found",
            "./check: 4: crul: not found",
            "'crul' is not recognized as an internal or external command,",
            "ModuleNotFoundError: No module named 'request'",
        ] {
            assert!(is_mistake(line), "{line}");
        }
        for line in [
            "ERROR:  syntax error at or near \"x\"",
            "GET /a: 404: not found",
            "user: bob: not found",
            "curl: (7) Failed to connect",
            "",
        ] {
            assert!(!is_mistake(line), "{line}");
        }
    }
}
