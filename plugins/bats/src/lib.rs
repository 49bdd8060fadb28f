//! Verifier `bats`: Bash Automated Testing System, on the instance, each test a case.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::time::Duration;

use banquet_sdk::lenient::{List, Text};
use banquet_sdk::{Context, Error, PluginInfo, Result, State, TestCase, Tests, async_trait};
use banquet_sdk_tools::skeleton::{ToolVerifier, Verification, verifier_info};
use banquet_sdk_tools::tool::busser;
use banquet_sdk_tools::tool::lookup::{files_in, named, tests_in};
use banquet_sdk_tools::{cases, impl_verifier};
use schemars::JsonSchema;
use serde::Deserialize;
use shell_words::quote;

/// The tool, and the name of its directory of tests.
const BATS: &str = "bats";
const INSTALL: &str = "Install it in a converge (Debian, Ubuntu, Fedora, Alpine: the package bats; \
                       npm: bats), or name a command that does with `install_command`.";

/// Settings of the verifier; Test Kitchen runs BATS through Busser, which has none.
#[derive(Debug, Default, Deserialize, JsonSchema)]
#[serde(default)]
pub struct Config {
    /// Files of tests, or directories with them, on the workstation; default: the directory `bats`
    /// of the suite's tests.
    pub tests: List<String>,
    /// The program on the instance; default: `bats`.
    pub bats: Option<String>,
    /// Arguments of `bats` for the instance's shell (`--filter 'db.*' --jobs 4`).
    pub extra_flags: Option<String>,
    /// Variables of the tests.
    pub env_vars: BTreeMap<String, Text>,
    /// Command that installs BATS, run as root on the instance before the first tests.
    pub install_command: Option<String>,
}

impl Config {
    fn program(&self) -> &str {
        self.bats.as_deref().unwrap_or(BATS)
    }

    /// What is sent to the instance, and the tests in it by their paths there.
    fn tests(&self, cx: &Context) -> Result<(Vec<PathBuf>, Vec<String>)> {
        let mut roots = named(&cx.root, &self.tests.0)?;
        if roots.is_empty() {
            roots.push(cx.tests().join(BATS));
            if busser::sends_files(cx) {
                let files = busser::merge_files(cx, BATS)?.into_keys();
                let tests = files.filter(|path| is_test_of_busser(cx, path));
                return Ok((roots, tests.map(|path| format!("{BATS}/{path}")).collect()));
            }
        }
        let mut names = Vec::new();
        for (index, root) in roots.iter().enumerate() {
            let name = root.file_name().unwrap_or_default().to_string_lossy();
            if roots[..index]
                .iter()
                .any(|other| other.file_name() == root.file_name())
            {
                let message =
                    format!("there are two that are called {name}, and they go into one directory");
                return Err(Error::config(format!("/tests/{index}"), message));
            }
            if root.is_file() {
                names.push(name.into_owned());
                continue;
            }
            let found = files_in(root, is_test)?;
            names.extend(found.iter().filter_map(|path| {
                let inner = path.strip_prefix(root).ok()?;
                Some(format!("{name}/{}", banquet_system::os::slashed(inner)))
            }));
        }
        Ok((roots, names))
    }
}

fn is_test(path: &str) -> bool {
    path.ends_with(".bats")
}

/// busser-bats gives BATS the directory, and BATS does not look into those below it.
fn is_test_of_busser(cx: &Context, path: &str) -> bool {
    is_test(path) && !(busser::is_imitated(cx) && path.contains('/'))
}

async fn name_tests_of_helpers(cx: &Context) -> Result<()> {
    let shared = files_in(&cx.test_dir.join(busser::HELPERS).join(BATS), is_test)?;
    let reason = "warning: only the verifier busser runs the tests among the helpers";
    busser::name_left_out(cx, reason, &shared).await;
    Ok(())
}

/// The example of a plugin in CONTRIBUTING.md is a test of this crate.
#[cfg(doctest)]
#[doc = include_str!("../../../CONTRIBUTING.md")]
struct Contributing;

/// Runs BATS on the instance.
#[derive(Clone, Copy, Debug, Default)]
pub struct Bats;

impl_verifier!(Bats);

#[async_trait]
impl ToolVerifier for Bats {
    type Config = Config;

    fn describe(&self) -> PluginInfo {
        verifier_info::<Config>(BATS, "BATS on the instance")
    }

    fn find_tests(&self, cx: &Context) -> Result<Tests> {
        match cx.config::<Config>()?.tests.0[..] {
            [] if busser::sends_files(cx) => {
                busser::find_tests(cx, BATS, "*.bats", |path| is_test_of_busser(cx, path))
            }
            [] => tests_in(cx.tests().join(BATS), "*.bats", is_test),
            _ => Ok(Tests::Settings),
        }
    }

