//! Scripts in a directory `bash`, as busser-bash has them: each is a test, its exit code is the result.

use std::collections::BTreeMap;
use std::time::Instant;

use banquet_sdk::lenient::Text;
use banquet_sdk::{CaseStatus, Context, PluginInfo, Result, State, TestCase, Tests, async_trait};
use banquet_sdk_tools::impl_verifier;
use banquet_sdk_tools::skeleton::{ToolVerifier, Verification};
use banquet_sdk_tools::tool::on_machine::Bench;
use banquet_sdk_tools::tool::{Base, busser, file_name};
use schemars::JsonSchema;
use serde::Deserialize;
use shell_words::quote;

const BASH: &str = "bash";
const INSTALL: &str = "Install it in a converge: the package bash.";

#[derive(Default, Deserialize, JsonSchema)]
#[serde(default)]
pub(crate) struct Variables {
    /// Variables of the tests.
    pub env_vars: BTreeMap<String, Text>,
}

/// Runs them, one after another.
pub struct Bash;

/// The position of its ending among those of tests. busser-bash runs all files of one ending first.
pub(crate) fn find_ending(path: &str) -> Option<usize> {
    let endings = ["_test.sh", "_test.bash", "_spec.sh", "_spec.bash"];
    endings.iter().position(|ending| path.ends_with(ending))
}

fn is_test(path: &str) -> bool {
    !path.contains('/') && find_ending(path).is_some()
}

impl_verifier!(Bash);

#[async_trait]
impl ToolVerifier for Bash {
    type Config = Base;

    fn describe(&self) -> PluginInfo {
        PluginInfo::of::<Base>(BASH, "scripts whose exit codes are the results")
            .with::<Variables>()
            .paths(Base::paths())
    }

    fn find_tests(&self, cx: &Context) -> Result<Tests> {
        busser::find_tests(cx, BASH, "*_test.sh", is_test)
    }

    fn check_settings(&self, cx: &Context) -> Result<()> {
        cx.needs_posix("a directory `bash` of tests")
    }

    async fn find_tool(&self, run: &Verification<'_, Base>) -> Result<()> {
        run.bench.needs(BASH, INSTALL).await
    }

    async fn run(&self, run: Verification<'_, Base>, _: &State) -> Result<Vec<TestCase>> {
        let bench = &run.bench;
        let is_imitated = busser::is_imitated(run.cx);
        let directory = format!("{}/{BASH}", bench.suites());
        let mut names: Vec<String> = self
            .find_tests(run.cx)?
            .files()
            .iter()
            .map(|path| file_name(path))
            .collect();
        if is_imitated {
            names.sort_by_key(|name| find_ending(name));
        }
        let mut cases = Vec::new();
        for name in names {
            let code = if is_imitated {
                format_call(&format!("{directory}/{name}"), true)
            } else {
                format!(
                    "cd {} || exit; {}",
                    quote(&directory),
                    format_call(&name, false)
                )
            };
            cases.push(run_script(bench, name, &code).await?);
        }
        Ok(cases)
    }
}

/// Shell code that runs the script at `path`. Its first line may name options (`#!/bin/bash -e`) or
/// another program.
fn format_call(path: &str, is_imitated: bool) -> String {
    // busser-bash runs every script in bash, so one that names `sh` may still need that.
    let for_sh = if is_imitated {
        r#"'#!'*[/\ ]sh) program=bash;; '#!'*[/\ ]sh\ *) program="bash ${first#*sh }";; "#
    } else {
        ""
    };
    format!(
        "IFS= read -r first <{path}; \
         case $first in {for_sh}'#!'*) program=${{first#??}};; *) program=bash;; esac; \
         as_root $program {path}",
        path = quote(path)
    )
}

pub(crate) async fn run_script(bench: &Bench<'_>, name: String, code: &str) -> Result<TestCase> {
    let started = Instant::now();
    let (status, out) = bench.run_and_keep(code).await?;
    let mut case = if status.success() {
        TestCase::new(name, CaseStatus::Passed)
    } else {
        let last = out.lines().last().map(|line| format!(": {line}"));
        let code = format!("exit code {}", status.0);
        TestCase {
            exit_code: Some(status.0),
            ..TestCase::failed(name, code + &last.unwrap_or_default())
        }
    };
    case.broken = !status.is_own_code();
    case.duration = Some(started.elapsed());
    Ok(case)
}
