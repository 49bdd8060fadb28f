//! Takes the host ports of a cluster's services for as long as the job runs.

use std::collections::{BTreeSet, HashSet};
use std::time::Duration;

use banquet_sdk::Error;
use banquet_sdk::project_copy::{Publisher, ServicePort};
use banquet_sdk_tools::os::ports::{PortLock, find_listener, is_served};
use banquet_sdk_tools::tasks::spawn_blocking;
use tokio::time::{Instant, sleep, timeout};

use super::forward::Forward;
use crate::event::Cause;
use crate::outcome::Failure;
use crate::run::engine::job::Job;
use crate::run::services::project_copy::{find_copy, is_cleanup};

/// The limit of the wait for another run.
const TURN_LIMIT: Duration = Duration::from_secs(2 * 3600);
const POLL: Duration = Duration::from_millis(200);
const ENGINE_LIMIT: Duration = Duration::from_secs(10);

pub(in crate::run) async fn claim_host_ports(job: &Job<'_>) -> Result<(), Failure> {
    let mut wanted = Vec::from_iter(
        job.ports
            .of_services
            .iter()
            .filter(|it| it.publisher != Publisher::Nobody),
    );
    // Two releases can give one host port to different services. One forward serves both.
    let mut taken = HashSet::new();
    wanted.retain(|port| port.releases.is_empty() || taken.insert((&port.host, port.is_udp)));
    if job.run.control.has_private_ports {
        for port in wanted {
            job.ports.add_private_forward(port, Forward::bind()?);
        }
        return Ok(());
    }
    // All runs take their ports in the same order, so no two wait for each other.
    for number in BTreeSet::from_iter(
        wanted
            .iter()
            .flat_map(|it| &it.host)
            .map(std::net::SocketAddr::port),
    ) {
        let claiming = async {
            let lock = wait_for_turn(job, number).await?;
            for port in wanted
                .iter()
                .filter(|it| it.host.iter().any(|it| it.port() == number))
            {
                open(job, port, number).await?;
            }
            job.ports.add_claim(number, lock);
            Ok(())
        };
        claiming.await.or_else(|failure: Failure| {
            if is_cleanup(job) {
                Ok(())
            } else {
                Err(failure)
            }
        })?;
    }
    Ok(())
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

async fn open(job: &Job<'_>, port: &ServicePort, number: u16) -> Result<(), Failure> {
    let subject = format!("host port {number} of {}", port.suite);
    // A run that was killed may lose its lock before its listener.
    if find_other_server(job, port).await.is_some() {
        sleep(POLL).await;
        if let Some(server) = find_other_server(job, port).await {
            let message = format!("{subject} is in use by {server}");
            let failure = Failure::new(Cause::Infrastructure, message)
                .hint("Stop it; if it is your own project, run `docker compose stop`.");
            if job.run.control.is_exploration() {
                return Err(failure);
            }
            return Err(failure.hint(
                "Or remove `ports: publish`, and let tests use `KITCHEN_SERVICE_PORT_NUMBER`.",
            ));
        }
    }
    if port.publisher == Publisher::Kitchen {
        let forward = Forward::bind_to(&port.host)
            .map_err(|it| Error::from(it).while_doing(format!("open {subject}")))?;
        job.ports
            .add_host_forward((port.suite.clone(), port.port), forward);
    }
    Ok(())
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
