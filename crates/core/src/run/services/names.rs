//! Resolves names as a service does. A peer can have another address on each network.

use std::net::IpAddr;

use super::health::{quiet_context, service_driver};
use crate::event::Failure;
use crate::run::engine::job::Job;
use crate::run::members::member::Member;
use crate::run::observers::http::Target;

/// If `from` is a service and the host of `target` is one too, replaces the host by the address at
/// which `from` reaches it.
pub(crate) async fn resolve_from_service(
    job: &Job<'_>,
    from: &Member,
    target: &mut Target,
) -> Result<(), Failure> {
    let driver = service_driver(job, from);
    let services = driver.as_ref().and_then(|it| it.as_services());
    let (Some(services), Some(host)) = (services, &mut target.host) else {
        return Ok(());
    };
    match services
        .resolve(&quiet_context(job, from), &from.state(), host)
        .await?
    {
        Some(IpAddr::V4(address)) => *host = address.to_string(),
        Some(IpAddr::V6(address)) => *host = format!("[{address}]"),
        None => {}
    }
    Ok(())
}
