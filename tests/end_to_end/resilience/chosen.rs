//! Who gets a fault, and whose turn it is.

use super::trio::{SANDBOX, TEST, trio};
use crate::support::needs;

const DUMMY: &str = "driver: dummy\ntransport: dummy";

#[test]
fn a_role_is_asked_for_each_time() {
    if !needs("sandbox") || !needs("nftables") {
        return;
    }
    let steps = "
        {step: exec b, command: touch /leader}
        partition rest | role:leader
        {step: exec a, command: echo c >/leader}
        kill leader
        kill a
        pause role:leader";
    trio(SANDBOX, "", steps)
        .kitchen(TEST)
        .exits(10)
        .prints_in_order(&["chosen: a c | b", "chosen: b c"])
        .complains("no member has the role `leader`");
}

#[test]
fn the_seed_decides_who_is_chosen() {
    let project = trio(
        DUMMY,
        "",
        "partition majority:role:node | minority:all\ndestroy c\nstop all",
    );
    let side = |seed: u32| {
        let out = project
            .kitchen(&format!("test --seed {seed}"))
            .succeeds()
            .prints("chosen: a b\n")
            .out;
        out.split("chosen: ").nth(1).unwrap()[3..7].to_owned()
    };
    let sides: std::collections::BTreeSet<_> = (0..12).map(side).collect();
    assert_eq!(Vec::from_iter(sides), [" | a", " | b", " | c"]);
    assert_eq!(side(5), side(5));
}

#[test]
fn a_failed_rollout_goes_back_in_reverse() {
    let run = |word| {
        format!(
            "[{{step: run, command: 'echo {word} {{{{member.suite}}}} >>log; test {word}{{{{member.instance}}}} != upb-p'}}]"
        )
    };
    let [before, steps, after, back] = ["out", "up", "in", "down"].map(run);
    let project = trio(
        DUMMY,
        "",
        &format!(
            "rolling: {{over: 'role:node', max_unavailable: 3, min_in_service: 2, before: {before}, steps: {steps}, after: {after}, on_failure: back, back: {back}}}"
        ),
    );
    project
        .kitchen("test")
        .exits(10)
        .prints("not begun any more: c");
    assert_eq!(
        project.read("log"),
        "out a\nup a\nin a\nout b\nup b\ndown b\ndown a\n"
    );
    project.write(
        "kitchen.yml",
        &project.read("kitchen.yml").replace("upb-p", "none"),
    );
    project.kitchen("test").succeeds().prints_no("not run");
}

#[test]
fn nobody_follows_a_canary_that_fails() {
    let rolling = "rolling: {over: all, max_unavailable: 3, canary: 1, \
                   steps: [{step: run, command: exit 1}]}";
    trio(DUMMY, "", rolling)
        .kitchen("test")
        .exits(10)
        .prints("not begun any more: b, c");
}

#[test]
fn a_member_that_is_not_ready_is_not_in_service() {
    if !needs("sandbox") {
        return;
    }
    for step in [
        "chaos: {faults: kill, every: 1ms, for: 1s}",
        "rolling: {step: kill node, min_in_service: 1}",
    ] {
        trio(SANDBOX, "ready: {file: /never, timeout: 1s}", step)
            .kitchen(TEST)
            .exits(10)
            .prints("`min_in_service` is 1, and 0 would stay");
    }
}