    fn check_settings(&self, cx: &Context) -> Result<()> {
        cx.needs_posix("verifier bats")?;
        self.settings(cx)?.0.tests(cx).map(drop)
    }

    async fn install(&self, run: &Verification<'_, Config>) -> Result<()> {
        match &run.config.install_command {
            Some(command) => run.bench.install(command).await,
            None => Ok(()),
        }
    }

    fn missing_tests(&self, cx: &Context, config: &Config) -> Result<Option<String>> {
        let (roots, tests) = config.tests(cx)?;
        let places = Vec::from_iter(roots.iter().map(|path| path.display().to_string()));
        let note = format!("no tests (*.bats) in {}", places.join(", "));
        Ok(tests.is_empty().then_some(note))
    }

    async fn find_tool(&self, run: &Verification<'_, Config>) -> Result<()> {
        run.bench.needs(run.config.program(), INSTALL).await
    }

    async fn run(&self, run: Verification<'_, Config>, _: &State) -> Result<Vec<TestCase>> {
        let (roots, tests) = run.config.tests(run.cx)?;
        if !run.config.tests.0.is_empty() {
            run.bench.send(BATS, &roots).await?;
        } else if !busser::sends_files(run.cx) {
            name_tests_of_helpers(run.cx).await?;
            run.bench.send(BATS, &roots).await?;
        }
        let suites = run.bench.suites();
        let code = if busser::is_imitated(run.cx) {
            let paths: Vec<String> = tests
                .iter()
                .map(|test| format!("{suites}/{test}"))
                .collect();
            code(".", run.config, &paths)
        } else {
            code(&suites, run.config, &tests)
        };
        let (status, text) = run.bench.run_and_keep(&code).await?;
        let results = cases::tap(&text).map_err(|error| match status.0 {
            0 => error,
            code => Error::action(format!("{}: exit code {code}", run.config.program())),
        })?;
        let results = results.into_iter().map(timed).map(classified);
        Ok(cases::with_exit(results.collect(), BATS, status))
    }
}

/// Shell code that runs the tests in `directory`. Times are asked for where this BATS knows
/// of them (1.2).
fn code(directory: &str, config: &Config, tests: &[String]) -> String {
    let program = quote(config.program());
    format!(
        "cd {} || exit\ncase $({program} --help 2>&1) in *--timing*) timing=--timing ;; *) timing= ;; esac\n\
         as_root {program} --tap $timing {} {}",
        quote(directory),
        config.extra_flags.as_deref().unwrap_or_default(),
        shell_words::join(tests)
    )
}

/// Marks a test as broken where BATS could not load it, prepare it or start a command of it.
fn classified(mut case: TestCase) -> TestCase {
    const NAMES: [&str; 3] = ["setup_file failed", "setup_suite", "bats-gather-tests"];
    const SIGNS: [&str; 5] = [
        "bats_load_safe:",
        "from function `setup'",
        "from function `teardown'",
        "failed with status 126",
        "failed with status 127",
    ];
    let message = case.message.as_deref().unwrap_or_default();
    case.broken |= NAMES.iter().any(|name| case.name.starts_with(name))
        || SIGNS.iter().any(|sign| message.contains(sign));
    case
}

/// BATS writes times behind names: `it works in 27ms`.
fn timed(mut case: TestCase) -> TestCase {
    let time = case.name.rsplit_once(" in ").and_then(|(name, time)| {
        // Equal names with equal times got a number. It is given anew without the times.
        let time = time.split_once(" (").map_or(time, |(time, _)| time);
        let milliseconds = time.strip_suffix("ms")?.parse().ok()?;
        Some((name.to_owned(), Duration::from_millis(milliseconds)))
    });
    if let Some((name, duration)) = time {
        case.name = name;
        case.duration = Some(duration);
    }
    case
}

#[cfg(test)]
mod tests {
    use banquet_sdk::CaseStatus;

    use super::*;

    #[test]
    fn a_time_is_no_part_of_the_name() {
        let case = |name: &str| timed(TestCase::new(name, CaseStatus::Passed));
        let it = case("answers in time in 27ms");
        assert_eq!(it.name, "answers in time");
        assert_eq!(it.duration, Some(Duration::from_millis(27)));
        assert_eq!(case("answers in time").name, "answers in time");
        assert_eq!(case("answers in ms").name, "answers in ms");
    }

    #[test]
    fn paths_are_quoted_and_flags_are_not() {
        let config = Config {
            extra_flags: Some("--filter 'a b'".into()),
            ..Config::default()
        };
        let code = code("/tmp/a b", &config, &["bats/it's.bats".into()]);
        assert!(code.starts_with("cd '/tmp/a b' || exit\n"), "{code}");
        assert!(
            code.ends_with("as_root bats --tap $timing --filter 'a b' 'bats/it'\\''s.bats'"),
            "{code}"
        );
    }
}
