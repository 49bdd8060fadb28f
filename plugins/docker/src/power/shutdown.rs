//! Stops a container, and measures whether that needed force.

use std::collections::BTreeSet;
use std::time::Duration;

use banquet_sdk::power_control::Shutdown;
use banquet_sdk::values::parse_signal;
use banquet_sdk::{Context, Power, Result, Status};
use bollard::query_parameters::StopContainerOptionsBuilder;
use tokio::time::{Instant, sleep};

use super::processes::Processes;
use crate::containers::power::switch;
use crate::containers::{boot, container, find};
use crate::monitor::ending;
use crate::networks::reach::Destination;

/// The engine's default.
const GRACE_SECONDS: i64 = 10;
const POLL: Duration = Duration::from_millis(25);
const KILLED: i64 = 137;

pub async fn run(
    cx: &Context,
    member: &Destination<'_>,
    is_machine: bool,
    limit: Option<Duration>,
) -> Result<Shutdown> {
    let (engine, found) = (member.engine, &member.container);
    let id = found.id.as_deref().unwrap_or_default();
    let config = found.config.clone().unwrap_or_default();
    // A negative time means no limit.
    let grace = u64::try_from(config.stop_timeout.unwrap_or(GRACE_SECONDS))
        .map_or(Duration::MAX, Duration::from_secs);
    let grace = limit.unwrap_or(grace);
    let signal = config.stop_signal.and_then(|it| parse_signal(&it).ok());
    let mut shutdown = Shutdown {
        request: format!("SIG{}", signal.as_deref().unwrap_or("TERM")),
        ..Shutdown::default()
    };
    if container::status(found) == Status::Paused {
        switch(engine, id, Power::Resume).await?;
    }
    if is_machine && !boot::has_init(found) {
        match end_background(member, grace).await {
            Ok(result) => (shutdown.took, shutdown.forced_processes) = result,
            Err(error) => {
                cx.note(format!(
                    "warning: any background services get SIGKILL without SIGTERM: {}",
                    error.message
                ))
                .await;
            }
        }
    }
    let began = Instant::now();
    if let Some(limit) = limit {
        let seconds = limit
            .as_millis()
            .div_ceil(1000)
            .try_into()
            .unwrap_or(i32::MAX);
        let options = StopContainerOptionsBuilder::default().t(seconds).build();
        let stopped = engine.docker.stop_container(id, Some(options)).await;
        stopped.map_err(engine.doing("stop the container"))?;
    } else {
        switch(engine, id, Power::Stop).await?;
    }
    let took = began.elapsed();
    shutdown.took += took;
    let ended = find::inspect(engine, id).await?.unwrap_or_default();
    shutdown.exit_code = ended.state.as_ref().and_then(|it| it.exit_code);
    // A program can also exit with this code by itself.
    let was_killed = shutdown.exit_code == Some(KILLED)
        && ending::has_engine_killed(engine, &ended)
            .await
            .unwrap_or(took >= grace);
    if was_killed || !shutdown.forced_processes.is_empty() {
        shutdown.forced_by = Some("SIGKILL".into());
    }
    Ok(shutdown)
}

/// Does what an init would do. Returns the time that it has waited, and the names of the processes
/// that still run.
async fn end_background(
    member: &Destination<'_>,
    grace: Duration,
) -> Result<(Duration, Vec<String>)> {
    let processes = Processes::new(member);
    let ids = Vec::from_iter(processes.list().await?.background().iter().map(|it| it.id));
    if ids.is_empty() {
        return Ok((Duration::ZERO, Vec::new()));
    }
    processes.signal(&ids, "TERM").await?;
    let began = Instant::now();
    processes.signal(&ids, "CONT").await?;
    loop {
        let mut left = processes.list().await?.entries;
        left.retain(|it| ids.contains(&it.id));
        if left.is_empty() || began.elapsed() >= grace {
            let names: BTreeSet<_> = left.into_iter().map(|it| it.name).collect();
            return Ok((began.elapsed(), names.into_iter().collect()));
        }
        sleep(POLL).await;
    }
}
