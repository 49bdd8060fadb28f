//! The report and the exit code of pytest, read into cases.

use std::path::{Path, PathBuf};

use banquet_sdk::{ExitStatus, Result, TestCase};
use banquet_sdk_tools::{cases, tool};

use crate::config::INSTALL;

/// What pytest says by its exit code.
const USAGE: i32 = 4;

const NO_TESTS: i32 = 5;

/// Errors of Python that mean a mistake in the test itself.
const MISTAKES: [&str; 6] = [
    "AttributeError",
    "ImportError",
    "ModuleNotFoundError",
    "NameError",
    "SyntaxError",
    "TypeError",
];

/// What pytest reported: the cases of its report, where it wrote one. Modules are named from the
/// directory with the tests on, which pytest does not always do.
pub(crate) fn results(
    status: ExitStatus,
    report: Result<String>,
    root: &Path,
    tests: &[PathBuf],
) -> Result<Vec<TestCase>> {
    let text = match report {
        Ok(text) if status.0 != USAGE => text,
        Err(error) if status.success() => return Err(error),
        _ => {
            let error = tool::tool_exit_error("pytest", status.0, "");
            return Err(match status.0 {
                USAGE => error
                    .hint("It did not understand its arguments; where it names --hosts, its plugin is missing.")
                    .hint(INSTALL),
                _ => error.hint("It ended before it wrote a report; what it said is above."),
            });
        }
    };
    let mut cases = cases::junit(&text)?;
    let inner = tests.iter().filter_map(|path| path.strip_prefix(root).ok());
    let names = tests
        .iter()
        .filter_map(|path| path.file_name().map(Path::new));
    let prefixes: Vec<String> = inner
        .chain(names)
        .map(|path| path.display().to_string().replace('/', ".") + ".")
        .collect();
    for case in &mut cases {
        let message = case.message.as_deref().unwrap_or_default();
        case.broken |= MISTAKES.iter().any(|error| message.starts_with(error));
        let short = prefixes
            .iter()
            .find_map(|prefix| case.name.strip_prefix(prefix.as_str()));
        if let Some(short) = short.map(str::to_owned) {
            case.name = short;
        }
    }
    match status.0 {
        NO_TESTS => Ok(cases),
        _ => Ok(cases::with_exit(cases, "pytest", status)),
    }
}
