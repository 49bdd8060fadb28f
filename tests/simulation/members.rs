//! Steps that select members by patterns, roles and chance.

use std::collections::BTreeSet;

use insta::assert_snapshot;

use crate::harness::Simulation;

const SUITES: &str = "suites: [{name: web1, roles: [app]}, {name: web2, roles: [app]}, {name: db}]";

/// The suites that printed `LABEL=SUITE`, sorted.
fn find_suites<'a>(output: &'a str, label: &str) -> Vec<&'a str> {
    let prefix = format!("] {label}=");
    let lines = output.lines().filter_map(|line| line.split_once(&prefix));
    let mut suites = Vec::from_iter(lines.map(|it| it.1));
    suites.sort_unstable();
    suites
}

#[test]
fn suites_patterns_and_roles_select_each_member_once() {
    let mut sim = Simulation::default();
    sim.steps_with(
        SUITES,
        &[
            "converge db web1, web2",
            "{step: exec web* role:app web1, command: 'echo app={{instance.suite}}'}",
            "{step: exec all, command: 'echo all={{instance.suite}}'}",
        ],
    );
    let ran = sim.kitchen("test --gate").succeeds();
    assert_eq!(find_suites(&ran.out, "app"), ["web1", "web2"]);
    assert_eq!(find_suites(&ran.out, "all"), ["db", "web1", "web2"]);
    ran.prints("Step 1 of 3: converge db web1, web2");
    assert_snapshot!(sim);
}

#[test]
fn members_of_a_step_run_at_the_same_time() {
    let mut sim = Simulation::default();
    sim.steps_with(SUITES, &["{step: exec web1 web2, command: sleep 60}"]);
    assert_eq!(sim.kitchen("test").succeeds().took.as_secs(), 60);
    assert_snapshot!(sim);
}

#[test]
fn role_of_the_multisuite_is_resolved_when_the_step_runs() {
    let mut sim = Simulation::default();
    let roles = "  roles: {leader: {command: 'test {{instance.suite}} = web2'}}";
    sim.steps_with(
        &format!("{roles}\n{SUITES}"),
        &[
            "converge db web*",
            "{step: exec role:leader, command: 'echo leader={{instance.suite}}'}",
            "{step: exec any:app, command: 'echo any={{instance.suite}}', repeat: 2}",
        ],
    );
    let ran = sim.kitchen("test --gate").succeeds();
    assert_eq!(find_suites(&ran.out, "leader"), ["web2"]);
    let any = find_suites(&ran.out, "any");
    assert!(any.len() == 2 && !any.contains(&"db"), "{any:?}");
    ran.prints("the member was not chosen");
    assert_snapshot!(sim);
}

#[test]
fn role_is_resolved_again_for_each_fault() {
    let mut sim = Simulation::default();
    sim.steps_with(
        "  roles: {leader: {command: cat /leader}}",
        &[
            "converge a b c",
            "{step: exec b, command: touch /leader}",
            "partition rest | role:leader",
            "{step: exec a, command: echo c >> /leader}",
            "kill leader",
            "kill a",
            "pause role:leader",
        ],
    );
    sim.kitchen("test --destroy=always")
        .exits(10)
        .prints_in_order(&["chosen: a c | b", "chosen: b c"])
        .complains("no member has the role `leader`");
    assert_snapshot!(sim);
}

#[test]
fn faults_take_roles_and_patterns() {
    let mut sim = Simulation::default();
    sim.steps_with(
        SUITES,
        &[
            "{step: stop app, for: 1s}",
            "{step: pause web*, for: 1s}",
            "verify web1 web2 db",
        ],
    );
    sim.kitchen("test").succeeds();
    assert_eq!(
        sim.calls(&["stop", "pause"]),
        ["stop web1", "stop web2", "pause web1", "pause web2"]
    );
    assert_snapshot!(sim);
}

#[test]
fn pattern_leaves_out_the_suites_of_another_multisuite() {
    let mut sim = Simulation::default();
    sim.steps_with(
        "- {name: other, steps: [converge c]}",
        &[
            "converge *",
            "{step: exec *, command: 'echo member={{instance.suite}}'}",
        ],
    );
    let ran = sim.kitchen("test m-host").succeeds();
    assert_eq!(find_suites(&ran.out, "member"), ["a", "b"]);
    assert_snapshot!(sim);
}

#[test]
fn suite_with_a_space_wins_over_two_suites() {
    let mut sim = Simulation::default();
    sim.steps_with(
        "suites: [{name: a}, {name: b}, {name: a b}]",
        &["converge a b"],
    );
    sim.kitchen("plan")
        .succeeds()
        .prints("converge a b")
        .prints_no("concurrent");
    assert_snapshot!(sim);
}

#[test]
fn seed_decides_who_is_chosen() {
    let mut sim = Simulation::default();
    let choose_minority = |sim: &mut Simulation, seed: u32| {
        sim.steps_with("suites: [{name: a, roles: [node]}, {name: b, roles: [node]}, {name: c, roles: [node]}]", &["converge a b c", "partition majority:role:node | minority:all", "verify a", "destroy c", "stop all"]);
        let ran = sim.kitchen(&format!("test --seed {seed}")).succeeds();
        let out = ran.prints("chosen: a b\n").out;
        out.split("chosen: ").nth(1).unwrap()[3..7].to_owned()
    };
    let sides = (0..12).map(|seed| choose_minority(&mut Simulation::default(), seed));
    let sides = Vec::from_iter(sides);
    assert_eq!(choose_minority(&mut sim, 5), sides[5]);
    assert_eq!(
        Vec::from_iter(BTreeSet::from_iter(sides)),
        [" | a", " | b", " | c"]
    );
    assert_snapshot!(sim);
}
