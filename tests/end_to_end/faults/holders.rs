//! Delays, duplicates and corruption without netem, and the life of the processes that hold the packets.
//!
//! A fault with sides uses a holder even if the kernel has netem.
#![cfg(target_os = "linux")]

use std::time::{Duration, Instant};

use banquet_test_kit::find_processes;

use crate::support::{
    Project, Ran, ask_docker, labelled, needs, processes, project_id, send_signal, without_route,
};

const MEMBERS: &str = "
provisioner: {name: shell, command: 'true'}
platforms: [{name: host}]
suites: [{name: app}, {name: db}]
";
const DOCKER: &str = "{name: docker, image: 'banquet/debian:1', pull: never}";
const COMPOSE: &str = "
services:
  app: &idle {image: 'banquet/debian:1', pull_policy: never, dns: 127.0.0.1, command: sleep 3600}
  db: *idle
";

/// Longer than any test, so that a held packet arrives only if it is released.
const DELAY: &str = "{step: delay app > db, by: 10m}";
const DEATH: &str = "the process that held its packets has ended";

/// Appends datagrams to /tmp/got.
const RECEIVER: &str = r#"perl -MIO::Socket -e '
    $socket = IO::Socket::INET->new(LocalPort => 7000, Proto => "udp") or die;
    open STDOUT, ">/tmp/got"; close STDERR; $| = 1; exit if fork;
    print $data while $socket->recv($data, 9000)'"#;

struct Cluster {
    project: Project,
    has_containers: bool,
}

impl Cluster {
    fn with_driver(driver: &str, steps: &str) -> Self {
        let config = format!(
            "driver: {driver}{MEMBERS}multisuites: [{{name: main, steps: [converge app db, {steps}]}}]"
        );
        Self {
            project: Project::new().file("kitchen.yml", &config),
            has_containers: driver != "sandbox",
        }
    }

    fn step(&self, text: &str) -> Ran {
        self.project
            .kitchen(&format!("step main {}", shell_words::quote(text)))
    }

    #[track_caller]
    fn run(&self, step: &str, command: &str) {
        self.step(&format!("{{step: {step}, command: {command:?}}}"))
            .succeeds();
    }

    fn list_holders(&self) -> Vec<String> {
        let id = project_id(self.project.path());
        if self.has_containers {
            let label = format!("--filter=label=org.banquet.project={id}");
            let listed = ask_docker(&["ps", "-aq", "--filter=name=banquet-holder-", &label]);
            return listed.lines().map(String::from).collect();
        }
        let found = find_processes(&format!(" hold --project={id}"));
        found.iter().map(|(pid, _)| pid.to_string()).collect()
    }

    fn kill_holder(&self) {
        let holder = &self.list_holders()[0];
        if self.has_containers {
            ask_docker(&["kill", holder]);
        } else {
            send_signal("KILL", &[holder.parse().unwrap()]);
        }
        self.wait_until_no_holder_runs();
    }

    #[track_caller]
    fn wait_until_no_holder_runs(&self) {
        let deadline = Instant::now() + Duration::from_secs(60);
        while !self.list_holders().is_empty() {
            assert!(Instant::now() < deadline, "a holder is left");
            std::thread::sleep(Duration::from_millis(50));
        }
    }

    #[track_caller]
    fn assert_nothing_is_left(&self) {
        assert_eq!(processes(&self.project), 0);
        assert!(!self.has_containers || labelled(&self.project).is_empty());
    }
}

fn send(text: &str) -> String {
    format!("bash -c 'echo {text} >/dev/udp/{{{{peers.db.address}}}}/7000'")
}

/// Port 9 is closed, so an answer gives exit code 1, and none gives 124.
fn connect(seconds: u32, code: u8) -> String {
    format!(
        "{{step: exec app, command: \"timeout {seconds} bash -c ': </dev/tcp/{{{{peers.db.address}}}}/9'\", expect: {code}}}"
    )
}

fn check_duplicates_and_corruption(cluster: &Cluster) {
    cluster.run("exec db", RECEIVER);
    cluster
        .step("{step: corrupt app > db, percent: 100}")
        .succeeds();
    // A wrong bit in the UDP header can count as another error.
    cluster.run("exec app", &vec![send(&"x".repeat(999)); 5].join(";"));
    cluster.run("wait db", "awk '/^Udp: [0-9]/ { exit !$8 }' /proc/net/snmp");
    cluster.step("heal").succeeds();
    cluster
        .step("{step: duplicate app > db, percent: 100}")
        .succeeds();
    cluster.run("exec app", &send("twice"));
    cluster.run("wait db", "[ \"$(xargs </tmp/got)\" = 'twice twice' ]");
    cluster.step("heal").succeeds();
    assert!(cluster.list_holders().is_empty());
}

