//! An exploration as JUnit: one case for each experiment that ran, and one for the whole. Each finding is one
//! `failure`, and comes first.

use std::collections::HashSet;
use std::io;

use banquet_core::explore::{Exploration, Finding, Trial};
use banquet_core::verdict::duration;
use banquet_core::verdict::text::count_of;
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
    let mut failed_trials = HashSet::new();
    for (number, finding) in (1..).zip(&results.findings) {
        let mut trials = results.experiments.iter();
        let trial = trials.find(|trial| {
            finding.shown_by.contains_key(&trial.name) && failed_trials.insert(&trial.name)
        });
        match trial {
            Some(trial) => add(&trial.name, failure(finding), trial.seconds),
            None => add(&format!("finding {number}"), failure(finding), 0.0),
        }
    }
    add(
        "exploration",
        results
            .error
            .as_ref()
            .map_or_else(TestCaseStatus::success, failed),
        0.0,
    );
    for trial in &results.experiments {
        if !failed_trials.contains(&trial.name) {
            add(&trial.name, status(results, trial), trial.seconds);
        }
    }
    let gaps = &results.not_covered;
    let unsupported = gaps.unsupported.iter();
    let mut left_out: Vec<String> = unsupported
        .map(|(name, reason)| format!("{name}: {reason}"))
        .collect();
    let not_run = gaps.not_run.iter();
    left_out.extend(not_run.map(|name| format!("{name}: the exploration ended before it")));
    if !left_out.is_empty() {
        let count = count_of(left_out.len(), "experiment");
        let text = format!("{count} did not run\n{}", left_out.join("\n"));
        add("other experiments", skipped(&text), 0.0);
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

fn failure(finding: &Finding) -> TestCaseStatus {
    let details = describe_finding(finding, "kitchen").join("\n");
    let text = clean(&format!("{}\n{details}", finding.message));
    with(NonSuccessKind::Failure, &text, &finding.rule)
}

/// For an experiment that does not stand for a finding.
fn status(results: &Exploration, trial: &Trial) -> TestCaseStatus {
    if let Some(finding) = shown_by(&results.findings, trial) {
        skipped(&format!(
            "another experiment has its finding: {}",
            finding.message
        ))
    } else if let Some(finding) = shown_by(&results.accepted, trial) {
        skipped(&format!("accepted: {}", finding.message))
    } else if trial.undecided.is_some() || trial.missing_writes > 0 {
        skipped(&describe_trial(trial))
    } else if trial.broken.is_empty() || shown_by(&results.unconfirmed, trial).is_none() {
        // A delay that fails nothing is no reason to skip it.
        TestCaseStatus::success()
    } else {
        skipped(&format!("unconfirmed: {}", describe_trial(trial)))
    }
}

#[cfg(test)]
mod tests {
    use serde_json::{from_value, json};

    use super::*;

    #[test]
    fn each_finding_is_one_failure_and_the_rest_of_the_plan_is_one_case() {
        let finding = |rule: &str| {
            from_value(json!({
                "rule": rule, "severity": "damage", "members": ["db"], "fault": "stop",
                "reproducer": "a.yml", "confirmed": true, "message": "web stays down.", "hint": "",
                "logs": [], "accept": "", "shown_by": {"stop db": "stop", "kill db": "kill"}, "causes": [],
            }))
        };
        let mut results = Exploration::default();
        for name in ["stop db", "kill db"] {
            let trial = from_value(json!({
                "name": name, "target": "db", "fault": "stop", "variation": "brief", "broken": ["recovers"],
                "noticed": true, "restarted": false, "seconds": 1.0,
            }));
            results.experiments.push(trial.unwrap());
        }
        results.not_covered.not_run = vec!["pause db".into(); 200];
        for (rule, counts) in [
            ("recovers", "tests=\"4\" failures=\"1\""),
            ("answers", "tests=\"4\" failures=\"2\""),
            ("returns", "tests=\"5\" failures=\"3\""),
        ] {
            results.findings.push(finding(rule).unwrap());
            let junit = render(&results).unwrap();
            assert!(junit.contains(counts), "{junit}");
            assert!(junit.contains("200 experiments did not run"), "{junit}");
        }
    }
}
