//! Snapshots, and `start` and `ready` of a suite.
#![cfg(target_os = "linux")]

use crate::support::{Project, ask_docker, needs, project_id};

pub const DOCKER: &str = "{name: docker, image: 'banquet/busybox:1', pull: never}";

/// The cluster `c-p` of `a` and `b`. `a` has more keys.
fn pair(driver: &str, keys: &str, steps: &str) -> Project {
    let config = format!(
        "driver: {driver}\nplatforms: [{{name: p}}]\nsuites: [{{name: a, {keys}}}, {{name: b}}]\n\
         multisuites: [{{name: c, steps: [converge a, converge b, {steps}]}}]\n"
    );
    Project::new().file("kitchen.yml", &config)
}

fn images(project: &Project) -> Vec<String> {
    ask_docker(&[
        "images",
        "-q",
        "--filter",
        &format!(
            "label=org.banquet.snapshot.project={}",
            project_id(project.path())
        ),
    ])
    .lines()
    .map(String::from)
    .collect()
}

fn disks_come_back(project: &Project, other: &Project) {
    const MAKE: &str = "rm /etc/group; mkdir /d; cd /d; echo one >f; chmod 4750 f; ln f hard; ln -s /nowhere soft; mkfifo pipe; truncate -s 1M holes; touch -d 2001-01-01 f";
    const LOOK: &str = "exec a-p -c 'cd /d && test ! -e /etc/group && stat -c \"%N %a %h %s %F\" * && date -r f && cat f'";
    project.kitchen("converge").succeeds();
    project.kitchen(&format!("exec -c '{MAKE}'")).succeeds();
    let before = project.kitchen(LOOK).succeeds().out;
    for arguments in [
        "snapshot create c-p one",
        "exec -c 'rm -r /d'",
        "restore one",
        "snapshot create one",
        "destroy",
        "gc --yes",
        "restore one",
        "snapshot save one file.tar",
    ] {
        project.kitchen(arguments).succeeds();
    }
    assert_eq!(project.kitchen(LOOK).succeeds().out, before);
    project.kitchen("snapshot rm one").succeeds();
    project.kitchen("restore one").exits(2);
    project.kitchen("destroy").succeeds();

    std::fs::write(
        other.path().join("file.tar"),
        std::fs::read(project.path().join("file.tar")).unwrap(),
    )
    .unwrap();
    for arguments in [
        "snapshot load file.tar",
        "restore one",
        "exec a-p -c 'grep -w b /etc/hosts'",
    ] {
        other.kitchen(arguments).succeeds();
    }
    assert_eq!(other.kitchen(LOOK).succeeds().out, before);
    other.kitchen("destroy --snapshots").succeeds();
    other.kitchen("snapshot list --json").prints("[]");
}

#[needs("time", "sandbox", "user-sandbox")]
#[test]
fn sandboxes_come_back_also_in_another_project() {
    let new = || pair("sandbox", "", "");
    disks_come_back(&new(), &new());
    disks_come_back(&new().as_ordinary_user(), &new().as_ordinary_user());
}

#[needs("docker")]
#[test]
fn containers_come_back_also_in_another_project() {
    let project = pair(DOCKER, "", "");
    disks_come_back(&project, &pair(DOCKER, "", ""));
    assert_eq!(images(&project), [""; 0]);
}

#[needs("docker")]
#[test]
fn a_lost_image_leaves_the_machines_alone_and_gc_finds_images_without_a_snapshot() {
    let project = pair(DOCKER, "", "snapshot one");
    project.kitchen("test -d never").succeeds();
    ask_docker(&["rmi", &images(&project)[0]]);
    project
        .kitchen("restore one")
        .exits(20)
        .complains("is gone");
    project.kitchen("exec -c true").succeeds();
    std::fs::remove_dir_all(project.path().join(".kitchen/snapshots")).unwrap();
    project.kitchen("gc --yes").succeeds();
    assert_eq!(images(&project), [""; 0]);
}

#[needs("docker")]
#[test]
fn a_volume_is_refused_and_the_members_go_on() {
    let project = pair(DOCKER, "driver: {volume: /data}", "snapshot one");
    project
        .kitchen("test")
        .exits(3)
        .complains("the volume at /data");
    project.kitchen("exec -c true").succeeds();
    assert_eq!(images(&project), [""; 0]);
}

#[needs("time", "sandbox")]
#[test]
fn start_runs_once_after_each_later_power_on_and_ready_is_awaited() {
    let keys = "start: ['echo >>/starts', '(sleep 0.2; touch /run/up) &'], ready: {file: /run/up}";
    let count =
        |n| format!("{{step: exec a, command: 'test -e /run/up && test $(wc -l </starts) = {n}'}}");
    let steps = format!(
        "reboot a, {}, start a, wait a, {{step: kill a, for: 1ms}}, {}, stop all, snapshot off, start all, reboot a, restore off, {}",
        count(1),
        count(2),
        count(3)
    );
    pair("sandbox", keys, &steps).kitchen("test").succeeds();
    pair("sandbox", "ready: {port: 1, timeout: 100ms}", "reboot a")
        .kitchen("test")
        .exits(10)
        .complains("`ready` of a");
    pair("sandbox", "start: exit 4", "reboot a")
        .kitchen("test")
        .exits(10)
        .complains("`start` of a");
}

#[test]
fn what_cannot_work_is_refused_before_anything_runs() {
    for (driver, keys, steps, said) in [
        ("dummy", "", "snapshot one", "has no snapshots"),
        ("sandbox", "", "snapshot ../x", "no name of a snapshot"),
        (
            "sandbox",
            "",
            "{concurrent: [restore x, verify a]}",
            "nothing can run beside",
        ),
        ("sandbox", "ready: {prot: 1}", "", "prot"),
        (
            "sandbox\nsnapshots: {bytes: much}",
            "",
            "",
            "a size such as",
        ),
    ] {
        pair(driver, keys, steps)
            .kitchen("test")
            .exits(3)
            .complains(said)
            .prints_no("Creating");
    }
}

