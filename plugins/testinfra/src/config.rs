//! Settings, and the tests that they name.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use banquet_sdk::lenient::{List, Text};
use banquet_sdk::{Context, Result, Tests};
use banquet_sdk_tools::tool::file_name;
use banquet_sdk_tools::tool::lookup::{hidden_in, named, tests_in};
use schemars::JsonSchema;
use serde::Deserialize;

pub(crate) const TESTINFRA: &str = "testinfra";

pub(crate) const INSTALL: &str = "Install it with the plugin: pip install pytest pytest-testinfra, or name \
                       another by `pytest` (`venv/bin/pytest`).";

/// Settings of the verifier. There is no plugin of Test Kitchen whose names could be taken; those
/// that other verifiers have mean the same here.
#[derive(Debug, Default, Deserialize, JsonSchema)]
#[serde(default)]
pub struct Config {
    /// Files and directories of tests on the workstation; default: the directory `testinfra` of the
    /// suite's tests.
    pub tests: List<String>,
    /// Machines to test: names of suites or instances, `all`, or hosts as Testinfra writes them
    /// (`ssh://…`). `testinfra_hosts` of a module wins; default: the instance.
    pub hosts: List<String>,
    /// Whether pytest runs on the instance instead of the workstation.
    pub remote_exec: bool,
    /// The command that starts pytest, for a shell; default: `pytest`.
    pub pytest: Option<String>,
    /// More arguments of pytest, for a shell (`-k 'db' -x`).
    pub extra_flags: Option<String>,
    /// Variables of the tests.
    pub env_vars: BTreeMap<String, Text>,
    /// Command that installs pytest where the tests run, before the first tests.
    pub install_command: Option<String>,
}

impl Config {
    /// The command, words for a shell.
    pub fn command(&self) -> &str {
        self.pytest.as_deref().unwrap_or("pytest")
    }

    /// Its first word.
    pub fn program(&self) -> &str {
        self.command().split_whitespace().next().unwrap_or("pytest")
    }

    /// Files and directories with tests; none where there are no tests.
    pub fn tests(&self, cx: &Context) -> Result<Vec<PathBuf>> {
        if self.tests.0.is_empty() {
            let own = own(cx)?;
            return Ok(match own.files() {
                [] => Vec::new(),
                _ => vec![cx.tests().join(TESTINFRA)],
            });
        }
        named(&cx.root, &self.tests.0)
    }
}

/// The suite's own tests.
pub fn own(cx: &Context) -> Result<Tests> {
    tests_in(cx.tests().join(TESTINFRA), "test_*.py", is_test)
}

/// Arguments that keep pytest from files whose names begin with a dot, which it takes for tests
/// where they end in `_test.py`. `place` says where one that lies here is when pytest runs.
pub fn ignored(
    tests: &[PathBuf],
    place: impl Fn(&Path, &Path) -> Option<String>,
) -> Result<Vec<String>> {
    let mut words = Vec::new();
    for root in tests {
        for file in hidden_in(root)? {
            words.extend(place(root, &file).map(|place| format!("--ignore={place}")));
        }
    }
    Ok(words)
}

/// What pytest collects by itself.
fn is_test(path: &str) -> bool {
    let name = file_name(Path::new(path));
    name.ends_with("_test.py") || (name.starts_with("test_") && name.ends_with(".py"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_pytest_collects() {
        for (path, is) in [
            ("test_a.py", true),
            ("deep/a_test.py", true),
            ("conftest.py", false),
            ("test_a.txt", false),
        ] {
            assert_eq!(is_test(path), is, "{path}");
        }
    }
}