fn check_life_of_a_holder(cluster: &Cluster) {
    cluster.step(DELAY).succeeds();
    let first = cluster.list_holders();
    assert_eq!(first.len(), 1);
    cluster.project.kitchen("gc --yes").succeeds();
    cluster.step("{step: pause db, for: 1ms}").succeeds();
    cluster.step(&connect(1, 124)).succeeds();
    assert_eq!(cluster.list_holders(), first);

    cluster.step("kill db").succeeds();
    cluster.wait_until_no_holder_runs();
    cluster.step("start db").succeeds();
    cluster.step(&connect(1, 124)).succeeds();

    cluster.kill_holder();
    cluster.step("heal").exits(20).complains(DEATH);
    cluster.step(&connect(30, 1)).succeeds();
}

fn check_single_steps(cluster: &Cluster) {
    cluster.project.kitchen("converge").succeeds();
    check_duplicates_and_corruption(cluster);
    check_life_of_a_holder(cluster);
    cluster.step(DELAY).succeeds();
    cluster.project.kitchen("destroy").succeeds();
    cluster.assert_nothing_is_left();
}

#[needs("time", "sandbox")]
#[test]
fn single_steps_on_sandboxes() {
    check_single_steps(&Cluster::with_driver("sandbox", ""));
}

#[needs("time", "root", "user-sandbox")]
#[test]
fn single_steps_on_sandboxes_of_an_ordinary_user() {
    let mut cluster = Cluster::with_driver("sandbox", "");
    cluster.project = cluster.project.as_ordinary_user();
    check_single_steps(&cluster);
}

#[needs("docker-debian")]
#[test]
fn single_steps_on_containers_without_a_route() {
    let mut cluster = Cluster::with_driver(DOCKER, "");
    cluster.project = without_route(cluster.project, "");
    check_single_steps(&cluster);
}

#[needs("compose", "docker-debian")]
#[test]
fn single_steps_on_compose_services() {
    let config = "compose: compose.yaml\nmultisuites: [{name: main, steps: [converge app db]}]";
    let project = Project::new()
        .file("compose.yaml", COMPOSE)
        .file("kitchen.yml", config);
    check_single_steps(&Cluster {
        project,
        has_containers: true,
    });
}

#[needs("time", "sandbox")]
#[test]
fn a_delay_of_a_member_works_on_any_kernel() {
    let steps = format!(
        "{{step: delay db, by: 2s}}, {}, {}",
        connect(1, 124),
        connect(30, 1)
    );
    let cluster = Cluster::with_driver("sandbox", &steps);
    cluster.project.kitchen("test --destroy=always").succeeds();
    cluster.assert_nothing_is_left();
}

#[needs("nftables", "sandbox")]
#[test]
fn held_packets_outlast_other_faults_and_arrive_at_heal() {
    let steps = format!(
        "{{step: exec db, command: {RECEIVER:?}}}, {DELAY}, {{step: exec app, command: {:?}}}, \
         {{step: drop db, percent: 1, for: 1ms}}, {{step: partition app | db, for: 1ms}}, \
         {{step: exec db, command: test ! -s /tmp/got}}, heal, \
         {{step: wait db, command: grep held /tmp/got}}, \
         {{step: exec db, command: nft list table inet banquet_holders, expect: 1}}",
        send("held")
    );
    Cluster::with_driver("sandbox", &steps)
        .project
        .kitchen("test --destroy=always")
        .succeeds();
}

#[needs("docker-debian", "sandbox")]
#[test]
fn the_death_of_a_holder_ends_the_run_with_20() {
    for driver in ["sandbox", DOCKER] {
        let cluster = Cluster::with_driver(driver, &format!("{DELAY}, sleep 10m"));
        let running = cluster
            .project
            .start("test --destroy=always")
            .until("In force: delay");
        cluster.kill_holder();
        running.wait().exits(20).complains(DEATH);
        cluster.assert_nothing_is_left();
    }
}

#[needs("docker-debian", "sandbox")]
#[test]
fn heal_ends_the_holder_of_a_killed_kitchen() {
    for driver in ["sandbox", DOCKER] {
        let cluster = Cluster::with_driver(driver, &format!("{DELAY}, sleep 10m"));
        cluster
            .project
            .start("test")
            .until("In force: delay")
            .signal("KILL")
            .wait();
        assert_eq!(cluster.list_holders().len(), 1);
        cluster.project.kitchen("heal").succeeds();
        assert!(cluster.list_holders().is_empty());
    }
}
