//! The Compose projects of fixtures/known-failures. Each fails for its published reason, and passes with its fix.

use regex::Regex;

use crate::support::{Project, Ran, labelled, needs};

/// One new copy of the recipe for each of `BANQUET_RECIPE_RUNS`.
fn copies(recipe: &str) -> impl Iterator<Item = Project> {
    let runs = std::env::var("BANQUET_RECIPE_RUNS").map_or(1, |text| {
        let runs = text.parse().ok().filter(|&runs: &u32| runs > 0);
        runs.expect("BANQUET_RECIPE_RUNS must be a positive number")
    });
    let path = format!("fixtures/known-failures/{recipe}");
    (0..runs).map(move |_| Project::copy_of(&path).env("FIXED", ""))
}

fn run_gate(project: &Project) -> Ran {
    let running = project.start("test --gate --destroy=always");
    let ran = running.wait_while_it_prints();
    assert!(labelled(project).is_empty(), "{}", ran.transcript());
    ran
}

fn assert_recipe(recipe: &str, assert_reason: impl Fn(&Project, Ran)) {
    for project in copies(recipe) {
        assert_reason(&project, run_gate(&project).exits(10));
        run_gate(&project.env("FIXED", "1")).succeeds();
    }
}

fn read_log(project: &Project, member: &str) -> String {
    project.read(&format!(".kitchen/logs/{member}-compose.log"))
}

#[track_caller]
fn assert_logged(project: &Project, member: &str, text: &str) {
    let log = read_log(project, member);
    assert!(log.contains(text), "{member} did not log {text:?}:\n{log}");
}

/// The numbers that the groups of `pattern` match in the failure.
#[track_caller]
fn find_numbers<const N: usize>(ran: &Ran, pattern: &str) -> [u32; N] {
    let found = Regex::new(pattern).expect("a pattern").captures(&ran.err);
    let found = found.unwrap_or_else(|| panic!("no {pattern:?} in {}", ran.transcript()));
    found
        .extract::<N>()
        .1
        .map(|text| text.parse().expect("a number"))
}

#[track_caller]
fn replace_in(project: &Project, file: &str, old: &str, new: &str) {
    let text = project.read(file);
    assert!(text.contains(old), "{file} has no {old:?}");
    project.write(file, &text.replace(old, new));
}

const WRONG_COUNTER: &str = r"(\d+) was read, but the sum was between (\d+) and (\d+)";

#[needs("compose", "docker-known-failures")]
#[test]
fn keepalived_leaves_a_stale_arp_entry() {
    assert_recipe("stale-arp", |project, ran| {
        let log = read_log(project, "split-brain-lb2");
        let backup = Regex::new(r"link/ether (\S+)").expect("a pattern");
        let backup = backup.captures(&log).expect("the MAC address of lb2");
        ran.complains("The client is back at lb1 failed")
            .complains("exit code 28")
            .complains(&format!("198.51.100.10 dev eth0 lladdr {}", &backup[1]));
    });
}

#[needs("compose", "docker-known-failures")]
#[test]
fn etcd_follower_deposes_the_leader() {
    assert_recipe("deposed-leader", |_, ran| {
        let ran = ran.complains("There was no election failed");
        let [before, after] =
            find_numbers(&ran, r#"(?s)< "RaftTerm" : (\d+).*> "RaftTerm" : (\d+)"#);
        assert!(after > before, "{}", ran.transcript());
    });
}

#[needs("compose", "docker-known-failures")]
#[test]
fn mariadb_loses_updates() {
    assert_recipe("lost-update", |_, ran| {
        let [read, acknowledged, _] = find_numbers(&ran, WRONG_COUNTER);
        assert!(read < acknowledged, "{}", ran.transcript());
    });
}

#[needs("compose", "docker-known-failures")]
#[test]
fn nginx_repeats_a_put() {
    assert_recipe("repeated-put", |project, ran| {
        let [read, _, sent] = find_numbers(&ran, WRONG_COUNTER);
        assert!(read > sent, "{}", ran.transcript());
        assert_logged(
            project,
            "slow-answer-lb",
            "timed out) while reading response header",
        );
    });
}

#[needs("compose", "docker-known-failures")]
#[test]
fn redis_py_waits_on_a_half_open_connection() {
    assert_recipe("half-open", |project, ran| {
        ran.complains("The worker takes the next job failed")
            .complains("does not contain \"second\"");
        let log = read_log(project, "power-cut-worker");
        let (_, later) = log.split_once("finished first").expect("the first job");
        assert!(!later.contains("connecting again"), "{log}");
    });
}

#[needs("compose", "docker-known-failures")]
#[test]
fn redis_py_notices_a_kill_that_is_not_silent() {
    for project in copies("half-open") {
        replace_in(&project, "kitchen.yml", "silent: true, ", "");
        run_gate(&project).succeeds();
    }
}

#[needs("compose", "docker-known-failures")]
#[test]
fn nginx_keeps_an_old_address() {
    assert_recipe("old-address", |project, ran| {
        ran.complains("Nginx finds api failed");
        assert_logged(project, "move-web", "while connecting to upstream");
    });
}

#[needs("compose", "docker-known-failures")]
#[test]
fn empty_redis_master_wipes_its_replica() {
    assert_recipe("empty-master", |_, ran| {
        ran.complains("acknowledged writes are lost: ");
    });
}

#[needs("compose", "docker-known-failures")]
#[test]
fn patroni_demotes_the_primary_without_etcd() {
    assert_recipe("demoted-primary", |project, ran| {
        ran.complains("were lost, but the limit is 0");
        assert_logged(
            project,
            "without-etcd-pg1",
            "demoting self because DCS is not accessible",
        );
    });
}

#[needs("compose", "docker-known-failures")]
#[test]
fn etcd_lock_does_not_exclude_a_paused_holder() {
    assert_recipe("expired-lock", |_, ran| {
        ran.complains("Both deposits count failed")
            .complains("  balance 10");
    });
}

/// The takeover needs a little more than three seconds.
const ISOLATED_MASTER: &str = "compose: compose.yaml
multisuites:
- name: failover
  steps:
  - &at-master {step: wait client, command: curl -sSm 1 198.51.100.10 | grep lb1}
  - during:
      heartbeat: {http: 'http://198.51.100.10/', from: client, every: 200ms, max_outage: 8s}
    steps:
    - during: partition lb1 | rest
      steps:
      - {step: wait client, command: curl -sSm 1 198.51.100.10 | grep lb2}
      - sleep 10s
    - *at-master
";

fn assert_keepalived_fails_over(setting: &str) {
    for project in copies("stale-arp") {
        let project = project.file("kitchen.yml", ISOLATED_MASTER);
        let router = "virtual_router_id 1";
        replace_in(
            &project,
            "compose.yaml",
            router,
            &format!("{router}\n        {setting}"),
        );
        run_gate(&project.env("FIXED", "1")).succeeds();
    }
}

#[needs("compose", "docker-known-failures")]
#[test]
fn correct_keepalived_pair_survives_an_isolated_master() {
    assert_keepalived_fails_over("");
}

#[needs("compose", "docker-known-failures")]
#[test]
fn correct_keepalived_pair_survives_an_isolated_master_with_a_virtual_mac() {
    assert_keepalived_fails_over("use_vmac");
}
