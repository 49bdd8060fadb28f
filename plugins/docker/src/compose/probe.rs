//! Finds out whether a service is ready now. The engine calls it healthy until several checks in a row
//! have failed, which can take minutes.

use std::time::Duration;

use banquet_sdk::{Exec, Health, Result};
use banquet_sdk_tools::tool::shorten_line;
use banquet_stack::compose::Lifetime;
use banquet_system::process::Collect;
use bollard::models::{ContainerConfig, ContainerInspectResponse, ContainerStateStatusEnum};

use super::health::Subject;
use crate::access::exec;
use crate::access::exec::Place;
use crate::containers::find;
use crate::engine::client::Engine;
use crate::engine::errors::gone;

/// A service without a health check must run this long after a restart or an update.
const STABLE: Duration = Duration::from_secs(3);
/// The engine's default for the `timeout` of a health check.
const CHECK_TIMEOUT: Duration = Duration::from_secs(30);

pub async fn confirm(engine: &Engine, subject: &Subject, is_recreated: bool) -> Result<Health> {
    let found = find::inspect(engine, &subject.container)
        .await?
        .ok_or_else(gone)?;
    match run_check(engine, subject, &found).await {
        Some(health) => Ok(health),
        None => confirm_by_uptime(engine, subject, &found, is_recreated).await,
    }
}

/// Returns `None` if the container has no health check.
async fn run_check(
    engine: &Engine,
    subject: &Subject,
    found: &ContainerInspectResponse,
) -> Option<Health> {
    let config = found.config.as_ref()?;
    let command = check_command(config)?;
    let nanos = config.healthcheck.as_ref()?.timeout.filter(|it| *it > 0);
    let limit = nanos.map_or(CHECK_TIMEOUT, |it| Duration::from_nanos(it.unsigned_abs()));
    let (output, plain) = (Collect::default(), Exec::new(""));
    let running = async {
        let container = &subject.container;
        let place = Place::default();
        // Only the wrapper can end a check that hangs, and it needs a shell.
        if matches!(command.first().map(String::as_str), Some("sh" | "/bin/sh")) {
            let words: Vec<_> = command
                .iter()
                .map(|word| banquet_sdk_tools::shell::single_quote(word))
                .collect();
            let check = Exec::new(format!("exec {}", words.join(" ")));
            return exec::run(engine, container, place, &check, &output).await;
        }
        exec::run_program(engine, container, place, &plain, command, &output).await
    };
    let reason = match tokio::time::timeout(limit, running).await {
        Ok(Ok(status)) if status.success() => return Some(Health::Ready),
        Ok(Ok(status)) => {
            let (out, err) = output.into_parts();
            let last = err.lines().last().or(out.lines().last());
            let last = last.map(|line| format!(": {}", shorten_line(line)));
            format!("exits with {}{}", status.0, last.unwrap_or_default())
        }
        // The container may have stopped meanwhile.
        Ok(Err(error)) => format!("could not run: {error}"),
        Err(_) => "does not end in time".to_owned(),
    };
    Some(Health::NotReady(format!(
        "is not healthy: its health check {reason}"
    )))
}

/// Runs the health check of a server whose container is running. Otherwise the engine knows better.
pub async fn recheck(engine: &Engine, subject: &Subject) -> Result<Option<Health>> {
    let found = find::inspect(engine, &subject.container).await?;
    let is_running = |it: &ContainerInspectResponse| {
        it.state.as_ref().and_then(|it| it.status) == Some(ContainerStateStatusEnum::RUNNING)
    };
    match found.filter(|it| is_running(it) && subject.lifetime != Lifetime::OneShot) {
        Some(found) => Ok(run_check(engine, subject, &found).await),
        None => Ok(None),
    }
}

pub async fn required_uptime(engine: &Engine, subject: &Subject) -> Result<Duration> {
    if subject.allow_exit || subject.lifetime == Lifetime::OneShot {
        return Ok(Duration::ZERO);
    }
    let found = find::inspect(engine, &subject.container).await?;
    let check = found.and_then(|it| check_command(&it.config?));
    Ok(check.map_or(STABLE, |_| Duration::ZERO))
}

/// Gives a new service without a health check the time in which it must stay up. Returns its health then.
pub async fn await_uptime(engine: &Engine, subject: &Subject) -> Result<Health> {
    if required_uptime(engine, subject).await?.is_zero() {
        return Ok(Health::Ready);
    }
    confirm(engine, subject, true).await
}

/// The health check of the file or of the image, as the engine runs it.
pub fn check_command(config: &ContainerConfig) -> Option<Vec<String>> {
    let (kind, words) = config.healthcheck.as_ref()?.test.as_ref()?.split_first()?;
    let shell = config.shell.clone().filter(|it| !it.is_empty());
    let shell = shell.unwrap_or_else(|| vec!["/bin/sh".into(), "-c".into()]);
    match kind.as_str() {
        "CMD" => Some(words.to_vec()),
        "CMD-SHELL" => Some([&shell[..], words].concat()),
        _ => None,
    }
}

async fn confirm_by_uptime(
    engine: &Engine,
    subject: &Subject,
    found: &ContainerInspectResponse,
    is_recreated: bool,
) -> Result<Health> {
    let time = |text: Option<&String>| text?.parse::<jiff::Timestamp>().ok();
    let finished = time(found.state.as_ref().and_then(|it| it.finished_at.as_ref()));
    if !is_recreated && finished.is_none_or(|it| it.as_second() <= 0) {
        return Ok(Health::Ready);
    }
    tokio::time::sleep(STABLE.saturating_sub(measure_uptime(engine, found).await?)).await;
    let now = find::inspect(engine, &subject.container)
        .await?
        .ok_or_else(gone)?;
    match subject.health(engine).await? {
        Health::Ready if read_start_time(&now) != read_start_time(found) => {
            Ok(Health::NotReady("keeps restarting".into()))
        }
        health => Ok(health),
    }
}

/// It uses the engine's clock, which may differ from that of the workstation.
pub async fn measure_uptime(engine: &Engine, found: &ContainerInspectResponse) -> Result<Duration> {
    let info = engine.asked.info().await;
    let info = info.map_err(engine.doing("ask for the engine's time"))?;
    let uptime = || {
        let now: jiff::Timestamp = info.system_time?.parse().ok()?;

        now.duration_since(read_start_time(found)?).try_into().ok()
    };
    Ok(uptime().unwrap_or_default())
}

pub fn read_start_time(found: &ContainerInspectResponse) -> Option<jiff::Timestamp> {
    found.state.as_ref()?.started_at.as_ref()?.parse().ok()
}
