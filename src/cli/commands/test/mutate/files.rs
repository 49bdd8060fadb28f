//! Adds the results of the changes to the reports that the unchanged test has written.

use std::io;
use std::path::{Path, PathBuf};
use std::time::Duration;

use quick_junit::{NonSuccessKind, TestCase, TestCaseStatus, TestSuite};

use super::results::{Finding, Report, Warning, describe_change};
use crate::cli::error::CliError;
use crate::cli::exit::Exit;
use crate::cli::terminal::mask;
use crate::report::formats::junit;
use crate::report::{Format, put};

/// `failing` are the warnings that fail the command.
pub(super) fn add_results(
    files: &[(Format, PathBuf)],
    reports: &[Report],
    failing: &[Warning],
) -> Result<(), CliError> {
    for (format, path) in files {
        // A report that went to `/dev/stdout` cannot be read back.
        if *format != Format::Junit || path.starts_with("/dev") || !path.is_file() {
            mask::note(&format!(
                "$$$$$$ {} shows only the test without changes.",
                path.display()
            ));
            continue;
        }
        append_suite(path, build_suite(reports, failing)).map_err(|error| {
            CliError::failed(
                Exit::Infrastructure,
                format!("write a report to {}", path.display()),
                error,
            )
        })?;
    }
    Ok(())
}

fn append_suite(path: &Path, suite: TestSuite) -> io::Result<()> {
    // The schema of JUnit forbids a zone in this attribute, and the parser demands one.
    const TIME: &str = " timestamp=\"";
    const UNPARSED_TIME: &str = " unparsed-timestamp=\"";

    let text = std::fs::read_to_string(path)?.replace(TIME, UNPARSED_TIME);
    let mut report = quick_junit::Report::deserialize_from_str(&text).map_err(io::Error::other)?;
    report.add_test_suite(suite);
    let text = report
        .to_string()
        .map_err(io::Error::other)?
        .replace(UNPARSED_TIME, TIME);
    put(path, junit::as_jenkins_takes_it(&text, &report).as_bytes())
}

fn build_suite(reports: &[Report], failing: &[Warning]) -> TestSuite {
    let clean = |text: &str| junit::clean(&mask::secrets().mask(text));
    let mut suite = TestSuite::new("mutations");
    suite.set_time(Duration::ZERO);
    let mut add_case = |subject: &str, name: &str, status| {
        let mut case = TestCase::new(clean(name), status);
        case.set_classname(clean(&format!("mutations.{subject}")));
        suite.add_test_case(case);
    };
    for report in reports {
        let message = clean(&report.message);
        let status = match report.result {
            Finding::Noticed => TestCaseStatus::success(),
            Finding::Unnoticed => junit::with(NonSuccessKind::Failure, &message, "unnoticed"),
            Finding::Undecided => junit::with(NonSuccessKind::Error, &message, "undecided"),
            Finding::Skipped => junit::skipped(&message),
        };
        add_case(&report.subject, &describe_change(&report.mutation), status);
    }
    for Warning { subject, weak_pass } in failing {
        let status = junit::with(
            NonSuccessKind::Failure,
            &clean(&weak_pass.help),
            &weak_pass.code,
        );
        add_case(subject, &weak_pass.to_string(), status);
    }
    suite
}
