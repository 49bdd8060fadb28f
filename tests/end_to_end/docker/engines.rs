//! The same cluster gives the same verdict wherever the Docker engine is.
#![cfg(target_os = "linux")]

use std::os::unix::fs::MetadataExt;
use std::process::Command;

use crate::support::{
    Podman, Project, RemoteEngine, ask_docker, labelled, needs, project_id, without_route,
};

const FIXTURE: &str = "fixtures/any-engine";
const DIRECT: &str = "are reached directly";
const THROUGH_HELPER: &str = "are reached through a helper container";
const SOCKET: &str = "/var/run/docker.sock";

fn assert_nothing_is_left(project: &Project) {
    let filter = format!("label=org.banquet.project={}", project_id(project.path()));
    assert_eq!(labelled(project), Vec::<String>::new());
    assert_eq!(ask_docker(&["images", "--quiet", "--filter", &filter]), "");
}

/// The fixture passes. With a service that dies in the partition, the heartbeat fails it.
fn assert_right_verdicts(project: &Project, path: &str) {
    project.kitchen("doctor").succeeds().prints(path);
    project.kitchen("test --gate --destroy=always").succeeds();
    let broken = project.read("kitchen.yml").replace(
        "    - heal\n",
        "    - {step: exec web, command: killall httpd && sleep 0.2}\n",
    );
    project.write("kitchen.yml", &broken);
    let ran = project.kitchen("test --destroy=always").exits(10);
    assert!(
        ran.transcript().contains("were lost"),
        "{}",
        ran.transcript()
    );
}

fn assert_right_verdicts_with_docker(project: &Project, path: &str) {
    assert_right_verdicts(project, path);
    assert_nothing_is_left(project);
}

#[needs("docker", "nftables", "ordinary-user", "root")]
#[test]
fn local_engine_as_a_member_of_its_group() {
    let group = std::fs::metadata(SOCKET).unwrap().gid();
    let project = Project::copy_of(FIXTURE).as_ordinary_user().in_group(group);
    assert_right_verdicts_with_docker(&project, DIRECT);
}

#[needs("docker", "nftables", "root")]
#[test]
fn no_route_to_the_containers() {
    let project = without_route(Project::copy_of(FIXTURE), "");
    assert_right_verdicts_with_docker(&project, THROUGH_HELPER);
}

#[needs("docker-debian", "docker", "nftables", "root")]
#[test]
fn job_container_with_the_socket() {
    let project = Project::copy_of(FIXTURE);
    let script = format!(
        r#"kitchen=$1; shift
        exec docker run --rm --network none -v {SOCKET}:{SOCKET} -v "$kitchen:/bin/kitchen:ro" \
            -v "$PWD:/job$PWD" -w "/job$PWD" banquet/debian:1 kitchen "$@""#
    );
    let project = project.behind(["sh", "-c", &script, "sh"]);
    assert_right_verdicts(&project, THROUGH_HELPER);
    project.kitchen("gc").succeeds().prints_no("banquet-trio");
}

#[needs("remote-engine", "docker", "nftables", "root")]
#[test]
fn remote_engine_with_tls() {
    let engine = RemoteEngine::tls();
    let project = Project::copy_of(FIXTURE).with_engine(&engine);
    assert_right_verdicts_with_docker(&project, THROUGH_HELPER);
}

#[needs("remote-engine", "docker", "nftables", "root")]
#[test]
fn remote_engine_by_ssh() {
    let engine = RemoteEngine::ssh();
    let project = Project::copy_of(FIXTURE).with_engine(&engine);
    assert_right_verdicts_with_docker(&project, THROUGH_HELPER);
}

#[needs("podman", "docker", "nftables", "root")]
#[test]
fn podman_with_and_without_a_route() {
    let podman = Podman::start();
    let list = "export DOCKER_HOST=$PODMAN; docker ps -aq; docker images -aq; docker network ls -q";
    let before = podman.shell(list);
    let project = || Project::copy_of(FIXTURE).env("DOCKER_HOST", &podman.host());
    assert_right_verdicts(&project().behind(podman.prefix()), DIRECT);
    assert_right_verdicts(&without_route(project(), ""), THROUGH_HELPER);
    assert_eq!(podman.shell(list), before);
}

