//! `idempotent: {files: true}`: a script needs no instrumentation.
#![cfg(target_os = "linux")]

use crate::support::{Project, needs};

/// Writes the same on each run, apart from logs and what is excepted.
const SAME: &str = "mkdir -p /srv/a /data /var/log; cd /srv/a; echo x | tee same text mode gone /data/in; \
                    ln -sfn same link; echo x >>/var/log/a; echo x >>/srv/counter";
const OTHER: &str =
    "cd /srv/a; echo y | tee text 'new one' /data/in; chmod 700 mode; rm gone; ln -sfn text link";

fn project(driver: &str) -> Project {
    let again = "step: converge a, idempotent: {files: true, except: [/srv/counter]}";
    let text = format!(
        "driver: {driver}\nprovisioner: {{name: shell, command: \"{SAME}\"}}\n\
         platforms: [{{name: host}}]\nsuites: [{{name: a}}]\nmultisuites:\n- name: one\n  \
         steps: [converge a, {{{again}}}, {{{again}, command: \"{OTHER}\"}}]\n"
    );
    Project::new().file("kitchen.yml", &text)
}

fn names_the_changes_and_nothing_else(project: &Project) {
    let changed = "it changed: /data/in; /srv/a/gone (removed); /srv/a/link; /srv/a/mode; \
                   /srv/a/new one; /srv/a/text\n";
    project
        .kitchen("test --destroy=always")
        .exits(11)
        .complains("in step 3")
        .complains(changed);
}

#[needs("sandbox")]
#[test]
fn files_of_a_sandbox_are_compared() {
    names_the_changes_and_nothing_else(&project("sandbox"));
}

#[needs("time", "sandbox", "user-sandbox")]
#[test]
fn files_of_the_sandbox_of_an_ordinary_user_are_compared() {
    names_the_changes_and_nothing_else(&project("sandbox").as_ordinary_user());
}

mod smoke {
    use super::*;

    #[needs("docker")]
    #[test]
    fn files_of_a_container_and_of_its_volume_are_compared() {
        let driver = "{name: docker, image: 'banquet/busybox:1', pull: never, volume: /data}";
        names_the_changes_and_nothing_else(&project(driver));
    }
}
