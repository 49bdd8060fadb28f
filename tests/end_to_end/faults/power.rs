//! Silent kills, new addresses, `recreate` and forced shutdowns on sandboxes.
#![cfg(target_os = "linux")]

use crate::support::{Project, needs};

/// `db` accepts connections and keeps them open. A second server fails, because the port is taken.
const CLUSTER: &str = r#"
driver: {name: sandbox, stop_timeout: 1, volumes: [/data, /etc/default]}
platforms: [{name: host}]
suites:
- name: db
  start: &serve |
    perl -MIO::Socket::INET -e '$s = IO::Socket::INET->new(LocalPort => 7000, Listen => 99) or die;
      fork and exit; push @open, $_ while $_ = $s->accept' >/dev/null
  ready: {port: 7000}
  provisioner: {name: shell, command: *serve}
- name: app
multisuites:
- name: shop
  steps:
  - converge db
"#;

const REQUEST: &str = "{step: exec app, command: 'bash -c \": </dev/tcp/db/7000\"'}";

/// The project for the current user, and for an ordinary one.
fn projects(steps: &[&str]) -> Vec<Project> {
    let steps = String::from_iter(steps.iter().flat_map(|it| ["  - ", it, "\n"]));
    let project = || Project::new().file("kitchen.yml", &format!("{CLUSTER}{steps}"));
    vec![project(), project().as_ordinary_user()]
}

fn exec(suite: &str, command: &str) -> String {
    format!("{{step: exec {suite}, command: {command:?}}}")
}

#[needs("time", "bash", "sandbox", "user-sandbox")]
#[test]
fn connection_stays_half_open_until_the_peer_sends() {
    let client = "setsid bash -c 'exec 3<>/dev/tcp/db/7000 && touch /tmp/open
        { until test -e /tmp/send; do sleep 0.1; done; echo >&3; } &
        cat <&3 2>/tmp/error; touch /tmp/closed' >/dev/null 2>&1 &";
    for project in projects(&[
        &exec("app", client),
        "{step: wait app, file: /tmp/open}",
        "pause db",
        "{step: kill db, silent: true, for: 500ms}",
        &exec("app", "test ! -e /tmp/closed && touch /tmp/send"),
        "{step: wait app, command: grep reset /tmp/error}",
    ]) {
        project.kitchen("test --gate").succeeds();
        let plain = project
            .read("kitchen.yml")
            .replace("silent: true", "silent: false");
        project.write("kitchen.yml", &plain);
        project.kitchen("test").exits(10);
    }
}

#[needs("time", "bash", "sandbox", "user-sandbox")]
#[test]
fn names_and_snapshots_follow_a_new_address() {
    let lacks_old = "! grep -rwFf /tmp/old /etc/hosts $KITCHEN_PEERS_FILE";
    for project in projects(&[
        &exec("db app", "echo {{peers.db.address}} >/tmp/old"),
        "pause app",
        "{step: reboot db, new_address: true}",
        "resume app",
        REQUEST,
        &exec("db app", lacks_old),
        "{step: kill app db, new_address: true, for: 10ms}",
        &exec("db app", lacks_old),
        &exec(
            "app",
            "! timeout 1 bash -c ': </dev/tcp/$(cat /tmp/old)/7000'",
        ),
        &exec("db app", "echo {{instance.address}} >/tmp/saved"),
        "snapshot moved",
        "restore moved",
        &exec("db app", "grep -xF {{instance.address}} /tmp/saved"),
        REQUEST,
    ]) {
        project
            .kitchen("test --gate")
            .succeeds()
            .prints("db has moved from");
    }
}

#[needs("time", "bash", "sandbox", "user-sandbox")]
#[test]
fn recreate_keeps_only_the_volumes() {
    let check = exec(
        "db",
        "test ! -e /srv/lost && ls /etc/default | cmp /data/list",
    );
    for project in projects(&[
        &exec(
            "db",
            "touch /srv/lost /etc/default/kept; ls /etc/default >/data/list",
        ),
        "snapshot written",
        "restore written",
        "recreate db",
        &check,
        REQUEST,
    ]) {
        project.kitchen("test --gate --destroy=never").succeeds();
        project
            .kitchen("step shop 'recreate db'")
            .succeeds()
            .prints("Converging");
    }
}