#[needs("docker", "nftables", "root")]
#[test]
fn an_answer_from_another_machine_at_the_address_is_not_a_route() {
    // The namespace answers for every address, as another engine with the same subnet would.
    let decoy = "ip route add local 0.0.0.0/0 dev lo";
    let project = without_route(Project::copy_of(FIXTURE), decoy);
    let ran = project.kitchen("doctor").succeeds().prints(THROUGH_HELPER);
    ran.prints("does not lead to the container");
    project.kitchen("test --destroy=always").succeeds();
}

fn pair(driver: &str, steps: &str) -> Project {
    let text = format!(
        "driver: {{name: docker, image: 'banquet/busybox:1', {driver}}}
provisioner: {{name: shell, command: httpd -p 8080 -h /tmp}}
platforms: [{{name: linux}}]
suites: [{{name: web}}, {{name: app}}]
multisuites:
- name: pair
  steps:{steps}"
    );
    Project::new().file("kitchen.yml", &text)
}

#[needs("docker")]
#[test]
fn multisuites_publish_on_the_loopback() {
    let published = |multisuites: &str| {
        let config = format!(
            "driver: {{name: docker, dockerfile: Dockerfile, ports: [80, '127.0.0.2::81'], forward: 82, \
             run_options: -P -p 83/udp --expose 84}}
platforms: [{{name: linux}}]
suites: [{{name: web}}]
{multisuites}"
        );
        let project = Project::new()
            .file("kitchen.yml", &config)
            .file("Dockerfile", "FROM banquet/busybox:1\nEXPOSE 85\n");
        project.kitchen("create").succeeds();
        let filter = format!("label=org.banquet.project={}", project_id(project.path()));
        let ports = ask_docker(&["ps", "--filter", &filter, "--format", "{{.Ports}}"]);
        project.kitchen("destroy").succeeds();
        project.kitchen("gc --yes --all").succeeds();
        ports
    };
    let ports = published("multisuites: [{name: shop, steps: [converge web]}]");
    assert_eq!(ports.matches("127.0.0.1:").count(), 5, "{ports}");
    assert_eq!(ports.matches("127.0.0.2:").count(), 1, "{ports}");
    assert_eq!(ports.matches("->").count(), 6, "{ports}");
    let ports = published("");
    assert_eq!(ports.matches("0.0.0.0:").count(), 5, "{ports}");
}

/// The names of the running helpers of `project`.
fn helpers(project: &Project) -> Vec<String> {
    let own = format!("label=org.banquet.project={}", project_id(project.path()));
    let filters = ["--filter", &own, "--filter", "label=org.banquet.helper"];
    let names = ask_docker(&[&["ps", "--format={{.Names}}"][..], &filters].concat());
    names.lines().map(String::from).collect()
}

/// Converges without a route, calls `between`, and returns the networks of the helpers that the other
/// steps use to reach the members.
fn networks_of_helpers(project: Project, between: impl FnOnce(&Project)) -> Vec<String> {
    let project = without_route(project, "");
    project.kitchen("converge").succeeds();
    between(&project);
    let running = project.start("test --from 2").until("waited2");
    let format = "--format={{.HostConfig.NetworkMode}}";
    let networks = helpers(&project)
        .iter()
        .map(|name| ask_docker(&["inspect", format, name]).trim().to_owned())
        .filter(|network| !network.starts_with("container:"))
        .collect();
    project.write("go", "");
    running.wait().succeeds();
    project.kitchen("destroy").succeeds();
    assert_nothing_is_left(&project);
    networks
}

const WAIT_THEN_HOLD: &str = "
  - converge web app
  - {step: wait web, port: 8080, timeout: 20s}
  - {step: run, command: 'echo waited$((1+1)); until test -e go; do sleep 0.1; done', timeout: 2m}";

fn is_cluster_network(name: &str) -> bool {
    name.starts_with("banquet-")
}

