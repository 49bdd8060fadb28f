//! What plugins do, for users (`-l debug`) and for developers (`KITCHEN_LOG`).

use crate::support::Project;

fn project() -> Project {
    let text = "driver: exec\nplatforms: [{name: host}]\nsuites: [{name: a}]\n\
                verifier: {name: shell, command: 'true checked'}\n\
                provisioner: {name: shell, sudo: false, arguments: [\"it's-hush-1234\"], \
                environment: {DB_PASSWORD: \"it's-hush-1234\"}}\n";
    Project::new()
        .file("kitchen.yml", text)
        .file("bootstrap.sh", "true\n")
}

#[test]
fn debug_shows_commands_and_uploads_without_secrets() {
    let project = project();
    project
        .kitchen("test")
        .succeeds()
        .prints_no("run on the")
        .is_quiet();
    let lines = [
        "D      upload ",
        "D      run on the machine: ",
        "D      exit code 0",
        "D      run on the workstation: ",
    ];
    project
        .kitchen("test -l debug")
        .succeeds()
        .prints_in_order(&lines)
        .prints_no("hush-1234");
    let log = project.read(".kitchen/logs/a-host.log");
    assert!(
        log.contains("DEBUG -- a-host: run on the machine: ") && !log.contains("hush-1234"),
        "{log}"
    );
}

#[test]
fn traces_are_those_of_the_crates_that_are_named() {
    let project = project().env("KITCHEN_LOG", "banquet_core=debug");
    let ran = project
        .kitchen("test")
        .succeeds()
        .complains("checkpoint")
        .prints_no("invalid log level");
    assert!(!ran.err.contains("process ended"), "{}", ran.err);
}
