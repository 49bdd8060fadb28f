//! The routes and forwards of one job.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::io;
use std::net::SocketAddr;
use std::path::PathBuf;
use std::sync::{Arc, LazyLock, Mutex};

use banquet_sdk::Environment;
use banquet_sdk::project_copy::{EngineDetour, Publisher, ServicePort};
use banquet_system::os::Redirections;
use banquet_system::os::ports::PortLock;
use banquet_system::process::{ENGINE_DETOUR, PATH_PREFIX};
use regex::{Captures, Regex};
use serde_json::json;
use tokio::sync::{Notify, OnceCell};

use super::forward::Forward;
use crate::plan::{MemberPort, port_variable};
use crate::run::members::dialer::RouteCache;
use crate::run::mutex::locked;

/// Each is probed before each local command, and a range in `ports` can have thousands.
const MOST_CHOSEN_PORTS: usize = 500;

/// The server's and the client's port of each connection.
pub(super) type Connections = BTreeSet<(u16, u16)>;

/// How the host ports lead to the cluster.
pub(super) enum HostPorts {
    /// They do not: the file has none, or a cleanup could not get them.
    Closed,
    Taken {
        _locks: Vec<PortLock>,
    },
    Redirected {
        /// Describes the program at each port that is not another run of the kitchen.
        servers: BTreeMap<u16, String>,
        /// The connections that those had at the beginning.
        connections: Connections,
    },
}

#[derive(Default)]
pub(crate) struct PortTable {
    pub routes: RouteCache,
    /// Whether a file of the project calls `kitchen step`.
    pub(super) project_requests_steps: OnceCell<bool>,
    forwards: Mutex<HashMap<MemberPort, Arc<Forward>>>,
    unserved: Mutex<Vec<(MemberPort, Arc<Forward>)>>,
    added: Notify,
    pub of_services: Vec<ServicePort>,
    /// The named ports that only the files of services have.
    pub implicit: BTreeSet<MemberPort>,
    host_forwards: Mutex<Vec<(MemberPort, Arc<Forward>)>>,
    /// The forwards that stand for the host ports which the engine would choose.
    chosen: Mutex<Vec<(MemberPort, Arc<Forward>)>>,
    redirections: Mutex<Redirections>,
    /// Set before the first local command. As the last field, its locks outlive the forwards.
    pub(super) host: OnceCell<HostPorts>,
}

impl PortTable {
    /// The forward of `port`. It keeps its local port until the job ends.
    pub(super) fn forward(&self, port: &MemberPort, is_of_image: bool) -> io::Result<Arc<Forward>> {
        let mut forwards = locked(&self.forwards);
        if let Some(forward) = forwards.get(port) {
            return Ok(forward.clone());
        }
        let is_quiet = is_of_image || self.implicit.contains(port);
        let forward = self.start(port, Forward::bind()?, is_quiet);
        forwards.insert(port.clone(), forward.clone());
        Ok(forward)
    }

    fn start(&self, port: &MemberPort, mut forward: Forward, is_quiet: bool) -> Arc<Forward> {
        forward.is_quiet = is_quiet;
        let forward = Arc::new(forward);
        locked(&self.unserved).push((port.clone(), forward.clone()));
        self.added.notify_one();
        forward
    }

    pub(super) fn add_host_forward(&self, port: MemberPort, forward: Forward) {
        let forward = self.start(&port, forward, true);
        locked(&self.host_forwards).push((port, forward));
    }

    /// Leads the host addresses of `port` to `forward`, for the commands of this job alone.
    pub(super) fn add_private_forward(&self, port: &ServicePort, forward: Forward) {
        for address in &port.host {
            locked(&self.redirections).add(*address, forward.address.port());
        }
        self.add_host_forward((port.suite.clone(), port.port), forward);
    }

    pub(in crate::run) fn redirections(&self) -> Redirections {
        locked(&self.redirections).clone()
    }

    pub(super) fn host_forwards(&self) -> Vec<(MemberPort, Arc<Forward>)> {
        locked(&self.host_forwards).clone()
    }

    /// If `forward` serves a host port that belongs to several ports in different releases: those.
    pub(super) fn list_rivals(&self, forward: &Arc<Forward>) -> Vec<&ServicePort> {
        let mut forwards = self.host_forwards().into_iter();
        let Some(((suite, number), _)) = forwards.find(|(_, other)| Arc::ptr_eq(other, forward))
        else {
            return Vec::new();
        };
        let published = || {
            let ports = self.of_services.iter();
            ports.filter(|port| !port.is_udp && !port.host.is_empty())
        };
        let own = published().find(|port| port.suite == suite && port.port == number);
        let rivals: Vec<&ServicePort> = published()
            .filter(|port| own.is_some_and(|own| own.host == port.host))
            .collect();
        if rivals.len() > 1 { rivals } else { Vec::new() }
    }

    /// Whether the job has the host ports themselves, and not a redirection.
    pub fn has_host_ports(&self) -> bool {
        matches!(self.host.get(), Some(HostPorts::Taken { .. }))
    }

    /// Whether `host_port` leads the kitchen's requests and local commands to the cluster.
    pub fn is_published(&self, host_port: u16) -> bool {
        let published = self
            .of_services
            .iter()
            .filter(|port| port.publisher != Publisher::Nobody);
        published
            .flat_map(|port| &port.host)
            .any(|address| address.port() == host_port)
    }