#[needs("docker", "nftables", "root")]
#[test]
fn helper_stays_out_of_the_cluster_network_unless_the_host_is_forbidden() {
    assert_eq!(
        networks_of_helpers(pair("", WAIT_THEN_HOLD), |_| {}),
        ["host"]
    );

    let forbidden = pair("", WAIT_THEN_HOLD).env("BANQUET_HOST_HELPER", "off");
    let networks = networks_of_helpers(forbidden, |_| {});
    assert!(
        matches!(&networks[..], [name] if is_cluster_network(name)),
        "{networks:?}"
    );
}

#[needs("docker", "nftables", "root")]
#[test]
fn helper_joins_the_cluster_network_if_the_host_does_not_reach_it() {
    // Each member drops its answers to the gateway, which is the engine's machine.
    let driver = "cap_add: [NET_ADMIN]";
    let networks = networks_of_helpers(pair(driver, WAIT_THEN_HOLD), |project| {
        let block = r#"set -- $(ip route show 0.0.0.0/0); ip route add blackhole "$3""#;
        for member in ["web", "app"] {
            let state = project.read(&format!(".kitchen/{member}-linux.yml"));
            ask_docker(&["exec", container_id(&state), "sh", "-ec", block]);
        }
    });
    assert!(
        networks.iter().any(|name| is_cluster_network(name)),
        "{networks:?}"
    );
}

#[needs("docker", "nftables", "root")]
#[test]
fn a_published_port_without_a_listener_fails_the_wait() {
    let steps = "\n  - {step: wait web, port: 5432, timeout: 3s}\n  - converge app";
    let project = without_route(pair("ports: ['127.0.0.1::5432']", steps), "");
    let ran = project.kitchen("test --destroy=always").exits(10);
    assert!(
        ran.transcript().contains("port 5432"),
        "{}",
        ran.transcript()
    );
}

const LONG_HEARTBEAT: &str = "
  - converge web app
  - {step: exec web, command: echo up >/tmp/index.html}
  - during:
      heartbeat: {http: 'http://web:8080/', every: 10ms, timeout: 20s}
    steps: [{step: run, command: 'echo beating$((1+1)); sleep 100'}]";

#[needs("docker", "nftables", "root")]
#[test]
fn a_killed_helper_is_not_an_outage() {
    let project = without_route(pair("", LONG_HEARTBEAT), "");
    let running = project.start("test --destroy=always").until("beating2");
    let name = helpers(&project).pop().unwrap();
    ask_docker(&["kill", &name]);
    let transcript = running.wait().exits(20).transcript();
    let cause = format!("the helper container {name} has ended");
    assert!(transcript.contains(&cause), "{transcript}");
    assert!(!transcript.contains("were lost"), "{transcript}");
    assert_nothing_is_left(&project);
}

#[needs("docker", "nftables", "root")]
#[test]
fn the_helper_ends_with_a_killed_kitchen_and_gc_removes_its_image() {
    let project = without_route(pair("", LONG_HEARTBEAT), "");
    let running = project.start("test").until("beating2");
    let names = helpers(&project);
    assert!(!names.is_empty());
    running.signal("KILL").wait();
    // This fails if the engine has removed one of the containers already.
    let waited = Command::new("timeout")
        .args(["60", "docker", "wait"])
        .args(&names)
        .output();
    assert_eq!(helpers(&project), Vec::<String>::new(), "{waited:?}");
    std::fs::remove_dir_all(project.path().join(".kitchen")).unwrap();
    project
        .kitchen("gc --yes")
        .succeeds()
        .prints("helper-image");
    assert_nothing_is_left(&project);
}

#[needs("docker", "nftables", "root")]
#[test]
fn a_heartbeat_through_the_helper_measures_an_outage_and_the_recovery() {
    let driver = "run_command: [httpd, -f, -p, '8080', -h, /etc]";
    let steps = "
  - {step: wait web, port: 8080}
  - during:
      heartbeat: {http: {url: 'http://web:8080/hostname', body: ^web}, every: 50ms, timeout: 500ms, max_outage: LIMIT}
    steps: [{step: kill web, for: 1s}]
  - partition web | app
  - {heartbeat: {http: 'http://app:8080/hostname', from: web, count: 1, timeout: 300ms}, expect_failure: true}";
    for (limit, code) in [("2m", 0), ("100ms", 10)] {
        let project = without_route(pair(driver, &steps.replace("LIMIT", limit)), "");
        project.kitchen("test --destroy=always").exits(code);
    }
}

