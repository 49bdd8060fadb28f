//! The user's own faults, and `--shrink`.

use super::trio::{SANDBOX, TEST, trio};
use crate::support::{Project, needs};

fn with(fault: &str, steps: &str) -> Project {
    trio(
        &format!("driver: dummy\ntransport: dummy\nfaults: {{jam: {{local: true, {fault}}}}}"),
        "",
        steps,
    )
}

#[needs("sandbox")]
#[test]
fn a_fault_on_a_member_lasts_until_it_is_healed_and_the_member_is_back() {
    let top =
        format!("{SANDBOX}\nfaults: {{jam: {{set: 'touch /{{{{member.suite}}}}', undo: rm /a}}}}");
    trio(
        &top,
        "",
        "jam a\n{step: exec a, command: test -e /a}\nkill a\nheal\nstart a\n{step: exec a, command: test ! -e /a}",
    )
    .kitchen(TEST)
    .succeeds()
    .prints("Healed: jam a");
}

#[test]
fn a_killed_run_is_undone_even_if_the_file_no_longer_has_the_fault() {
    for command in ["heal", "destroy"] {
        let project = with("set: touch on, undo: rm on", "jam a\nsleep 10m");
        project
            .start("test")
            .until("sleep 10m")
            .signal("KILL")
            .wait();
        assert!(project.has("on"));
        project.write(
            "kitchen.yml",
            &project.read("kitchen.yml").replace("rm on", "exit 1"),
        );
        project.kitchen(command).succeeds();
        assert!(!project.has("on"));
    }
}

#[test]
fn a_fault_that_is_not_set_whole_leaves_nothing() {
    for (keys, code) in [
        ("set: touch on; exit 1", 20),
        ("set: touch on, check: exit 1", 20),
        ("set: touch on, needs: exit 1", 3),
    ] {
        let project = with(&format!("{keys}, undo: rm on"), "jam a");
        project.kitchen("test").exits(code);
        assert!(!project.has("on"));
    }
}

#[needs("time")]
#[test]
fn an_undo_that_fails_or_hangs_fails_the_run_and_stays_on_the_record() {
    for undo in ["exit 1", "sleep 600"] {
        let project = with(
            &format!("set: exit 0, undo: test -e now || {undo}, timeout: 5s"),
            "jam a",
        );
        project
            .kitchen("test")
            .exits(20)
            .complains("Still in force: `jam a` on a-p");
        project.write("now", "");
        project.kitchen("heal").succeeds().prints("Healed: jam a");
    }
}

#[test]
fn a_local_undo_that_fails_outlives_its_member() {
    for (steps, last) in [("jam a", "heal"), ("jam a\ndestroy a", "destroy")] {
        let project = with("set: touch on, undo: test -e now && rm on", steps);
        for command in ["test --destroy=always", "destroy a-p", "destroy"] {
            project
                .kitchen(command)
                .exits(20)
                .complains("Still in force: `jam a` on a-p");
        }
        assert!(!project.has(".kitchen/a-p.yml"));
        project.kitchen("list").complains("jam a");
        project.write("now", "");
        project.kitchen(last).succeeds();
        assert!(!project.has("on"));
        project.kitchen("destroy").succeeds();
        assert!(!project.has(".kitchen/clusters/trio-p.yml"));
    }
}

#[test]
fn shrunk_chaos_has_only_the_needed_faults_and_still_fails() {
    let steps = |faults: &str| {
        format!("{{step: run, command: rm -f a b}}\n{faults}\n{{step: run, command: '! ls a b'}}")
    };
    let chaos = "chaos: {faults: [jam, pause], every: 10ms, for: 200ms, fault_for: 5ms}";
    let project = with("set: touch $KITCHEN_SUITE, undo: exit 0", &steps(chaos));
    let ran = project
        .kitchen("test --shrink")
        .exits(10)
        .complains("It fails with 2 of 19")
        .prints("jam a")
        .prints("jam b");
    project.write(
        "kitchen.yml",
        &project
            .read("kitchen.yml")
            .replace(&format!("- {chaos}"), &ran.out.replace('\n', "\n  ")),
    );
    project.kitchen("test").exits(10).prints_no("pause");
    project.kitchen("test --shrink").exits(2);
}
