//! Sandboxes of an ordinary user, with subordinate ids and without them.
#![cfg(target_os = "linux")]

use std::process::Command;

use crate::support::{Project, Ran, needs};

const IDS: &str = "other:100000:65536\ntester:200000:65536\n";
const NO_IDS: &str = "other:100000:65536\n";
const ADVICE: &str = "usermod --add-subuids 165536-231071 --add-subgids 165536-231071 tester";

const INSTANCE: &str = "
provisioner: {name: shell, command: 'true'}
platforms: [{name: a}]
suites: [{name: web}]
";

fn project(ids: &str, driver: &str) -> Project {
    let config = format!("driver: {driver}{INSTANCE}");
    let project = Project::new().file("kitchen.yml", &config);
    project.with_subordinate_ids(ids)
}

fn inside(project: &Project, script: &str) -> Ran {
    project.kitchen(&format!("exec web-a -c {}", shell_words::quote(script)))
}

#[track_caller]
fn assert_mentions(ran: &Ran, text: &str) {
    assert!(ran.transcript().contains(text), "{}", ran.transcript());
}

/// Runs a script as root in the project's directory.
fn as_root(project: &Project, script: &str) -> String {
    let mut command = Command::new("sh");
    let output = command.args(["-ec", script]).current_dir(project.path());
    let output = output.output().unwrap();
    assert!(output.status.success(), "{output:?}");
    String::from_utf8(output.stdout).unwrap()
}

/// Makes the directory `system` with a few programs and a set-gid file of another user.
const SMALL_SYSTEM: &str = "
mkdir -p system/etc system/srv/data; echo root:x:0:0::/:/bin/sh >system/etc/passwd
tools=$(printf '/bin/%s ' sh stat)
cp -L --parents $tools $(ldd $tools | grep -o '/[^ ]*lib[^ ]*' | sort -u) system
touch system/srv/data/tool; chown -R 33:44 system/srv/data; chmod 2755 system/srv/data/tool
";

#[needs("nginx", "curl", "uidmap", "root", "user-sandbox")]
#[test]
fn stock_nginx_runs_as_its_own_user() {
    let project = project(IDS, "sandbox");
    project.kitchen("create").succeeds();
    let script = "nginx && curl -sS --fail http://localhost/ && ps -o user= -C nginx";
    inside(&project, script)
        .succeeds()
        .prints_in_order(&["Welcome to nginx", "www-data"]);
}

#[needs("uidmap", "root", "user-sandbox")]
#[test]
fn files_of_other_users_are_listed_saved_downloaded_and_removed() {
    let project = project(IDS, "sandbox");
    project.write(
        "kitchen.yml",
        r#"
driver: sandbox
provisioner:
  name: shell
  command: |
    set -e
    id app || useradd app
    test -e /srv/private || install -d -m 700 -o app /srv/private
    su app -c 'umask 077; test -e /srv/private/data || echo secret >/srv/private/data'
  downloads: {/srv/private/data: fetched}
platforms: [{name: a}]
suites: [{name: web}]
multisuites:
- name: site
  steps:
  - converge web
  - {step: converge web, idempotent: {files: true}}
  - snapshot saved
  - {step: exec web, command: rm -r /srv/private}
  - restore saved
  - pause web
  - resume web
  - step: exec web
    transport: {username: app}
    command: test -O /srv/private/data && ! touch /etc/x && grep secret /srv/private/data
"#,
    );
    project
        .kitchen("doctor")
        .succeeds()
        .prints("uses your subordinate ids");
    project.kitchen("test").succeeds();
    assert_eq!(project.read("fetched"), "secret\n");
    assert_eq!(as_root(&project, "find . -uid +99999"), "");
}

#[needs("uidmap", "root", "user-sandbox")]
#[test]
fn archive_keeps_its_owners_only_inside() {
    let project = project(IDS, "{name: sandbox, rootfs: system.tar}");
    as_root(
        &project,
        &format!("{SMALL_SYSTEM}tar -C system -cf system.tar ."),
    );
    project.kitchen("create").succeeds();
    inside(&project, "stat -c %u:%g:%a /etc /srv/data/tool")
        .succeeds()
        .prints_in_order(&["0:0:755", "33:44:2755"]);
    assert_eq!(as_root(&project, "find .kitchen ! -uid 54321"), "");
}

#[needs("uidmap", "root", "user-sandbox")]
#[test]
fn limits_without_subordinate_ids_are_explained() {
    let project = project(NO_IDS, "sandbox");
    project.kitchen("doctor").succeeds().prints(ADVICE);
    project.kitchen("create").succeeds();
    for script in ["chown nobody /tmp", "su nobody -s /bin/true"] {
        assert_mentions(&inside(&project, script).exits(10), ADVICE);
    }
    assert_mentions(&inside(&project, "touch /usr/x"), "set `rootfs`");
    assert!(
        !inside(&project, "false")
            .transcript()
            .contains("subordinate")
    );
}

#[needs("uidmap", "root", "user-sandbox")]
#[test]
fn failing_newuidmap_leaves_a_sandbox_with_root_only() {
    let project = project(IDS, "sandbox");
    let path = format!("{}/bin:/usr/bin:/bin", project.path().display());
    let project = project
        .script("bin/newuidmap", "#!/bin/sh\necho refused >&2; exit 1\n")
        .env("PATH", &path);
    project.kitchen("create").succeeds();
    let ran = inside(&project, "chown nobody /tmp").exits(10);
    assert_mentions(&ran, "newuidmap failed: refused");
}

#[needs("uidmap", "root", "user-sandbox")]
#[test]
fn rootfs_of_root_is_explained() {
    let project = project(IDS, "{name: sandbox, rootfs: system}");
    as_root(&project, SMALL_SYSTEM);
    let problem = "system/etc belongs to root";
    assert_mentions(&project.kitchen("doctor"), problem);
    assert_mentions(&project.kitchen("create").exits(20), problem);
}
