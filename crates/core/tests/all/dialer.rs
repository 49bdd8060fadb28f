//! Checks and forwards follow a member that returns at another address.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::path::Path;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use banquet_core::plan::{self, Command};
use banquet_core::run::{self, Failure, Outcome, RunHandle};
use banquet_sdk::link_control::PeerRule;
use banquet_sdk::power_control::{PowerControl, Shutdown, Switch};
use banquet_sdk::{
    Capabilities, Connection, Context, Driver, Error, Exchange, ExchangeFailure, Exec, ExitStatus,
    Links, LoginCommand, Output, PluginInfo, PortStream, Power, Relay, RelayPlace, Result, Routes,
    State, Status, Transport, async_trait,
};
use banquet_test_kit::needs;
use tokio::io::AsyncWriteExt;

use crate::support::{Project, open_session};

/// Afterwards `web` is at `NEW_ADDRESS`, and nobody is at its old one.
const MOVE_WEB: &str = "sleep 1s, kill web spare, start spare, start web, kill spare";
const NEW_ADDRESS: &str = "192.0.2.3";
/// This port is open only at `NEW_ADDRESS`. All others are open on every running machine.
const LATE_PORT: u16 = 81;

/// A network in memory. Like a container engine, it gives out the lowest free address.
#[derive(Clone, Default)]
struct Network {
    /// The instance at each address.
    owners: Arc<Mutex<BTreeMap<String, String>>>,
}

impl Network {
    fn attach(&self, cx: &Context, state: &mut State) -> Result<()> {
        self.detach(cx);
        let mut owners = self.owners.lock().unwrap();
        let mut addresses = (1..255).map(|host| format!("192.0.2.{host}"));
        let address = addresses.find(|it| !owners.contains_key(it)).unwrap();
        owners.insert(address.clone(), cx.identity.instance.clone());
        state.set("address", address);
        state.checkpoint()
    }

    fn detach(&self, cx: &Context) {
        let mut owners = self.owners.lock().unwrap();
        owners.retain(|_, it| *it != cx.identity.instance);
    }

    fn accepts(&self, address: &str, port: u16) -> bool {
        let is_open = port != 0 && (port != LATE_PORT || address == NEW_ADDRESS);
        is_open && self.owners.lock().unwrap().contains_key(address)
    }
}

#[derive(serde::Deserialize, schemars::JsonSchema)]
struct NoSettings {}

#[async_trait]
impl Driver for Network {
    fn info(&self) -> PluginInfo {
        PluginInfo::of::<NoSettings>("moving", "machines whose addresses change")
    }

    fn capabilities(&self) -> Capabilities {
        Capabilities {
            transport: Some("moving".into()),
            ..Capabilities::default()
        }
    }

    async fn create(&self, cx: &Context, state: &mut State) -> Result<()> {
        self.attach(cx, state)
    }

    async fn destroy(&self, cx: &Context, state: &mut State) -> Result<()> {
        self.detach(cx);
        state.remove("address");
        Ok(())
    }

    async fn status(&self, cx: &Context, state: &State) -> Result<Status> {
        let owners = self.owners.lock().unwrap();
        Ok(match state.address() {
            None => Status::Absent,
            Some(address) if owners.get(address) == Some(&cx.identity.instance) => Status::Running,
            Some(_) => Status::Stopped,
        })
    }

    fn network(&self) -> &dyn banquet_sdk::Network {
        self
    }

    fn routes(&self) -> &dyn Routes {
        self
    }

    fn power(&self) -> Option<&dyn PowerControl> {
        Some(self)
    }
}

#[async_trait]
impl PowerControl for Network {
    async fn switch(
        &self,
        cx: &Context,
        state: &mut State,
        switch: Switch,
    ) -> Result<Option<Shutdown>> {
        let power = switch.power();
        if power == Power::Start {
            return self.attach(cx, state).map(|()| None);
        }
        self.detach(cx);
        Ok(None)
    }
}

#[async_trait]
impl Routes for Network {
    async fn has_route(&self, _: &Context, _: &State) -> Result<Option<bool>> {
        Ok(Some(false))
    }

    async fn relay(&self, _: &Context, _: &State, _: RelayPlace) -> Result<Option<Arc<dyn Relay>>> {
        Ok(Some(Arc::new(self.clone())))
    }
}

#[async_trait]
impl banquet_sdk::Network for Network {
    async fn set(
        &self,
        _: &Context,
        _: &mut State,
        _: &Links,
        _rules: &[PeerRule],
    ) -> Result<bool> {
        Ok(true)
    }
}

#[async_trait]
impl Relay for Network {
    async fn exchange(&self, target: SocketAddr, _: &[u8], _: Duration) -> Result<Exchange> {
        let response = if self.accepts(&target.ip().to_string(), target.port()) {
            Ok(b"HTTP/1.1 204 No Content\r\n\r\n".into())
        } else {
            Err(ExchangeFailure::Connect("refused".into()))
        };
        Ok(Exchange {
            took: Duration::ZERO,
            response,
        })
    }
}

#[async_trait]
impl Transport for Network {
    fn info(&self) -> PluginInfo {
        Driver::info(self)
    }

    async fn connect(&self, _: &Context, state: &State) -> Result<Box<dyn Connection>> {
        Ok(Box::new(FixedConnection {
            network: self.clone(),
            address: state.address().unwrap().into(),
        }))
    }

    async fn login(&self, _: &Context, _: &State) -> Result<LoginCommand> {
        Err(Error::unsupported("there is no login"))
    }
}

/// Stays with the address for which it was opened.
struct FixedConnection {
    network: Network,
    address: String,
}

