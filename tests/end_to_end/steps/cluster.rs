//! What the steps of a cluster can do, on the embedded driver and on dummies.

use crate::support::{Project, needs};

const DUMMIES: &str = "driver: {name: dummy, journal: journal}
transport: dummy
provisioner: {name: dummy, journal: journal}
verifier: {name: dummy, journal: journal}
platforms: [{name: host}]
suites: [{name: a}, {name: b}, {name: c}]
multisuites:
- name: trio
  steps:
";

fn dummies(steps: &str) -> Project {
    Project::new().file("kitchen.yml", &format!("{DUMMIES}{steps}"))
}

fn begun(project: &Project, actions: &[&str]) -> Vec<String> {
    let text = project.read("journal");
    let wanted = |line: &&str| actions.contains(&line.split(' ').next().unwrap_or_default());
    text.lines()
        .filter(wanted)
        .map(|line| line.replace("-host", ""))
        .collect()
}

const SANDBOX: &str = "driver: sandbox
provisioner: {name: shell, command: 'true'}
verifier: {name: shell, command: 'true'}
platforms: [{name: host}]
suites: [{name: a, roles: [first]}, {name: b}]
multisuites:
- name: pair
  accept_warnings: verifier-not-run
  steps:
";

fn sandboxes(steps: &str) -> Project {
    Project::new().file("kitchen.yml", &format!("{SANDBOX}{steps}"))
}

#[test]
fn from_until_and_resume_take_a_part_of_the_steps() {
    let steps = "  - converge a\n  - step: converge b\n    name: middle\n  - converge c\n";
    let project = dummies(steps);
    project
        .kitchen("test --until middle --destroy=never")
        .succeeds();
    assert_eq!(begun(&project, &["converge"]), ["converge a", "converge b"]);
    project.kitchen("test --from 3 --destroy=never").succeeds();
    assert_eq!(
        begun(&project, &["converge"]),
        ["converge a", "converge b", "converge c"]
    );

    let broken = steps.replace(
        "name: middle",
        "name: middle\n    provisioner_config: {fail: true}",
    );
    let project = dummies(&broken);
    project.kitchen("test").exits(11);
    project.write("kitchen.yml", &format!("{DUMMIES}{steps}"));
    project.kitchen("test --resume --destroy=never").succeeds();
    assert_eq!(
        begun(&project, &["converge"]),
        ["converge a", "converge b", "converge b", "converge c"]
    );
    assert_eq!(begun(&project, &["create"]).len(), 3);
}

#[test]
fn clusters_run_at_the_same_time_when_asked() {
    // Each run step ends only once the other has begun.
    let meet = |mine: &str, other: &str| {
        format!(
            "touch {mine}; for _ in $(seq 600); do [ -e {other} ] && exit 0; sleep 0.1; done; exit 1"
        )
    };
    let text = format!(
        "driver: dummy\nprovisioner: dummy\nverifier: dummy\nplatforms: [{{name: host}}]\n\
         suites: [{{name: a}}, {{name: b}}]\nmultisuites:\n\
         - name: one\n  steps:\n  - converge a\n  - step: run\n    command: {}\n\
         - name: two\n  steps:\n  - converge b\n  - step: run\n    command: {}\n",
        meet("first", "second"),
        meet("second", "first"),
    );
    Project::new()
        .file("kitchen.yml", &text)
        .kitchen("test --concurrency 2")
        .succeeds();
}

#[needs("sandbox")]
#[test]
fn all_conditions_are_waited_for() {
    let serve = "perl -MIO::Socket::INET -e 'my $s = IO::Socket::INET->new(LocalPort => 80, Listen => 9, ReuseAddr => 1) or die; while (my $c = $s->accept) { while (<$c>) { last if /^\\r?$/ } print $c qq(HTTP/1.0 200 OK\\r\\n\\r\\nready\\n) }'";
    let steps = format!(
        "  - step: exec a\n    command: |\n      (sleep 0.3; echo line one > /tmp/log; sleep 0.1; echo now ready >> /tmp/log; touch /tmp/file) >/dev/null 2>&1 &\n      nohup {serve} > /dev/null 2>&1 &\n\
         \x20 - step: wait a\n    file: /tmp/file\n\
         \x20 - step: wait a\n    log: {{file: /tmp/log, matches: '^now'}}\n\
         \x20 - step: wait a\n    command: test -s /tmp/log\n\
         \x20 - step: wait a\n    port: 80\n\
         \x20 - step: wait a\n    http: {{url: '/x', status: 200, body: '^ready'}}\n\
         \x20 - step: wait b\n    port: 81\n    timeout: 300ms\n    expect_failure: true\n"
    );
    sandboxes(&steps)
        .kitchen("test --destroy=always")
        .succeeds();
}

