//! Leads the host ports of a cluster's services to the cluster, for as long as the job runs.
//!
//! The job takes the ports if all are free. Otherwise it redirects the connections of its commands. If that is
//! impossible, it waits for another run that has them, and fails for any other program.

use std::collections::{BTreeMap, BTreeSet, HashSet};
use std::io;
use std::net::{Ipv4Addr, SocketAddr};
use std::time::Duration;

use banquet_network::sockets::{find_listener, list_connections};
use banquet_sdk::Error;
use banquet_sdk::project_copy::{Publisher, ServicePort};
use banquet_system::os::ports::{PortLock, is_served};
use banquet_system::process::check_redirection;
use banquet_system::tasks::spawn_blocking;
use futures::FutureExt;
use tokio::time::{Instant, sleep, timeout};

use super::forward::Forward;
use super::local_commands::{find_obstacle_to_redirection, list_local_commands};
use super::table::{Connections, HostPorts};
use crate::event::{Cause, Failure};
use crate::run::engine::job::Job;
use crate::run::services::project_copy::{find_copy, is_cleanup};

/// The limit of the wait for another run.
const TURN_LIMIT: Duration = Duration::from_secs(2 * 3600);
const POLL: Duration = Duration::from_millis(200);
const ENGINE_LIMIT: Duration = Duration::from_secs(10);

pub(super) const STOP_HINT: &str = "Stop it; if it is your own project, run `docker compose stop`.";
pub(super) const NO_PORTS_HINT: &str = "Or write `ports: none` in `compose`, and let the tests use `KITCHEN_SERVICE_PORT_NUMBER` in place of `localhost`.";

/// Claims the ports before any machine exists, and outside of the time limits of steps. A cluster without local
/// commands needs none.
pub(in crate::run) async fn claim_host_ports_if_needed(job: &Job<'_>) -> Result<(), Failure> {
    let has_commands = || job.run.control.is_exploration() || !list_local_commands(job).is_empty();
    if !is_cleanup(job) && !list_wanted(job).is_empty() && has_commands() {
        claim_host_ports(job).await?;
    }
    Ok(())
}

pub(super) async fn claim_host_ports(job: &Job<'_>) -> Result<(), Failure> {
    let claim = || async {
        match choose_way(job).boxed().await {
            Err(_) if is_cleanup(job) => Ok(HostPorts::Closed),
            result => result,
        }
    };
    job.ports.host.get_or_try_init(claim).await.map(drop)
}

fn list_wanted<'a>(job: &'a Job<'_>) -> Vec<&'a ServicePort> {
    let ports = job.ports.of_services.iter();
    let mut wanted: Vec<_> = ports
        .filter(|port| port.publisher != Publisher::Nobody)
        .collect();
    // Two releases can give one host port to different services. One forward serves both.
    let mut taken = HashSet::new();
    wanted.retain(|port| port.releases.is_empty() || taken.insert((&port.host, port.is_udp)));
    wanted
}

/// All runs take their ports in this order, so no two wait for each other.
fn list_numbers(wanted: &[&ServicePort]) -> BTreeSet<u16> {
    let addresses = wanted.iter().flat_map(|port| &port.host);
    addresses.map(SocketAddr::port).collect()
}

async fn choose_way(job: &Job<'_>) -> Result<HostPorts, Failure> {
    let wanted = list_wanted(job);
    if wanted.is_empty() {
        return Ok(HostPorts::Closed);
    } else if job.run.control.has_private_ports {
        return redirect(job, &wanted, BTreeMap::new());
    } else if job.run.control.is_exploration() {
        // An exploration tries the redirection by itself, once it knows that its commands work.
        return take_in_turn(job, &wanted, &[]).await;
    }
    if let Some(obstacle) = find_obstacle(job, &wanted) {
        let reason = format!("The kitchen cannot redirect the test past it, because {obstacle}.");
        return take_in_turn(job, &wanted, &[&reason, NO_PORTS_HINT]).await;
    }
    let mut locks = BTreeMap::new();
    for number in list_numbers(&wanted) {
        locks.insert(number, PortLock::try_take(number)?);
    }
    let mut is_free = locks.values().all(Option::is_some);
    let mut servers = BTreeMap::new();
    for port in &wanted {
        let number = port.host[0].port();
        if locks[&number].is_some()
            && let Some(server) = find_other_server(job, port).await
        {
            servers.insert(number, server);
        }
        is_free &= !lacks_engine_port(job, port);
    }
    if let Some((number, server)) = servers.first_key_value() {
        let text = format!(
            "host port {number} is in use by {server}, so the connections of local commands are redirected to the copy"
        );
        job.warn(&text).await;
    } else if is_free {
        return take(job, &wanted, locks.into_values().flatten().collect());
    }
    redirect(job, &wanted, servers)
}

