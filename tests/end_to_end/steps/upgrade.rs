//! `release` and the step `upgrade`, on machines that are converged.
#![cfg(target_os = "linux")]

use crate::support::{Project, needs};

/// Each converge appends its release to /srv/log of its member. The old kitchen file names another script.
fn project(release: &str, steps: &str) -> Project {
    let file = |script: &str| {
        format!(
            "driver: sandbox\nprovisioner: {{name: shell, script: {script}}}\nplatforms: [{{name: host}}]\n\
             suites: [{{name: db}}, {{name: web, count: 2}}]\n"
        )
    };
    let script = |word: &str| format!("mkdir -p /srv; printf '{word}%s ' \"$TAG\" >> /srv/log");
    let steps = steps.lines().map(|line| format!("  - {}\n", line.trim()));
    let multisuite = format!(
        "multisuites:\n- name: main\n  release: {release}\n  steps:\n  - converge db\n  - converge web\n{}",
        steps.collect::<String>()
    );
    Project::new()
        .file("kitchen.yml", &(file("new.sh") + &multisuite))
        .file("new.sh", &script("new"))
        .file("1.10/kitchen.yml", &file("old.sh"))
        .file("1.10/old.sh", &script("old"))
}

#[needs("sandbox")]
#[test]
fn members_converge_with_the_files_and_variables_of_their_release() {
    let steps = "upgrade web1
        {step: exec web2, command: 'grep -x \"old \" /srv/log'}
        {rolling: {step: upgrade web, to: TAG=7}}
        {step: upgrade all, to: [./1.10, TAG=8]}
        {step: exec web1, command: 'grep -x \"old new new7 old8 \" /srv/log'}
        {step: run, command: 'test -f old.sh && test $TAG = 9', release: ['1.10', TAG=9]}
        {step: run, command: 'test -f new.sh', release: 1.10}";
    let project = project("1.10", steps);
    project
        .kitchen("test --gate --destroy=never")
        .succeeds()
        .prints("the release `1.10` has no new.sh");
    // A later command knows the release too.
    project.kitchen("converge").succeeds();
    project
        .kitchen("exec db -c 'cat /srv/log'")
        .prints("old old8 old8");
    project.kitchen("destroy").succeeds();
}

#[needs("sandbox")]
#[test]
fn upgrade_that_changes_nothing_is_a_weak_pass() {
    project(".", "upgrade all\n{step: exec db, command: ls}")
        .kitchen("test --gate --destroy=always")
        .exits(10)
        .prints("the upgrade to the working tree has changed no member");
}

#[needs("sandbox")]
#[test]
fn probe_goes_on_throughout_the_steps_beside_it() {
    let steps = "{during: {probe: {command: test ! -e broken, count: 1, throughout: true}}, \
                 steps: [sleep 1s, {step: run, command: touch broken}, sleep 60s]}";
    project(".", steps)
        .kitchen("test --destroy=always")
        .exits(10)
        .prints("the check is not steady");
}

#[test]
fn missing_release_is_refused_before_any_machine() {
    let project = project("./2.0", "sleep 1ms");
    project
        .kitchen("test")
        .exits(3)
        .complains("the release `./2.0` is not a directory");
    assert!(!project.has(".kitchen/db-host.yml"));
}
