//! A simulated cluster with a service whose true outages and data losses are known. It is the driver
//! and the transport of a real session, and runs in tokio's paused time.

use std::net::{IpAddr, Ipv4Addr};
use std::path::Path;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use banquet_sdk::link_control::PeerRule;
use banquet_sdk::monitor::{Effort, Ending, Monitor, Monitoring, Reading};
use banquet_sdk::power_control::{PowerControl, Shutdown, Switch};
use banquet_sdk::{
    Capabilities, Connection, Context, Driver, Error, Exec, ExitStatus, Line, Links, LoginCommand,
    Network, Output, PluginInfo, PortStream, Power, Result, State, Status, Stream, Transport,
    async_trait,
};
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;

pub const MEMBERS: [&str; 5] = ["client", "server", "backend", "spare1", "spare2"];

/// How the service behaves. A request goes from `client` to `server`, which asks `backend`.
#[derive(Clone, Copy, Debug)]
pub struct Service {
    /// A replica answers during faults.
    pub is_redundant: bool,
    /// The time that it stays down after a fault. `None` is for ever.
    pub recovery: Option<Duration>,
    /// After a fault, it loses one of so many requests for ever.
    pub loses_one_in: Option<usize>,
    /// It forgets its newest value if `server` is killed.
    pub loses_data: bool,
    /// Time between the operations of the workload.
    pub write_interval: Duration,
    /// The workload reads again after its input has ended.
    pub reads_at_end: bool,
}

/// One request, as the service saw it.
#[derive(Clone, Copy, Debug)]
pub struct Request {
    pub is_answered: bool,
    pub is_during_fault: bool,
}

#[derive(Debug, Default)]
pub struct Truth {
    pub requests: Vec<Request>,
    pub has_lost_data: bool,
    /// Whether the fault was between `client` and `server`, or hit `server` itself.
    pub is_fault_on_path: bool,
    /// The members that are off or have broken links.
    broken: Vec<String>,
    fault_ended: Option<Instant>,
    values: Vec<String>,
}

#[derive(Clone)]
pub struct Simulation {
    service: Service,
    pub truth: Arc<Mutex<Truth>>,
    /// This long after its first reading, `spare1` ends for this reason.
    pub crash: Option<(Duration, Ending)>,
    end_of_input: CancellationToken,
}

fn address_of(instance: &str) -> IpAddr {
    let index = MEMBERS.iter().position(|it| instance.starts_with(it));
    Ipv4Addr::new(192, 0, 2, u8::try_from(index.unwrap()).unwrap() + 1).into()
}

impl Simulation {
    pub fn new(service: Service) -> Self {
        Self {
            service,
            truth: Arc::default(),
            crash: None,
            end_of_input: CancellationToken::new(),
        }
    }

    fn set_broken(&self, instance: &str, is_broken: bool) {
        let mut truth = self.truth.lock().unwrap();
        let was_broken = !truth.broken.is_empty();
        truth.broken.retain(|it| it != instance);
        if is_broken {
            truth.broken.push(instance.into());
        } else if was_broken && truth.broken.is_empty() {
            truth.fault_ended = Some(Instant::now());
        }
    }

    fn answer(&self, needs_backend: bool) -> bool {
        let mut truth = self.truth.lock().unwrap();
        let is_during_fault = !truth.broken.is_empty();
        let is_recovering = truth.fault_ended.is_some_and(|ended| {
            self.service
                .recovery
                .is_none_or(|time| ended.elapsed() < time)
        });
        let is_affected = !self.service.is_redundant && (truth.is_fault_on_path || needs_backend);
        let is_dropped = truth.fault_ended.is_some()
            && self
                .service
                .loses_one_in
                .is_some_and(|nth| truth.requests.len().is_multiple_of(nth));
        let is_answered = !(is_dropped || (is_affected && (is_during_fault || is_recovering)));
        truth.requests.push(Request {
            is_answered,
            is_during_fault,
        });
        is_answered
    }

    async fn run_workload(&self, output: &dyn Output) {
        let print = |text: String| {
            output.line(Line {
                stream: Stream::Out,
                text,
            })
        };
        print("kitchen-workload 1 2".into()).await;
        for value in 0.. {
            print(format!("invoke 1 add key {value}")).await;
            if self.answer(true) {
                self.truth.lock().unwrap().values.push(value.to_string());
                print(format!("ok 1 add key {value}")).await;
            } else {
                print(format!("fail 1 add key {value}")).await;
            }
            let pause = tokio::time::sleep(self.service.write_interval);
            if self.end_of_input.run_until_cancelled(pause).await.is_none() {
                break;
            }
        }
        if self.service.reads_at_end {
            tokio::time::sleep(Duration::from_secs(4)).await;
            print("invoke 1 read key".into()).await;
            // The second attempt gets past a partial loss.
            let kind = if self.answer(true) || self.answer(true) {
                "ok"
            } else {
                "fail"
            };
            let values = self.truth.lock().unwrap().values.join(" ");
            print(format!("{kind} 1 read key {values}")).await;
        }
    }
}

