//! Engines behind ssh and TLS, engines that are interrupted, and engines that lack our files.
#![cfg(target_os = "linux")]

use std::time::{Duration, Instant};

use crate::support::{Project, Ran, RemoteEngine, labelled, needs, send_signal};

const BUSYBOX: &str = "banquet/busybox:1";

/// A cluster whose member `web` serves HTTP after its converge.
fn cluster(driver: &str, steps: &str) -> Project {
    let text = format!(
        "driver: {{name: docker, image: '{BUSYBOX}', {driver}}}
provisioner: {{name: shell, command: httpd -p 8080 -h /etc}}
platforms: [{{name: linux}}]
suites: [{{name: web}}]
multisuites:
- name: all
  steps:
{steps}"
    );
    Project::new().file("kitchen.yml", &text)
}

/// Steps with uploads, commands with and without output, and an expected failure.
const ORDINARY_STEPS: &str = "  - converge web
  - {step: exec web, command: 'wget -qO- http://localhost:8080/hostname; seq 50000 | tail -1'}
  - {step: exec web, command: 'exit 7', expect_failure: {exit_code: 7}}
";
/// A step that only ends when something breaks, and would then count as passed.
const ENDLESS_STEP: &str =
    "  - {step: exec web, command: 'echo be$(echo gun); sleep 600', expect_failure: true}\n";

#[track_caller]
fn assert_says(ran: &Ran, text: &str) {
    let transcript = ran.transcript();
    let words: Vec<&str> = transcript.split_whitespace().collect();
    assert!(words.join(" ").contains(text), "{text:?} in {transcript}");
}

fn count_logins(engine: &RemoteEngine) -> usize {
    engine.log().matches("Accepted publickey").count()
}

#[track_caller]
fn wait_until_logged_out(engine: &RemoteEngine) {
    let deadline = Instant::now() + Duration::from_secs(60);
    while !engine.connections().is_empty() {
        assert!(Instant::now() < deadline, "{:?}", engine.connections());
        std::thread::sleep(Duration::from_millis(20));
    }
}

#[needs("docker", "remote-engine", "root")]
#[test]
fn a_whole_test_over_ssh_needs_one_login() {
    // Without forwarding, each connection is a `docker system dial-stdio`.
    for settings in ["", "DisableForwarding yes"] {
        let engine = RemoteEngine::ssh_with(settings);
        let project = cluster("", ORDINARY_STEPS).with_engine(&engine);
        project.kitchen("test").succeeds().prints("50000");
        assert_eq!(count_logins(&engine), 1, "{}", engine.log());
        assert_eq!(labelled(&project), [""; 0]);
        assert!(!project.has(".kitchen/tmp"));
        wait_until_logged_out(&engine);
    }
}

#[needs("docker", "remote-engine", "root", "terminal")]
#[test]
fn a_context_names_an_ssh_alias_and_a_socket() {
    let engine = RemoteEngine::ssh();
    engine.shell(
        "printf 'Host lab\nHostName 127.0.0.1\nPort 2222\n' >> ssh_config
        DOCKER_CONFIG=. docker context create lab --docker host=ssh://lab/var/run/docker.sock",
    );
    let project = cluster("", ORDINARY_STEPS)
        .with_engine(&engine)
        .env("DOCKER_HOST", "")
        .env("DOCKER_CONFIG", engine.path().to_str().unwrap())
        .env("DOCKER_CONTEXT", "lab");
    project.kitchen("create").succeeds();
    assert!(count_logins(&engine) > 0);
    let login = project.terminal("login web").until("# ");
    let login = login.types("echo $((6 * 7))$HOSTNAME; exit\n");
    login.wait().succeeds().prints("42web");
    project.kitchen("destroy").succeeds();
    assert!(!project.has(".kitchen/tmp"));
}

#[needs("testinfra", "docker", "remote-engine", "root")]
#[test]
fn tools_reach_the_container_on_a_remote_engine() {
    for engine in [RemoteEngine::ssh(), RemoteEngine::tls()] {
        let text = format!(
            "driver: {{name: docker, image: '{BUSYBOX}'}}\nverifier: testinfra\n\
             platforms: [{{name: linux}}]\nsuites: [{{name: web}}]\n"
        );
        // `docker exec -i` closes its half of the connection, and then reads the output.
        let tests = "import subprocess\n\
            def test_name(host):\n    assert host.check_output('hostname') == 'web-linux'\n\
            def test_input(host):\n    command = ['docker', 'exec', '-i', host.backend.name, 'sh', '-c', 'wc -c']\n    \
            assert subprocess.check_output(command, input=b'x' * 500000).strip() == b'500000'\n";
        let project = Project::new()
            .file("kitchen.yml", &text)
            .file("test/integration/web/testinfra/test_web.py", tests)
            .with_engine(&engine);
        project.kitchen("test").succeeds().prints("test_input");
        assert!(count_logins(&engine) <= 1, "{}", engine.log());
    }
}

