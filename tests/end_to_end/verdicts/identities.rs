//! A property of reports: what a case is called depends on what the file says of its step alone,
//! neither on what became of the run nor on what else is in the file.
#![cfg(unix)]

use std::collections::BTreeMap;

use crate::support::{Project, needs};
use proptest::prelude::*;
use serde_json::{Value, json};

fn steps() -> impl Strategy<Value = Vec<Value>> {
    let node = step().prop_recursive(2, 8, 3, |inner| {
        let inside = prop::collection::vec(inner, 1..4);
        (0..4, inside).prop_map(|(kind, inside)| match kind {
            0 => json!({"concurrent": inside}),
            1 => json!({"steps": inside}),
            2 => json!({"during": {"step": "run", "command": "true"}, "steps": inside}),
            _ => json!({"steps": inside, "allow_failure": true}),
        })
    });
    prop::collection::vec(node, 1..5)
}

/// Few different ones, so that some are equal. Scripts differ in their last words; what fails is
/// decided by files of the project, that no setting names.
fn step() -> BoxedStrategy<Value> {
    let kinds = (0..6, 0..3, prop::sample::select(vec!["a", "b"]));
    let step = kinds.prop_map(|(kind, number, member)| {
        let script = format!(
            "set -e\n# Asks the service.\ntest -n 'http://service.example/v1/status'\ntest ! -e no-{number}"
        );
        match kind {
            0 => json!({"step": format!("converge {member}")}),
            1 => json!({"step": format!("verify {member}")}),
            2 => json!({"step": format!("exec {member}"), "command": format!(": {number}")}),
            3 => json!({"step": "run", "command": script}),
            4 => json!({"step": "run", "command": script, "name": format!("check {number}")}),
            _ => json!({"step": format!("sleep {}ms", number + 1)}),
        }
    });
    step.boxed()
}

fn project(steps: &[Value]) -> Project {
    // There is always a step that shares its case with others.
    let steps = [&[json!("sleep 1ms")], steps].concat();
    let config = json!({
        "driver": "exec", "transport": "exec", "provisioner": "dummy",
        "verifier": {"name": "shell", "command": "test ! -e no-$KITCHEN_SUITE"},
        "platforms": [{"name": "host"}], "suites": [{"name": "a"}, {"name": "b"}],
        "multisuites": [{"name": "one", "accept_warnings": ["verifier-not-run", "cut-off"], "steps": steps}],
    });
    Project::new().file("kitchen.yml", &config.to_string())
}

/// What each case of a run is called, with the step that it is of.
fn cases(project: &Project, steps: &[Value]) -> BTreeMap<String, Value> {
    project.kitchen("test");
    let report = project.kitchen("report --format json").succeeds();
    let report: Value = serde_json::from_str(&report.out).expect("JSON");
    let subject = &report["subjects"][0];
    let list = |of: &Value, key: &str| of[key].as_array().cloned().unwrap_or_default();
    let parts = list(subject, "parts");
    let cases = list(subject, "cases");
    let of = |case: &Value| {
        let part = parts.iter().find(|it| it["number"] == case["parts"][0]);
        let path = part.map(|part| list(part, "step")).unwrap_or_default();
        match (case["name"].as_str(), &path[..]) {
            (Some("other steps"), _) | (_, []) => Value::Null,
            (_, [first, path @ ..]) => at(&steps[number(first) - 2], path).clone(),
        }
    };
    let called = |case: &Value| format!("{}: {}", case["class"], case["name"]);
    let called: BTreeMap<_, _> = cases.iter().map(|case| (called(case), of(case))).collect();
    assert_eq!(
        called.len(),
        cases.len(),
        "no two are called the same: {cases:?}"
    );
    called
}

/// Without the verifier's own cases: a verifier that does not run reports none.
fn of_steps(mut cases: BTreeMap<String, Value>) -> BTreeMap<String, Value> {
    cases.retain(|called, _| !called.contains("$KITCHEN_SUITE"));
    cases
}

/// What is at a path in a step.
fn at<'a>(step: &'a Value, path: &[Value]) -> &'a Value {
    let Some((first, rest)) = path.split_first() else {
        return step;
    };
    let beside = step.get("during").into_iter();
    let inside = ["concurrent", "steps"]
        .into_iter()
        .filter_map(|key| step[key].as_array());
    let child = beside.chain(inside.flatten()).nth(number(first) - 1);
    at(child.expect("a step"), rest)
}

fn number(value: &Value) -> usize {
    value
        .as_u64()
        .and_then(|it| it.try_into().ok())
        .expect("a number")
}

/// Puts `new` before the step or behind the list that is reached after `left` others.
fn insert(steps: &mut Vec<Value>, new: &Value, left: &mut usize) -> bool {
    for index in 0..=steps.len() {
        if *left == 0 {
            steps.insert(index, new.clone());
            return true;
        }
        *left -= 1;
        let inside = ["concurrent", "steps"].into_iter();
        let mut inside =
            inside.filter(|key| steps.get(index).is_some_and(|it| it.get(key).is_some()));
        if let Some(Value::Array(inside)) = inside.next().map(|key| &mut steps[index][key])
            && insert(inside, new, left)
        {
            return true;
        }
    }
    false
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 16, failure_persistence: None, ..ProptestConfig::default() })]

    #[needs("time")]
    #[test]
    fn a_case_is_called_the_same_whatever_fails_and_whatever_is_inserted(
        steps in steps(), new in step(), place in 0_usize..12, fails in prop::sample::select(vec!["0", "1", "a"]),
    ) {
        let one = project(&steps);
        let before = cases(&one, &steps);
        one.write(&format!("no-{fails}"), "");
        prop_assert_eq!(of_steps(cases(&one, &steps)), of_steps(before.clone()), "no-{} is there", fails);

        let mut longer = steps.clone();
        let mut left = place;
        if !insert(&mut longer, &new, &mut left) {
            longer.push(new.clone());
        }
        let after = cases(&project(&longer), &longer);
        // `no test` stands for tests that are missing: a new one may take its place.
        let stay = |called: &str, step: &Value| *step != new && !called.ends_with("\"no test\"");
        for (called, step) in before.iter().filter(|(called, step)| stay(called, step)) {
            prop_assert_eq!(after.get(called), Some(step), "{} in {:?}", called, after);
        }
    }
}
