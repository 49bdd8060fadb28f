//! Somebody takes a question and answers nothing: an engine, a server, a tool. Commands end within
//! their limits and name it.
#![cfg(unix)]

use std::net::TcpListener;
use std::os::unix::net::UnixListener;
use std::time::{Duration, Instant};

use crate::support::{Project, needs};

const REST: &str = "
kitchen: {destroy_timeout: 2s}
provisioner: dummy
verifier: dummy
platforms: [{name: host}]
suites: [{name: web}]
";

/// What no command may take, whose limits are a second or two.
const LATE: Duration = Duration::from_secs(30);

/// Runs commands, each with its exit code.
#[track_caller]
fn end_and_name(whom: &str, project: &Project, commands: &[(&str, i32)]) {
    for (command, code) in commands {
        let begun = Instant::now();
        let transcript = project.kitchen(command).exits(*code).transcript();
        let took = begun.elapsed();
        assert!(transcript.contains(whom), "{command}: {transcript}");
        assert!(took < LATE, "{command} took {took:?}: {transcript}");
    }
    assert!(
        project.has(".kitchen/web-host.yml"),
        "the machine may be there still"
    );
}

/// Stops `command` once it has printed `text`.
#[track_caller]
fn ends_by_a_signal(whom: &str, project: &Project, command: &str, text: &str) {
    let running = project.start(command).until(text);
    let begun = Instant::now();
    let transcript = running.signal("TERM").wait().transcript();
    let took = begun.elapsed();
    assert!(transcript.contains(whom), "{transcript}");
    assert!(took < LATE, "{command} took {took:?}: {transcript}");
}

/// A project whose engine hears and says nothing, and the engine's address; keep the listener.
fn of_docker() -> (Project, UnixListener, String) {
    let config = format!(
        "driver: {{name: docker, answer_timeout: 2, image: 'banquet/busybox:1'}}\n\
         transport: {{name: docker, answer_timeout: 2}}{REST}"
    );
    let project = Project::new().file("kitchen.yml", &config);
    let socket = project.path().join("s");
    let listener = UnixListener::bind(&socket).expect("a short path");
    let host = format!("unix://{}", socket.display());
    (project.env("DOCKER_HOST", &host), listener, host)
}

#[needs("time")]
#[test]
fn an_engine_of_docker() {
    let (project, _listener, host) = of_docker();
    let state = format!("---\ncontainer_id: abc\ndocker_host: {host}\nlast_action: create\n");
    project.write(".kitchen/web-host.yml", &state);
    let commands = [
        ("destroy", 21),
        ("doctor", 21),
        ("doctor --timeout 1s", 21),
        ("list --live --json", 0),
        ("list --live --json --timeout 1s", 0),
        ("gc", 21),
        ("gc --timeout 1s", 21),
    ];
    end_and_name(&host, &project, &commands);
}

#[test]
fn an_engine_of_docker_and_a_signal() {
    let (project, _listener, host) = of_docker();
    ends_by_a_signal(
        &host,
        &project,
        "test --destroy=always",
        "Destroying <web-host>",
    );
}

#[needs("time")]
#[test]
fn an_ssh_server() {
    let listener = TcpListener::bind("127.0.0.1:0").expect("a port");
    let address = listener.local_addr().expect("an address").to_string();
    let port = address.rsplit(':').next().expect("a port");
    let config = format!(
        "driver: {{name: proxy, host: 127.0.0.1, port: {port}, reset_command: 'true'}}\n\
         transport: {{name: ssh, connection_timeout: 1, max_wait_until_ready: 2}}{REST}"
    );
    let state = format!("---\nhostname: 127.0.0.1\nport: {port}\nlast_action: create\n");
    let project = Project::new()
        .file("kitchen.yml", &config)
        .file(".kitchen/web-host.yml", &state);
    let commands = [
        ("destroy", 21),
        ("doctor --timeout 1s", 21),
        ("list --probe --json --timeout 1s", 0),
        ("exec -c true", 21),
    ];
    end_and_name(&address, &project, &commands);
    ends_by_a_signal("<web-host>", &project, "destroy", "Destroying <web-host>");
    project.kitchen("gc").succeeds();
}

#[needs("time")]
#[test]
fn a_vagrant() {
    let project = Project::new().script("vagrant", "#!/bin/sh\nexec sleep 600\n");
    let vagrant = project.path().join("vagrant").display().to_string();
    let config =
        format!("driver: {{name: vagrant, provider: libvirt, vagrant_binary: {vagrant}}}{REST}");
    let root = ".kitchen/kitchen-vagrant/web-host";
    let project = project
        .file("kitchen.yml", &config)
        .file(&format!("{root}/Vagrantfile"), "")
        .file(&format!("{root}/.vagrant/machines/default/libvirt/id"), "1")
        .file(".kitchen/web-host.yml", "---\nvagrant_provider: libvirt\n");
    let commands = [
        ("destroy", 21),
        ("doctor --timeout 1s", 1),
        ("list --live --json --timeout 1s", 0),
        ("gc --timeout 1s", 21),
    ];
    end_and_name(&vagrant, &project, &commands);
    ends_by_a_signal("<web-host>", &project, "destroy", "Destroying <web-host>");
}

#[test]
fn a_driver_that_does_not_end_is_left() {
    let config = "
kitchen: {destroy_timeout: 1s}
driver: {name: exec, reset_command: 'test ! -e stuck || sleep 600'}
provisioner: dummy
verifier: dummy
platforms: [{name: host}]
suites: [{name: web}]
";
    let project = Project::new().file("kitchen.yml", config);
    project.kitchen("create").succeeds();
    project.write("stuck", "");
    project
        .kitchen("destroy")
        .prints("destroying it by driver exec took longer than 1s (`kitchen: {destroy_timeout}`");
    assert!(project.has(".kitchen/web-host.yml"));
}