#[needs("docker", "remote-engine", "root")]
#[test]
fn a_refused_login_shows_the_message_of_ssh() {
    let engine = RemoteEngine::ssh_with("PubkeyAuthentication no");
    let project = cluster("", ORDINARY_STEPS).with_engine(&engine);
    let ran = project.kitchen("create").exits(20);
    assert_says(&ran, "Permission denied");
    assert_says(&ran, "add your key to the agent");
}

#[needs("docker", "remote-engine", "root")]
#[test]
fn a_killed_kitchen_leaves_no_ssh_connection() {
    let engine = RemoteEngine::ssh();
    let project = cluster("", ENDLESS_STEP).with_engine(&engine);
    project.start("test").until("begun").signal("KILL").wait();
    wait_until_logged_out(&engine);
    project.kitchen("destroy").succeeds();
    assert_eq!(labelled(&project), [""; 0]);
    assert!(!project.has(".kitchen/tmp"));
}

#[needs("docker", "remote-engine", "root")]
#[test]
fn a_closed_or_silent_ssh_connection_is_not_an_expected_failure() {
    for signal in ["KILL", "STOP"] {
        let engine = RemoteEngine::ssh();
        engine.shell("echo ServerAliveCountMax 1 >> ssh_config");
        let project = cluster("", ENDLESS_STEP).with_engine(&engine);
        let running = project.start("test --destroy=always").until("begun");
        send_signal(signal, &engine.connections());
        let ran = running.wait().exits(20);
        assert_says(&ran, "the ssh connection to the engine at ssh://");
        assert_eq!(labelled(&project), [""; 0], "{}", ran.transcript());
    }
}

#[needs("docker", "remote-engine", "root")]
#[test]
fn tls_works_and_explains_wrong_certificates() {
    let (engine, stranger) = (RemoteEngine::tls(), RemoteEngine::tls());
    let project = cluster("", ORDINARY_STEPS).with_engine(&engine);
    project.kitchen("test").succeeds().prints("50000");
    assert_eq!(labelled(&project), [""; 0]);

    let project = project.env("DOCKER_CERT_PATH", stranger.path().to_str().unwrap());
    let ran = project.kitchen("create").exits(20);
    assert_says(&ran, "TLS with the engine at tcp://127.0.0.1:2376");
    assert_says(&ran, "ca.pem must have signed");
}

#[needs("docker", "remote-engine", "root")]
#[test]
fn an_engine_restart_is_not_an_outage_and_leaves_nothing() {
    let mut engine = RemoteEngine::private(&[BUSYBOX], "");
    let heartbeat = "  - converge web
  - during: {heartbeat: {http: 'http://{{peers.web.address}}:8080/hostname', every: 50ms}}
    steps: [{step: run, command: 'echo be$(echo gun)'}, sleep 10m]
";
    let wait = "  - {step: run, command: 'echo be$(echo gun)'}
  - {step: wait web, port: 9, timeout: 10m, expect_failure: true}
";
    for steps in [heartbeat, wait] {
        let project = cluster("", steps).with_engine(&engine);
        let running = project.start("test --destroy=always").until("begun");
        engine.stop();
        let running = running.until("waiting for the engine");
        engine.start();
        let ran = running.wait().exits(20).prints_no("outage");
        assert_says(&ran, "restarted");
        let left = "docker ps -aq; docker network ls -q --filter type=custom";
        assert_eq!(engine.shell(left), "", "{}", ran.transcript());
    }

    // No step notices this restart.
    let steps = "  - converge web
  - {step: run, command: 'echo be$(echo gun); until [ -e restarted ]; do sleep 0.1; done'}\n";
    let project = cluster("", steps).with_engine(&engine);
    let running = project.start("test --destroy=always").until("begun");
    engine.restart();
    project.write("restarted", "");
    assert_says(&running.wait().exits(20), "restarted");
}

