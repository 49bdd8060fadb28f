//! `{{peers.web.ports.8080}}` and `KITCHEN_WEB_PORT_8080`. The dummy transport stands in for a
//! member without a route: its address leads nowhere, and only its `dial` reaches its ports.
#![cfg(target_os = "linux")]

use crate::support::{Project, needs};

const DUMMIES: &str =
    "driver: {name: dummy, address: 127.0.0.9}\ntransport: {name: dummy, ports: [8080]}\n";

fn project(head: &str, web: &str, steps: &str) -> Project {
    let text = format!(
        "{head}platforms: [{{name: host}}]\nsuites:\n- name: db\n- name: web\n  roles: [front]\n{web}\n\
         multisuites:\n- name: app\n  steps:\n  - converge db\n  - converge web\n{steps}"
    );
    Project::new().file("kitchen.yml", &text).script(
        "get",
        "#!/bin/sh\nexec curl -fsS --noproxy '*' -m 60 \"http://$1/\"\n",
    )
}

#[needs("curl")]
#[test]
fn commands_of_the_workstation_get_a_forwarded_port() {
    let head = format!(
        "{DUMMIES}faults:\n  told: {{local: true, set: './get {{{{member.ports.8080}}}}', \
         undo: './get {{{{member.ports.8080}}}} && touch undone'}}\n"
    );
    let web = r#"
  verifier: {name: shell, command: './get {{instance.ports.8080}} && ./get $KITCHEN_WEB_PORT_8080'}
  lifecycle:
    post_create: ./get {{peers.web.ports.8080}} && echo '{{ other }}' > hook
    pre_verify: ./get $KITCHEN_WEB_PORT_8080
"#;
    let steps = r#"
  - {step: run, command: './get {{peers.web.ports.8080}} && echo {{peers.web.ports.8080}} > first'}
  - {step: run, command: '{{#each peers.role.front}}./get {{this.ports.8080}}{{/each}}'}
  - {step: run, command: './get {{peers.web.ports.81}}', expect_failure: {exit_code: 7}}
  - heartbeat: {exec: './get {{peers.web.ports.8080}}', count: 2, every: 10ms, timeout: 60s}
  - verify web
  - kill web
  - {step: run, command: './get {{peers.web.ports.8080}}', expect_failure: {exit_code: 7}}
  - start web
  - {step: run, command: './get $(cat first)'}
  - rolling: {step: converge web, after: [{step: run, command: './get {{member.ports.8080}}'}]}
  - told web
"#;
    let project = project(&head, web, steps);
    project.kitchen("test").succeeds();
    assert!(project.read("first").starts_with("127.0.0.1:"));
    assert_eq!(project.read("hook"), "{{ other }}\n");
    assert!(project.has("undone"));
}

#[needs("sandbox")]
#[test]
fn members_and_routed_commands_get_the_address_of_the_peer() {
    let steps = r#"
  - step: run
    command: test {{peers.web.ports.80}} = {{peers.web.address}}:80 -a $KITCHEN_WEB_PORT_80 = {{peers.web.address}}:80
  - step: exec db
    command: test {{peers.web.ports.80}} = {{peers.web.address}}:80 -a $KITCHEN_WEB_PORT_80 = {{peers.web.address}}:80
"#;
    let project = project("driver: sandbox\nprovisioner: dummy\n", "", steps);
    project
        .kitchen("test --destroy=always")
        .succeeds()
        .prints_no("no route");
}

#[test]
fn validate_checks_members_and_ports() {
    for (expression, reason) in [
        ("peers.wbe.ports.80", "the cluster has no member `wbe`"),
        ("peers.web.ports.65536", "`65536` is not a port"),
        ("peers.web.ports.0", "`0` is not a port"),
        ("peers.web.ports.http", "`http` is not a port"),
        ("peers.web.ports", "it names no port"),
    ] {
        let step = format!("  - {{step: run, command: 'echo {{{{{expression}}}}}'}}\n");
        let ran = project(DUMMIES, "", &step).kitchen("validate").exits(3);
        assert!(ran.transcript().contains(reason), "{}", ran.transcript());
    }
    let hook = "  lifecycle: {pre_verify: 'echo {{peers.web.ports.0}}'}";
    project(DUMMIES, hook, "").kitchen("validate").exits(3);
}