#[needs("sandbox")]
#[test]
fn a_snapshot_that_does_not_fit_any_more_is_refused() {
    let project = pair("sandbox", "", "snapshot one");
    project.kitchen("test").succeeds();
    let config = project.read("kitchen.yml");
    project.write("kitchen.yml", &config.replace("converge b,", ""));
    project.kitchen("restore one").exits(3).complains("has b-p");
    project.write("kitchen.yml", &config);
    let directory = project
        .path()
        .join(".kitchen/snapshots/c-p")
        .read_dir()
        .unwrap()
        .next()
        .unwrap()
        .unwrap()
        .path();
    let manifest = format!("{}/snapshot.json", directory.display());
    project.write(
        &manifest,
        &project
            .read(&manifest)
            .replace("\"format\":1", "\"format\":99"),
    );
    project
        .kitchen("restore one")
        .exits(3)
        .complains("it has format 99");
    project.kitchen("snapshot load kitchen.yml").exits(3);
}

#[needs("sandbox")]
#[test]
fn limits_remove_the_oldest_but_not_under_another_run() {
    let project = pair("sandbox\nsnapshots: {keep: 2}", "", "sleep 600s");
    for arguments in [
        "create",
        "snapshot create first",
        "snapshot create second",
        "snapshot create third",
    ] {
        project.kitchen(arguments).succeeds();
    }
    project.write("kitchen.local.yml", "snapshots: {bytes: 1}");
    let running = project.start("test").until("sleep 600s");
    project.kitchen("restore third").exits(20);
    project.kitchen("gc --yes").succeeds();
    running.signal("INT").wait();
    project
        .kitchen("snapshot list")
        .prints_in_order(&["third", "second"])
        .prints_no("first");
    project.kitchen("gc --yes").succeeds();
    project.kitchen("snapshot list --json").prints("[]");
}

#[needs("sandbox")]
#[test]
fn named_snapshots_stay_until_the_user_removes_them() {
    let names = ["fourth", "third", "second", "first"];
    let project = pair("sandbox", "", "snapshot first, snapshot second");
    for arguments in [
        "test --destroy never",
        "snapshot create third",
        "snapshot create fourth",
        "destroy",
        "gc --yes",
    ] {
        project.kitchen(arguments).succeeds();
    }
    let config = project.read("kitchen.yml");
    project.write("kitchen.yml", &config.replace("name: c", "name: d"));
    project.kitchen("gc --yes").succeeds();
    project.write("kitchen.yml", &config);
    project.kitchen("snapshot list").prints_in_order(&names);
    project.kitchen("gc --yes --all").succeeds();
    project.kitchen("snapshot list --json").prints("[]");
}

#[needs("sandbox")]
#[test]
fn destroy_waits_for_the_lock_of_snapshots_too() {
    let project = pair("sandbox", "", "snapshot one");
    project.kitchen("test").succeeds();
    // Only the snapshots have the old name now.
    let config = project.read("kitchen.yml").replace("name: c", "name: d");
    project.write("kitchen.yml", &config);
    let kitchen = project.path().join(".kitchen");
    let lock = banquet_core::state::Lock::take(&kitchen, "c-p", "test", None).unwrap();
    project
        .start("destroy --snapshots --wait")
        .until("Waiting")
        .after(|| lock.give_back())
        .wait()
        .succeeds()
        .complains("Removed snapshot one");
}

#[needs("root", "sandbox")]
#[test]
fn a_full_disk_keeps_the_snapshot_from_before() {
    let script = r#"mkdir -p .kitchen/snapshots; mount -t tmpfs -o size=1g none .kitchen/snapshots
        "$0" create; "$0" snapshot create one
        # The size of the first snapshot depends on the workstation.
        mount -o remount,size=$(($(du -sk .kitchen/snapshots | cut -f1) + 1024))k .kitchen/snapshots
        "$0" exec -c 'head -c 2M /dev/urandom >/large'
        "$0" snapshot create one 2>&1 | grep -i 'no space'
        "$0" restore one; "$0" exec -c 'test ! -e /large'"#;
    let project = pair("sandbox", "", "");
    let ran = project
        .other_command("unshare")
        .args(["-m", "sh", "-ec", script, env!("CARGO_BIN_EXE_kitchen")])
        .output()
        .unwrap();
    assert!(ran.status.success(), "{ran:?}");
}

mod smoke {
    use super::*;

    #[needs("docker")]
    #[test]
    fn a_second_restore_keeps_the_network_and_the_addresses() {
        let project = pair(DOCKER, "", "{step: exec a, command: 'true'}");
        let label = format!("label=org.banquet.project={}", project_id(project.path()));
        let networks = || ask_docker(&["network", "ls", "-q", "--filter", &label]);
        let addresses = || {
            let look =
                "exec -c 'hostname -i; cat /etc/kitchen/peers.json; grep -A3 BEGIN /etc/hosts'";
            project.kitchen(look).succeeds().prints("b b-p").out
        };
        for command in ["converge", "snapshot create one", "restore one"] {
            project.kitchen(command).succeeds();
        }
        let (network, before) = (networks(), addresses());
        assert_eq!(network.lines().count(), 1);
        project.kitchen("restore one").succeeds();
        assert_eq!((networks(), addresses()), (network, before));
        project.kitchen("destroy").succeeds();
        assert_eq!(networks().trim(), "");
    }
}
