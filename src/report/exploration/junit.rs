//! An exploration as JUnit: one case for each experiment, and one for the whole.

use std::io;

use banquet_core::explore::{Exploration, Trial};
use banquet_core::verdict::duration;
use quick_junit::{NonSuccessKind, Property, Report, TestCase, TestCaseStatus, TestSuite};

use super::table::{describe_trial, shown_by};
use super::text::describe_finding;
use crate::report::formats::junit::{
    add_warnings, as_jenkins_takes_it, clean, failed, skipped, with,
};

pub fn render(results: &Exploration) -> io::Result<String> {
    let mut suite = TestSuite::new(clean(&results.cluster));
    suite
        .set_time(duration(results.seconds))
        .add_property(Property::new("run", clean(&results.run)));
    add_warnings(&mut suite, &results.warnings);
    let mut add = |name: &str, status: TestCaseStatus, seconds: f64| {
        let mut case = TestCase::new(clean(name), status);
        case.set_classname(clean(&format!("explore.{}", results.cluster)))
            .set_time(duration(seconds));
        suite.add_test_case(case);
    };
    add(
        "exploration",
        results
            .error
            .as_ref()
            .map_or_else(TestCaseStatus::success, failed),
        0.0,
    );
    for trial in &results.experiments {
        add(&trial.name, status(results, trial), trial.seconds);
    }
    for (name, reason) in &results.not_covered.unsupported {
        add(name, skipped(reason), 0.0);
    }
    for name in &results.not_covered.not_run {
        add(name, skipped("the exploration ended before it"), 0.0);
    }
    let mut report = Report::new("kitchen");
    report
        .set_time(duration(results.seconds))
        .add_test_suite(suite);
    Ok(as_jenkins_takes_it(
        &report.to_string().map_err(io::Error::other)?,
        &report,
    ))
}

fn status(results: &Exploration, trial: &Trial) -> TestCaseStatus {
    if let Some(finding) = shown_by(&results.findings, trial) {
        let text = format!(
            "{}\n{}",
            finding.message,
            describe_finding(finding, "kitchen").join("\n")
        );
        with(NonSuccessKind::Failure, &text, &finding.rule)
    } else if let Some(finding) = shown_by(&results.accepted, trial) {
        skipped(&format!("accepted: {}", finding.message))
    } else if trial.undecided.is_some() {
        skipped(&describe_trial(trial))
    } else if trial.broken.is_empty() || shown_by(&results.unconfirmed, trial).is_none() {
        // A delay that fails nothing is no reason to skip it.
        TestCaseStatus::success()
    } else {
        skipped(&format!("unconfirmed: {}", describe_trial(trial)))
    }
}
