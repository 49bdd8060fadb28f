//! Decides how a call has ended. The exit code may be that of a wrapper, so the output counts too.

use super::diagnostic::Diagnostic;
use super::journal::{Conclusion, Journal};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Ending {
    Succeeded,
    Failed,
    /// The tool was killed or has crashed, so it may not have saved its state.
    CutShort,
}

impl Ending {
    /// `is_change` is false for a call that is complete with a plan.
    pub fn judge(exit_code: i32, journal: &Journal, stderr: &str, is_change: bool) -> Self {
        let is_complete = match journal.conclusion {
            Some(Conclusion::Done) => true,
            // A remote backend ends an apply after an empty plan.
            Some(Conclusion::Planned) => !is_change || !journal.has_changes(),
            None => false,
        };
        let has_error = !journal.errors.is_empty()
            || !Diagnostic::parse_errors(stderr).is_empty()
            || stderr.lines().any(is_refusal_of_workspace);
        // Errors before a complete result are those of a wrapper's earlier attempts.
        if exit_code > 128 || (!is_complete && !has_error && (journal.is_json || journal.has_begun))
        {
            Self::CutShort
        } else if exit_code != 0 || (!is_complete && has_error) {
            Self::Failed
        } else {
            Self::Succeeded
        }
    }
}

/// The tool prints these without the word `Error`.
fn is_refusal_of_workspace(line: &str) -> bool {
    line.contains("Workspace \"") && (line.contains("already exists") || line.contains("not empty"))
}

#[cfg(test)]
mod tests {
    use super::*;

    const CHANGE: &str = r#"{"type":"planned_change","change":{"action":"create"}}"#;
    const PLANNED: &str = r#"{"type":"change_summary","changes":{"operation":"plan"}}"#;
    const APPLIED: &str = r#"{"type":"change_summary","changes":{"operation":"apply"}}"#;
    const ERROR: &str =
        r#"{"@level":"error","type":"diagnostic","diagnostic":{"severity":"error"}}"#;

    #[test]
    fn the_output_decides_if_the_exit_code_is_0() {
        let cases: [(&[&str], &str, Ending); 10] = [
            (&[CHANGE, PLANNED, APPLIED], "", Ending::Succeeded),
            (&[PLANNED], "", Ending::Succeeded),
            (&[ERROR, CHANGE, PLANNED, APPLIED], "", Ending::Succeeded),
            (&[PLANNED, ERROR], "", Ending::Failed),
            (&[CHANGE, PLANNED], "", Ending::CutShort),
            (&[&format!("12:00 tofu: {ERROR}")], "", Ending::Failed),
            (
                &["a.b: Creating...", "Apply complete! Resources: 1 added"],
                "",
                Ending::Succeeded,
            ),
            (&["a.b: Creating..."], "Error: no quota", Ending::Failed),
            (&[], "Workspace \"a\" already exists", Ending::Failed),
            (&["{}"], "", Ending::Succeeded),
        ];
        for (lines, stderr, expected) in cases {
            let journal = Journal::read(lines.iter().map(ToString::to_string));
            assert_eq!(
                Ending::judge(0, &journal, stderr, true),
                expected,
                "{lines:?}"
            );
        }
    }
}
