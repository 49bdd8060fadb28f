//! Options of the Docker driver that real projects use: values for a shell, networks, links, and
//! keys that were written for another driver.
#![cfg(target_os = "linux")]

use std::process::Command;

use crate::support::{Project, ask_docker, labelled, needs, project_id};

const BUSYBOX: &str =
    "driver: {name: docker, image: 'banquet/busybox:1'}\nplatforms: [{name: linux}]\n";

fn project(rest: &str) -> Project {
    Project::new().file("kitchen.yml", &format!("{BUSYBOX}{rest}"))
}

/// Something of the test's own in the engine: the arguments of `docker` that remove it.
struct Removal(Vec<String>);

impl Drop for Removal {
    fn drop(&mut self) {
        let _ = Command::new("docker").args(&self.0).output();
    }
}

/// The first three parts of a subnet. `slot` and the process keep tests apart.
fn subnet(slot: u32) -> String {
    format!("10.{}.{}", 224 + slot, std::process::id() % 256)
}

fn network(slot: u32) -> (String, Removal) {
    let name = format!("banquet-test-{}-{slot}", std::process::id());
    ask_docker(&[
        "network",
        "create",
        "--subnet",
        &format!("{}.0/24", subnet(slot)),
        &name,
    ]);
    (
        name.clone(),
        Removal(vec!["network".into(), "rm".into(), name]),
    )
}

#[needs("docker")]
#[test]
fn login_without_a_terminal_runs_its_input() {
    let project = project("suites: [{name: app}]\n");
    project.kitchen("create").succeeds();
    let script = "echo 'echo $((6 * 7))x; exit 5' | kitchen login app";
    let output = project.script_command(script).output().unwrap();
    assert_eq!(output.status.code(), Some(5), "{output:?}");
    assert!(String::from_utf8_lossy(&output.stdout).contains("42x"));
}

#[needs("docker")]
#[test]
fn values_are_expanded_as_by_a_shell() {
    let suites = r#"
suites:
- name: a
  driver:
    volume: ["$(pwd):/one", "./:/two", "~:/three/home"]
    run_options: -v $PWD:/four
    env_variables: {COLOUR: $WANTED, PRICE: '\$5'}
"#;
    let project = project(suites).env("WANTED", "green").file("home/mine", "");
    project.kitchen("create").succeeds();
    let files = "ls /one/kitchen.yml /two/kitchen.yml /three/home/mine /four/kitchen.yml";
    project
        .kitchen(&format!("exec -c '{files} && echo $COLOUR$PRICE'"))
        .succeeds()
        .prints("green$5");

    // A machine can be destroyed whatever its settings have become.
    let refused = "suites: [{name: a, driver: {hostname: $(hostname -s)}}]";
    project.write("kitchen.yml", &format!("{BUSYBOX}{refused}"));
    project.kitchen("destroy").succeeds();
    assert_eq!(labelled(&project), Vec::<String>::new());
}

#[test]
fn validate_refuses_a_command_substitution_and_shows_the_erb() {
    let project = project("suites: [{name: a, driver: {run_options: -u $(id -u)}}]");
    let validated = project.kitchen("validate").exits(3);
    assert!(
        validated.transcript().contains("<%= `id -u`.strip %>"),
        "{}",
        validated.transcript()
    );
}

#[needs("docker")]
#[test]
fn a_container_joins_several_networks_with_fixed_addresses() {
    let ((front, _front), (back, _back)) = (network(0), network(1));
    let (first, second) = (format!("{}.20", subnet(0)), format!("{}.30", subnet(1)));
    let options = format!("--net {front} --ip {first} --network name={back},ip={second}");
    let project = project(&format!(
        "suites: [{{name: a, driver: {{run_options: '{options}'}}}}]"
    ));
    project.kitchen("create").succeeds();
    project
        .kitchen("exec -c 'ip -o -4 addr'")
        .succeeds()
        .prints(&first)
        .prints(&second);
    assert!(project.read(".kitchen/a-linux.yml").contains(&first));
}