fn find_obstacle(job: &Job<'_>, wanted: &[&ServicePort]) -> Option<String> {
    if wanted.iter().any(|port| port.is_udp) {
        Some("the file has a host port for UDP".into())
    } else if let Err(error) = check_redirection() {
        Some(error.to_string())
    } else {
        find_obstacle_to_redirection(job, &list_local_commands(job)).map(String::from)
    }
}

/// Whether a job with redirected ports has created the service, so that the engine does not publish `port`.
fn lacks_engine_port(job: &Job<'_>, port: &ServicePort) -> bool {
    let member = job.members.of_suite(&port.suite);
    port.publisher == Publisher::Driver
        && member.is_some_and(|member| member.lives() && !job.task.begins_anew())
        && !is_served(port.host[0], port.is_udp)
}

fn redirect(
    job: &Job<'_>,
    wanted: &[&ServicePort],
    servers: BTreeMap<u16, String>,
) -> Result<HostPorts, Failure> {
    for port in wanted.iter().filter(|port| !port.is_udp) {
        job.ports.add_private_forward(port, Forward::bind()?);
    }
    let connections = if servers.is_empty() {
        Connections::new()
    } else {
        list_connections(&servers.keys().copied().collect())
    };
    Ok(HostPorts::Redirected {
        servers,
        connections,
    })
}

/// `hints` are for the failure if another program has a port.
async fn take_in_turn(
    job: &Job<'_>,
    wanted: &[&ServicePort],
    hints: &[&str],
) -> Result<HostPorts, Failure> {
    let mut locks = Vec::new();
    for number in list_numbers(wanted) {
        locks.push(wait_for_turn(job, number).await?);
    }
    for port in wanted {
        if find_other_server(job, port).await.is_none() {
            continue;
        }
        // A run that was killed may lose its lock before its listener.
        sleep(POLL).await;
        if let Some(server) = find_other_server(job, port).await {
            let message = format!("{} is in use by {server}", describe(port));
            let failure = Failure::new(Cause::Infrastructure, message).hint(STOP_HINT);
            return Err(failure.with_hints(hints.iter().copied()));
        }
    }
    take(job, wanted, locks)
}

fn take(
    job: &Job<'_>,
    wanted: &[&ServicePort],
    locks: Vec<PortLock>,
) -> Result<HostPorts, Failure> {
    for port in wanted
        .iter()
        .filter(|port| port.publisher == Publisher::Kitchen)
    {
        let forward = Forward::bind_to(&port.host).map_err(|error| explain_refusal(port, error))?;
        job.ports
            .add_host_forward((port.suite.clone(), port.port), forward);
    }
    Ok(HostPorts::Taken { _locks: locks })
}

fn explain_refusal(port: &ServicePort, error: io::Error) -> Error {
    let host = port.host[0].ip();
    let is_unknown = error.kind() == io::ErrorKind::AddrNotAvailable && host.is_ipv4();
    let error = Error::from(error).while_doing(format!("open {}", describe(port)));
    if is_unknown && host != Ipv4Addr::LOCALHOST {
        return error.hint(format!(
            "A Mac has no loopback address {host}, unless you run `sudo ifconfig lo0 alias {host}`."
        ));
    }
    error
}

fn describe(port: &ServicePort) -> String {
    format!("host port {} of {}", port.host[0].port(), port.suite)
}

async fn wait_for_turn(job: &Job<'_>, port: u16) -> Result<PortLock, Failure> {
    let (deadline, mut is_announced) = (Instant::now() + TURN_LIMIT, false);
    let what = format!("waiting for port {port}, which another run of the kitchen uses");
    loop {
        if let Some(lock) = PortLock::try_take(port)? {
            return Ok(lock);
        } else if is_cleanup(job) || Instant::now() >= deadline {
            return Err(Error::timeout(&what, TURN_LIMIT).into());
        } else if !std::mem::replace(&mut is_announced, true) {
            job.warn(&what).await;
        }
        job.run
            .stop
            .soon
            .run_until_cancelled(sleep(POLL))
            .await
            .ok_or_else(Failure::interrupted)?;
    }
}

/// Describes who serves the host port of `port`, unless that is nobody or the cluster.
pub(super) async fn find_other_server(job: &Job<'_>, port: &ServicePort) -> Option<String> {
    let (addresses, is_udp) = (port.host.clone(), port.is_udp);
    let served = spawn_blocking(move || addresses.into_iter().find(|it| is_served(*it, is_udp)));
    let number = served.await.ok()??.port();
    let (copy, _, cx) = find_copy(job)?;
    if let Ok(Ok(Some(owner))) = timeout(ENGINE_LIMIT, copy.find_port_owner(&cx, number)).await {
        return (!owner.is_member).then(|| format!("the container {}", owner.container));
    }
    Some(find_listener(number).map_or_else(
        || "another program".into(),
        |(name, id)| format!("{name} (process {id})"),
    ))
}
