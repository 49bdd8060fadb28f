//! "How to deploy", for results that are made up.

use banquet_core::explore::Exploration;
use insta::assert_snapshot;
use serde_json::{Value, from_value, json};

use super::tests::{broken, finding, results, trial};
use super::text::summarize;

const FAULTS: [&str; 3] = ["waiting-jobs", "slow-migration", "interrupted-migration"];

/// A job and two replicas get a new image, and every experiment passes.
fn sound_stack() -> Value {
    let quiet = json!({"outage": 0.0});
    let stages = ["migrate", "migrate, app-1", "migrate, app"];
    let mut trials = Vec::new();
    for fault in ["upgrade", "rollback", "forward"] {
        trials.push(trial(fault, "all", &json!({})));
    }
    trials.extend(stages.map(|target| trial("mixed", target, &quiet)));
    trials.push(trial("redeploy", "app", &quiet));
    trials.extend(FAULTS.map(|fault| trial(fault, "migrate", &json!({"outage": null}))));
    let target = json!({
        "program": "docker compose", "may_build": true,
        "services": {"app-1": "app", "app-2": "app", "migrate": "migrate", "web": "web"},
    });
    let mut stack = json!(results(&trials, &[]));
    stack["map"]["edges"] = json!([{"from": "app", "to": "db", "ports": [[5432, "tcp"]]}]);
    stack["upgrade"] = json!({
        "from": "v1", "outage": 2.6,
        "changes": {"app-1": ["image"], "app-2": ["image"], "migrate": ["image"]},
        "orders": [{
            "services": ["migrate", "app"], "is_safe": true, "outage": 0.0,
            "experiments": stages.map(|target| format!("mixed {target}")),
            "turns": [["migrate"], ["app-1"], ["app-2"]],
        }],
        "tooling": {"has_old_files": true, "jobs": ["migrate"], "new": target, "old": target},
    });
    stack
}

fn without_orders() -> Value {
    let mut stack = sound_stack();
    stack["upgrade"]["orders"] = json!([]);
    stack
}

fn find_trial<'a>(stack: &'a mut Value, fault: &str) -> &'a mut Value {
    let mut trials = stack["experiments"].as_array_mut().unwrap().iter_mut();
    trials.find(|trial| trial["fault"] == fault).unwrap()
}

/// Files the failure under `list`, such as `findings`.
fn fail(mut stack: Value, fault: &str, list: &str) -> Value {
    let symptom = "loses 19 writes";
    let trial = find_trial(&mut stack, fault);
    *trial = broken(fault, trial["target"].as_str().unwrap(), "keeps", symptom);
    let name = trial["name"].as_str().unwrap();
    stack[list] = json!([finding(
        name,
        "keeps",
        symptom,
        "19 acknowledged writes are lost.",
        ""
    )]);
    stack
}

fn remove_trials(stack: &mut Value, faults: &[&str]) {
    let trials = stack["experiments"].as_array_mut().unwrap();
    trials.retain(|trial| !faults.contains(&trial["fault"].as_str().unwrap()));
}

fn read(stack: &Value) -> Exploration {
    from_value(stack.clone()).unwrap()
}

#[test]
fn sound_stack_is_deployed_in_turn() {
    assert_snapshot!(summarize(&read(&sound_stack()), "kitchen"));
}

#[test]
fn way_back_has_the_caveat_of_the_way_forward() {
    let stack = fail(without_orders(), "forward", "findings");
    assert_snapshot!(summarize(&read(&stack), "kitchen"));
}

#[test]
fn rows_stay_only_if_time_ran_out() {
    let mut stack = without_orders();
    remove_trials(&mut stack, &["mixed", "redeploy", "rollback", "forward"]);
    remove_trials(&mut stack, &FAULTS);
    stack["map"]["edges"] = json!([]);
    stack["not_covered"]["not_run"] = json!(["rollback all", "forward all", "redeploy app"]);
    for fault in FAULTS {
        stack["upgrade"]["skipped"][fault] = json!("no one-shot service changes");
    }
    assert_snapshot!(summarize(&read(&stack), "kitchen"));
}

#[test]
fn summary_advises_only_what_was_shown() {
    let mut lines = Vec::new();
    let faults = ["upgrade", "mixed", "rollback", "forward", "redeploy"];
    for fault in faults.into_iter().chain(FAULTS) {
        let advise = |list| read(&fail(without_orders(), fault, list)).advise().unwrap();
        let advice = advise("findings");
        assert_eq!(advise("accepted").summary, advice.summary);
        assert_eq!(advice.way.is_none(), advice.commands.is_empty());
        lines.push(format!("{fault} fails: {}", advice.summary));
        lines.push(format!("  unconfirmed: {}", advise("unconfirmed").summary));
    }
    let stack = fail(sound_stack(), "slow-migration", "findings");
    let summary = read(&stack).advise().unwrap().summary;
    lines.push(format!(
        "slow-migration fails, with a safe order: {summary}"
    ));
    assert_snapshot!(lines.join("\n"));
}

#[test]
fn commands_follow_the_changes() {
    let config = ["content of the config settings"];
    let mut lines = Vec::new();
    let mut add = |title: &str, mut stack: Value, changes: Value| {
        stack["upgrade"]["changes"] = changes;
        let advice = read(&stack).advise().unwrap();
        lines.push(format!("{title}:"));
        let described = super::deployment::describe_advice(&advice);
        lines.extend(described.iter().map(|line| format!("  {line}")));
    };
    add("config", without_orders(), json!({"web": config}));
    add(
        "config and variable",
        without_orders(),
        json!({"web": [config[0], "environment"]}),
    );
    add(
        "config and image",
        without_orders(),
        json!({"web": config, "app-1": ["image"]}),
    );
    let with_job = json!({"app-1": ["code in /app"], "app-2": ["added"], "migrate": ["image"]});
    add("code and job", without_orders(), with_job.clone());
    add("code and job in turn", sound_stack(), with_job);
    let mut stack = sound_stack();
    stack["upgrade"]["tooling"]["old"]["services"]["cron"] = json!("cron");
    stack["upgrade"]["tooling"]["old"]["services"]["web-2"] = json!("web");
    let removals = json!({"app-1": ["command"], "cron": ["removed"], "web-2": ["removed"]});
    add("removed service and replica", stack, removals);
    let mut stack = without_orders();
    stack["upgrade"]["tooling"]["own_command"] = json!("./deploy --all");
    add("own command", stack, json!({"web": ["image"]}));
    let mut stack = sound_stack();
    stack["upgrade"]["tooling"] = json!({});
    add("other driver", stack, json!({"store": ["files"]}));
    assert_snapshot!(lines.join("\n"));
}

#[test]
fn deployment_must_restart_for_each_kind_of_file() {
    for change in [
        "code in /app",
        "content of the config settings",
        "content of the secret key",
    ] {
        let mut stack = without_orders();
        stack["upgrade"]["changes"] = json!({"app-1": [change], "app-2": [change]});
        let text = summarize(&read(&stack), "kitchen");
        assert!(
            text.contains("change for app. ") && text.contains("your deployment must"),
            "{text}"
        );
        assert!(
            text.contains("docker compose up -d --force-recreate --no-deps app\n"),
            "{text}"
        );
    }
}
