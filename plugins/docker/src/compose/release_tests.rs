//! The files of Compose clusters that a release created are read without loss.

use std::path::Path;

use banquet_sdk::{Context, Identity, Section};
use banquet_test_kit::releases::{assert_read_whole, contains, recorded_stores};
use serde_json::{Value, json};

use super::mounts::copies::Copies;
use super::releases::notes::Notes;
use super::stored_file::require_file;

/// `file` is in the directory `.kitchen/clusters/CLUSTER` of a project.
fn build_context(file: &Path) -> Context {
    let cluster = file.parent().unwrap().file_name().unwrap();
    let root = file.ancestors().nth(4).unwrap();
    let mut cx = Context::for_tests(Identity::for_tests(), root.into(), Section::default());
    cx.identity.cluster = Some(cluster.to_str().unwrap().into());
    cx
}

#[test]
fn models_are_read_whole() {
    for store in [
        "compose",
        "compose-memory",
        "compose-mounts",
        "compose-release",
    ] {
        assert_read_whole(store, "compose.json", |file| {
            let mut model = require_file(&build_context(file)).unwrap().to_json();
            // The model does not write a default.
            for service in model["services"].as_object_mut().unwrap().values_mut() {
                for mount in service["volumes"].as_array_mut().into_iter().flatten() {
                    mount
                        .as_object_mut()
                        .unwrap()
                        .entry("read_only")
                        .or_insert(false.into());
                }
            }
            model
        });
    }
}

#[test]
fn private_copies_are_read_whole() {
    for folder in recorded_stores("compose-release") {
        let cx = build_context(&folder.join(".kitchen/clusters/pair-p/compose.json"));
        let model = require_file(&cx).unwrap();
        let stored: Value = model.kitchen.copies.parse().unwrap();
        let read = json!(Copies::read(&model));
        assert!(contains(&read, &stored), "{stored} became {read}");
    }
}

#[test]
fn notes_are_read_whole() {
    assert_read_whole("compose-release", "compose-notes.json", |file| {
        json!(Notes::read(&build_context(file)).unwrap())
    });
}