#[needs("docker", "nftables", "root")]
#[test]
fn a_heartbeat_from_a_member_goes_on_after_its_reboot() {
    let steps = "
  - converge web
  - during:
      heartbeat: {tcp: 'web:8080', from: app, every: 50ms, timeout: 1s, max_outage: 1m}
    steps: [sleep 200ms, reboot app]";
    for project in [pair("", steps), without_route(pair("", steps), "")] {
        project.kitchen("test --destroy=always").succeeds();
    }
}

#[needs("curl", "docker", "nftables", "root")]
#[test]
fn a_client_of_a_forwarded_port_waits_for_a_paused_member() {
    let steps = "
  - converge web app
  - {step: exec web, command: echo up >/tmp/index.html}
  - pause web
  - {step: run, command: 'curl -m 0.5 {{peers.web.ports.8080}}', expect_failure: {exit_code: 28}}
  - concurrent:
    - {step: run, command: 'curl -fm 100 {{peers.web.ports.8080}} | grep up'}
    - steps: [sleep 500ms, resume web]";
    without_route(pair("", steps), "")
        .kitchen("test --destroy=always")
        .succeeds();
}

#[needs("docker", "nftables", "root")]
#[test]
fn a_published_port_on_another_machine_is_not_an_outage() {
    let steps = "\n  - converge web app\n  - heartbeat: {tcp: 'localhost:PORT', count: 2}";
    let project = without_route(
        pair("ports: ['127.0.0.1::8080']", &steps.replace("PORT", "1")),
        "",
    );
    project.kitchen("converge").succeeds();
    let state = project.read(".kitchen/web-linux.yml");
    let published = ask_docker(&["port", container_id(&state), "8080"]);
    let port = published.rsplit(':').next().unwrap();
    let text = project
        .read("kitchen.yml")
        .replace("localhost:1", &format!("localhost:{port}"));
    project.write("kitchen.yml", &text);
    let transcript = project.kitchen("test --from 2").exits(3).transcript();
    assert!(
        transcript.contains("on the machine of its engine"),
        "{transcript}"
    );
}

#[needs("python3", "docker", "nftables", "root")]
#[test]
fn large_transfers_pass_through_the_helper_in_both_directions() {
    let client = "import socket, sys, threading, random
host, port = sys.argv[1].split(':')
data = random.Random(1).randbytes(8 << 20)
stream = socket.create_connection((host, int(port)), 60)
threading.Thread(target=lambda: (stream.sendall(data), stream.shutdown(socket.SHUT_WR))).start()
assert stream.makefile('rb').read() == data
";
    let steps = "
  - {step: wait web app, port: 7}
  - {step: run, command: 'python3 client.py {{peers.web.ports.7}}'}";
    let project = pair("run_command: [nc, -ll, -p, '7', -e, cat]", steps).file("client.py", client);
    without_route(project, "")
        .kitchen("test --destroy=always")
        .succeeds();
}

#[needs("docker", "nftables", "root")]
#[test]
fn the_helper_sets_the_same_rules_as_nft() {
    let steps = "
  - {step: drop web, percent: 12.5}
  - {step: drop app > web, percent: 100}
  - {step: limit web, rate: 4096}
  - reset web
  - dns web
  - {step: run, command: 'echo first$((1+1)); read line <go'}
  - heal
  - partition web | app
  - {step: run, command: 'echo second$((1+1)); read line <go'}
  - heal
  - {step: run, command: 'echo third$((1+1)); read line <go'}";
    let rules = |project: Project| {
        let fifo = project.path().join("go");
        assert!(
            Command::new("mkfifo")
                .arg(&fifo)
                .status()
                .unwrap()
                .success()
        );
        let (mut running, mut listed) = (project.start("test --destroy=always"), Vec::new());
        for moment in ["first2", "second2", "third2"] {
            running = running.until(moment);
            listed.push(rules_of_web(&project));
            std::fs::write(&fifo, "\n").unwrap();
        }
        running.wait().succeeds();
        listed
    };
    let expected = rules(pair("", steps));
    assert!(
        expected[0].contains("meta random") && expected[1].contains("PEER drop"),
        "{expected:?}"
    );
    assert_eq!(expected[2], "");
    assert_eq!(rules(without_route(pair("", steps), "")), expected);
}

