//! The last screen of a red run names its cause.

use insta::assert_snapshot;

use crate::harness::Simulation;

fn last_screen(output: &str) -> String {
    let lines: Vec<&str> = output.lines().collect();
    lines[lines.len().saturating_sub(40)..].join("\n")
}

#[test]
fn members_that_fail_in_the_same_way_share_one_failure() {
    let mut sim = Simulation::default();
    sim.steps_with(
        "suites: [{name: a}, {name: b}, {name: c}, {name: d}, {name: e}, {name: f}]",
        &[
            "{step: exec f, command: touch /config}",
            "{step: exec a b c d e f, command: 'test -e /config || echo no config; false'}",
        ],
    );
    let ran = sim.kitchen("test --quiet").exits(10);
    assert_eq!(ran.err.matches("Last output").count(), 1, "{}", ran.err);
    assert_eq!(ran.err.matches("failed on instance").count(), 2);
    assert_snapshot!(sim);
}

#[test]
fn long_failures_end_with_a_digest() {
    let noise = "echo working; ".repeat(11);
    let checks = ["a", "b", "c"].map(|member| {
        format!("{{step: exec {member}, name: check {member}, command: '{noise}echo cause-of-{member}; false'}}")
    });
    let mut sim = Simulation::default();
    sim.steps(&[&format!("concurrent: [{}]", checks.join(", "))]);
    let ran = sim.kitchen("test").exits(10);
    let screen = last_screen(&ran.out);
    for member in ["a", "b", "c"] {
        assert!(screen.contains(&format!("cause-of-{member}")), "{screen}");
    }
    assert_snapshot!(screen);
}

#[test]
fn phases_of_the_kitchen_are_shown_only_if_they_fail_and_then_in_words() {
    let mut sim = Simulation::default();
    sim.steps(&["verify a"]);
    sim.kitchen("test").succeeds().prints_no("gossip");
    sim.steps_with(
        "driver: {name: dummy, fail_late_gossip: true}",
        &["verify a"],
    );
    sim.kitchen("test --quiet")
        .prints("Address exchange (late_gossip) failed");
    assert_snapshot!(sim);
}
