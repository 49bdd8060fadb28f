//! Tests that ask `localhost`, also beside the user's project and beside other runs.

use super::{assert_nothing_is_left, free_port, start_own, with_keys};
use crate::support::{Project, needs, without_route};

const TEST_OF_A_FAULT: &str = "{step: run, command: 'kitchen step main \"kill web\" && ./ask && kitchen step main \"start web\"'}";

const ASK_FROM_CONTAINER: &str = "docker run --rm --network host banquet/busybox:1 wget -Y off -qO- 127.0.0.1:HOST_PORT/hostname";

fn with_web(keys: &str, port: u16, steps: &str) -> Project {
    let services = format!("services: {{web: {{<<: *base, command: httpd -f -h /etc, hostname: '${{NAME:-own}}', ports: ['127.0.0.1:{port}:80'], expose: [81],
  healthcheck: {{test: wget -qO- 127.0.0.1/hostname, interval: 300ms}}}}}}");
    let script = format!(
        "#!/bin/sh\nport={port}\nexec curl -fsS --noproxy '*' http://localhost:$port/hostname\n"
    );
    with_keys(
        keys,
        &services,
        &steps.replace("HOST_PORT", &port.to_string()),
    )
    .script("ask", &script)
}

#[needs("compose", "curl")]
#[test]
fn port_follows_the_service_and_refuses_while_it_is_dead() {
    let steps = "{step: run, command: './ask && test -n \"$KITCHEN_WEB_PORT_81\"'}
    kill web
    {step: run, command: ./ask, expect_failure: {exit_code: 7}}
    {step: start web, new_address: true}
    {step: run, command: ./ask}
    recreate web
    {heartbeat: {http: 'http://localhost:HOST_PORT/hostname', count: 3}}
    {step: run, command: ./ask}";
    let project = || with_web("", free_port(), steps);
    for project in [project(), without_route(project(), "")] {
        project.kitchen("test --gate").succeeds();
    }
}

#[needs("compose", "curl")]
#[test]
fn command_that_leaves_the_cluster_says_how_to_reach_it() {
    let port = free_port();
    let project = with_web("", port, "wait web");
    let closed = format!("localhost:{port} is closed now");
    let ran = project.kitchen("converge").succeeds().prints(&closed);
    let (_, rest) = ran.out.split_once("Reach web at ").unwrap();
    let address = rest.split_once(".\n").unwrap().0;
    assert!(std::net::TcpStream::connect(address).is_ok(), "{address}");
    let command = ran.out.lines().find(|line| line.contains("PROGRAM"));
    let arguments = command.unwrap().trim().strip_prefix("kitchen ").unwrap();
    project
        .kitchen(&arguments.replace("PROGRAM", "./ask"))
        .succeeds();
    project
        .kitchen("converge --format json")
        .succeeds()
        .prints_no(&closed);
    project.kitchen("test").succeeds().prints_no(&closed);

    without_route(with_web("", port, "wait web"), "")
        .kitchen("converge")
        .succeeds()
        .prints(&closed)
        .prints_no("Reach web");
}

/// `project` on a stand-in for the sockets of macOS, without a route to its containers.
fn with_rules_of_macos(project: Project) -> Project {
    let setup = "ip address add 192.0.2.1/32 dev lo
        [ -e macos.so ] || gcc -shared -fPIC -o macos.so macos.c
        export MACOS_SOCKETS=$(mktemp -d -p $PWD) LD_PRELOAD=$PWD/macos.so";
    without_route(
        project.file("macos.c", include_str!("macos_sockets.c")),
        setup,
    )
}

#[needs("compose", "curl", "gcc")]
#[test]
fn ports_open_and_refuse_by_the_rules_of_macos() {
    let steps = "{step: run, command: './ask && curl -fsS $KITCHEN_WEB_PORT_80/hostname'}
    {step: run, command: 'curl -fsS 192.0.2.1:HOST_PORT/hostname', expect_failure: true}
    kill web
    {step: run, command: 'for address in 127.0.0.1:HOST_PORT $KITCHEN_WEB_PORT_80; do (curl -v $address 2>&1 || :) | grep refused; done'}
    start web
    {step: run, command: ./ask}";
    for port in [8080, 80] {
        with_rules_of_macos(with_web("", port, steps))
            .kitchen("test")
            .succeeds();
    }
}

#[needs("compose", "curl")]
#[test]
fn range_of_ports_needs_only_a_high_hard_limit_of_open_files() {
    let services = "services: {web: {<<: *base, command: httpd -f -h /etc -p 8000, ports: ['8000-8099:8000-8099'],
  healthcheck: {test: wget -qO- 127.0.0.1:8000/hostname, interval: 300ms}}}";
    let steps =
        "{step: run, command: 'curl -fsS localhost:8000/hostname && test $(ulimit -Sn) = 256'}";
    let project = |limit| without_route(with_keys("", services, steps), limit);
    project("ulimit -Sn 256").kitchen("test").succeeds();
    project("ulimit -n 256")
        .kitchen("test")
        .exits(20)
        .complains("limit of open files is 256");
}

