//! A project in a temporary directory with sandboxes in it.
#![allow(dead_code, reason = "each test program uses its part")]

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, Instant};

use banquet_sandbox::{SandboxDriver, SandboxTransport};
use banquet_sdk::{
    Connection, Context, Driver, Exec, Identity, MemoryStore, Peer, Peers, State, Transport,
};
use banquet_sdk_testing::settings;
use banquet_test_kit::{Directory, answer, find_processes, identity, run};

/// Where the helper is, if not where cargo put it: an ordinary user may not look there.
pub const HELPER: &str = "BANQUET_TEST_HELPER";

pub fn helper() -> PathBuf {
    std::env::var_os(HELPER)
        .unwrap_or_else(|| env!("CARGO_BIN_EXE_banquet-sandbox").into())
        .into()
}

pub async fn project() -> Project {
    let project = Project::new();
    let machine = project.machine(None, "doctor");
    let findings = project.driver.doctor(&machine.cx).await.unwrap();
    assert!(findings.is_empty(), "{findings:?}");
    project
}

pub struct Project {
    /// Removed in the end by the process that made it.
    place: Option<Directory>,
    pub root: PathBuf,
    pub driver: SandboxDriver,
    pub transport: SandboxTransport,
    name: String,
}

/// One instance and what is remembered of it.
pub struct Machine {
    pub cx: Context,
    pub state: State,
    pub store: Arc<MemoryStore>,
}

impl Project {
    fn new() -> Self {
        let place = Directory::default();
        let mut project = Self::of(place.path());
        project.place = Some(place);
        project
    }

    /// The project in this directory, whichever process asks.
    pub fn of(root: &Path) -> Self {
        let name = format!("test-{}", root.file_name().unwrap().display());
        Self {
            driver: SandboxDriver::new(helper()),
            transport: SandboxTransport::new(helper()),
            place: None,
            root: root.to_owned(),
            name,
        }
    }

    pub fn machine(&self, cluster: Option<&str>, suite: &str) -> Machine {
        self.machine_with(cluster, suite, serde_json::json!({}))
    }

    pub fn machine_with(
        &self,
        cluster: Option<&str>,
        suite: &str,
        config: serde_json::Value,
    ) -> Machine {
        let identity = Identity {
            project: self.name.clone(),
            run: "r1".into(),
            ..identity(cluster, suite, "linux")
        };
        let store = Arc::new(MemoryStore::default());
        Machine {
            cx: Context::for_tests(identity, self.root.clone(), settings(config)),
            state: State::new(serde_json::Map::new(), store.clone()),
            store,
        }
    }

    pub async fn connect(&self, machine: &Machine) -> Box<dyn Connection> {
        self.transport
            .connect(&machine.cx, &machine.state)
            .await
            .unwrap()
    }

    /// Exit code and both outputs of a command.
    pub async fn run(&self, machine: &Machine, command: &str) -> (i32, String, String) {
        let (status, out, err) = run(&*self.connect(machine).await, &Exec::new(command)).await;
        (status.0, out, err)
    }

    /// Standard output of a command that must succeed.
    pub async fn out(&self, machine: &Machine, command: &str) -> String {
        answer(&*self.connect(machine).await, command).await
    }

    /// The helpers of this project that live: pids and command lines.
    pub fn helpers(&self) -> Vec<(u32, String)> {
        find_processes(&format!("--project={}", self.name))
    }
}

impl Drop for Project {
    fn drop(&mut self) {
        // A test that failed midway leaves nothing on the machine either.
        for (pid, _) in self.helpers() {
            let pid = rustix::process::Pid::from_raw(pid.cast_signed()).unwrap();
            let _ = rustix::process::kill_process(pid, rustix::process::Signal::KILL);
        }
    }
}

pub fn peers(machines: &[&Machine]) -> Peers {
    let peer = |machine: &&Machine| Peer {
        suite: machine.cx.identity.suite.clone(),
        instance: machine.cx.identity.instance.clone(),
        platform: machine.cx.identity.platform.clone(),
        driver: "sandbox".into(),
        address: machine.state.address().map(Into::into),
        ..Peer::default()
    };
    Peers(machines.iter().map(peer).collect())
}

/// Makes all the machines at once.
pub async fn create_all(driver: &SandboxDriver, machines: &mut [Machine]) {
    let mut tasks = tokio::task::JoinSet::new();
    for (index, machine) in machines.iter().enumerate() {
        let (driver, cx, mut state) = (driver.clone(), machine.cx.clone(), machine.state.clone());
        tasks.spawn(async move {
            driver.create(&cx, &mut state).await.unwrap();
            (index, state)
        });
    }
    while let Some(done) = tasks.join_next().await {
        let (index, state) = done.unwrap();
        machines[index].state = state;
    }
}

/// Removes all the machines at once, and what they share.
pub async fn destroy_all(driver: &SandboxDriver, machines: &mut [Machine]) {
    let mut tasks = tokio::task::JoinSet::new();
    for machine in machines.iter() {
        let (driver, cx, mut state) = (driver.clone(), machine.cx.clone(), machine.state.clone());
        tasks.spawn(async move { driver.destroy(&cx, &mut state).await.unwrap() });
    }
    tasks.join_all().await;
    driver.dissolve(&machines[0].cx).await.unwrap();
}

/// Waits until no helper is left: those that watch pipes see the end of the instance by themselves.
pub async fn gone(project: &Project) {
    let deadline = Instant::now() + Duration::from_secs(60);
    while !project.helpers().is_empty() {
        assert!(Instant::now() < deadline, "{:?}", project.helpers());
        tokio::time::sleep(Duration::from_millis(2)).await;
    }
}