    /// The TCP host ports that the job has taken or redirected.
    pub fn list_claimed(&self) -> Vec<u16> {
        if matches!(self.host.get(), None | Some(HostPorts::Closed)) {
            return Vec::new();
        }
        let ports = self.of_services.iter();
        let claimed = ports.filter(|port| port.publisher != Publisher::Nobody && !port.is_udp);
        claimed
            .flat_map(|port| &port.host)
            .map(SocketAddr::port)
            .collect()
    }

    /// Gives each TCP port in `ports` an address on loopback: its host port if the job has that, or else a forward.
    pub fn forward_mapped_ports(&self) -> io::Result<Vec<(String, u16, SocketAddr)>> {
        let claimed = self.list_claimed();
        let mut addresses = Vec::new();
        for port in self
            .of_services
            .iter()
            .filter(|port| port.is_mapped && !port.is_udp)
        {
            let own = (port.suite.clone(), port.port);
            let address = match port.host.first() {
                Some(address) if claimed.contains(&address.port()) => *address,
                _ if locked(&self.chosen).len() >= MOST_CHOSEN_PORTS => continue,
                _ => {
                    let forward = self.forward(&own, false)?;
                    locked(&self.chosen).push((own, forward.clone()));
                    forward.address
                }
            };
            addresses.push((port.suite.clone(), port.port, address));
        }
        Ok(addresses)
    }

    pub(super) fn chosen_forwards(&self) -> Vec<(MemberPort, Arc<Forward>)> {
        locked(&self.chosen).clone()
    }

    /// The TCP port of a service to which `address` leads.
    pub fn find_published(&self, address: SocketAddr) -> Option<&ServicePort> {
        self.of_services.iter().find(|it| {
            it.publisher != Publisher::Nobody && !it.is_udp && it.host.contains(&address)
        })
    }

    pub(super) fn all_forwards(&self) -> Vec<Arc<Forward>> {
        let of_host = self.host_forwards().into_iter().map(|it| it.1);
        locked(&self.forwards)
            .values()
            .cloned()
            .chain(of_host)
            .collect()
    }

    pub(super) fn forward_count(&self) -> usize {
        locked(&self.forwards).len() + locked(&self.host_forwards).len()
    }

    /// Waits for forwards that nobody serves yet.
    pub(super) async fn take_unserved(&self) -> Vec<(MemberPort, Arc<Forward>)> {
        self.added.notified().await;
        std::mem::take(&mut *locked(&self.unserved))
    }
}

/// The local addresses that replace ports of members for one command of the workstation.
#[derive(Debug, Default)]
pub(crate) struct Forwarded {
    pub addresses: BTreeMap<MemberPort, SocketAddr>,
    /// Whether only variables have them, because members use the values of expressions.
    pub is_for_variables_only: bool,
    /// The directory of the programs that lead the command to a copy of the user's project.
    pub wrappers: Option<PathBuf>,
    /// The variables that lead the command to the deployments of the members' modules.
    pub module_variables: BTreeMap<String, String>,
    pub redirections: Redirections,
    pub engine_detour: Option<EngineDetour>,
}

impl Forwarded {
    pub fn set_variables(&self, environment: &mut Environment) {
        for (name, value) in &self.module_variables {
            environment.insert(name.as_str(), value.as_str());
        }
        if let Some(directory) = &self.wrappers {
            let of_modules = self.module_variables.get(PATH_PREFIX).map(PathBuf::from);
            let prefix = std::env::join_paths(of_modules.iter().chain([directory]));
            environment.insert(
                PATH_PREFIX,
                prefix
                    .unwrap_or_else(|_| directory.into())
                    .to_string_lossy(),
            );
        }
        if !self.redirections.is_empty() {
            environment.insert(Redirections::VARIABLE, json!(self.redirections).to_string());
        }
        if let Some(detour) = &self.engine_detour {
            environment.insert(ENGINE_DETOUR, json!(detour).to_string());
        }
        for ((suite, port), address) in &self.addresses {
            environment.insert(port_variable(suite, *port), address.to_string());
        }
    }

    /// Replaces each [`placeholder`] by its forwarded port, or else by its direct value.
    pub fn fill_placeholders(&self, line: &str) -> String {
        let value = |found: &Captures<'_>| {
            let local = placeholder_port(found).and_then(|port| self.addresses.get(&port));
            local.map_or_else(|| found[2].to_owned(), ToString::to_string)
        };
        PLACEHOLDER.replace_all(line, value).into_owned()
    }
}

static PLACEHOLDER: LazyLock<Regex> = LazyLock::new(|| {
    Regex::new(r"\{\{forward \[([^\]]+)\] ([^ }]+:([0-9]+))\}\}").expect("a valid pattern")
});

/// Stands for a port in a command that is stored. A later run has other local ports.
pub(in crate::run) fn placeholder(suite: &str, direct: &str) -> String {
    format!("{{{{forward [{suite}] {direct}}}}}")
}

pub(in crate::run) fn placeholder_ports(line: &str) -> BTreeSet<MemberPort> {
    let found = PLACEHOLDER.captures_iter(line);
    found.filter_map(|it| placeholder_port(&it)).collect()
}

fn placeholder_port(found: &Captures<'_>) -> Option<MemberPort> {
    Some((found[1].to_owned(), found[3].parse().ok()?))
}
