//! What the pages make of `timeline.jsonl`, and how all reports show one failure.

use std::path::Path;

use banquet_core::run::Outcome;
use banquet_core::timeline;
use banquet_sdk::{CaseStatus, TestCase};
use banquet_test_kit::releases::{files_below, recorded_stores};
use serde_json::{Value, json};

use super::super::formats::html::live::LiveRun;
use super::super::formats::html::observations::Observations;
use super::super::sample::{SampleRun, failure, faults, place, planned};
use super::super::stored::merge;
use super::super::*;
use super::again::again;
use super::{options, printed};

const INCOMPLETE: &str = "Some observations are missing";

fn at(second: u64) -> u64 {
    (1_700_000_000 + second) * 1_000_000
}

fn line(kind: &str, second: u64, fields: Value) -> String {
    let common = json!({"at": at(second), "subject": "app", "step": [1, 1], "kind": kind});
    format!("{}\n", banquet_test_kit::merged(common, fields))
}

fn flow(from: Option<&str>, to: &str, refused: u64) -> String {
    let fields = json!({"from": from, "to": to, "protocol": "tcp", "port": 80, "attempts": 20, "refused": refused});
    line("flow", 9, fields)
}

fn member(second: u64, change: &str, is_healthy: bool, is_planned: bool) -> String {
    let fields = json!({"member": "web1", "status": "running", "ports": [], "ready": null, "restarts": 0,
        "change": change, "is_healthy": is_healthy, "is_planned": is_planned});
    line("member", second, fields)
}

/// One line of each kind, with `text` in each free field.
fn all_kinds(text: &str) -> String {
    let fault = json!({"text": text, "groups": [["web1"]], "began": at(4), "ended": at(6), "packets": 7,
        "links": [{"from": null, "to": "web1", "packets": 7}]});
    let operations = json!([{"began": at(2), "ended": at(3), "text": text}]);
    [
        "{\"timeline\":1}\n".into(),
        member(1, "", true, false),
        member(2, "was paused", false, true),
        member(3, text, false, false),
        flow(None, "web1", 14),
        flow(Some("web1"), text, 0),
        line("fault", 9, fault),
        line("not_measured", 9, json!({"member": "web1", "reason": text})),
        line("stall", 8, json!({"began": at(5)})),
        line("named_operations", 9, json!({"operations": operations})),
        line("of_a_later_release", 9, json!({})),
    ]
    .concat()
}

fn with_timeline(timeline: &str) -> (tempfile::TempDir, PathBuf) {
    let (directory, replay) = again(&faults());
    let record = replay.path.unwrap();
    std::fs::write(record.with_file_name(timeline::FILE_NAME), timeline).unwrap();
    (directory, record)
}

fn report(record: &Path) -> String {
    Replay::read(record).unwrap().text(Format::Html).unwrap()
}

fn live_page(run: &mut LiveRun) -> String {
    run.advance().unwrap();
    run.sections(true, "").unwrap().0
}

#[test]
fn stored_merged_and_live_pages_show_each_kind_as_text() {
    let (directory, record) = with_timeline(&all_kinds("<x>"));
    let merged = directory.path().join(banquet_core::record::EVENTS);
    let merge =
        merge::Merge::read(std::slice::from_ref(&record), &Default::default(), true).unwrap();
    merge.write(&merged).unwrap();
    let live = live_page(&mut LiveRun::open(&record).unwrap());
    for page in [report(&record), report(&merged), live] {
        for part in [
            "workstation to web1: 80; 14 refused; F1: 7 packets",
            "<td>+4.000 s</td><td>2.0 s</td><td>7 packets</td>",
            "web1 was not measured: &lt;x&gt;",
            "web1 &lt;x&gt;, seen at +3.000 s",
            "stalled for 3.0 s from +5.000 s",
            "+2.000 s to +3.000 s: &lt;x&gt;",
            "health inactive",
        ] {
            assert!(page.contains(part), "{part}: {page}");
        }
        for part in ["<x>", "was paused, seen", INCOMPLETE] {
            assert!(!page.contains(part), "{part}: {page}");
        }
    }
}

#[test]
fn damaged_lines_are_skipped_with_a_remark() {
    let extreme =
        flow(None, "db", u64::MAX).repeat(2) + &line("stall", 1, json!({"began": u64::MAX}));
    let too_many = member(1, &"x".repeat(3 << 20), true, true).repeat(2);
    for damage in ["{\"at\":".into(), "x".repeat(5 << 20), too_many] {
        let (_directory, record) = with_timeline(&format!("{damage}\n{extreme}"));
        let page = report(&record);
        assert!(page.contains(INCOMPLETE) && page.contains("workstation to db"));
    }
}

#[test]
fn newer_format_is_not_interpreted() {
    let (_directory, record) =
        with_timeline(&format!("{{\"timeline\":2}}\n{}", flow(None, "db", 0)));
    let page = report(&record);
    assert!(page.contains(INCOMPLETE) && !page.contains("#traffic"));
}

