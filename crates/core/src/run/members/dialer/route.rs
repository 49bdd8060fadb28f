//! Finds out whether the workstation reaches the address of a member.

use std::io::ErrorKind;
use std::time::Duration;

use banquet_sdk::Target;
use futures::StreamExt;
use futures::stream::FuturesUnordered;
use tokio::net::TcpStream;

use super::handle::Dialer;
use super::route_cache::Route;
use crate::event::Failure;
use crate::matrix::Kind;
use crate::run::engine::context::driver_context;
use crate::run::engine::job::Job;
use crate::run::engine::scope::Scope;
use crate::run::members::member::Member;

/// An address that neither accepts nor refuses a connection within this time is out of reach.
const MEASURE_LIMIT: Duration = Duration::from_secs(4);
const SSH_PORT: u16 = 22;

impl Dialer<'_> {
    /// Whether a local command needs a forward to reach the member's ports. `has_prefix` says that it
    /// runs behind the driver's `local_prefix`.
    pub async fn needs_forward(self, member: &Member, has_prefix: bool, scope: &Scope) -> bool {
        match route(self.job, member, scope).await {
            Route::Direct => false,
            Route::Prefixed => !has_prefix,
            Route::Missing | Route::Unknown => true,
        }
    }

    /// Whether the workstation is known not to reach the member's address. If the driver does not know,
    /// this is measured. An answer does not make the route direct: a firewall may admit only that port.
    pub async fn is_unreachable(self, member: &Member, scope: &Scope) -> bool {
        let job = self.job;
        match route(job, member, scope).await {
            Route::Direct | Route::Prefixed => false,
            Route::Missing => true,
            // The address of a dummy is made up.
            Route::Unknown
                if job
                    .registry()
                    .is_simulated(Kind::Transport, &member.instance.transport) =>
            {
                false
            }
            Route::Unknown => {
                let cached = job.ports.routes.entry(member.peer());
                let answers = cached
                    .answers
                    .get_or_try_init(|| measure(job, member))
                    .await;
                answers.is_ok_and(|answers| !answers)
            }
        }
    }
}

/// If the driver fails to answer, the route is unknown for now. A forward then reports the failure,
/// but only to a command that needs the member.
pub(super) async fn route(job: &Job<'_>, member: &Member, scope: &Scope) -> Route {
    let cached = job.ports.routes.entry(member.peer());
    let ask = || Box::pin(ask_driver(job, member, scope));
    let route = cached.route.get_or_try_init(ask).await;
    route.map_or(Route::Unknown, |route| *route)
}

async fn ask_driver(job: &Job<'_>, member: &Member, scope: &Scope) -> Result<Route, Failure> {
    let driver = job.driver_of(member)?;
    let (state, cx) = driver_context(job, member, scope).await?;
    let has_route = driver.routes().has_route(&cx, &state).await?;
    Ok(if has_route == Some(false) {
        Route::Missing
    } else if !driver.routes().local_prefix(&cx, &state).await?.is_empty() {
        Route::Prefixed
    } else if has_route == Some(true) || job.is_workstation(&member.instance) {
        Route::Direct
    } else {
        Route::Unknown
    })
}

/// Fails if a fault may be the reason for silence.
async fn measure(job: &Job<'_>, member: &Member) -> Result<bool, ()> {
    let has_fault = || {
        job.ledger
            .broken()
            .iter()
            .any(|it| it.concerns(&member.instance.name))
    };
    let address = member.peer().address.filter(|_| !has_fault()).ok_or(())?;
    let suite = &member.instance.suite;
    let transport_port = match job.members.known().targets.get(suite) {
        Some(Target::Ssh(target)) => Some(target.port),
        Some(Target::Winrm(target)) => Some(target.port),
        _ => None,
    };
    let mut ports: Vec<u16> = job.members.named_ports.of_suite(suite).collect();
    ports.extend(transport_port.into_iter().chain([SSH_PORT]));
    let answers = any_port_answers(&address, &ports).await;
    if answers || !has_fault() {
        Ok(answers)
    } else {
        Err(())
    }
}

async fn any_port_answers(address: &str, ports: &[u16]) -> bool {
    let mut attempts = FuturesUnordered::new();
    for port in ports {
        let connecting = TcpStream::connect((address, *port));
        attempts.push(tokio::time::timeout(MEASURE_LIMIT, connecting));
    }
    while let Some(attempt) = attempts.next().await {
        match attempt {
            Ok(Ok(_)) => return true,
            Ok(Err(error)) if error.kind() == ErrorKind::ConnectionRefused => return true,
            _ => {}
        }
    }
    false
}