#[needs("sandbox")]
#[test]
fn members_know_each_other_by_every_way() {
    let steps = "  - step: exec a
    command: |
      set -e
      grep -q ' b' /etc/hosts
      grep -q '\"suite\":\"b\"' /etc/kitchen/peers.json
      [ \"$KITCHEN_PEERS_FILE\" = /etc/kitchen/peers.json ]
      [ \"$KITCHEN_B_ADDRESS\" = {{peers.b.address}} ]
      echo \"$KITCHEN_PEERS\"
    expect: {contains: '\"roles\":[\"first\"]'}
  - step: run
    command: '[ \"$KITCHEN_A_ADDRESS\" = \"$WANTED\" ]'
    environment: {WANTED: '{{peers.a.address}}'}
  - destroy b
  - step: run
    command: '[ -z \"$KITCHEN_B_ADDRESS\" ]'
";
    sandboxes(steps).kitchen("test --destroy=always").succeeds();
}

#[test]
fn hooks_run_around_actions_in_order() {
    let text = "driver: dummy\nprovisioner: dummy\nverifier: dummy\nplatforms: [{name: host}]\n\
        suites: [{name: a}]\nlifecycle:\n  pre_create: echo before $KITCHEN_INSTANCE_NAME >> order\n  \
        post_create:\n  - local: echo after $NOTE >> order\n    environment: {NOTE: noted}\n  \
        - local: echo never >> order\n    excludes: [host]\n  \
        pre_converge: exit 3\n  finally_converge: echo finally >> order\n";
    let project = Project::new().file("kitchen.yml", text);
    project.kitchen("converge").exits(11);
    assert_eq!(
        project.read("order"),
        "before a-host\nafter noted\nfinally\n"
    );
}

#[test]
fn what_runs_beside_steps_and_is_cut_off_has_not_passed() {
    let project = dummies(
        "  - during: [{step: run, command: sleep 60}]
    steps: [{step: run, command: 'true'}]
",
    );
    // The first `run` is a background job, so the gate accepts that it is cut off.
    let ran = project.kitchen("test --gate").succeeds();
    ran.prints("2 tests: 1 passed, 0 failed, 1 skipped");
}

const TWO_SANDBOXES: &str = r#"
driver: sandbox
provisioner: {name: shell, command: 'echo converged here'}
verifier: {name: shell, remote_exec: true, command: 'grep web $KITCHEN_PEERS_FILE'}
lifecycle:
  post_converge: [{remote: 'grep $WHO "$KITCHEN_PEERS_FILE"', environment: {WHO: web}}]
platforms: [{name: host}]
suites: [{name: db}, {name: web}]
multisuites: [{name: app, steps: [converge db, converge web, verify db]}]
"#;

#[needs("sandbox")]
#[test]
fn hooks_verifiers_and_commands_by_hand_know_the_peers() {
    let project = Project::new().file("kitchen.yml", TWO_SANDBOXES);
    project.kitchen("converge").succeeds();
    project.kitchen("verify").succeeds();
    let ran = project.kitchen("exec web-host -c env").succeeds();
    ran.prints("KITCHEN_DB_ADDRESS=")
        .prints("KITCHEN_PEERS_FILE=/etc/kitchen/peers.json");
}

#[needs("sandbox")]
#[test]
fn the_log_of_a_member_stays_until_something_is_done_to_it() {
    let project = Project::new().file("kitchen.yml", TWO_SANDBOXES);
    project.kitchen("converge").succeeds();
    project.kitchen("verify").succeeds();
    let log = |name| project.kitchen(&format!("logs {name}")).transcript();
    assert!(log("web-host").contains("converged here"));
    assert!(!log("db-host").contains("converged here"));
}
