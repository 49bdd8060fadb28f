//! Makes requests reach the service that they name. A service can have another address on each
//! network, and after each start.

use std::net::IpAddr;
use std::sync::OnceLock;

use banquet_sdk::Health;

use super::faults::lacks_network;
use super::health::{is_service, observe_health, service_driver};
use crate::event::{Cause, Failure};
use crate::run::engine::context::quiet_context;
use crate::run::engine::job::Job;
use crate::run::members::dialer::Target;
use crate::run::members::member::Member;
use crate::state::Impact;

/// Every connection to this port fails.
pub(crate) const NO_PORT: u16 = 0;

/// Adapts `target` for requests `from` a member or the workstation. If it means a service, `meant`
/// gets that suite, and keeps it for later calls.
pub(crate) async fn aim_at_service(
    job: &Job<'_>,
    from: Option<&Member>,
    target: &mut Target,
    meant: &OnceLock<String>,
) -> Result<(), Failure> {
    let Some(host) = &mut target.host else {
        return Ok(());
    };
    if let Some(member) = job.members.by_host(host).filter(|it| is_service(job, it)) {
        let _ = meant.set(member.instance.suite.clone());
    }
    if let Some(from) = from {
        resolve_from(job, from, host, meant).await?;
    }
    let member = meant.get().and_then(|suite| job.members.of_suite(suite));
    if member.is_some_and(|it| may_have_lost_address(job, it)) {
        target.port = NO_PORT;
    }
    Ok(())
}

async fn resolve_from(
    job: &Job<'_>,
    from: &Member,
    host: &mut String,
    meant: &OnceLock<String>,
) -> Result<(), Failure> {
    let Some(services) = service_driver(job, from) else {
        return Ok(());
    };
    if observe_health(job, from).await? == Health::Finished {
        let message = format!(
            "the service {} has ended, and sends no requests",
            from.instance.suite
        );
        return Err(
            Failure::new(Cause::Config, message).hint("Ask from a service that keeps running.")
        );
    }
    let found = services
        .resolve(&quiet_context(job, from), &from.state(), host)
        .await?;
    if let Some((suite, address)) = found {
        *host = match address {
            Some(IpAddr::V4(address)) => address.to_string(),
            Some(IpAddr::V6(address)) => format!("[{address}]"),
            // It is off, so its last address counts.
            None => suite.clone(),
        };
        let _ = meant.set(suite);
    }
    Ok(())
}

/// Whether `member` is off, and another service may answer in its place.
fn may_have_lost_address(job: &Job<'_>, member: &Member) -> bool {
    let is_off = |it: &Member| {
        job.ledger
            .silenced(&it.instance.name)
            .is_some_and(|it| it.impact() == Impact::Off)
    };
    let has_its_address = |other: &Member| {
        !is_off(other)
            && !lacks_network(job, other)
            && other.peer().address == member.peer().address
    };
    // The claims do not know what an earlier command has done.
    job.services.addresses.is_contested(&member.instance.suite)
        || (is_off(member) && job.members.living().any(has_its_address))
}
