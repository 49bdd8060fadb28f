//! What a test needs of the machine it runs on.

use std::fmt::Display;
use std::io::Write;

/// Names of requirements whose lack is a failure, with commas between them, or `all`.
const VARIABLE: &str = "BANQUET_REQUIRE";

/// Names of requirements whose tests are skipped even if the machine meets them.
const SKIP_VARIABLE: &str = "BANQUET_SKIP";

/// If it is set, a test that names any other requirement fails, even if the machine meets it.
const ALLOW_VARIABLE: &str = "BANQUET_ALLOW";

/// A file that gets one line for each skipped test: the requirement, a tab, and the test.
const LOG_VARIABLE: &str = "BANQUET_SKIP_LOG";

/// Whether the test may go on: it needs `need` (`docker`, `root`), and `found` says whether that
/// is here or why not. Where it is not, prints `skipped: TEST: needs NEED: REASON` past the
/// capture of the test harness, for counting; the test then returns. Panics instead where the
/// environment variable `BANQUET_REQUIRE` names `need` or is `all`. Tests are always skipped if
/// `BANQUET_SKIP` names `need`, and always fail if `BANQUET_ALLOW` is set and does not name it.
///
/// ```
/// # fn docker() -> Result<(), String> { Err("no engine".into()) }
/// # fn a_test() {
/// if !banquet_sdk_testing::requires("docker", docker()) {
///     return;
/// }
/// # }
/// ```
pub fn requires<E: Display>(need: &str, found: Result<(), E>) -> bool {
    requires_with(need, || found).is_some()
}

/// Like [`requires`], for a requirement that is slow to check or that returns a value, such as a
/// server. `acquire` is not called if `BANQUET_SKIP` names `need`.
pub fn requires_with<T, E: Display>(
    need: &str,
    acquire: impl FnOnce() -> Result<T, E>,
) -> Option<T> {
    let is_listed = |variable| is_named(need, &std::env::var(variable).unwrap_or_default());
    assert!(
        std::env::var_os(ALLOW_VARIABLE).is_none() || is_listed(ALLOW_VARIABLE),
        "this test needs {need}, which {ALLOW_VARIABLE} does not name: \
         put the test into a suite that has this requirement"
    );
    if is_listed(SKIP_VARIABLE) {
        report_skip(need, &format_args!("{SKIP_VARIABLE} names it"));
        return None;
    }
    match acquire() {
        Ok(value) => Some(value),
        Err(reason) if is_listed(VARIABLE) => {
            panic!("{VARIABLE} names {need}, which is missing: {reason}")
        }
        Err(reason) => {
            report_skip(need, &reason);
            None
        }
    }
}

fn report_skip(need: &str, reason: &dyn Display) {
    let thread = std::thread::current();
    let test = std::env::var("NEXTEST_TEST_NAME").ok();
    let test = test.as_deref().or(thread.name()).unwrap_or("a test");
    // A closed standard error is not a reason to fail the test.
    let _ = writeln!(std::io::stderr(), "skipped: {test}: needs {need}: {reason}");
    if let Some(path) = std::env::var_os(LOG_VARIABLE) {
        let program = std::env::args().next().unwrap_or_default();
        // One write, so that lines of concurrent tests do not mix.
        let line = format!("{need}\t{program} {test}\n");
        let log = std::fs::File::options()
            .append(true)
            .create(true)
            .open(path);
        log.and_then(|mut log| log.write_all(line.as_bytes()))
            .unwrap_or_else(|error| panic!("cannot write {LOG_VARIABLE}: {error}"));
    }
}

fn is_named(need: &str, required: &str) -> bool {
    required
        .split(',')
        .map(str::trim)
        .any(|name| name == "all" || name == need)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_list_names_requirements() {
        assert!(is_named("docker", "root, docker"));
        assert!(is_named("docker", "all"));
        assert!(!is_named("docker", "root"));
        assert!(!is_named("docker", ""));
    }

    #[test]
    fn what_is_found_goes_on() {
        assert!(requires("root", Ok::<(), String>(())));
    }
}