#[needs("time", "bash", "sandbox", "user-sandbox")]
#[test]
fn next_command_finishes_an_interrupted_recreate() {
    let converge = "{step: converge db, command: 'if rm /data/hang; then echo hang$((1+1)); sleep 600; fi; touch /srv/done'}";
    for project in projects(&[converge, &exec("db", "touch /data/hang"), "recreate db"]) {
        project
            .start("test --destroy=never")
            .until("hang2")
            .signal("KILL")
            .wait();
        project
            .kitchen("heal")
            .succeeds()
            .prints_no("nothing is broken");
        project
            .kitchen("exec db-host -c 'test -e /srv/done'")
            .succeeds();
    }
}

#[needs("time", "bash", "sandbox", "user-sandbox")]
#[test]
fn silent_kill_is_undone_after_a_crash() {
    for project in projects(&[
        REQUEST,
        "{step: kill db, silent: true, new_address: true}",
        "sleep 600s",
    ]) {
        project
            .start("test --destroy=never")
            .until("sleep 600s")
            .signal("KILL")
            .wait();
        let request = format!("step shop {}", shell_words::quote(REQUEST));
        project
            .kitchen(&request)
            .succeeds()
            .prints("db has moved from");
    }
}

#[needs("time", "bash", "sandbox", "user-sandbox")]
#[test]
fn start_that_a_crash_has_cut_off_runs_with_the_next_command() {
    for project in projects(&[
        REQUEST,
        "{step: exec db, command: touch /slow}",
        "reboot db",
    ]) {
        let slow = "&serve |\n    if rm /slow; then echo slow' 'start; exec sleep 600; fi";
        project.write(
            "kitchen.yml",
            &project.read("kitchen.yml").replace("&serve |", slow),
        );
        let running = project.start("test --destroy=never").until("slow start");
        running.signal("KILL").wait();
        let request = format!("step shop {}", shell_words::quote(REQUEST));
        project.kitchen(&request).succeeds();
        project.kitchen("heal").prints("nothing is broken");
    }
}

#[needs("time", "bash", "sandbox", "user-sandbox")]
#[test]
fn member_comes_back_under_a_delay_after_a_crash() {
    let hang = exec("app", "echo all' 'set; exec sleep 600");
    for project in projects(&["{step: delay app, by: 10ms}", "kill db", &hang]) {
        let running = project.start("test --destroy=never").until("all set");
        running.signal("KILL").wait();
        project.kitchen("heal").succeeds().prints("Healed: kill db");
        let request = format!("step shop {}", shell_words::quote(REQUEST));
        project.kitchen(&request).succeeds();
    }
}

/// After a change, the answers of the other members would not reach the workstation for seconds.
#[needs("time", "bash", "sandbox", "user-sandbox")]
#[test]
fn bridge_keeps_its_ethernet_address_when_members_restart() {
    let read = "own={{peers.db.address}}; bridge=${own%.*}.1
        bash -c \": </dev/tcp/$bridge/1\" || grep \"^$bridge \" /proc/net/arp";
    for project in projects(&[
        &exec("db", &format!("{read} >/before")),
        "reboot db",
        &exec("db", &format!("{read} | diff /before -")),
    ]) {
        project.kitchen("test").succeeds();
    }
}

#[needs("time", "bash", "sandbox", "user-sandbox")]
#[test]
fn graceful_names_the_process_that_ignores_sigterm() {
    let stubborn = exec(
        "app",
        "perl -e '$SIG{TERM} = q(IGNORE); fork and exit; sleep 600' >/dev/null",
    );
    for project in projects(&[&stubborn, "{step: stop app, graceful: true}"]) {
        project
            .kitchen("test")
            .exits(10)
            .complains("needed SIGKILL for perl");
        project.kitchen("heal").prints("nothing is broken");
    }
}

#[needs("time")]
#[test]
fn volume_must_be_a_directory_of_the_instance() {
    for path in ["data", "/", "/proc/x", "/a/../b", "/host:/data"] {
        let project = Project::new().file(
            "kitchen.yml",
            &CLUSTER.replace("/data", &format!("'{path}'")),
        );
        project
            .kitchen("create")
            .exits(3)
            .complains("cannot be a volume");
    }
}
