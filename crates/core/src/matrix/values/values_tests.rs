//! Spellings of values in steps and settings, and the warnings about misread numbers.

use std::sync::Arc;

use serde_json::{Value, json};

use crate::config::Problem;
use crate::matrix::tests::load;
use crate::matrix::{Kind, Matrix, Plugins, StepNode};

/// Every plugin has the same settings.
struct OneSchema;

impl Plugins for OneSchema {
    fn own_transport(&self, _driver: &str) -> Option<String> {
        None
    }

    fn keys(&self, _kind: Kind, _name: &str) -> Option<Vec<String>> {
        None
    }

    fn settings_schema(&self, _kind: Kind, _name: &str) -> Option<Arc<Value>> {
        Some(Arc::new(json!({
            "properties": {
                "sleep": {"type": ["number", "string"], "x-quantity": "duration"},
                "ports": {"x-quantity": "port"},
                "hosts": {"items": {"anyOf": [{"$ref": "#/$defs/Host"}]}},
                "mode": {"type": "integer"},
                "label": {"type": ["string", "number", "boolean"]},
                "attributes": {"type": "object"},
            },
            "$defs": {"Host": {"properties": {"cpus": {"type": ["integer", "null"]}}}},
        })))
    }
}

fn survey(top: &str, steps: &str) -> (Matrix, Vec<Problem>) {
    let text = format!(
        "platforms: [{{name: a}}, {{name: b}}]\nsuites: [{{name: db}}, {{name: db2}}]\n{top}\n\
         multisuites:\n- name: app\n  steps:\n  - verify db2\n  - {}\n",
        steps.replace('\n', "\n    ")
    );
    let (matrix, problems) = Matrix::survey(&load(&text).unwrap(), &OneSchema);
    (matrix, problems.list)
}

/// Each message with its help.
fn messages(top: &str, steps: &str) -> Vec<String> {
    let problems = survey(top, steps).1.into_iter();
    problems
        .map(|it| format!("{it}. {}", it.help.clone().unwrap_or_default()))
        .collect()
}

fn meaning(step: &str) -> String {
    let (matrix, problems) = survey("", step);
    assert!(problems.is_empty(), "{step}: {problems:?}");
    let Some(StepNode::Step(step)) = matrix.clusters[0].steps.last() else {
        panic!("{step} is not a single step");
    };
    let options = &step.options;
    let options = (options.timeout, options.retries, options.expect_failure);
    format!("{:?} {options:?}", step.action)
}

#[test]
fn varied_spellings_mean_the_same_as_clean_ones() {
    for (step, clean, varied) in [
        ("sleep X", "500ms", &["500MS", "0.5 s", "0.5"][..]),
        (
            "{step: verify db, timeout: X}",
            "120",
            &["120 s", "120 seconds", "2min"],
        ),
        ("{step: verify db, retries: X}", "2", &["'2'", "2.0"]),
        (
            "{step: verify db, expect_failure: X}",
            "true",
            &["'true'", "'Yes'"],
        ),
        (
            "{step: stress db, memory: X}",
            "536870912",
            &["512MiB", "0.5 gib"],
        ),
        (
            "{step: stress db, memory: X}",
            "1500000000",
            &["1.5GB", "1500 m"],
        ),
        (
            "{step: limit db, rate: X}",
            "100000",
            &["100KB", "100 kB/s"],
        ),
        ("{step: drop db, percent: X}", "10", &["10 %", "'10'"]),
        ("{step: clock db, by: X}", "-7200", &["-2h", "-2 hours"]),
        ("{step: wait db, port: X}", "5432", &["'5432'"]),
        (
            "{step: kill db, process: x, signal: X}",
            "TERM",
            &["SIGTERM", "term", "15"],
        ),
    ] {
        let expected = meaning(&step.replace('X', clean));
        for spelling in varied {
            assert_eq!(meaning(&step.replace('X', spelling)), expected);
        }
    }
}

#[test]
fn errors_name_the_cause() {
    for (step, cause) in [
        ("sleep 0:30", "colon"),
        ("step: verify db\ntimeout: 1,5s", "`1.5`"),
        ("step: verify db\ntimeout: 1e18", "too large"),
        ("step: drop db\npercent: 1,5", "`1.5`"),
        ("step: drop db\npercent: 150%", "above 100"),
        ("step: clock db\nby: 1:30", "colon"),
        ("step: limit db\nrate: 1Mbit", "not bits"),
        ("step: wait db\nport: 70000", "0 to 65535"),
        ("step: kill db\nprocess: x\nsignal: SIGSTOP", "one of KILL"),
    ] {
        let found = messages("", step);
        assert!(found.len() == 1 && found[0].contains(cause), "{found:?}");
    }
}

#[test]
fn misread_numbers_of_steps_get_one_warning() {
    for (step, expected) in [
        (
            "step: verify db\ntimeout: 0:30",
            "`0:30` in `timeout` is read as 1800 seconds (30m). Write `30s` or `30m`.",
        ),
        (
            "step: verify db*\ntimeout: 1:30:00",
            "`1:30:00` in `timeout` is read as 5400 seconds (1h30m). Write `1h30m`.",
        ),
        (
            "step: verify db\ntimeout: 1,5",
            "`1,5` in `timeout` is read as 15 seconds. Write `15`, a fraction as `1.5`, or several \
             values as a list.",
        ),
        (
            "rolling: {step: converge db*, retries: 010}",
            "`010` in `retries` is read as 8. Write `10` or `8`, without a leading zero.",
        ),
        (
            "{step: drop db, percent: 1, port: [22, 010]}",
            "`010` in `port` is read as 8. Write `10` or `8`, without a leading zero.",
        ),
        (
            "{step: drop db, percent: 010}",
            "`010` in `percent` is read as 10. Write `10`, without a leading zero.",
        ),
    ] {
        assert_eq!(messages("", step), [expected]);
    }
}

#[test]
fn a_warning_does_not_hide_an_incomplete_step() {
    let found = messages("", "{step: exec db, timeout: 010}");
    assert!(found[1].contains("without a `command`"), "{found:?}");
}

#[test]
fn misread_numbers_of_settings_get_one_warning() {
    for (top, step, expected) in [
        (
            "driver: {sleep: 010}",
            "create db",
            "`sleep` is read as 8 seconds",
        ),
        ("driver:\n  ports:\n  - 22:22", "create db", "`'22:22'`"),
        (
            "driver: {hosts: [{cpus: 010}]}",
            "create db",
            "`cpus` is read as 8.",
        ),
        ("kitchen: {step_timeout: 010}", "create db", "8 seconds"),
        (
            "report: {keep_runs: 010}",
            "create db",
            "`keep_runs` is read as 8.",
        ),
        ("", "{step: verify db, sleep: 010}", "8 seconds"),
        (
            "",
            "{step: verify db, transport: {sleep: 010}}",
            "8 seconds",
        ),
    ] {
        let found = messages(top, step);
        assert!(found.len() == 1 && found[0].contains(expected), "{found:?}");
    }
}

#[test]
fn obvious_numbers_and_free_data_get_no_warning() {
    let top = "provisioner: {mode: 0755, label: 010, attributes: {sleep: 010}, other: 010}";
    for timeout in ["1,000", "1_000", "05", "0.5", "0x10", "'010'", "1.0e+3"] {
        let step = format!("step: verify db\ntimeout: {timeout}");
        assert_eq!(messages(top, &step), [""; 0]);
    }
}
