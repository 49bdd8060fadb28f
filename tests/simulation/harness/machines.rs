//! The state of the simulated machines and of the network between them.

use std::cell::Cell;
use std::collections::BTreeMap;
use std::io::Write;
use std::net::{IpAddr, Ipv4Addr};
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use banquet_sdk::monitor::{Ending, Traffic};
use banquet_sdk::{ExchangeFailure, Filter, Links, Status};
use tokio_util::sync::CancellationToken;

use super::monitor::{Progress, count_request};

/// All plugins note their calls here. Outside of `.kitchen`, it would count as an input of the steps.
pub const JOURNAL: &str = ".kitchen/journal";

/// The port of the one service that each machine has.
pub const SERVICE_PORT: u16 = 80;

/// The time of a request without a fault.
const LATENCY: Duration = Duration::from_millis(1);

/// Contents by path.
pub type Files = BTreeMap<String, String>;

#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Service {
    Running,
    LoopbackOnly,
    Stopped,
}

pub struct Machine {
    instance: String,
    pub address: IpAddr,
    pub status: Status,
    pub service: Service,
    /// The member that its service asks for each request, and whether it needs the answer.
    pub backend: Option<(IpAddr, bool)>,
    /// The suites that its service asks in turn, and how many of them it tries for one request.
    pub pool: (Vec<String>, usize),
    pub traffic: Traffic,
    pub ending: Option<Ending>,
    pub links: Links,
    pub files: Files,
    pub snapshots: BTreeMap<String, Files>,
    /// Tells it from a later machine of the same name.
    pub life: Arc<()>,
    /// How often `fail-on` has run.
    pub counter: u32,
    /// Whether `fail-once` has run.
    pub has_failed: bool,
    /// Its service refuses each request whose number is a multiple of this, unless it is 0.
    pub lose_every: u32,
    requests: Cell<u32>,
    /// When a request of its service last got no answer.
    pub blocked_at: Option<tokio::time::Instant>,
    /// Cancelled when the input of its workload is closed.
    pub end_of_input: CancellationToken,
}

impl Machine {
    /// A partial loss of packets has no effect, as if TCP had repeated them.
    fn blocks(&self, peer: IpAddr) -> bool {
        let links = &self.links;
        links.cut.contains(&peer)
            || links.filters.contains(&Filter::Lose(peer, 100.0))
            || (links.peers.contains(&peer) && links.drop == Some(100.0))
    }

    fn delay_to(&self, peer: IpAddr) -> Duration {
        let is_affected = self.links.peers.contains(&peer);
        let delay = self.links.delay.filter(|_| is_affected);
        delay.map_or(Duration::ZERO, |it| it.by)
    }
}

/// All machines of a project. Clones share them.
#[derive(Clone)]
pub struct Machines {
    list: Arc<Mutex<Vec<Machine>>>,
    journal: PathBuf,
    /// Whether this clone is the driver `power-simulation`.
    pub has_power_control: bool,
}

impl Machines {
    pub fn new(project: &Path) -> Self {
        Self {
            list: Arc::default(),
            journal: project.join(JOURNAL),
            has_power_control: false,
        }
    }

    /// Calls `access` with the machine of `instance`, which is absent until it is created.
    pub fn with<T>(&self, instance: &str, access: impl FnOnce(&mut Machine) -> T) -> T {
        let mut list = self.list.lock().unwrap();
        let known = list.iter().position(|it| it.instance == instance);
        let index = known.unwrap_or(list.len());
        if known.is_none() {
            list.push(Machine {
                instance: instance.into(),
                address: Ipv4Addr::new(192, 0, 2, u8::try_from(index + 1).unwrap()).into(),
                status: Status::Absent,
                service: Service::Running,
                backend: None,
                pool: Default::default(),
                traffic: Traffic::default(),
                ending: None,
                links: Links::default(),
                files: Files::new(),
                snapshots: BTreeMap::new(),
                life: Arc::default(),
                counter: 0,
                has_failed: false,
                lose_every: 0,
                blocked_at: None,
                requests: Cell::new(0),
                end_of_input: CancellationToken::new(),
            });
        }
        access(&mut list[index])
    }

    pub fn record_call(&self, call: &str) {
        let journal = std::fs::File::options().append(true).open(&self.journal);
        writeln!(journal.unwrap(), "{call}").unwrap();
    }