#[async_trait]
impl Connection for FixedConnection {
    /// `reach ADDRESS PORT` connects. Every other command succeeds.
    async fn exec(&self, exec: &Exec, _: &dyn Output) -> Result<ExitStatus> {
        let command = exec.command.trim_start_matches("set -e; ");
        let is_success = match command.split(' ').collect::<Vec<_>>()[..] {
            ["reach", address, port] => self.network.accepts(address, port.parse().unwrap()),
            _ => true,
        };
        Ok(ExitStatus((!is_success).into()))
    }

    async fn upload(&self, _: &[&Path], _: &str) -> Result<()> {
        Ok(())
    }

    async fn download(&self, _: &[&str], _: &Path) -> Result<()> {
        Ok(())
    }

    /// The server sends its address.
    async fn dial(&self, port: u16) -> Result<Box<dyn PortStream>> {
        if !self.network.accepts(&self.address, port) {
            return Err(Error::machine("refused"));
        }
        let (client, mut server) = tokio::io::duplex(64);
        server
            .write_all(format!("{}\n", self.address).as_bytes())
            .await?;
        Ok(Box::new(client))
    }
}

fn project_with(step: &str) -> Project {
    Project::with_whole_file(&format!(
        "driver: moving\ntransport: moving\nprovisioner: dummy\nplatforms: [{{name: host}}]\n\
         suites: [{{name: client}}, {{name: web}}, {{name: spare}}]\n\
         multisuites: [{{name: app, steps: [converge client, converge web, converge spare, {step}]}}]\n"
    ))
}

async fn run_test(project: &Project) -> std::result::Result<(), Failure> {
    let session = open_session(project.directory.path(), |registry| {
        let network = Network::default();
        registry.add_driver(network.clone());
        registry.add_transport(network);
    });
    let selection = session.matrix().select(None).unwrap();
    let plan = session.plan(&selection, Command::Test, &plan::Options::default());
    // The members get their first addresses in order.
    let options = run::Options {
        members: 1,
        ..run::Options::default()
    };
    let RunHandle {
        mut events, run, ..
    } = session.start(plan.unwrap(), options);
    let drain = async { while events.recv().await.is_some() {} };
    let (mut summary, ()) = tokio::join!(run, drain);
    match summary.subjects.remove(0).outcome {
        Outcome::Passed => Ok(()),
        Outcome::Failed(failure) => Err(failure),
        other => panic!("{other:?}"),
    }
}

fn heartbeat_during(probe: &str, steps: &str) -> Project {
    project_with(&format!(
        "{{during: {{heartbeat: {{{probe}, every: 100ms, max_outage: 2s}}}}, steps: [{steps}, sleep 5s]}}"
    ))
}

#[tokio::test(start_paused = true)]
async fn heartbeat_follows_its_target() {
    let recreate =
        "sleep 1s, destroy web, kill spare, start spare, sleep 1s, create web, kill spare";
    for probe in [
        "tcp: 'web:80'",
        "http: 'http://{{peers.web.address}}/'",
        "from: client, http: 'http://web/'",
        "from: client, exec: 'reach {{peers.web.address}} 80'",
    ] {
        for steps in [MOVE_WEB, recreate] {
            let result = run_test(&heartbeat_during(probe, steps)).await;
            assert_eq!(result, Ok(()), "{probe} during {steps}");
        }
    }
}

#[tokio::test(start_paused = true)]
async fn heartbeat_is_not_answered_by_the_next_owner_of_the_address() {
    for probe in ["tcp: 'web:80'", "tcp: '{{peers.web.address}}:80'"] {
        for removal in ["kill web", "destroy web"] {
            let steps = format!("sleep 1s, {removal}, kill spare, start spare");
            let result = run_test(&heartbeat_during(probe, &steps)).await;
            let failure = result.expect_err(&steps);
            assert!(failure.verdict, "{probe} during {steps}: {failure:?}");
        }
    }
}

#[tokio::test(start_paused = true)]
async fn wait_follows_its_member_and_its_peer() {
    for wait in [
        "wait web, port: 81",
        "wait client, http: 'http://web:81/'",
        "wait client, http: 'http://{{peers.web.address}}:81/'",
        "wait client, command: 'reach {{peers.web.address}} 81'",
    ] {
        for (steps, passes) in [(MOVE_WEB, true), ("sleep 1s", false)] {
            let step =
                format!("{{concurrent: [{{step: {wait}, timeout: 20s}}, {{steps: [{steps}]}}]}}");
            let result = run_test(&project_with(&step)).await;
            assert_eq!(result.is_ok(), passes, "{step}: {result:?}");
        }
    }
}

#[cfg(unix)]
#[needs("bash")]
#[tokio::test]
async fn workload_follows_a_member_through_its_forwarded_port() {
    let workload =
        "{workload: {command: 'bash client {{peers.web.ports.80}}', grace: 2m}, check: set}";
    let first_answer =
        "{step: run, command: 'until test -s answers; do sleep 0.1; done', timeout: 2m}";
    let project = project_with(&format!(
        "{{during: {workload}, steps: [{first_answer}, {MOVE_WEB}]}}"
    ));
    project.directory.write(
        "client",
        r"ask() { until read line < /dev/tcp/${1/://}; do sleep 0.1; done; echo $line >> answers; }
          echo invoke 1 add key 1; ask $1; echo ok 1 add key 1
          cat
          echo invoke 1 read key; ask $1; echo ok 1 read key 1",
    );
    assert_eq!(run_test(&project).await, Ok(()));
    let answers = std::fs::read_to_string(project.directory.path().join("answers"));
    assert_eq!(answers.unwrap(), format!("192.0.2.2\n{NEW_ADDRESS}\n"));
}
