//! Each kind of event whose form has changed since release 20f5c1f.

use serde_json::{Value, json};

use crate::record::read;

/// The events that a record with these old events is read as.
fn translated(events: &[Value]) -> Vec<Value> {
    let started = json!({"event": "run_started", "run": "r1", "version": "0.1.0", "subjects": []});
    let mut text =
        r#"{"record":1,"run":"r1","at":"2026-01-01T00:00:00Z","version":"0.1.0"}"#.to_owned();
    for mut event in [started].into_iter().chain(events.iter().cloned()) {
        event["at"] = json!("2026-01-01T00:00:01Z");
        event["subject"] = json!("shop-ubuntu-2204");
        text += &format!("\n{event}");
    }
    let file = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(&file, text).unwrap();
    let mut found = Vec::new();
    let ending = read(file.path(), |event| found.push(json!(event))).unwrap();
    assert_eq!((ending.unknown, ending.broken), (0, 0));
    assert_eq!(found.len(), events.len() + 1);
    found
}

fn duration() -> Value {
    json!({"secs": 1, "nanos": 500_000_000})
}

fn step_started(path: &[usize], title: &str) -> Value {
    json!({"event": "step_started", "step": path, "title": title, "attempt": 1})
}

#[test]
fn durations_become_seconds() {
    let fault = |kind| json!({"event": kind, "fault": 1, "what": "kill a", "members": [], "took": duration()});
    let test = |duration| json!({"event": "test_finished", "case": {"name": "n", "status": "failed", "duration": duration, "message": null}});
    let found = translated(&[
        json!({"event": "action_finished", "action": "late_gossip", "outcome": "passed", "duration": duration()}),
        json!({"event": "step_finished", "step": [1], "title": "run", "attempts": 2, "outcome": {"skipped": "why"}, "duration": duration()}),
        fault("fault_set"),
        fault("fault_healed"),
        test(duration()),
        test(Value::Null),
    ]);
    for (index, pointer) in [
        (1, "/duration"),
        (2, "/duration"),
        (3, "/took"),
        (4, "/took"),
        (5, "/case/duration"),
    ] {
        assert_eq!(found[index].pointer(pointer), Some(&json!(1.5)), "{index}");
    }
    assert_eq!(found[6]["case"]["duration"], Value::Null);
}

#[test]
fn heartbeat_microseconds_are_not_taken_for_seconds() {
    let summary = |outages| {
        json!({"event": "heartbeat_finished", "summary": {"sent": 2, "answered": 1, "lost": 1, "p50": 1500,
            "p90": 1500, "p99": 1500, "max": 1500, "late_p99": 1500, "longest": 1500, "outages": outages}})
    };
    let found = translated(&[
        json!({"event": "heartbeat_sampled", "samples": [{"number": 0, "planned": 2_000_000, "late": 250, "took": 1500}]}),
        summary(json!([])),
        summary(json!([{"since": 2_000_000, "lasted": 1500, "lost": 1, "error": "refused"}])),
    ]);
    assert_eq!(
        found[1]["samples"],
        json!([{"number": 0, "planned": "1970-01-01T00:00:02Z", "late": 0.00025, "took": 0.0015}])
    );
    for key in ["p50", "p90", "p99", "max", "late_p99", "longest"] {
        assert_eq!(found[2]["summary"][key], 0.0015, "{key}");
    }
    let outage = &found[3]["summary"]["outages"][0];
    assert_eq!(outage["since"], "1970-01-01T00:00:02Z");
    assert_eq!(outage["lasted"], 0.0015);
}

#[test]
fn plan_and_verdict_are_rebuilt_from_later_events() {
    let member = "my-db-ubuntu-2204";
    let found = translated(&[
        json!({"event": "subject_started", "command": "test", "cluster": true, "members": [member, "web-ubuntu-2204"],
            "steps": ["start the database", "concurrent: answers, sleep 1s", "verify web"]}),
        json!({"event": "attempted", "instance": member, "suite": "my_db", "platform": "ubuntu-22.04",
            "action": "create", "action_id": "a", "session": "s"}),
        json!({"event": "action_started", "instance": member, "action": "create"}),
        step_started(&[1], "start the database"),
        json!({"event": "action_started", "instance": member, "step": [1], "action": "converge"}),
        step_started(&[2], "concurrent: answers, sleep 1s"),
        step_started(&[2, 1], "answers"),
        step_started(&[2, 2], "sleep 1s"),
        json!({"event": "action_started", "instance": member, "action": "destroy"}),
        json!({"event": "subject_finished", "duration": duration(),
            "outcome": {"failed": {"cause": "verify", "message": "no"}}}),
        json!({"event": "run_finished", "duration": duration()}),
    ]);
    assert_eq!(found[0]["platforms"], json!(["ubuntu-22.04"]));
    let subject = &found[1];
    assert_eq!(subject["suite"], "shop");
    assert_eq!(subject["suites"], json!(["my_db", "web"]));
    assert_eq!(
        subject["items"],
        json!(["create", "1", "2", "3", "destroy"])
    );
    let steps = subject["steps"].as_array().unwrap().iter();
    assert_eq!(
        Value::from_iter(steps.map(|it| json!([
            it["step"],
            it["action"],
            it["case"],
            it["checks"]
        ]))),
        json!([
            [[1], "converge", "start the database", null],
            [[2], "concurrent", "concurrent", null],
            [[2, 1], "run", "answers", true],
            [[2, 2], "sleep", "sleep 1s", null],
            [[3], "verify", "verify web", true],
        ])
    );
    assert_eq!(
        found.last().unwrap()["verdict"],
        json!({"passed": false, "cause": "verify", "failed": ["shop-ubuntu-2204"], "skipped": []})
    );
}
