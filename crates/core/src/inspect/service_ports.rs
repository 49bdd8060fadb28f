//! Finds the ways from the workstation to the services of a cluster, when no run forwards their host ports.

use std::net::{IpAddr, SocketAddr};
use std::time::Duration;

use banquet_sdk::project_copy::{Publisher, ServicePort};
use banquet_sdk::releases::Release;
use banquet_system::os::ports::is_served;
use banquet_system::tasks::join_all;

use super::Machine;
use crate::Session;
use crate::matrix::{Cluster, Kind};
use crate::plan::port_variable;

/// An engine that hangs must not delay the end of a command for longer.
const ROUTE_LIMIT: Duration = Duration::from_secs(5);

/// A TCP port that the Compose files publish, of a member that exists.
#[derive(Clone, Debug)]
pub struct PortAccess {
    pub suite: String,
    /// The variable in which the commands of a run find its address.
    pub variable: String,
    /// The host port that leads to it only during a run, such as `localhost:8080`.
    pub forwarded: Option<String>,
    /// Whether another program serves that host port now.
    pub is_taken: bool,
    /// The member's own `HOST:PORT`, if it runs and the workstation has a route to it.
    pub address: Option<String>,
}

impl Session {
    /// Empty unless `cluster` has services with `ports`. What a driver cannot answer is left out.
    pub async fn list_service_ports(&self, cluster: &Cluster) -> Vec<PortAccess> {
        let members = cluster.members.iter();
        let machines: Vec<Machine<'_>> = members
            .filter(|member| member.is_compose_service())
            .filter_map(|member| self.machine(member).ok())
            .filter(Machine::exists)
            .collect();
        let ports = machines.first().and_then(Machine::list_project_ports);
        let ports = ports.unwrap_or_default();
        let lists = join_all(
            machines
                .iter()
                .map(|machine| machine.describe_ports(&ports)),
        );
        lists.await.concat()
    }
}

impl Machine<'_> {
    fn list_project_ports(&self) -> Option<Vec<ServicePort>> {
        let registry = self.session.registry();
        let driver = registry.builtin_driver(&self.instance.driver.name)?;
        let copy = driver.services()?.as_project_copy()?;
        copy.ports(&self.context(Kind::Driver)).ok()
    }

    async fn describe_ports(&self, all: &[ServicePort]) -> Vec<PortAccess> {
        let release = Release::read_words(&self.state);
        let mut own: Vec<&ServicePort> = all.iter().collect();
        own.retain(|port| {
            port.suite == self.instance.suite
                && !port.is_udp
                && port.is_mapped
                && (port.releases.is_empty() || port.releases.contains(&release))
        });
        if own.is_empty() {
            return Vec::new();
        }
        let address = self.find_direct_address().await;
        let describe = |port: &ServicePort| {
            let host = port.host.first();
            let forwarded = host.filter(|_| port.publisher == Publisher::Kitchen);
            PortAccess {
                suite: port.suite.clone(),
                variable: port_variable(&port.suite, port.port),
                forwarded: forwarded
                    .map(|host| host.to_string().replace("127.0.0.1:", "localhost:")),
                is_taken: forwarded.is_some_and(|host| is_served(*host, false)),
                address: address.map(|address| SocketAddr::new(address, port.port).to_string()),
            }
        };
        own.into_iter().map(describe).collect()
    }

    async fn find_direct_address(&self) -> Option<IpAddr> {
        let registry = self.session.registry();
        let driver = registry.builtin_driver(&self.instance.driver.name)?;
        let context = self.context(Kind::Driver);
        let asking = driver.routes().has_route(&context, &self.state);
        let has_route = tokio::time::timeout(ROUTE_LIMIT, asking)
            .await
            .ok()?
            .ok()??;
        self.state.address().filter(|_| has_route)?.parse().ok()
    }
}
