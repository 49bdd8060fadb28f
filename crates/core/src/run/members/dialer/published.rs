//! Finds requests for a published port that is not on the workstation's loopback.

use std::io::ErrorKind;
use std::time::Duration;

use tokio::net::TcpStream;

use super::route::route;
use super::route_cache::Route;
use super::target::{Target, is_loopback};
use crate::event::{Cause, Failure};
use crate::run::engine::context::driver_context;
use crate::run::engine::job::Job;
use crate::run::engine::scope::Scope;
use crate::run::services::ports::refuse_unpublished_ports;

const CONNECT_LIMIT: Duration = Duration::from_secs(2);

/// Fails if `target` is a port that a member publishes on another machine, as in a job container. An
/// engine accepts connections on such a port even if the member does not.
pub(super) async fn check_published(
    job: &Job<'_>,
    target: &Target,
    scope: &Scope,
) -> Result<(), Failure> {
    let Some(host) = target.host.as_deref().filter(|host| is_loopback(host)) else {
        return Ok(());
    };
    let port = target.port;
    refuse_unpublished_ports(job, &format!("localhost:{port}"))?;
    for member in job.members.living() {
        let (state, cx) = driver_context(job, member, scope).await?;
        let driver = job.driver_of(member)?;
        let published = driver.routes().published_ports(&cx, &state).await?;
        if !published.contains(&port) || !matches!(route(job, member, scope).await, Route::Missing)
        {
            continue;
        }
        let connecting = TcpStream::connect((host.trim_matches(['[', ']']), port));
        if let Ok(Err(error)) = tokio::time::timeout(CONNECT_LIMIT, connecting).await
            && error.kind() == ErrorKind::ConnectionRefused
        {
            let suite = &member.instance.suite;
            let message = format!(
                "{suite} publishes port {port} on the machine of its engine, which is not {host} here"
            );
            let hint =
                format!("Write `{suite}:PORT` with the member's own port. That works everywhere.");
            return Err(Failure::new(Cause::Config, message).hint(hint));
        }
    }
    Ok(())
}
