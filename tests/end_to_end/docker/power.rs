//! The ways in which the driver `docker` ends and starts containers.
#![cfg(target_os = "linux")]

use crate::support::{Podman, Project, ask_docker, labelled, needs, without_route};

/// `keys` are those of the driver of `db`. `steps` has one step in each line.
fn project(keys: &str, steps: &str) -> Project {
    let steps = steps.trim().replace('\n', ",");
    let config = format!(
        "driver: {{name: docker, image: 'banquet/busybox:1', pull: never, dns: 127.0.0.1}}
platforms: [{{name: p}}]
suites: [{{name: db, driver: {{{keys}}}}}, {{name: app}}]
multisuites: [{{name: main, steps: [{steps}]}}]"
    );
    Project::new().file("kitchen.yml", &config)
}

fn with_all_faults() -> Project {
    let keys = "run_command: httpd -f -h /etc, volume: /one, mount: 'type=volume,target=/two', run_options: --restart=on-failure:3 --stop-timeout=1";
    let steps = "
        {step: wait db, port: 80}
        {step: kill db, process: true, for: 100ms}
        {step: wait db, port: 80}
        {step: exec app, command: 'echo {{peers.db.address}} >/old; setsid sh -c \"sleep 999 | nc db 80\" >/dev/null 2>&1 &'}
        {step: wait app, command: netstat -tn | grep ESTAB}
        {step: kill db, silent: true, new_address: true, for: 1s}
        {step: exec app, command: netstat -tn | grep ESTAB}
        {step: exec db, command: touch /one/x /two/x /x}
        {step: recreate db, anonymous_volumes: keep}
        {step: recreate db, anonymous_volumes: keep}
        {step: exec db, command: test -e /one/x -a -e /two/x -a ! -e /x && grep /_data /proc/self/mountinfo}
        {step: exec app, command: ping -c1 -W1 $(cat /old), expect_failure: {exit_code: 1}}
        {step: wait app, command: wget -qO- http://db/passwd}";
    project(keys, steps)
}

#[needs("docker", "root")]
#[test]
fn container_crashes_dies_silently_moves_and_is_recreated() {
    for project in [with_all_faults(), without_route(with_all_faults(), "")] {
        let ran = project
            .kitchen("test")
            .succeeds()
            .prints("its restart policy has started it again")
            .prints("/_data /two");
        let volumes = ask_docker(&["volume", "ls", "--quiet"]);
        assert_eq!(
            volumes
                .lines()
                .find(|it| ran.out.contains(&format!("/{it}/"))),
            None
        );
        assert_eq!(labelled(&project), Vec::<String>::new());
    }
}

#[needs("docker")]
#[test]
fn peers_learn_a_new_address_after_a_crash() {
    let project = project(
        "",
        "create app\n{step: reboot db, new_address: true}\nsleep 600s",
    );
    // The peers are told just after this line.
    let running = project
        .start("test --destroy=never")
        .until("Healed: reboot db");
    running.signal("KILL").wait();
    project
        .kitchen("step main '{step: exec app, command: ping -c1 -W5 db}'")
        .succeeds();
}

#[needs("docker", "podman", "root")]
#[test]
fn podman_has_the_same_faults() {
    let podman = Podman::start();
    let project = with_all_faults()
        .env("DOCKER_HOST", &podman.host())
        .behind(podman.prefix());
    project
        .kitchen("test")
        .succeeds()
        .prints("its restart policy has started it again");
    assert_eq!(
        podman.shell("export DOCKER_HOST=$PODMAN; docker ps -aq; docker volume ls -q"),
        ""
    );
}

#[needs("docker")]
#[test]
fn stop_gives_background_services_their_grace_period() {
    let steps = "
        {step: exec db, command: \"setsid sh -c 'trap \\\"sleep 0.2; touch /flushed; exit\\\" TERM; touch /up; while :; do sleep 1; done' >/dev/null 2>&1 &\"}
        {step: wait db, file: /up}
        {step: reboot db, graceful: true}
        {step: exec db, command: \"test -e /flushed && trap '' TERM && httpd\"}
        {step: stop db, graceful: true}";
    let project = project("run_options: --stop-timeout=5", steps);
    project
        .kitchen("test --destroy=always")
        .exits(10)
        .complains("stop db")
        .complains("SIGKILL")
        .complains("httpd");
}

#[needs("docker")]
#[test]
fn start_replaces_the_network_of_an_interrupted_silent_kill() {
    let project = project(
        "cap_add: NET_ADMIN",
        "create app\n{step: exec db, command: ip link set eth0 down}",
    );
    project.kitchen("test --destroy=never").succeeds();
    let state = project.read(".kitchen/db-p.yml");
    project.write(
        ".kitchen/db-p.yml",
        &format!("{state}docker_silenced: true\n"),
    );
    project.kitchen("step main 'start db'").succeeds();
    project
        .kitchen("step main '{step: wait db, command: ping -c1 -W1 app}'")
        .succeeds();
}

#[needs("docker")]
#[test]
fn destroy_finds_the_volumes_of_a_recreated_container_without_the_state() {
    let steps = "{step: recreate db, anonymous_volumes: keep}\n{step: exec db, command: grep /_data /proc/self/mountinfo}";
    let project = project("volume: /data", steps);
    let ran = project.kitchen("test --destroy=never").succeeds();
    let known = ran.out + &project.read(".kitchen/db-p.yml");
    let count = || {
        let volumes = ask_docker(&["volume", "ls", "--quiet"]);
        volumes
            .lines()
            .filter(|it| it.len() > 20 && known.contains(it))
            .count()
    };
    assert_eq!(count(), 2, "the volume and its marker");
    std::fs::remove_dir_all(project.path().join(".kitchen")).unwrap();
    project.kitchen("destroy").succeeds();
    assert_eq!(count(), 0);
}

#[needs("docker", "root")]
#[test]
fn second_restart_under_a_network_fault_gives_a_warning() {
    let steps = "
        {step: drop db, percent: 1, accept_warnings: fault-not-observed}
        {step: kill db, process: true, for: 4s, accept_warnings: fault-not-observed}";
    let warning = "db has restarted again during";
    let run = |failing_launch: u32| {
        let keys = format!(
            "run_command: \"sh -c 'echo x >>/n; if grep -c x /n | grep -qx {failing_launch}; then sleep 2; exit 1; fi; exec httpd -f'\", run_options: --restart=on-failure --stop-timeout=1"
        );
        project(&keys, steps).kitchen("test").succeeds()
    };
    run(2).prints(warning);
    run(0).prints_no(warning);
}
