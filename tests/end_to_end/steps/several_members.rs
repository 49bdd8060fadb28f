//! Steps that name several suites, a pattern or a role.

use crate::support::{Project, needs};

const CONFIG: &str = "\
driver: exec
provisioner: {name: shell, command: 'true'}
platforms: [{name: host}]
suites:
- {name: web1, roles: [app]}
- {name: web2, roles: [app]}
- {name: db}
multisuites:
- name: shop
";

fn cluster(rest: &str) -> Project {
    let project = Project::new();
    let directory = project.path().display().to_string();
    project.file(
        "kitchen.yml",
        &format!("{CONFIG}{rest}").replace("DIR", &directory),
    )
}

fn sorted_lines(project: &Project, file: &str) -> Vec<String> {
    let mut lines: Vec<_> = project.read(file).lines().map(str::to_owned).collect();
    lines.sort();
    lines
}

#[test]
fn suites_patterns_and_roles_select_each_member_once() {
    let project = cluster(
        "  steps:
  - converge db web1, web2
  - {step: exec web* role:app web1, command: 'echo {{instance.suite}} >> DIR/apps'}
  - {step: exec all, command: 'echo {{instance.suite}} >> DIR/all'}
",
    );
    project
        .kitchen("test --gate")
        .succeeds()
        .prints("Step 1 of 3: converge db web1, web2");
    assert_eq!(sorted_lines(&project, "apps"), ["web1", "web2"]);
    assert_eq!(sorted_lines(&project, "all"), ["db", "web1", "web2"]);
}

#[test]
fn members_run_at_the_same_time() {
    let command =
        "touch DIR/{{instance.suite}}; until [ -e DIR/web1 -a -e DIR/web2 ]; do sleep 0.05; done";
    cluster(&format!(
        "  steps:\n  - converge web*\n  - {{step: exec web*, command: '{command}', timeout: 2m}}\n"
    ))
    .kitchen("test")
    .succeeds();
}

#[test]
fn expect_failure_needs_every_member_to_fail() {
    let steps = |command: &str| {
        cluster(&format!(
            "  steps:\n  - converge web*\n  - {{step: exec web*, command: '{command}', expect_failure: true}}\n"
        ))
    };
    steps("false").kitchen("test").succeeds();
    steps("test {{instance.suite}} = web2")
        .kitchen("test --destroy=always")
        .exits(10)
        .complains("exec web2 test {{instance.suite}} = web2 was expected to fail");
}

#[test]
fn a_role_of_the_multisuite_is_chosen_when_the_step_runs() {
    let project = cluster(
        "  roles: {leader: {command: 'test {{instance.suite}} = web2'}}
  steps:
  - converge db web*
  - {step: exec role:leader, command: 'echo {{instance.suite}} >> DIR/leader'}
  - {step: exec any:app, command: 'echo {{instance.suite}} >> DIR/any', repeat: 2}
",
    );
    project
        .kitchen("test --gate --junit junit.xml")
        .succeeds()
        .prints("the member was not chosen");
    assert_eq!(sorted_lines(&project, "leader"), ["web2"]);
    let any = sorted_lines(&project, "any");
    assert!(
        any.len() == 2 && any.iter().all(|it| it.starts_with("web")),
        "{any:?}"
    );
}

#[test]
fn a_pattern_does_not_take_the_suites_of_another_multisuite() {
    let project = cluster(
        "  steps: [converge *, {step: exec *, command: 'echo {{instance.suite}} >> DIR/members'}]
- name: other
  steps: [converge db]
",
    );
    project.kitchen("test shop").succeeds();
    assert_eq!(sorted_lines(&project, "members"), ["web1", "web2"]);
}

#[test]
fn a_suite_with_a_blank_wins_over_two_suites() {
    let config = "driver: dummy\nplatforms: [{name: host}]\nsuites: [{name: a}, {name: b}, {name: a b}]\n\
                  multisuites: [{name: one, steps: [converge a b]}]\n";
    let project = Project::new().file("kitchen.yml", config);
    project
        .kitchen("plan one")
        .succeeds()
        .prints("converge a b")
        .prints_no("concurrent");
}

#[test]
fn the_name_of_a_step_finds_the_tests_of_all_members() {
    let steps = "  steps:\n  - converge web*\n  - {step: verify web*, name: smoke, verifier: {name: shell, command: 'echo $KITCHEN_TESTS_NAME >> DIR/names'}}\n";
    let project = cluster(steps).file("test/integration/smoke/README", "");
    project.kitchen("test").succeeds().prints("smoke: web2");
    assert_eq!(sorted_lines(&project, "names"), ["smoke", "smoke"]);
}

#[test]
fn rolling_takes_several_suites() {
    let project = cluster(
        "  steps:\n  - rolling: {step: exec web2 db, command: 'echo {{member.suite}} >> DIR/order'}\n",
    );
    project.kitchen("test").succeeds();
    assert_eq!(project.read("order"), "web2\ndb\n");
}

#[test]
fn mistakes_are_reported_once() {
    for (step, message) in [
        (
            "converge web1 wbe2",
            "the step `converge wbe2` names no known suite",
        ),
        ("verify role:ap", "no suite has the role `ap`"),
        ("converge cache*", "`cache*` matches no member"),
        ("{step: converge web*, retires: 2}", "retires"),
        ("destroy any:app", "is chosen when a step runs"),
    ] {
        let problems =
            cluster(&format!("  steps: [converge db, {step}]\n")).problems_but_for_files();
        assert!(
            matches!(&problems[..], [one] if one.contains(message)),
            "{step}: {problems:?}"
        );
    }
}

#[test]
fn members_come_and_go_together_and_patterns_mean_those_that_exist() {
    if !needs("sandbox") {
        return;
    }
    let steps = "  steps:
  - converge db
  - {step: exec *, command: 'test {{instance.suite}} = db'}
  - create web1 web2
  - {step: exec *, command: grep web1 $KITCHEN_PEERS_FILE && grep web2 $KITCHEN_PEERS_FILE}
  - destroy role:app
  - {step: exec *, command: '! grep web $KITCHEN_PEERS_FILE'}
";
    let config = format!("{CONFIG}{steps}").replace("driver: exec", "driver: sandbox");
    Project::new()
        .file("kitchen.yml", &config)
        .kitchen("test")
        .succeeds();
}

#[test]
fn resume_repeats_the_random_choice_of_the_failed_run() {
    let project =
        cluster("  steps:\n  - converge web*\n  - {step: exec any:app, command: 'false'}\n");
    project.kitchen("test --seed 6").exits(10);
    project
        .kitchen("test --resume --destroy=always")
        .exits(10)
        .prints("(--seed 6)");
}
