//! The screens of an exploration, as text.

use banquet_core::explore::{Exploration, Update};
use insta::assert_snapshot;
use serde_json::{Value, from_value, json};

use super::text::{describe_update, summarize};

/// An experiment without a broken rule. `changes` replaces some of its keys.
pub(super) fn trial(fault: &str, target: &str, changes: &Value) -> Value {
    let mut trial = json!({
        "name": format!("{fault} {target}"), "target": target, "fault": fault, "variation": "brief",
        "broken": [], "outage": 2.6, "recovery": 0.4, "noticed": true, "restarted": false,
        "survived": false, "seconds": 5.0,
    });
    for (key, value) in changes.as_object().unwrap() {
        trial[key] = value.clone();
    }
    trial
}

pub(super) fn broken(fault: &str, target: &str, rule: &str, symptom: &str) -> Value {
    let changes = json!({"broken": [rule], "symptoms": {rule: symptom}});
    trial(fault, target, &changes)
}

pub(super) fn finding(
    experiment: &str,
    rule: &str,
    symptom: &str,
    message: &str,
    log: &str,
) -> Value {
    let (fault, member) = experiment.split_once(' ').unwrap();
    json!({
        "rule": rule, "symptom": symptom, "severity": "damage", "members": [member], "fault": fault,
        "reproducer": format!("{rule}.yml"), "confirmed": true, "message": message, "hint": "",
        "logs": [log], "accept": format!("{{rule: {rule}}}"), "shown_by": {experiment: fault}, "causes": [],
    })
}

pub(super) fn results(experiments: &[Value], findings: &[Value]) -> Exploration {
    let service = |name: &str| json!({"name": name, "members": [name], "entrances": []});
    let services = ["app", "db", "queue"].map(service);
    let mut results = Exploration::default();
    results.experiments = from_value(json!(experiments)).unwrap();
    results.findings = from_value(json!(findings)).unwrap();
    results.map = from_value(json!({"services": services, "edges": []})).unwrap();
    results
}

fn damaged_cluster() -> Exploration {
    let damage = [
        "stop db|recovers|does not recover|After a restart of db, the check still fails 2m later.|app | pool is closed",
        "kill app|returns|a member stays down|After a kill of app, app crashes in a loop.|app | app.pid exists",
        "pause app|fails-over|does not fail over|2m into a pause of app, the check still fails.|lb | upstream timed out",
        "kill queue|keeps|loses 19 writes|After a kill of queue, 19 acknowledged writes are lost.|queue | starting empty",
        "pause db|once|does 2 writes twice|After a pause of db, 2 writes are done more than once.|app | retrying order 7",
        "kill db|agrees|leaves 1 write half done|After a kill of db, 1 write is half done.|app | no invoice for order 9",
    ];
    let mut experiments = vec![
        trial("stop", "app", &json!({"survived": true})),
        trial("stop", "queue", &json!({})),
        trial("pause", "queue", &json!({"noticed": false})),
        trial("isolate", "app", &json!({"undecided": "the engine hung"})),
        broken("isolate", "db", "answers", "hangs for 60s"),
    ];
    let mut findings = Vec::new();
    for line in damage {
        let parts: Vec<&str> = line.splitn(5, '|').collect();
        let (fault, target) = parts[0].split_once(' ').unwrap();
        experiments.push(broken(fault, target, parts[1], parts[2]));
        findings.push(finding(parts[0], parts[1], parts[2], parts[3], parts[4]));
    }
    results(&experiments, &findings)
}

#[test]
fn findings_of_each_rule_are_in_plain_words_and_end_the_output() {
    let results = damaged_cluster();
    let text = summarize(&results, "kitchen");
    let last_screen: Vec<&str> = text.lines().rev().take(40).collect();
    for finding in &results.findings {
        let has_cause = |line: &&str| line.contains(&finding.logs[0]);
        assert!(last_screen.iter().any(has_cause), "{text}");
    }
    assert_snapshot!(text);
}

#[test]
fn progress_names_the_rule_beside_the_words() {
    let trials = damaged_cluster().experiments;
    let total = trials.len();
    let lines: Vec<String> = (1..)
        .zip(&trials)
        .map(|(done, trial)| {
            describe_update(&Update::Tried(trial.clone().into(), done, total), "kitchen")
        })
        .collect();
    assert_snapshot!(lines.join("\n"));
}

#[test]
fn fault_that_only_a_confirmation_has_tried_has_its_cell() {
    let results = results(
        &[trial("pause", "db", &json!({}))],
        &[finding("stop db", "recovers", "does not recover", "", "")],
    );
    let text = summarize(&results, "kitchen");
    assert!(text.contains("db      ! does not recover  -"), "{text}");
}

#[test]
fn entrance_is_not_named_without_a_check() {
    let service = json!({"name": "db", "members": ["db"], "entrances": ["db"]});
    for lacks_check in [true, false] {
        let map = json!({"services": [service], "edges": [], "lacks_check": lacks_check});
        let text = describe_update(&Update::Mapped(from_value(map).unwrap()), "kitchen");
        assert_eq!(text.contains("db: used by the check"), !lacks_check);
    }
}

#[test]
fn delays_say_what_happened_beside_their_rules() {
    let delays = [
        ("answers", "pause db", 60.2),
        ("answers", "stop db", 16.0),
        ("fails-over", "kill app", 45.0),
        ("recovers", "stop queue", 40.0),
        ("returns", "kill db", 75.0),
        ("stops", "stop app", 2.5),
    ];
    let delays = delays.map(|(rule, experiment, seconds)| {
        let member = experiment.split_once(' ').unwrap().1;
        json!({
            "rule": rule, "experiment": experiment, "members": [member], "causes": [member],
            "seconds": seconds, "is_lower_bound": rule == "answers", "message": "",
        })
    });
    let mut results = results(&[trial("stop", "db", &json!({}))], &[]);
    results.delays = from_value(json!(delays)).unwrap();
    assert_snapshot!(summarize(&results, "kitchen"));
}

#[test]
fn deployment_table_says_what_is_unsafe() {
    let symptom = "does not survive a rollback";
    let message = "After the way back to v1, the check still fails 2m later.";
    let log = "app | unknown column total";
    let mut results = results(
        &[
            trial("upgrade", "all", &json!({})),
            broken("rollback", "all", "rolls-back", symptom),
            broken(
                "redeploy",
                "app",
                "drains",
                "loses requests when a replica restarts",
            ),
        ],
        &[finding("rollback all", "rolls-back", symptom, message, log)],
    );
    let skipped = json!({"waiting-jobs": "", "slow-migration": "", "interrupted-migration": ""});
    let upgrade = json!({"from": "v1", "changes": {"app": ["image"]}, "skipped": skipped});
    results.upgrade = from_value(upgrade).unwrap();
    assert_snapshot!(summarize(&results, "kitchen"));
}
