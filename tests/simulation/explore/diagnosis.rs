//! Suspects and causes, and what later runs know of a finding.

use banquet_core::explore::{Exploration, Status, accept};
use banquet_core::run::Cause;
use kitchen::report::Format;

use super::{NO_RESTART, NO_VOLUME, OLD_ADDRESS, names, project};
use crate::harness::Simulation;

const SETTINGS: &str = "experiments: [new-address db, recreate db], rules: {recovers: 2s}";

fn list_ids(results: &Exploration) -> Vec<String> {
    let lists = [
        ("fails", &results.findings),
        ("accepted", &results.accepted),
        ("gone", &results.gone),
        ("open", &results.not_retested),
    ];
    let mut ids = Vec::new();
    for (list, findings) in lists {
        ids.extend(findings.iter().map(|own| format!("{list} {}", own.id)));
    }
    ids
}

fn accept_all(sim: &Simulation) -> (usize, usize) {
    let acceptance = accept(sim.files().path(), &[]).unwrap();
    (acceptance.added.len(), acceptance.removed.len())
}

#[test]
fn finding_names_the_client_that_calls_an_old_address() {
    let mut sim = project(SETTINGS, &[OLD_ADDRESS]);
    let results = sim.explore(|_| {});
    assert_eq!(results.findings[0].suspects[0], "app");
    let diagnosis = results.findings[0].diagnosis.as_ref().unwrap();
    assert!(diagnosis.seconds <= 30.0);
    for format in [Format::Terminal, Format::Html, Format::Junit] {
        sim.assert_reports(format, "which was the address of db before its restart.");
    }
}

#[test]
fn accepted_finding_hides_no_other_and_is_gone_only_when_its_reproducer_passes() {
    let mut sim = project(SETTINGS, &[NO_VOLUME]);
    let id = "recovers/db/data-outside-volume";
    assert_eq!(list_ids(&sim.explore(|_| {})), [format!("fails {id}")]);
    assert_eq!((accept_all(&sim), accept_all(&sim)), ((1, 0), (0, 0)));
    let known = sim.explore(|_| {});
    assert_eq!(list_ids(&known), [format!("accepted {id}")]);
    assert_eq!(known.cause(), None);

    let other = sim.edit(OLD_ADDRESS.0, OLD_ADDRESS.1).explore(|_| {});
    assert_eq!((other.findings.len(), other.accepted.len()), (1, 1));
    assert_eq!(other.findings[0].status, Status::New);
    assert_eq!(sim.explore(|_| {}).findings[0].status, Status::Known);

    sim.edit(OLD_ADDRESS.1, OLD_ADDRESS.0);
    let untried = sim.edit(", recreate db", "").explore(|_| {});
    assert!(list_ids(&untried).contains(&format!("open {id}")));
    assert_eq!((untried.gone.len(), accept_all(&sim)), (1, (0, 0)));

    sim.edit(NO_VOLUME.1, NO_VOLUME.0);
    let mended = sim.edit("[new-address db", "[recreate db").explore(|_| {});
    assert_eq!(list_ids(&mended), [format!("gone {id}")]);
    sim.assert_reports(Format::Terminal, "0 new, 0 known, 1 gone");
    assert_eq!(accept_all(&sim), (0, 1));
}

#[test]
fn entry_with_a_cause_accepts_only_that_cause() {
    for (cause, accepted) in [("data-outside-volume", 1), ("unknown", 0)] {
        let entry = format!("{{rule: returns, suspect: db, cause: {cause}}}");
        let results =
            project(&format!("{SETTINGS}, accept: [{entry}]"), &[NO_VOLUME]).explore(|_| {});
        assert_eq!(
            (results.accepted.len(), results.findings.len()),
            (accepted, 1 - accepted)
        );
    }
}

#[test]
fn earlier_finding_stays_if_its_experiment_passes_but_its_reproducer_fails() {
    let mut sim = project("experiments: stop db, rules: {recovers: 2s}", &[NO_RESTART]);
    let path = sim.explore(|_| {}).findings[0].reproducer.clone();
    let harsher = sim.files().read(&path).replace("stop db", "recreate db");
    sim.edit(NO_RESTART.1, NO_RESTART.0)
        .edit(NO_VOLUME.0, NO_VOLUME.1);
    let results = sim.file(&path, &harsher).explore(|_| {});
    assert_eq!((names(&results), results.gone.len()), (vec!["stop db"], 0));
    assert_eq!(results.findings[0].status, Status::Known);
    assert_eq!(results.cause(), Some(Cause::Verify));
}

#[test]
fn accept_refuses_an_unknown_id_and_a_project_without_results() {
    let mut sim = project(SETTINGS, &[NO_VOLUME]);
    let refuse = |sim: &Simulation| accept(sim.files().path(), &["x".into()]).err().unwrap();
    assert!(refuse(&sim).message.contains("no results"));
    sim.explore(|_| {});
    assert!(refuse(&sim).hints[0].contains("recovers/db/data-outside-volume"));
}

#[test]
fn accepted_reproducer_that_fails_for_another_bug_does_not_hide_that() {
    let mut sim = project(
        "experiments: new-address db, rules: {recovers: 2s}",
        &[OLD_ADDRESS],
    );
    sim.explore(|_| {});
    accept_all(&sim);
    let base = sim.files().read("kitchen.yml");
    sim.file("base/kitchen.yml", &base);
    sim.since = Some("base".into());
    let same = sim.edit("sleep 0.4", "sleep 0.3").explore(|_| {});
    assert_eq!(list_ids(&same), ["accepted recovers/app/old-address/db"]);

    sim.edit(OLD_ADDRESS.1, OLD_ADDRESS.0);
    let other = sim.edit(NO_RESTART.0, NO_RESTART.1).explore(|_| {});
    assert_eq!((other.findings.len(), other.accepted.len()), (1, 0));
    assert_eq!(other.findings[0].status, Status::New);
}

#[test]
fn damaged_accepted_finding_is_refused_with_its_name() {
    let mut sim = project(SETTINGS, &[NO_VOLUME]);
    sim.explore(|_| {});
    accept_all(&sim);
    let stem = "kitchen-findings/recovers-db-data-outside-volume";
    let refuse = |sim: &Simulation| accept(sim.files().path(), &[]).err().unwrap().message;
    std::fs::remove_file(sim.files().path().join(format!("{stem}.yml"))).unwrap();
    assert!(refuse(&sim).starts_with(&format!("read {stem}.yml: ")));
    for extension in ["yml", "json"] {
        sim.file(&format!("{stem}.{extension}"), "{\n<<<<<<< HEAD\n");
        assert_eq!(
            refuse(&sim),
            format!("read {stem}.{extension}: it has a merge conflict")
        );
    }
}
