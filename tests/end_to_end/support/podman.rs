//! A real Podman for one test.

use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};

use tempfile::TempDir;

/// A Podman with its own storage and network namespace, which has the image `banquet/busybox:1`.
pub struct Podman {
    directory: TempDir,
    service: Child,
}

impl Podman {
    pub fn start() -> Self {
        let directory = TempDir::new().expect("a temporary directory");
        let script = "ip link set lo up; exec podman --network-config-dir \"$PWD/networks\" \
                      --root \"$PWD/root\" --runroot \"$PWD/run\" --tmpdir \"$PWD/tmp\" \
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

    pub fn host(&self) -> String {
        format!("unix://{}/socket", self.directory.path().display())
    }

    pub fn shell(&self, line: &str) -> String {
        let mut command = Command::new("sh");
        command.args(["-c", line]).env("PODMAN", self.host());
        let output = command.output().expect("sh runs");
        assert!(output.status.success(), "{line}: {output:?}");
        String::from_utf8_lossy(&output.stdout).into_owned()
    }

    /// The words that run a command in Podman's network namespace.
    pub fn prefix(&self) -> [String; 2] {
        [
            "nsenter".into(),
            format!("--net=/proc/{}/ns/net", self.service.id()),
        ]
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