#[derive(serde::Deserialize, schemars::JsonSchema)]
struct NoSettings {}

#[async_trait]
impl Driver for Simulation {
    fn info(&self) -> PluginInfo {
        PluginInfo::of::<NoSettings>("simulation", "simulated machines")
    }

    fn capabilities(&self) -> Capabilities {
        Capabilities {
            transport: Some("simulation".into()),
            ..Capabilities::default()
        }
    }

    async fn create(&self, cx: &Context, state: &mut State) -> Result<()> {
        state.set("address", address_of(&cx.identity.instance).to_string());
        Ok(())
    }

    async fn destroy(&self, _cx: &Context, state: &mut State) -> Result<()> {
        state.remove("address");
        Ok(())
    }

    async fn status(&self, _cx: &Context, state: &State) -> Result<Status> {
        Ok(match (state.str("address"), state.str("power")) {
            (None, _) => Status::Absent,
            (_, Some("Pause")) => Status::Paused,
            (_, Some("Kill" | "Stop")) => Status::Stopped,
            _ => Status::Running,
        })
    }

    fn monitoring(&self) -> Option<&dyn Monitoring> {
        self.crash.is_some().then_some(self)
    }

    fn network(&self) -> &dyn Network {
        self
    }

    fn power(&self) -> Option<&dyn PowerControl> {
        Some(self)
    }
}

#[async_trait]
impl PowerControl for Simulation {
    async fn switch(
        &self,
        cx: &Context,
        state: &mut State,
        switch: Switch,
    ) -> Result<Option<Shutdown>> {
        let power = switch.power();
        let instance = &cx.identity.instance;
        state.set("power", format!("{power:?}"));
        state.checkpoint()?;
        self.set_broken(
            instance,
            matches!(power, Power::Kill | Power::Stop | Power::Pause),
        );
        let mut truth = self.truth.lock().unwrap();
        truth.is_fault_on_path = true;
        if power == Power::Kill && self.service.loses_data {
            truth.has_lost_data = truth.values.pop().is_some();
        }
        Ok(None)
    }
}

#[async_trait]
impl Network for Simulation {
    async fn set(
        &self,
        cx: &Context,
        _state: &mut State,
        wanted: &Links,
        _rules: &[PeerRule],
    ) -> Result<bool> {
        let instance = &cx.identity.instance;
        self.set_broken(instance, !wanted.is_empty());
        if instance.starts_with("client") && wanted.cut.contains(&address_of("server")) {
            self.truth.lock().unwrap().is_fault_on_path = true;
        }
        Ok(true)
    }
}

impl Monitoring for Simulation {
    fn monitor(&self, _effort: Effort) -> Box<dyn Monitor> {
        Box::new(CrashMonitor(self.clone(), Instant::now()))
    }
}

struct CrashMonitor(Simulation, Instant);

#[async_trait]
impl Monitor for CrashMonitor {
    async fn read(&mut self, cx: &Context, state: &State) -> Result<Reading> {
        let mut reading = Reading::new(self.0.status(cx, state).await?);
        if let Some((delay, ending)) = self.0.crash
            && cx.identity.instance.starts_with("spare1")
            && self.1.elapsed() >= delay
        {
            (reading.status, reading.ending) = (Status::Stopped, Some(ending));
        }
        Ok(reading)
    }
}

#[async_trait]
impl Transport for Simulation {
    fn info(&self) -> PluginInfo {
        PluginInfo::of::<NoSettings>("simulation", "simulated commands")
    }

    async fn connect(&self, _cx: &Context, _state: &State) -> Result<Box<dyn Connection>> {
        Ok(Box::new(self.clone()))
    }

    async fn login(&self, _cx: &Context, _state: &State) -> Result<LoginCommand> {
        Err(Error::unsupported("the simulation has no login"))
    }
}

#[async_trait]
impl Connection for Simulation {
    async fn exec(&self, exec: &Exec, output: &dyn Output) -> Result<ExitStatus> {
        let command = &exec.command;
        let is_success = if command.contains("simulated-workload") {
            self.run_workload(output).await;
            true
        } else if command == "kill 1" {
            self.end_of_input.cancel();
            true
        } else if command.contains("simulated-request") {
            self.answer(true)
        } else {
            !command.contains("nc -z") || self.answer(false)
        };
        Ok(ExitStatus((!is_success).into()))
    }

    async fn upload(&self, _locals: &[&Path], _remote: &str) -> Result<()> {
        Ok(())
    }

    async fn download(&self, _remotes: &[&str], _local: &Path) -> Result<()> {
        Ok(())
    }

    async fn dial(&self, port: u16) -> Result<Box<dyn PortStream>> {
        Err(Error::machine(format!("port {port} is closed")))
    }
}