#[test]
fn live_page_waits_for_the_end_of_a_line() {
    let timeline = flow(None, "web1", 1).repeat(2);
    let (_directory, record) = with_timeline(&timeline[..timeline.len() - 9]);
    let mut run = LiveRun::open(&record).unwrap();
    assert!(live_page(&mut run).contains("; 1 refused"));
    std::fs::write(record.with_file_name(timeline::FILE_NAME), timeline).unwrap();
    let page = live_page(&mut run);
    assert!(page.contains("; 2 refused") && !page.contains(INCOMPLETE));
}

#[test]
fn large_map_keeps_the_links_with_trouble() {
    let flows = (0..100).map(|it| flow(Some("web1"), &format!("n{it}"), u64::from(it == 99)));
    let (_directory, record) = with_timeline(&String::from_iter(flows));
    let page = report(&record);
    assert!(page.contains("class=\"cell refused\"><title>web1 to n99"));
    assert!(page.contains("37 more members are not drawn") && page.contains("Links (100)"));
}

#[test]
fn caption_of_a_workload_claims_no_lost_write_and_no_ended_fault() {
    let mut sample = faults();
    for event in &mut sample.events {
        if let EventKind::HeartbeatFinished { summary, .. } = &mut event.kind {
            (summary.workload, summary.outages[0].since) = (true, at(9));
        }
    }
    let (_directory, replay) = again(&sample);
    let page = replay.text(Format::Html).unwrap();
    assert!(
        page.contains("9 failed or unknown, 3.0 s after the end of `kill web1`"),
        "{page}"
    );
}

/// Two tests fail in a step inside a block.
fn failed_tests() -> SampleRun {
    let (block, step) = (|| place("app", "", &[1]), || place("app", "web", &[1, 1]));
    let mut failure = failure(
        Cause::Verify,
        "2 of 2 tests failed: one: got 500 (and 1 other)",
    );
    failure.hints = ["Observed in the cluster:", "  db | disk full"]
        .map(Into::into)
        .into();
    let outcome = || Outcome::Failed(failure.clone());
    let steps = vec![
        planned(&[1], "block", "steps", ""),
        planned(&[1, 1], "verify web", "verify", "web"),
    ];
    let mut sample = SampleRun::new(&["app"]);
    sample
        .planned("app", "test", &["web"], steps)
        .step(block(), "block", 1)
        .step(step(), "verify web", 1)
        .starts(step(), "verify")
        .prints(step(), "# got 500");
    for (name, reason) in [("one", "got 500"), ("two", "got 404")] {
        let mut case = TestCase::new(name, CaseStatus::Failed);
        case.message = Some(reason.into());
        sample.add(EventKind::TestFinished {
            place: step(),
            case,
        });
    }
    sample
        .ends(step(), "verify", outcome())
        .stepped(step(), "verify web", 1, outcome())
        .stepped(block(), "block", 1, outcome())
        .add(EventKind::Collected {
            place: place("app", "web", &[]),
            path: "/files/daemon.log".into(),
        })
        .finished("app", outcome())
        .over();
    sample
}

#[test]
fn each_report_has_the_reason_the_hints_and_the_files_once() {
    let (out, err, _) = printed(&failed_tests(), &options());
    let terminal = out.replacen("# got 500", "", 1) + &err;
    assert!(!terminal.contains("Failed step 1:"), "{terminal}");
    let (_directory, replay) = again(&failed_tests());
    let live = live_page(&mut LiveRun::open(replay.path.as_ref().unwrap()).unwrap());
    for text in [&terminal, &live] {
        assert_eq!(text.matches("got 404").count(), 1, "{text}");
    }
    for text in [terminal, live, replay.text(Format::Terminal).unwrap()] {
        for part in ["got 500", "db | disk full", "daemon.log"] {
            assert_eq!(text.matches(part).count(), 1, "{part}: {text}");
        }
    }
}

#[test]
fn timeline_of_a_release_is_read_whole() {
    for folder in recorded_stores("explore") {
        let mut files = files_below(&folder).into_iter();
        let timeline = files
            .find(|file| file.ends_with(timeline::FILE_NAME))
            .unwrap();
        let mut observations = Observations::default();
        observations.advance(&timeline);
        assert!(!observations.is_incomplete(false));

        let text = std::fs::read_to_string(&timeline).unwrap();
        let lines: Vec<Value> = text.lines().map(|line| line.parse().unwrap()).collect();
        let subject = &lines.iter().find(|line| line["kind"] == "fault").unwrap()["subject"];
        let tracks = observations.tracks(subject.as_str().unwrap());
        let conditions = tracks.members.values().map(Vec::len).sum();
        for (kind, count) in [
            ("fault", tracks.faults.len()),
            ("flow", tracks.flows.len()),
            ("member", conditions),
        ] {
            let is_counted = |line: &&Value| line["kind"] == kind && line["subject"] == *subject;
            assert_eq!(lines.iter().filter(is_counted).count(), count, "{kind}");
        }
    }
}
