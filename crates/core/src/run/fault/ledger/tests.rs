use std::slice::from_ref;

use super::*;
use crate::steps::tests::stored_fault;

fn open(kitchen: &Path) -> Ledger {
    Ledger::open(kitchen, Some("shop"), "run", false, Clock::start()).unwrap()
}

fn on_disk(kitchen: &Path) -> ClusterRecord {
    ClusterRecord::read(kitchen, "shop").unwrap()
}

fn names(groups: &[&[&str]]) -> Vec<Vec<String>> {
    let group = |group: &&[&str]| group.iter().map(|it| (*it).to_owned()).collect();
    groups.iter().map(group).collect()
}

#[test]
fn a_fault_is_on_disk_from_before_it_is_set_until_it_is_undone() {
    let kitchen = tempfile::tempdir().unwrap();
    let ledger = open(kitchen.path());
    let off = ledger.note("stop web", StoredFault::off(), names(&[&["web"]]));
    let cut = ledger.note(
        "partition web | db",
        stored_fault("partition a | b"),
        names(&[&["web"], &["db"]]),
    );
    let (off, cut) = (off.unwrap(), cut.unwrap());
    assert_ne!(off.id, cut.id);
    assert_eq!(
        on_disk(kitchen.path()).broken,
        [off.stored.clone(), cut.stored.clone()]
    );
    let begun: Vec<String> = ledger.begun().into_iter().map(|it| it.what).collect();
    assert_eq!(begun, ["stop web", "partition web | db"]);
    let undoing = ledger.undoing(&[cut.id]);
    assert!(matches!(&ledger.in_force()[..], [only] if only.stored == off.stored));
    assert_eq!(
        on_disk(kitchen.path()).broken.len(),
        2,
        "it is not undone yet"
    );
    drop(undoing);
    assert_eq!(ledger.in_force().len(), 2, "it could not be undone");
    ledger.strike_off(&[cut.id]).unwrap();
    assert_eq!(on_disk(kitchen.path()).broken, from_ref(&off.stored));
    // The next command finds it.
    assert_eq!(
        open(kitchen.path()).silenced("web").unwrap().stored,
        off.stored
    );
    assert!(ledger.silenced("db").is_none());
}

#[test]
fn what_was_between_a_destroyed_instance_and_others_is_broken_no_more() {
    let kitchen = tempfile::tempdir().unwrap();
    let ledger = open(kitchen.path());
    ledger
        .note(
            "cut",
            stored_fault("partition a | b"),
            names(&[&["web"], &["db", "lb"]]),
        )
        .unwrap();
    ledger.strike_off_instance("db").unwrap();
    assert_eq!(ledger.broken()[0].groups, names(&[&["web"], &["lb"]]));
    ledger.strike_off_instance("web").unwrap();
    assert_eq!(on_disk(kitchen.path()).broken, []);
}

#[test]
fn steps_are_kept_by_number_and_forgotten_where_a_test_begins_anew() {
    let ended = |number, passed| Ended {
        settings: None,
        number,
        title: format!("step {number}"),
        passed,
        error: None,
    };
    let kitchen = tempfile::tempdir().unwrap();
    let ledger = open(kitchen.path());
    for (number, passed) in [(1, true), (2, false), (3, true), (2, true)] {
        ledger.step_ended(ended(number, passed)).unwrap();
    }
    let steps = [ended(1, true), ended(3, true), ended(2, true)];
    assert_eq!(on_disk(kitchen.path()).steps, steps);
    open(kitchen.path()).begin_with(Some(3)).unwrap();
    let before = [ended(1, true), ended(2, true)];
    assert_eq!(on_disk(kitchen.path()).steps, before);
}

#[test]
fn an_instance_without_a_cluster_has_no_file() {
    let kitchen = tempfile::tempdir().unwrap();
    let ledger = Ledger::open(kitchen.path(), None, "run", false, Clock::start()).unwrap();
    ledger.set_all_heard(true).unwrap();
    ledger.remove().unwrap();
    assert!(!ledger.all_heard());
    assert_eq!(std::fs::read_dir(kitchen.path()).unwrap().count(), 0);
}

#[test]
fn a_file_that_cannot_be_read_stops_all_but_a_new_beginning() {
    let kitchen = tempfile::tempdir().unwrap();
    std::fs::create_dir(kitchen.path().join("clusters")).unwrap();
    std::fs::write(kitchen.path().join("clusters/shop.yml"), "broken: [").unwrap();
    let open = |anew| {
        Ledger::open(
            kitchen.path(),
            Some("shop"),
            "run",
            anew,
            crate::run::observers::clock::Clock::start(),
        )
    };
    assert!(open(false).is_err());
    assert!(open(true).unwrap().broken().is_empty());
}

#[test]
fn faults_between_many_steps_rewrite_only_a_short_record() {
    let kitchen = tempfile::tempdir().unwrap();
    let ledger = open(kitchen.path());
    for number in 1..=330 {
        let ended = Ended {
            number,
            title: "verify".into(),
            passed: true,
            settings: None,
            error: None,
        };
        ledger.step_ended(ended).unwrap();
        if number % 20 == 0 {
            ledger.set_all_heard(true).unwrap();
        }
    }
    let text = std::fs::read_to_string(kitchen.path().join("clusters/shop.yml")).unwrap();
    assert!(text.lines().count() < 120, "{text}");
    assert_eq!(ledger.steps().len(), 330);
    assert_eq!(on_disk(kitchen.path()).steps, ledger.steps());
    let resumed = open(kitchen.path());
    resumed.begin_with(Some(151)).unwrap();
    resumed.set_all_heard(false).unwrap();
    assert_eq!(on_disk(kitchen.path()).steps, ledger.steps()[..150]);
}
