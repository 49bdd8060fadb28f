//! `kitchen step` on a cluster on which no other kitchen works.
#![cfg(unix)]

use crate::support::{Project, needs};

/// Three sandboxes that accept connections at port 7. `/srv/reach HOST` connects to it.
pub const SANDBOXES: &str = r#"driver: sandbox
provisioner:
  name: shell
  command: |
    cat > /srv/reach <<'END'
    #!/usr/bin/perl
    use IO::Socket::INET;
    exit !IO::Socket::INET->new(PeerAddr => shift, PeerPort => 7, Timeout => 1);
    END
    cat > /srv/listen <<'END'
    #!/usr/bin/perl
    use IO::Socket::INET;
    my $server = IO::Socket::INET->new(LocalPort => 7, Listen => 9, ReuseAddr => 1) or die;
    1 while $server->accept;
    END
    chmod +x /srv/reach /srv/listen
    nohup /srv/listen >/dev/null 2>&1 &
platforms: [{name: host}]
suites:
- {name: a, start: 'nohup /srv/listen >/dev/null 2>&1 &', ready: {port: 7}}
- {name: b, start: 'nohup /srv/listen >/dev/null 2>&1 &', ready: {port: 7}}
- {name: c}
multisuites:
- name: trio
  steps:
  - converge a b c
  - {step: wait a b c, port: 7}
"#;

fn dummies() -> Project {
    let project = Project::new().file(
        "kitchen.yml",
        "driver: {name: dummy, journal: journal}
transport: {name: dummy, exec: {match: 'false', exit_code: 1}}
provisioner: dummy
verifier: dummy
faults: {jam: {set: touch jammed, undo: rm -f jammed, local: true}}
platforms: [{name: host}]
suites: [{name: a}, {name: b}, {name: alone}]
multisuites:
- name: pair
  roles: {leader: {command: 'true'}}
  steps: [converge a b, verify a]
",
    );
    project.kitchen("converge").succeeds();
    project
}

/// The steps whose faults are in force.
pub fn in_force(project: &Project) -> Vec<String> {
    let json = project.kitchen("list --json").succeeds().out;
    let rows: serde_json::Value = serde_json::from_str(&json).unwrap();
    let faults = rows[0]["in_force"].as_array().into_iter().flatten();
    faults
        .map(|fault| fault["step"].as_str().unwrap().to_owned())
        .collect()
}

#[needs("nftables", "sandbox")]
#[test]
fn a_partition_stays_until_it_is_healed() {
    let project = Project::new().file("kitchen.yml", SANDBOXES);
    let reaches = |host: &str, code| {
        let ran = project.kitchen(&format!("exec a-host -c '/srv/reach {host}'"));
        ran.exits(code);
    };
    project.kitchen("test --destroy=never").succeeds();
    project
        .kitchen("step trio 'partition a | b'")
        .succeeds()
        .prints("`kitchen heal trio-host` undoes it");
    reaches("b", 10);
    reaches("c", 0);
    project.kitchen("step trio 'partition a | c'").succeeds();
    project.kitchen("step trio heal c").succeeds();
    reaches("b", 10);
    reaches("c", 0);
    project.kitchen("heal").succeeds();
    reaches("b", 0);
    project.kitchen("step trio kill b").succeeds();
    reaches("b", 10);
    project.kitchen("step trio heal").succeeds();
    reaches("b", 0);
}

#[test]
fn other_commands_keep_the_fault_and_the_progress() {
    let project = dummies();
    project.kitchen("test --destroy=never --until 1").succeeds();
    project.kitchen("step pair 'jam b'").succeeds();
    project
        .kitchen("verify")
        .succeeds()
        .prints("Still in force: `jam b` on b-host");
    project
        .kitchen("plan --for verify")
        .prints_no("left by an earlier run");
    project.kitchen("step pair 'kill role:leader'").succeeds();
    project.kitchen("step pair 'start a b'").succeeds();
    project
        .kitchen("list")
        .complains("`kitchen step` has set it");
    assert!(project.has("jammed"));
    let record = project.read(".kitchen/clusters/pair-host.yml");
    assert!(!record.contains(r#""number":3"#), "{record}");
    project.kitchen("test --resume").succeeds();
    assert!(!project.has("jammed"), "the test has destroyed the cluster");
}

#[test]
fn a_step_that_fails_or_is_killed_holds_no_fault() {
    let project = dummies();
    project.kitchen("step pair 'partition a | b'").succeeds();
    project
        .kitchen(r#"step pair '{steps: [jam a, {step: run, command: "false"}]}'"#)
        .exits(10)
        .prints_no("Run again");
    assert_eq!(in_force(&project), ["partition a | b"]);
    project
        .start("step pair '{steps: [jam a, sleep 600s]}'")
        .until("In force: jam a")
        .signal("KILL")
        .wait();
    assert!(project.has("jammed"));
    project.kitchen("exec a-host -c true").succeeds();
    assert!(!project.has("jammed"));
    assert_eq!(in_force(&project), ["partition a | b"]);
}

#[test]
fn bad_input_changes_nothing() {
    let project = dummies();
    let journal = project.read("journal");
    for (arguments, message) in [
        ("pair 'partiton a | b'", "partition"),
        ("pair 'partition a | a'", "on both sides"),
        ("pair 'kill alone'", "alone"),
        ("pair '{step: kill a, fro: 1s}'", "fro"),
        ("pair '{step: kill a'", "STEP"),
        ("pair '{step: kill a, step: kill b}'", "twice"),
        ("pair '[kill a]'", "must be text or a map"),
        ("pair ''", "must be text or a map"),
        ("alone 'kill a'", "is not a cluster"),
        ("nothing 'kill a'", "No instances"),
    ] {
        let ran = project.kitchen(&format!("step {arguments}"));
        ran.exits(2).complains(message);
    }
    assert_eq!(project.read("journal"), journal);
    project.kitchen("destroy").succeeds();
    project
        .kitchen("step pair 'kill a'")
        .exits(3)
        .complains("no member of pair-host has been created");
}

#[test]
fn the_console_runs_a_step_on_its_cluster() {
    let project = dummies();
    project.write("input", "step partition a | b\nstep pair 'kill b'\n");
    let input = std::fs::File::open(project.path().join("input")).unwrap();
    let output = project
        .command("console pair")
        .stdin(input)
        .output()
        .unwrap();
    assert!(output.status.success(), "{output:?}");
    assert_eq!(in_force(&project), ["partition a | b", "kill b"]);
}
