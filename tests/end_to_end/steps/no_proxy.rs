//! Requests to members bypass a proxy. Nothing listens on the proxy of these tests.
#![cfg(target_os = "linux")]

use crate::support::{Project, needs};

const PROXY: &str = "http://127.0.0.1:9";

/// A project whose workstation has no settings of proxies.
fn project(config: &str) -> Project {
    let path = std::env::var("PATH").unwrap_or_default();
    let project = Project::new().file("kitchen.yml", config);
    project.no_other_env().env("PATH", &path)
}

#[needs("python3", "curl", "sandbox")]
#[test]
fn members_are_reached_from_members_and_from_the_workstation() {
    let config = r#"
driver: sandbox
provisioner: {name: shell, command: "cd /etc; setsid python3 -m http.server 8080 >/dev/null 2>&1 &"}
verifier: {name: shell, command: "curl -sS --fail http://{{peers.db.address}}:8080/hostname"}
platforms: [{name: linux}]
suites:
- name: db
- name: app
  provisioner: {no_proxy: .own, command: 'curl -sS --fail http://db:8080/hostname && echo "app $NO_PROXY"'}
  lifecycle: {post_converge: 'echo "hook $no_proxy"'}
multisuites:
- name: shop
  steps:
  - converge db
  - {step: wait db, port: 8080}
  - converge app
  - verify db
  - {step: run, command: "curl -sS --fail http://{{peers.db.address}}:8080/hostname"}
  - step: exec app
    environment: {ALL_PROXY: "http://127.0.0.1:9"}
    command: curl -sS --fail http://db-linux:8080/hostname
  - {step: exec app, command: 'test -z "$no_proxy$NO_PROXY"'}
"#;
    let project = project(config).env("http_proxy", PROXY);
    project
        .env("NO_PROXY", ".lan")
        .kitchen("test")
        .succeeds()
        .prints("app .own,localhost,127.0.0.1,db,")
        .prints("hook .lan,localhost,127.0.0.1,db,");
}

#[needs("docker")]
#[test]
fn containers_know_the_members_from_their_first_process_on() {
    let config = r#"
driver: {name: docker, image: 'banquet/busybox:1'}
provisioner: {name: shell, command: 'true'}
platforms: [{name: linux}]
suites:
- {name: app, driver: {http_proxy: "http://127.0.0.1:9", no_proxy: .lan}}
- {name: db, driver: {hostname_aliases: [store]}}
multisuites:
- name: shop
  steps:
  - step: exec app
    command: tr '\0' '\n' </proc/1/environ | grep -x 'NO_PROXY=.lan,localhost,.*,db,.*,store'
  - step: exec app
    environment: {https_proxy: "http://127.0.0.1:9"}
    command: echo "$no_proxy," | grep '^.lan,.*,{{peers.db.address}},'
  - {step: exec db, command: 'test -z "$no_proxy$NO_PROXY"'}
"#;
    let project = project(config);
    project.kitchen("test --destroy=never").succeeds();
    let check = r#"exec app-linux -c 'echo "$no_proxy," | grep -F ",$KITCHEN_DB_ADDRESS,"'"#;
    project.kitchen(check).succeeds();
}
