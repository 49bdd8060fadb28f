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
fn the_name_of_a_step_finds_the_tests_of_all_members() {
    let steps = "  steps:\n  - converge web*\n  - {step: verify web*, name: smoke, verifier: {name: shell, command: 'echo $KITCHEN_TESTS_NAME >> DIR/names'}}\n";
    let project = cluster(steps).file("test/integration/smoke/README", "");
    project.kitchen("test").succeeds().prints("smoke: web2");
    assert_eq!(sorted_lines(&project, "names"), ["smoke", "smoke"]);
}

#[needs("sandbox")]
#[test]
fn members_come_and_go_together_and_patterns_mean_those_that_exist() {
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
