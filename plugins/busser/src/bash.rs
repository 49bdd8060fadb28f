//! Scripts in a directory `bash`, as busser-bash has them: each is a test, its exit code is the result.

use std::time::Instant;

use banquet_sdk::{CaseStatus, Context, PluginInfo, Result, State, TestCase, Tests, async_trait};
use banquet_sdk_tools::impl_verifier;
use banquet_sdk_tools::lookup::tests_in;
use banquet_sdk_tools::on_machine::Bench;
use banquet_sdk_tools::skeleton::{ToolVerifier, Verification};
use banquet_sdk_tools::tool::{Base, file_name};
use shell_words::quote;

const BASH: &str = "bash";
const INSTALL: &str = "Install it in a converge: the package bash.";

/// Runs them, one after another.
pub struct Bash;

/// `*_{test,spec}.{sh,bash}`, not below further directories.
fn is_test(path: &str) -> bool {
    let endings = ["_test.sh", "_spec.sh", "_test.bash", "_spec.bash"];
    !path.contains('/') && endings.iter().any(|ending| path.ends_with(ending))
}

impl_verifier!(Bash);

#[async_trait]
impl ToolVerifier for Bash {
    type Config = Base;

    fn describe(&self) -> PluginInfo {
        PluginInfo::of::<Base>(BASH, "scripts whose exit codes are the results")
            .paths(Base::paths())
    }

    fn find_tests(&self, cx: &Context) -> Result<Tests> {
        tests_in(cx.tests().join(BASH), "*_test.sh", is_test)
    }

    fn check_settings(&self, cx: &Context) -> Result<()> {
        cx.needs_posix("a directory `bash` of tests")
    }

    async fn find_tool(&self, run: &Verification<'_, Base>) -> Result<()> {
        run.bench.needs(BASH, INSTALL).await
    }

    async fn run(&self, run: Verification<'_, Base>, _: &State) -> Result<Vec<TestCase>> {
        let (bench, tests) = (&run.bench, self.find_tests(run.cx)?);
        bench.send(BASH, &[run.cx.tests().join(BASH)]).await?;
        let mut cases = Vec::new();
        for test in tests.files() {
            let name = file_name(test);
            // The first line may name options (`#!/bin/bash -e`) or another program.
            let code = format!(
                "cd {}/bash && IFS= read -r first <{name}; \
                 case $first in '#!'*) program=${{first#??}};; *) program=bash;; esac; \
                 as_root $program {name}",
                quote(&bench.suites()),
                name = quote(&name)
            );
            cases.push(run_script(bench, name, &code).await?);
        }
        Ok(cases)
    }
}

async fn run_script(bench: &Bench<'_>, name: String, code: &str) -> Result<TestCase> {
    let started = Instant::now();
    let (status, out) = bench.run_and_keep(code).await?;
    let mut case = if status.success() {
        TestCase::new(name, CaseStatus::Passed)
    } else {
        let last = out.lines().last().map(|line| format!(": {line}"));
        let code = format!("exit code {}", status.0);
        TestCase::failed(name, code + &last.unwrap_or_default())
    };
    case.broken = !status.is_own_code();
    case.duration = Some(started.elapsed());
    Ok(case)
}