#[needs("docker")]
#[test]
fn links_and_fixed_addresses_work_in_a_cluster() {
    let outside = format!("banquet-test-{}-outside", std::process::id());
    let _removal = Removal(vec!["rm".into(), "--force".into(), outside.clone()]);
    ask_docker(&[
        "run",
        "--detach",
        "--name",
        &outside,
        "banquet/busybox:1",
        "sleep",
        "3600",
    ]);
    let address = format!("{}.2", subnet(2));
    let project = project(&format!(
        "
suites:
- {{name: app, driver: {{links: ['{outside}-db:store', 'db:other', '{outside}:mail']}}}}
- {{name: db, driver: {{instance_name: {outside}-db, ip: {address}}}}}
multisuites:
- name: linked
  steps:
  - {{step: exec app, command: 'ping -c 1 store && ping -c 1 other && ping -c 1 mail'}}
  - {{step: exec db, command: hostname}}
"
    ));
    project
        .kitchen("test")
        .succeeds()
        .prints(&format!("PING store ({address})"));
    assert_eq!(labelled(&project), Vec::<String>::new());
}

#[needs("docker")]
#[test]
fn dokken_instances_find_each_other_without_a_cluster() {
    let project = Project::new().file(
        "kitchen.yml",
        "
driver:
  name: dokken
  image: banquet/busybox:1
  chef_image: banquet/busybox
  chef_version: 1
  pull_chef_image: false
  pull_platform_image: false
platforms: [{name: linux}]
suites: [{name: client}, {name: server, driver: {hostname: www, hostname_aliases: [web]}}]
",
    );
    project.kitchen("create -c 2").succeeds();
    project
        .kitchen("gc")
        .succeeds()
        .prints("Nothing was left behind");
    let command = "ping -c 1 www && ping -c 1 web && test $TEST_KITCHEN = 1";
    project
        .kitchen(&format!("exec client -c '{command}'"))
        .succeeds();
    project.kitchen("destroy server").succeeds();
    let filter = format!("label=org.banquet.project={}", project_id(project.path()));
    assert_eq!(
        ask_docker(&["network", "ls", "-q", "--filter", &filter])
            .lines()
            .count(),
        1
    );
    project.kitchen("destroy client").succeeds();
    assert_eq!(labelled(&project), Vec::<String>::new());
}

const FOR_VAGRANT: &str = "
driver: {name: vagrant}
platforms: [{name: linux}]
suites: [{name: a, driver: {network: [[private_network, {ip: 192.0.2.20}]]}}]
";

#[needs("docker")]
#[test]
fn a_key_of_the_replaced_driver_is_ignored() {
    let local = "driver: {name: docker, image: 'banquet/busybox:1'}";
    let project = Project::new()
        .file("kitchen.yml", FOR_VAGRANT)
        .file("kitchen.local.yml", local);
    project.kitchen("validate --strict").succeeds();
    project
        .kitchen("diagnose")
        .succeeds()
        .prints("private_network");
    project.kitchen("create").succeeds();
}

#[test]
fn a_key_of_an_unnamed_driver_warns_and_a_mistake_stays_an_error() {
    let project = Project::new().file("kitchen.yml", &FOR_VAGRANT.replace("vagrant", "docker"));
    let validated = project.kitchen("validate").succeeds().transcript();
    assert!(
        validated.contains("driver docker ignores `network`"),
        "{validated}"
    );
    project.write(
        "kitchen.yml",
        &format!("{BUSYBOX}suites: [{{name: a, driver: {{memory: lots}}}}]"),
    );
    project.kitchen("validate").exits(3);
}

#[test]
fn a_key_of_docker_is_no_error_for_other_drivers() {
    let project = Project::new().file(
        "kitchen.yml",
        "
driver: {name: docker, network: lan, run_command: /sbin/init, pid_one_command: /bin/init}
platforms: [{name: container}, {name: debian-12, driver: {name: vagrant}}]
suites: [{name: a}]
",
    );
    project.kitchen("validate").succeeds();
}
