//! The single tests of a command, from its JUnit files or its TAP.

use std::path::Path;

use banquet_sdk::{CaseStatus, ErrorKind, TestCase};
use banquet_sdk_tools::cases;

use crate::step::*;

#[derive(Default, PartialEq, Serialize)]
pub(crate) struct Reports {
    pub junit: Vec<String>,
    pub tap: bool,
}

impl Reports {
    /// The files of an earlier run say nothing about this one.
    pub fn remove_old(&self, directory: &Path) -> Result<(), Error> {
        for path in self.junit.iter().map(|it| directory.join(it)) {
            if cases::read(&path)
                .is_ok_and(|it| !it.trim().is_empty() && !it.contains("<testsuite"))
            {
                let message = format!(
                    "`junit` names {}, which exists and is not a JUnit report",
                    path.display()
                );
                return Err(Error::new(ErrorKind::Config, message)
                    .hint("Correct the path, or remove the file."));
            }
            cases::forget(&path)?;
        }
        Ok(())
    }

    fn read(&self, directory: &Path, output: String) -> Result<Vec<TestCase>, Error> {
        let mut all = if self.tap {
            cases::tap(&cases::kept(output)?)?
        } else {
            Vec::new()
        };
        for path in &self.junit {
            let file = directory.join(path);
            let read = cases::read(&file).and_then(|text| cases::junit(&text));
            all.extend(read.map_err(|error| {
                if file.exists() {
                    return error;
                }
                error.hint(format!("The command must write a JUnit report to exactly this path: {path}. If a Compose service writes it, list its directory in `shared`."))
            })?);
        }
        Ok(cases::distinct(all))
    }

    /// Reports each test, and combines their results with the `exit` of the command.
    pub async fn judge(
        &self,
        cx: StepContext<'_>,
        directory: &Path,
        output: String,
        exit: Result<(), Failure>,
    ) -> Result<(), Failure> {
        if *self == Self::default() {
            return exit;
        }
        // Only a failed test satisfies `expect_failure`.
        let exit = exit.map_err(|it| it.with_verdict(false));
        let cases = match self.read(directory, output) {
            Ok(cases) => cases,
            Err(error) => return exit.and(Err(Failure::of(Cause::Verify, error))),
        };
        for case in &cases {
            if case.status == CaseStatus::Failed {
                cx.scope.capture_case(case);
            }
            cx.report()
                .send(|place| EventKind::TestFinished {
                    place,
                    case: case.clone(),
                })
                .await;
        }
        check_cases(&cases).and(exit)?;
        if cases.iter().all(|it| it.status == CaseStatus::Skipped) {
            let reason = if cases.is_empty() {
                "the command reported none"
            } else {
                "all are skipped"
            };
            return Err(Failure::new(
                Cause::Verify,
                format!("no test was run: {reason}"),
            ));
        }
        Ok(())
    }
}

pub(crate) fn check_cases(cases: &[TestCase]) -> Result<(), Failure> {
    let failed: Vec<&TestCase> = cases
        .iter()
        .filter(|case| case.status == CaseStatus::Failed)
        .collect();
    let Some(first) = failed.first() else {
        return Ok(());
    };
    let reason = first.message.as_deref().unwrap_or("failed");
    let others = match failed.len() {
        1 => String::new(),
        2 => " (and 1 other)".into(),
        more => format!(" (and {} others)", more - 1),
    };
    let (many, all) = (failed.len(), cases.len());
    let message = format!(
        "{many} of {all} tests failed: {}: {reason}{others}",
        first.name
    );
    let verdict = failed.iter().all(|case| !case.broken);
    Err(Failure::new(Cause::Verify, message).with_verdict(verdict))
}
