//! The stand-in for a Windows machine, of `fixtures/windows-cluster`.

use std::collections::BTreeMap;
use std::io::{BufRead, BufReader};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};

use crate::repository;

/// It ends when this is dropped, or when the process ends.
pub struct StandIn {
    process: Child,
    pub variables: BTreeMap<String, String>,
}

/// A Python with the packages of the stand-in, in its directory.
pub fn python() -> Command {
    let mut command = Command::new(std::env::var_os("BANQUET_WINRM").unwrap_or("python3".into()));
    let directory = repository().join("fixtures/windows-cluster/stand-in");
    command.arg("-B").current_dir(directory);
    command
}

impl StandIn {
    /// With options of `serve.py`.
    pub fn start(options: &str) -> Self {
        Self::try_start(options).unwrap()
    }

    /// For the benchmarks, which go on without the stand-in.
    pub fn try_start(options: &str) -> Result<Self, &'static str> {
        Self::run(python(), options)
    }

    /// In the network namespace of the process `pid`, which has `address`. Its packets then cross real links.
    pub fn start_in_namespace(pid: &str, address: &str) -> Self {
        let python = python();
        let mut command = Command::new("nsenter");
        command.args(["--net", "--target", pid]);
        command.arg(python.get_program()).args(python.get_args());
        command.current_dir(python.get_current_dir().unwrap());
        Self::run(command, &format!("--address {address}")).unwrap()
    }

    fn run(mut python: Command, options: &str) -> Result<Self, &'static str> {
        let mut starting = || {
            let mut process = python
                .arg("serve.py")
                .args(options.split_whitespace())
                .stdin(Stdio::piped())
                .stdout(Stdio::piped())
                .spawn()
                .ok()?;
            let line = BufReader::new(process.stdout.take()?)
                .lines()
                .next()?
                .ok()?;
            Some(Self {
                process,
                variables: serde_json::from_str(&line).ok()?,
            })
        };
        starting().ok_or("see fixtures/windows-cluster/README.md")
    }

    /// A path on drive C:.
    pub fn path(&self, name: &str) -> PathBuf {
        Path::new(&self.variables["WINDOWS_DRIVE"]).join(name)
    }

    /// Settings of the transport that log in.
    pub fn settings(&self) -> serde_json::Value {
        serde_json::json!({
            "name": "winrm",
            "port": self.variables["WINDOWS_PORT"],
            "password": self.variables["WINDOWS_PASSWORD"],
            "connection_retry_sleep": 0.1,
        })
    }

    /// The action and the size of each request since the last call.
    pub fn requests(&self) -> Vec<(String, usize)> {
        let text = std::fs::read_to_string(self.path("requests")).unwrap();
        std::fs::write(self.path("requests"), "").unwrap();
        text.lines()
            .filter_map(|line| line.split_once(' '))
            .map(|(action, size)| (action.into(), size.parse().unwrap()))
            .collect()
    }
}

impl Drop for StandIn {
    fn drop(&mut self) {
        drop(self.process.stdin.take());
        let _ = self.process.wait();
    }
}
