//! Other clients and engines work through the guard.

use super::guard::{describe_own, with_script};
use super::{Cleanup, start_own, unique_name};
use crate::support::{RemoteEngine, ask_docker, needs};

#[needs("compose", "buildx")]
#[test]
fn buildx_builds_and_keeps_the_selected_builder() {
    // A container with the name of a builder stands in for BuildKit's image, which needs a registry.
    let project = with_script(
        r#"docker buildx inspect | grep "^Name: *$OWN"
docker start buildx_buildkit_${OWN}0
docker exec buildx_buildkit_${OWN}0 true
refused docker rm -f buildx_buildkit_${OWN}0
docker buildx --builder default build --output out .
grep mine out/built
"#,
    );
    let name = unique_name(&project);
    let builder = format!("buildx_buildkit_{name}0");
    let settings = project.path().join("buildx");
    let project = project
        .file("Dockerfile", "FROM scratch\nCOPY data/rows /built\n")
        .env("BUILDX_CONFIG", settings.to_str().unwrap());
    let selecting = std::process::Command::new("docker")
        .args(["buildx", "create", "--use", "--name", &name])
        .env("BUILDX_CONFIG", &settings)
        .status();
    assert!(selecting.unwrap().success());
    let selection = project.read("buildx/current");
    ask_docker(&[
        "create",
        "--name",
        &builder,
        "--network=none",
        "banquet/busybox:1",
        "sleep",
        "600",
    ]);
    let _remove = Cleanup(|| drop(ask_docker(&["rm", "-f", &builder])));
    project.kitchen("test").succeeds();
    assert_eq!(project.read("buildx/current"), selection);
}

const PYTHON_CLIENTS: &str = r#"
import os

import docker
from testcontainers.core.container import DockerContainer
from testcontainers.core.network import Network

own = os.environ["OWN"]
client = docker.from_env()
assert client.containers.run("banquet/busybox:1", "echo hello", network_mode="none", remove=True) == b"hello\n"
try:
    client.containers.get(f"{own}-db-1").remove(force=True)
except docker.errors.APIError as error:
    print(error.explanation)

web = DockerContainer("banquet/busybox:1", command="httpd -f -h /etc").with_exposed_ports(80)
with Network() as network, web.with_network(network):
    assert web.exec("cat /etc/hostname").exit_code == 0
    assert web.get_exposed_port(80)
    reaper = client.containers.list(filters={"ancestor": os.environ["RYUK_CONTAINER_IMAGE"]})[0]
    assert reaper.attrs["Mounts"][0]["Source"].endswith("/run/docker.sock")
"#;

/// A stand-in for the reaper's image, which needs a registry. It ends with its client, and does not use its socket.
const REAPER: &str = r#"FROM banquet/busybox:1
CMD ["sh", "-c", "echo 'stand-in Started!'; exec nc -l -p 8080 -e sh -c 'read filter; echo ACK; cat'"]
"#;

#[needs("compose", "testcontainers")]
#[test]
fn sdk_for_python_and_testcontainers_work() {
    let project = with_script(
        "docker build -t $RYUK_CONTAINER_IMAGE reaper\ntestcontainers-python clients.py",
    );
    let image = format!("{}/ryuk:1", unique_name(&project));
    let project = project
        .file("clients.py", PYTHON_CLIENTS)
        .file("reaper/Dockerfile", REAPER)
        .env("DOCKER_BUILDKIT", "0")
        .env("RYUK_CONTAINER_IMAGE", &image);
    let _own = start_own(&project);
    let _remove = Cleanup(|| drop(ask_docker(&["rmi", "-f", &image])));
    let before = describe_own(&project);
    project
        .kitchen("test")
        .succeeds()
        .prints("the kitchen refuses to remove the container");
    assert_eq!(describe_own(&project), before);
}

#[needs("compose", "remote-engine", "root")]
#[test]
fn remote_engine_is_guarded() {
    for engine in [RemoteEngine::tls(), RemoteEngine::ssh()] {
        let script = r#"refused $COMPOSE down -v
test "$(seq 50000 | docker run --rm -i --network none banquet/busybox:1 wc -l)" = 50000
test "$TESTCONTAINERS_HOST_OVERRIDE" = 127.0.0.1
"#;
        let project = with_script(script).with_engine(&engine);
        let _own = start_own(&project);
        let before = describe_own(&project);
        project.kitchen("test").succeeds();
        assert_eq!(describe_own(&project), before);
    }
}
