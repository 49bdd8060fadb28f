//! The emulated servers of `fixtures/metal/lab`.

use std::io::{BufRead, BufReader};
use std::path::PathBuf;
use std::process::{Child, Command, Stdio};

use serde_json::{Value, json};

use crate::process::is_root;
use crate::{Project, check_command, repository};

pub const PASSWORD: &str = "secret-of-the-lab";

pub fn fixture() -> PathBuf {
    repository().join("fixtures/metal")
}

pub(crate) fn check() -> Result<(), String> {
    if !is_root() || !fixture().join("images/disk2.img").exists() {
        return Err("run fixtures/metal/guest/build, and the tests, as root".into());
    }
    let python = std::env::var("BANQUET_SUSHY").unwrap_or("python3".into());
    check_command(&python, &["-c", "import sushy_tools"])?;
    check_command("ipmitool", &["-V"])
        .and_then(|()| check_command("qemu-system-x86_64", &["--version"]))
}

/// Host `number` of a lab, as the driver's `hosts` has it.
pub fn host(number: usize, fingerprint: &str) -> Value {
    let mut bmc = match number {
        2 => json!({"url": "ipmi://127.0.0.1:8002", "cipher": 3}),
        _ => json!({"url": format!("https://127.0.0.1:800{number}"), "fingerprint": fingerprint}),
    };
    (bmc["username"], bmc["password"]) = ("lab".into(), PASSWORD.into());
    let (mac, address) = (
        format!("52:54:00:77:00:1{number}"),
        format!("192.0.2.1{number}"),
    );
    json!({"name": format!("r{number}"), "mac": mac, "address": address, "bmc": bmc})
}

/// The driver's `boot` for a system that runs from memory.
pub fn boot() -> Value {
    let images = fixture().join("images");
    json!({
        "interface": "lab0",
        "kernel": images.join("vmlinuz"),
        "initrd": [images.join("initrd"), images.join("release1")],
        "append": "quiet mitigations=off cryptomgr.notests seed={{boot.url}}",
    })
}

/// It ends when this is dropped.
pub struct Lab {
    child: Child,
    pub directory: PathBuf,
    pub fingerprint: String,
}

impl Lab {
    /// `options` are those of `fixtures/metal/lab/run`.
    pub fn start(options: &str) -> Self {
        let mut command = Command::new(fixture().join("lab/run"));
        command
            .args(options.split_whitespace())
            .stdin(Stdio::piped())
            .stdout(Stdio::piped());
        let mut child = command.spawn().expect("the lab starts");
        let line = BufReader::new(child.stdout.take().expect("a pipe"))
            .lines()
            .next();
        let directory = PathBuf::from(line.expect("the lab starts").expect("its directory"));
        let variables =
            std::fs::read_to_string(directory.join("environment")).expect("its variables");
        let fingerprint = variables
            .lines()
            .find_map(|it| it.strip_prefix("BMC_FINGERPRINT="));
        Self {
            child,
            fingerprint: fingerprint.expect("a fingerprint").into(),
            directory,
        }
    }

    /// The words before a command that runs in the lab's network.
    pub fn prefix(&self) -> [String; 2] {
        [
            "nsenter".into(),
            format!("--net=/proc/{}/ns/net", self.child.id()),
        ]
    }

    /// Lets the commands of `project` run in the lab. Drop the project first.
    pub fn enter(&self, project: Project) -> Project {
        let state = self.directory.display().to_string();
        let project = project.behind(self.prefix()).env("XDG_STATE_HOME", &state);
        project
            .env("BMC_PASSWORD", PASSWORD)
            .env("BMC_FINGERPRINT", &self.fingerprint)
    }

    /// The command for `line` in the lab's network.
    pub fn shell(&self, line: &str) -> Command {
        let [program, option] = self.prefix();
        let mut command = Command::new(program);
        command.args([&option, "sh", "-c", line]);
        command
    }

    /// The number of leases of the projects that have entered it.
    pub fn lease_count(&self) -> usize {
        let leases = self.directory.join("banquet/leases/metal");
        banquet_system::files::with_extension(&leases, "lease")
            .expect("the leases")
            .len()
    }

    /// What the machine without a lease has heard, a line for each answer.
    pub fn answers_to_stranger(&self) -> String {
        std::fs::read_to_string(self.directory.join("stranger")).expect("its log")
    }
}

impl Drop for Lab {
    fn drop(&mut self) {
        // All its processes end with it.
        let _ = self.child.kill();
        let _ = self.child.wait();
        let _ = std::fs::remove_dir_all(&self.directory);
    }
}
