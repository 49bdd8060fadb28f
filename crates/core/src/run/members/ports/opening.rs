//! Opens all known ports of the members for a person, while a run holds.

use std::time::Duration;

use banquet_sdk::project_copy::Publisher;
use tokio::time::timeout;

use super::access::{LocalCommand, lease_ports, refresh_forwards};
use super::host::claim_host_ports;
use crate::expression::host_and_port;
use crate::run::engine::context::driver_context;
use crate::run::engine::hold::prompt::OpenPort;
use crate::run::engine::job::Job;
use crate::run::engine::scope::Scope;
use crate::run::members::member::Member;

/// Another run may have the host ports for a long time. Forwards with other numbers then serve.
const CLAIM_LIMIT: Duration = Duration::from_secs(2);

/// Returns the ports that it could open. Their forwards last until the job ends.
pub(in crate::run) async fn open_all_ports(job: &Job<'_>) -> Vec<OpenPort> {
    let scope = Scope::new(&job.run.stop.soon);
    let _ = timeout(CLAIM_LIMIT, claim_host_ports(job)).await;
    let mut known = job.members.list_image_ports();
    known.extend(job.members.named_ports.0.iter().cloned());
    let command = LocalCommand {
        unprefixed_ports: known.clone(),
        follows_members: true,
        ..LocalCommand::default()
    };
    let leases = lease_ports(job, &command, &scope).await.unwrap_or_default();
    refresh_forwards(job).await;
    let mut ports = Vec::new();
    for ((suite, port), lease) in leases {
        known.remove(&(suite.clone(), port));
        ports.push(OpenPort {
            suite,
            port: Some(port),
            address: lease.forward.address.to_string(),
        });
    }
    for (suite, port) in known {
        let member = job.members.of_suite(&suite).filter(|member| member.lives());
        if let Some(address) = member.and_then(|member| member.peer().address) {
            ports.push(OpenPort {
                suite,
                port: Some(port),
                address: host_and_port(&address, port),
            });
        }
    }
    for member in job.members.living() {
        ports.extend(list_published(job, member, &scope).await);
    }
    ports.sort();
    ports
}

/// The ports of the workstation that the driver itself leads to `member`.
async fn list_published(job: &Job<'_>, member: &Member, scope: &Scope) -> Vec<OpenPort> {
    let (Ok(driver), Ok((state, cx))) = (
        job.driver_of(member),
        driver_context(job, member, scope).await,
    ) else {
        return Vec::new();
    };
    let numbers = driver.routes().published_ports(&cx, &state).await;
    let mut numbers = numbers.unwrap_or_default();
    numbers.sort_unstable();
    numbers.dedup();
    let describe = |number: u16| {
        let mut ports = job.ports.of_services.iter();
        let own = ports.find(|port| {
            port.publisher == Publisher::Driver
                && port.host.iter().any(|address| address.port() == number)
        });
        OpenPort {
            suite: member.instance.suite.clone(),
            port: own.map(|port| port.port),
            address: format!("localhost:{number}"),
        }
    };
    numbers.into_iter().map(describe).collect()
}
