//! Reads the facts for which the released protocol of plugins has no field. It carries them in messages.

use banquet_sdk::{CaseStatus, TestCase};
use banquet_sdk_tools::cases::{CHECKS_NOTHING, LEFT_OUT};

/// The exit code of the last command that an error of a plugin or of a helper process names.
pub(crate) fn exit_code_in(error: &str) -> Option<i32> {
    let (_, rest) = error.rsplit_once("exit code ")?;
    rest.split(|letter: char| !letter.is_ascii_digit())
        .next()?
        .parse()
        .ok()
}

/// The exit code of a test that was a single command.
pub(crate) fn exit_code_of(case: &TestCase) -> Option<i32> {
    let line = case.message.as_deref()?.lines().next()?;
    line.strip_prefix("exit code ")?.parse().ok()
}

/// Whether the case has run, even if it is skipped because it checks nothing.
pub(crate) fn has_run(case: &TestCase) -> bool {
    case.status != CaseStatus::Skipped || case.message.as_deref() == Some(CHECKS_NOTHING)
}

/// The reason and the remedy, if the case stands for tests that should have run.
pub(crate) fn explain_left_out(case: &TestCase) -> Option<(&str, &str)> {
    if case.status != CaseStatus::Skipped {
        return None;
    }
    case.message
        .as_deref()?
        .strip_prefix(LEFT_OUT)?
        .split_once('\n')
}
