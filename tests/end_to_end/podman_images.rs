//! Images, volumes and snapshots on a real Podman.
#![cfg(target_os = "linux")]

use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};

use tempfile::TempDir;

use crate::support::{Project, needs};

/// A Podman with its own storage and network namespace, which has the image `banquet/busybox:1`.
struct Podman {
    directory: TempDir,
    service: Child,
}

impl Podman {
    fn start() -> Self {
        let directory = TempDir::new().expect("a temporary directory");
        let script = "exec podman --root \"$PWD/root\" --runroot \"$PWD/run\" --tmpdir \"$PWD/tmp\" \
                      --runtime runc --storage-driver vfs --cgroup-manager cgroupfs --events-backend none \
                      system service --time 120 \"unix://$PWD/socket\"";
        // Podman's default limits can be above those of this process.
        let config =
            "[containers]\ndefault_ulimits = [\"nofile=1024:1024\", \"nproc=4096:4096\"]\n";
        std::fs::write(directory.path().join("config"), config).expect("a file");
        let service = Command::new("unshare")
            .args(["--net", "--mount", "sh", "-c", script])
            .current_dir(directory.path())
            .env("CONTAINERS_CONF", directory.path().join("config"))
            .stdout(Stdio::null())
            .stderr(Stdio::null())
            .spawn()
            .expect("podman runs");
        let podman = Self { directory, service };
        let deadline = Instant::now() + Duration::from_secs(60);
        while !podman.directory.path().join("socket").exists() {
            assert!(Instant::now() < deadline, "podman does not listen");
            std::thread::sleep(Duration::from_millis(20));
        }
        podman.shell("docker save banquet/busybox:1 | docker -H $PODMAN load");
        podman
    }

    fn host(&self) -> String {
        format!("unix://{}/socket", self.directory.path().display())
    }

    fn shell(&self, line: &str) -> String {
        let mut command = Command::new("sh");
        command.args(["-c", line]).env("PODMAN", self.host());
        let output = command.output().expect("sh runs");
        assert!(output.status.success(), "{line}: {output:?}");
        String::from_utf8_lossy(&output.stdout).into_owned()
    }

    fn project(&self, driver: &str, check: &str) -> Project {
        let kitchen = format!(
            "driver: {{network_mode: none, pull: never, {driver}}}\nprovisioner: dummy\n\
             verifier: {{name: shell, remote_exec: true, command: '{check}'}}\n\
             platforms: [{{name: linux}}]\nsuites: [{{name: a}}]\n"
        );
        let project = Project::new().env("DOCKER_HOST", &self.host());
        project.file("kitchen.yml", &kitchen)
    }
}

impl Drop for Podman {
    fn drop(&mut self) {
        let line = "docker ps -aq | xargs -r docker rm -f";
        let _ = Command::new("sh")
            .args(["-c", line])
            .env("DOCKER_HOST", self.host())
            .output();
        let _ = self.service.kill();
        let _ = self.service.wait();
    }
}

#[test]
fn dokken_has_chef() {
    if !needs("docker") || !needs("root") || !needs("podman") {
        return;
    }
    let podman = Podman::start();
    // Like a real image with Chef, it need not have any command.
    podman.shell(
        "docker run --rm --network=none banquet/busybox:1 \
         sh -c 'mkdir -p /opt/chef; touch /opt/chef/client; tar c opt' \
         | docker -H $PODMAN import -c 'VOLUME /opt/chef' - stand-in/chef:18",
    );
    let driver =
        "name: dokken, image: 'banquet/busybox:1', chef_image: stand-in/chef, chef_version: 18";
    let project = podman.project(driver, "test -e /opt/chef/client");
    project.kitchen("test --destroy=always").succeeds();
    assert_eq!(podman.shell("docker -H $PODMAN ps -aq"), "");
}

#[test]
fn gc_removes_lost_snapshots_and_built_images() {
    if !needs("docker") || !needs("root") || !needs("podman") {
        return;
    }
    let podman = Podman::start();
    let list = "docker -H $PODMAN images --all --quiet";
    let before = podman.shell(list);
    let dockerfile =
        "FROM banquet/busybox:1\nARG TARGETARCH\nCOPY --chmod=755 tool /$TARGETARCH.sh\n";
    let project = podman
        .project("name: docker, dockerfile: Dockerfile", "test -x /?*.sh")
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
