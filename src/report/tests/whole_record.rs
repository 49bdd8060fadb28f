//! The record of a whole run is read as it was written, and as far as it goes.

use std::fs;
use std::path::Path;

use banquet_core::record::{Ending, read};
use serde_json::Value;

use super::super::sample::cluster;
use super::recorded;

/// All events as JSON, and what else was found.
fn read_all(path: &Path) -> (Vec<Value>, Ending) {
    let mut events = Vec::new();
    let add = |event| events.push(serde_json::to_value(&event).expect("JSON"));
    let ending = read(path, add).expect("a record");
    (events, ending)
}

#[test]
fn what_is_written_is_read() {
    let sample = cluster();
    let (_dir, runs) = recorded(&sample);
    let (found, ending) = read_all(&runs.find(None).expect("a run").events());
    let events = sample.events.iter().map(serde_json::to_value);
    let events: Vec<Value> = events.map(|it| it.expect("JSON")).collect();
    assert_eq!(found, events);
    assert!(ending.finished && !ending.newer(), "{ending:?}");
    assert_eq!((ending.unknown, ending.broken), (0, 0));
    assert_eq!(ending.header.unwrap().run.as_str(), "r1");
}

#[test]
fn a_record_that_is_cut_off_anywhere_is_read_as_far_as_it_goes() {
    let (dir, runs) = recorded(&cluster());
    let whole = fs::read(runs.find(None).expect("a run").events()).expect("bytes");
    let path = dir.path().join("cut");
    for length in (0..whole.len() - 2).step_by(11) {
        fs::write(&path, &whole[..length]).expect("a file");
        let (found, ending) = read_all(&path);
        let lines = whole[..length].iter().filter(|byte| **byte == b'\n');
        let lines = lines.count();
        assert!(!ending.finished, "cut at {length}");
        assert!(found.len() + 1 >= lines, "{} of {lines} lines", found.len());
        assert!(ending.broken <= 1, "cut at {length}: {ending:?}");
    }
}
