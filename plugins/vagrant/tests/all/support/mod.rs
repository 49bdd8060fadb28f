//! The real Vagrant with its docker provider, and a stand-in for other providers.

use std::ops::Deref;
use std::path::{Path, PathBuf};

use banquet_sdk::{Driver, Error, Peers, Result};
use banquet_test_kit::{Directory, Fixture};
use banquet_vagrant::Vagrant;
use serde_json::{Value, json};

pub type Machine = banquet_test_kit::Machine<'static, Vagrant>;

/// An image that Vagrant can log in to.
pub const IMAGE: &str = "banquet/debian-vagrant:1";

/// A driver's section for containers.
pub fn section() -> Value {
    json!({"provider": "docker", "customize": {"image": IMAGE}, "ssh": {"insert_key": false}})
}

/// A project with a run of its own.
pub struct Project(Fixture);

impl Deref for Project {
    type Target = Fixture;

    fn deref(&self) -> &Fixture {
        &self.0
    }
}

impl Project {
    pub fn new() -> Self {
        Self(Fixture::unique("linux"))
    }

    /// The directory of an environment.
    pub fn environment(&self, group: &str) -> PathBuf {
        self.root().join(".kitchen/kitchen-vagrant").join(group)
    }

    /// A machine by itself, or a member of `cluster`.
    pub fn machine(&self, cluster: Option<&str>, suite: &str, section: Value) -> Machine {
        Machine::new(&Vagrant, self.context(cluster, suite, section))
    }

    /// Members of the cluster `shop` that have heard of each other.
    pub async fn members(&self, suites: &[&str], section: impl Fn(&str) -> Value) -> Vec<Machine> {
        let machine = |suite: &&str| self.machine(Some("shop"), suite, section(suite));
        let mut members: Vec<Machine> = suites.iter().map(machine).collect();
        let peers = Peers(members.iter().map(Machine::peer).collect());
        for member in &mut members {
            Vagrant
                .gossip(&member.cx, &peers, &mut member.state)
                .await
                .unwrap();
        }
        members
    }
}

/// Creates all members at once, as the kitchen does.
pub async fn create_all(members: &mut [Machine]) -> Vec<Result<(), Error>> {
    futures::future::join_all(members.iter_mut().map(Machine::create)).await
}

/// The stand-in for Vagrant, with a directory of its own for what it notes.
pub struct StandIn {
    pub dir: Directory,
    program: PathBuf,
}

impl StandIn {
    pub fn new() -> Self {
        let dir = Directory::default();
        let script = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/stand-in/vagrant");
        let program = dir.path().join("vagrant");
        let path = dir.path().display();
        let text = format!(
            "#!/bin/sh\nSTAND_IN='{path}' exec sh '{}' \"$@\"\n",
            script.display()
        );
        dir.write_script("vagrant", &text);
        Self { dir, program }
    }

    /// A driver's section that uses it.
    pub fn section(&self) -> Value {
        json!({
            "provider": "virtualbox", "box": "mine", "vagrant_binary": self.program,
            "lease_directory": self.leases(),
        })
    }

    /// The directory of the leases. Projects that use the same stand-in are on one workstation.
    pub fn leases(&self) -> PathBuf {
        self.dir.path().join("leases")
    }

    /// What it was called with.
    pub fn calls(&self) -> Vec<String> {
        let text = std::fs::read_to_string(self.dir.path().join("calls")).unwrap_or_default();
        let calls = text
            .lines()
            .map(|line| line.replace(" --machine-readable", ""));
        calls.collect()
    }

    pub fn write(&self, name: &str, text: &str) {
        self.dir.write(name, text);
    }
}