    pub fn count_calls(&self, call: &str) -> usize {
        let journal = std::fs::read_to_string(&self.journal).unwrap();
        journal.lines().filter(|line| *line == call).count()
    }

    pub fn resolve_suite(&self, suite: &str) -> Option<IpAddr> {
        let (list, instance) = (self.list.lock().unwrap(), format!("{suite}-host"));
        Some(list.iter().find(|it| it.instance == instance)?.address)
    }

    /// Sends a request from a member, or else from the workstation. The state at its start decides.
    pub async fn send_request(
        &self,
        from: Option<IpAddr>,
        to: (IpAddr, u16),
        timeout: Duration,
    ) -> Result<(), ExchangeFailure> {
        let (time, result) = match self.serve_request(from, to) {
            Ok(time) if time <= timeout => (time, Ok(())),
            Ok(_) | Err(ExchangeFailure::Timeout) => (timeout, Err(ExchangeFailure::Timeout)),
            Err(refusal) => (LATENCY, Err(refusal)),
        };
        tokio::time::sleep(time).await;
        result
    }

    /// Counts the request, and passes it on if its server has a backend.
    fn serve_request(
        &self,
        from: Option<IpAddr>,
        to: (IpAddr, u16),
    ) -> Result<Duration, ExchangeFailure> {
        let result = self.route_request(from, to);
        let mut list = self.list.lock().unwrap();
        let server = list.iter().find(|it| it.address == to.0);
        let backend = server.and_then(|it| it.backend);
        let (pool, turn) = server
            .map(|it| (it.pool.clone(), it.requests.get()))
            .unwrap_or_default();
        let progress = match &result {
            Err(ExchangeFailure::Connect(_)) => Progress::Refused,
            Err(_) if server.is_none_or(|it| it.status != Status::Paused) => Progress::Lost,
            _ => Progress::Delivered,
        };
        if let Some(machine) = list
            .iter_mut()
            .find(|it| it.address == from.unwrap_or(to.0))
        {
            count_request(
                &mut machine.traffic,
                from.and(Some(to.0)),
                from.is_some(),
                to.1,
                progress,
            );
            if matches!(result, Err(ExchangeFailure::Timeout)) {
                machine.blocked_at = Some(tokio::time::Instant::now());
            }
        }
        drop(list);
        if let (Ok(time), (suites, tries @ 1..)) = (&result, pool) {
            let servers = suites
                .iter()
                .cycle()
                .skip(turn as usize)
                .take(tries)
                .filter_map(|it| self.resolve_suite(it));
            let answer = servers
                .map(|it| self.serve_request(Some(to.0), (it, SERVICE_PORT)))
                .find_map(Result::ok);
            return answer
                .map(|it| *time + it)
                .ok_or(ExchangeFailure::Connect("Bad gateway".into()));
        }
        let (time, Some((backend, is_needed))) = (result.clone()?, backend) else {
            return result;
        };
        match self.serve_request(Some(to.0), (backend, SERVICE_PORT)) {
            Err(failure) if is_needed => Err(failure),
            more => Ok(time + more.unwrap_or_default()),
        }
    }

    /// Returns the time that the answer takes.
    fn route_request(
        &self,
        from: Option<IpAddr>,
        (to, port): (IpAddr, u16),
    ) -> Result<Duration, ExchangeFailure> {
        let list = self.list.lock().unwrap();
        let find = |address| list.iter().find(|it| it.address == address);
        let target = find(to).filter(|it| it.status == Status::Running);
        let target = target.ok_or(ExchangeFailure::Timeout)?;
        let mut time = LATENCY;
        if let Some(source) = from.and_then(find) {
            if source.blocks(to) || target.blocks(source.address) {
                return Err(ExchangeFailure::Timeout);
            }
            time += source.delay_to(to) + target.delay_to(source.address);
        }
        if port != SERVICE_PORT || target.service != Service::Running {
            return Err(ExchangeFailure::Connect("Connection refused".into()));
        }
        target.requests.set(target.requests.get() + 1);
        if target.requests.get().is_multiple_of(target.lose_every) {
            return Err(ExchangeFailure::Connect("Connection reset".into()));
        }
        Ok(time)
    }
}