#[needs("compose")]
#[test]
fn container_of_a_command_cannot_have_a_port_of_the_copy() {
    let port = free_port();
    let steps =
        "{step: run, command: 'docker run --rm -p $ADDRESS:HOST_PORT:80 banquet/busybox:1 true'}";
    let project = |keys| with_web(keys, port, steps).env("ADDRESS", "127.0.0.1");
    project("")
        .kitchen("test --destroy=always")
        .exits(10)
        .prints("which leads to the copy");
    project("ports: none").kitchen("test").succeeds();
}

#[needs("compose")]
#[test]
fn cluster_without_local_commands_needs_no_host_port() {
    let taken = std::net::UdpSocket::bind("127.0.0.1:0").unwrap();
    let port = taken.local_addr().unwrap().port();
    let services = format!("services: {{dns: {{<<: *idle, ports: ['127.0.0.1:{port}:53/udp']}}}}");
    with_keys("", &services, "{step: exec dns, command: ls}")
        .kitchen("test")
        .succeeds();
    with_keys("", &services, "{step: run, command: ls}")
        .kitchen("test")
        .exits(20)
        .complains("`ports: none`");
}

#[needs("compose", "curl")]
#[test]
fn without_a_redirection_another_program_is_named_and_another_run_is_waited_for() {
    let listener = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    let port = listener.local_addr().unwrap().port();
    let first = with_web(
        "",
        port,
        &format!(
            "{{step: run, command: 'until test -e go; do sleep 0.1; done; {ASK_FROM_CONTAINER}'}}"
        ),
    );
    first
        .kitchen("test")
        .exits(20)
        .complains(&format!("(process {})", std::process::id()))
        .complains("`ports: none`");
    assert_nothing_is_left(&first);
    first.kitchen("destroy").succeeds();
    drop(listener);
    let running = first.start("test").until("Step 1");
    let second = with_web(
        "",
        port,
        &format!("{{step: run, command: '{ASK_FROM_CONTAINER}'}}"),
    );
    let waiting = second
        .start("test")
        .until(&format!("waiting for port {port}"));
    first.write("go", "");
    running.wait().succeeds();
    waiting.wait().succeeds();
}

#[needs("compose", "curl")]
#[test]
fn command_that_escapes_the_redirection_does_not_pass() {
    let port = free_port();
    let steps = "{step: run, command: './ask; echo be$(echo gun); until test -e answer; do sleep 0.1; done'}";
    let project = with_web("", port, steps);
    let _own = start_own(&project);
    let running = project.start("test --destroy=always").until("begun");
    // This test stands for a daemon that asks on behalf of the command.
    let _connection = std::net::TcpStream::connect(("127.0.0.1", port)).unwrap();
    project.write("answer", "");
    running
        .wait()
        .exits(20)
        .complains(&format!("got a connection at host port {port}"));

    let hidden = format!(
        "{{step: run, command: '{}'}}",
        ASK_FROM_CONTAINER.replace("--network host", "--network $NETWORK")
    );
    with_web("", port, &hidden)
        .env("NETWORK", "host")
        .kitchen("test --destroy=always")
        .exits(10)
        .prints("uses the ports of the host");
}

#[needs("compose", "curl")]
#[test]
fn without_host_ports_a_test_that_asks_the_users_project_is_a_weak_pass() {
    let port = free_port();
    let project = with_web("ports: none", port, TEST_OF_A_FAULT);
    let _own = start_own(&project);
    project.kitchen("test --gate").exits(10).prints(&format!(
        "sent nothing to the cluster, and host port {port} is served by the container own"
    ));
    let steps = "reboot web\n{step: run, command: 'curl -f --noproxy \"*\" $KITCHEN_WEB_PORT_80/hostname'}\n{step: run, command: echo done}";
    with_web("ports: none", port, steps)
        .kitchen("test --gate")
        .succeeds();
}

#[needs("compose")]
#[test]
fn test_that_asks_nobody_is_a_weak_pass() {
    let project =
        with_web("ports: none", free_port(), TEST_OF_A_FAULT).script("ask", "#!/bin/sh\n");
    project
        .kitchen("test --gate")
        .exits(10)
        .prints("sent nothing to the cluster");
}

#[needs("compose", "curl")]
#[test]
fn engine_publishes_a_port_that_needs_privileges() {
    let project = with_web("", 981, "reboot web\n{step: run, command: ./ask}");
    let project = project.behind(["unshare", "--map-root-user"]);
    project.kitchen("test --destroy=never").succeeds();
    project.kitchen("test").succeeds();
}

mod smoke {
    use super::*;

    #[needs("compose", "curl")]
    #[test]
    fn copies_run_beside_the_users_project_and_each_other() {
        let port = free_port();
        let steps = "{step: run, command: 'echo be$(echo gun); until test -e go; do sleep 0.1; done; ./ask | grep -x $NAME'}";
        let [first, second] =
            ["first", "second"].map(|name| with_web("", port, steps).env("NAME", name));
        for has_own_project in [false, true] {
            let _own = has_own_project.then(|| start_own(&first));
            let running = [&first, &second].map(|project| project.start("test").until("begun"));
            for project in [&first, &second] {
                project.write("go", "");
            }
            for run in running {
                run.wait().succeeds();
            }
            for project in [&first, &second] {
                std::fs::remove_file(project.path().join("go")).unwrap();
            }
        }
    }
}