#[needs("docker")]
#[test]
fn a_first_process_that_exits_is_not_blamed_on_the_engine() {
    let driver = "run_command: [sh, -c, 'until [ -e /stop ]; do sleep 0.1; done; sleep 1']";
    let steps = "  - {step: exec web, command: touch /stop}
  - {step: wait web, port: 9, timeout: 3s}
";
    let ran = cluster(driver, steps).kitchen("test --destroy=always");
    assert!(!ran.transcript().contains("during the run"));
    ran.exits(10);
}

/// The kitchen sees a directory `files` that the engine does not see, as in a job container.
fn with_hidden_files(mount: &str) -> Project {
    let script = r#"mount -t tmpfs none hidden && mkdir hidden/files && echo a > hidden/files/a && exec "$@""#;
    let project = cluster(mount, "  - {step: exec web, command: cat /files/a}\n");
    std::fs::create_dir(project.path().join("hidden")).unwrap();
    project.behind(["unshare", "-m", "sh", "-c", script, "sh"])
}

#[needs("docker", "root")]
#[test]
fn a_mount_of_files_that_the_engine_lacks_is_refused() {
    for mount in [
        "volume: './hidden/files:/files:ro'",
        "mount: 'type=bind,src=./hidden/files,dst=/files'",
    ] {
        let project = with_hidden_files(mount);
        let ran = project.kitchen("test --destroy=always").exits(3);
        assert_says(&ran, "a path on the engine's host");
        assert!(!project.has("hidden/files"), "the engine created it");

        // The empty directory that `docker run -v` would have left.
        std::fs::create_dir(project.path().join("hidden/files")).unwrap();
        let ran = project.kitchen("test --destroy=always").exits(3);
        assert_says(&ran, "does not have these files");
        assert_eq!(labelled(&project), [""; 0]);
    }
}

#[needs("docker")]
#[test]
fn a_source_that_is_missing_everywhere_is_still_created() {
    let steps = "  - {step: exec web, command: 'cp /in/a /out/a && ! touch /in/b'}\n";
    let project = cluster("volume: ['./in:/in:ro', './out:/out']", steps).file("in/a", "text");
    project.kitchen("test").succeeds();
    assert_eq!(project.read("out/a"), "text");
}

fn systemd_project(image: &str, driver: &str) -> Project {
    let text = format!(
        "driver: {{name: docker, image: '{image}', {driver}}}\n\
         platforms: [{{name: linux}}]\nsuites: [{{name: web}}]\n"
    );
    Project::new().file("kitchen.yml", &text)
}

const SYSTEMD: &str = "banquet/debian-systemd:1";
const RUN_A_UNIT: &str = "exec -c 'systemd-run --wait --pipe cat /proc/self/cgroup'";

#[needs("docker-systemd")]
#[test]
fn systemd_boots_with_one_key() {
    let project = systemd_project(SYSTEMD, "systemd: true");
    project.kitchen("create").succeeds();
    let ran = project.kitchen(RUN_A_UNIT);
    ran.succeeds().prints("/system.slice/run-");
}

#[needs("docker", "docker-systemd")]
#[test]
fn a_first_process_that_dies_in_the_boot_shows_its_output() {
    let ran = systemd_project(BUSYBOX, "systemd: true").kitchen("create");
    assert_says(&ran.exits(20), "systemd is not installed in the image");
    let ran = systemd_project(SYSTEMD, "run_command: /sbin/init, tty: true").kitchen("create");
    assert_says(&ran, "Exiting PID 1");
    assert_says(&ran.exits(20), "set `systemd: true`");
}

/// The engine is real and sees only the cgroup v2 hierarchy. The first process is a stand-in that
/// creates a cgroup as systemd does, because copying an image with systemd takes half a minute.
#[needs("docker", "remote-engine", "root")]
#[test]
fn the_first_process_can_write_its_cgroup_v2() {
    let mounts = "umount -l /sys/fs/cgroup && mount -t cgroup2 none /sys/fs/cgroup";
    let engine = RemoteEngine::private(&[BUSYBOX], mounts);
    assert_eq!(engine.shell("docker info -f '{{.CgroupVersion}}'"), "2");
    let boot = "mkdir /sys/fs/cgroup/init.scope && mkdir -p /run/systemd/system && sleep 600";
    let driver = format!("systemd: true, run_command: [sh, -c, '{boot}']");
    let project = systemd_project(BUSYBOX, &driver).with_engine(&engine);
    project.kitchen("create").succeeds();
    let privileged = "docker inspect -f '{{.HostConfig.Privileged}}' $(docker ps -q)";
    assert_eq!(engine.shell(privileged), "false");
}