fn container_id(state: &str) -> &str {
    let id = state
        .lines()
        .find_map(|line| line.strip_prefix("container_id: "));
    id.unwrap().trim_matches(['"', '\''])
}

/// The kitchen's table in the member `web`, without the addresses that differ between runs.
fn rules_of_web(project: &Project) -> String {
    let state = project.read(".kitchen/web-linux.yml");
    let pid = ask_docker(&["inspect", "-f{{.State.Pid}}", container_id(&state)]);
    let list = [
        "-n",
        "-t",
        &pid,
        "nft",
        "list",
        "table",
        "inet",
        "banquet_links",
    ];
    let listed = Command::new("nsenter").args(list).output().unwrap().stdout;
    let addresses =
        regex::Regex::new(r"\d+(\.\d+){3}|fe80::[0-9a-f:]+|([0-9a-f]{2}:){5}[0-9a-f]{2}").unwrap();
    addresses
        .replace_all(&String::from_utf8_lossy(&listed), "PEER")
        .into_owned()
}

#[needs("docker", "nftables", "root")]
#[test]
fn peers_are_written_for_an_image_with_another_user() {
    let steps = "\n  - {step: exec app web, command: 'id -u | grep 1500 && grep web /etc/hosts $KITCHEN_PEERS_FILE'}";
    let ran = pair("run_options: --user 1500", steps).kitchen("test --destroy=always");
    ran.succeeds().prints("/etc/hosts:").prints("peers.json:");
}

#[needs("docker", "nftables", "root")]
#[test]
fn names_resolve_in_a_read_only_container() {
    let steps = "\n  - {step: exec app web, command: grep app-linux /etc/hosts}";
    let ran = pair("run_options: --read-only", steps).kitchen("test --destroy=always");
    ran.succeeds().prints("the container is read-only");
}

mod smoke {
    use super::*;

    #[needs("docker", "nftables", "root")]
    #[test]
    fn an_image_without_a_shell_gets_its_peers_and_faults() {
        let dockerfile = "FROM banquet/busybox:1 AS tools\nFROM scratch\n\
                      COPY --from=tools /bin/busybox /httpd\nUSER 1500\n";
        let driver = "dockerfile: Dockerfile, remove_images: true, run_command: [/httpd, -f, -p, '8080', -h, /etc]";
        let steps = "
  - {step: wait web, http: {url: ':8080/hosts', body: app-linux}}
  - {step: wait app, http: {url: 'http://web:8080/kitchen/peers.json', body: app-linux}}
  - partition web | app
  - {heartbeat: {tcp: 'web:8080', from: app, count: 1, timeout: 300ms}, expect_failure: true}";
        let project = without_route(pair(driver, steps).file("Dockerfile", dockerfile), "");
        project.kitchen("test --destroy=always").succeeds();
        assert_nothing_is_left(&project);
    }

    #[needs("curl", "docker", "nftables", "root")]
    #[test]
    fn an_instance_without_a_cluster_has_its_ports() {
        for (target, code) in [("{{instance.ports.8080}}", 0), ("$KITCHEN_ADDRESS:8080", 3)] {
            let text = format!(
                "driver: {{name: docker, image: 'banquet/busybox:1'}}
provisioner: {{name: shell, command: httpd -p 8080 -h /etc}}
verifier: {{name: shell, command: 'curl -f {target}/hostname'}}
platforms: [{{name: linux}}]
suites: [{{name: web}}]"
            );
            let project = without_route(Project::new().file("kitchen.yml", &text), "");
            project.kitchen("test --destroy=always").exits(code);
            assert_nothing_is_left(&project);
        }
    }

    #[needs("docker", "nftables", "root")]
    #[test]
    fn local_engine_as_root() {
        assert_right_verdicts_with_docker(&Project::copy_of(FIXTURE), DIRECT);
    }
}
