//! Images, volumes and snapshots on a real Podman.
#![cfg(target_os = "linux")]

use crate::support::{Podman, Project, needs};

fn project(podman: &Podman, driver: &str, check: &str) -> Project {
    let kitchen = format!(
        "driver: {{network_mode: none, pull: never, {driver}}}\nprovisioner: dummy\n\
             verifier: {{name: shell, remote_exec: true, command: '{check}'}}\n\
             platforms: [{{name: linux}}]\nsuites: [{{name: a}}]\n"
    );
    let project = Project::new().env("DOCKER_HOST", &podman.host());
    project.file("kitchen.yml", &kitchen)
}

#[needs("docker", "podman", "root")]
#[test]
fn dokken_has_chef() {
    let podman = Podman::start();
    // Like a real image with Chef, it need not have any command.
    podman.shell(
        "docker run --rm --network=none banquet/busybox:1 \
         sh -c 'mkdir -p /opt/chef; touch /opt/chef/client; tar c opt' \
         | docker -H $PODMAN import -c 'VOLUME /opt/chef' - stand-in/chef:18",
    );
    let driver =
        "name: dokken, image: 'banquet/busybox:1', chef_image: stand-in/chef, chef_version: 18";
    let project = project(&podman, driver, "test -e /opt/chef/client");
    project.kitchen("test --destroy=always").succeeds();
    assert_eq!(podman.shell("docker -H $PODMAN ps -aq"), "");
}

#[needs("docker", "podman", "root")]
#[test]
fn gc_removes_lost_snapshots_and_built_images() {
    let podman = Podman::start();
    let list = "docker -H $PODMAN images --all --quiet";
    let before = podman.shell(list);
    let dockerfile =
        "FROM banquet/busybox:1\nARG TARGETARCH\nCOPY --chmod=755 tool /$TARGETARCH.sh\n";
    let project = project(
        &podman,
        "name: docker, dockerfile: Dockerfile",
        "test -x /?*.sh",
    )
    .file("Dockerfile", dockerfile)
    .file("tool", "true\n");
    for command in ["verify", "snapshot create one", "destroy"] {
        project.kitchen(command).succeeds();
    }
    project.kitchen("gc").prints("Nothing was left behind");
    std::fs::remove_dir_all(project.path().join(".kitchen/snapshots")).expect("snapshots");
    // A failed build leaves layers.
    project.write(
        "Dockerfile",
        "FROM banquet/busybox:1\nENV A=1\nCOPY absent /\n",
    );
    project.kitchen("create").exits(3);
    project.kitchen("destroy").succeeds();
    project.kitchen("gc --yes").succeeds().prints("-snapshot:");
    assert_eq!(podman.shell(list), before);
}
