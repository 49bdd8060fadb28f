//! The conditions of `wait` that only services have: their health, ports, exit code and output.

use std::sync::{Arc, Mutex};
use std::time::Duration;

use banquet_macros::async_trait;
use banquet_sdk::{Health, Line, Output, OutputPosition};
use banquet_sdk_tools::tool::plain;
use regex::Regex;
use tokio::time::{Instant, timeout};

use super::condition::Goal;
use super::ports::PortCheck;
use crate::step::*;
use crate::steps::checks::http::pattern_of_step;

const FIRST_PAUSE: Duration = Duration::from_millis(10);

pub(crate) async fn wait_for_service(
    cx: StepContext<'_>,
    goal: &Goal,
    interval: Duration,
) -> Result<(), Failure> {
    let (StepContext { step, scope, .. }, machine) = (cx, &cx.machine()?);
    let mut search = match goal {
        Goal::Output(matches) => {
            let text = cx.expand(matches)?;
            Some(Search::new(pattern_of_step(&text, step)?))
        }
        _ => None,
    };
    let ports = matches!(goal, Goal::Ports).then(|| PortCheck::new(machine));
    let mut last_seen = "the engine had not answered yet".to_owned();
    let polling = async {
        let mut pause = FIRST_PAUSE.min(interval);
        loop {
            let health = machine.service_health().await?;
            let mut lack = match (&mut search, goal, &health) {
                (Some(search), ..) => search.look(machine).await?,
                (_, Goal::ExitCode(expected), _) => check_exit(machine, &health, *expected).await?,
                (.., Health::Ready) => describe_lack(confirm_health(machine).await?),
                (.., Health::NotReady(_)) => {
                    describe_lack(recheck_health(machine).await?.unwrap_or(health))
                }
                (.., Health::Down(_))
                    if machine.is_exit_awaited() && machine.silenced_by().is_none() =>
                {
                    None
                }
                (.., Health::Down(_)) if machine.is_dispensed() && cx.is_one_of_several() => {
                    return Ok(());
                }
                _ => describe_lack(health.clone()),
            };
            if let Some(ports) = ports.as_ref().filter(|_| lack.is_none()) {
                lack = ports.look(cx, machine).await?;
            }
            let lack = match lack {
                Some(lack) => lack,
                None if search.is_some() || scope.is_single_probe => return Ok(()),
                None => return machine.service_is_healthy().await,
            };
            if scope.is_single_probe {
                return Err(Failure::verdict(Cause::Verify, lack));
            }
            last_seen = lack;
            tokio::time::sleep(pause).await;
            pause = (pause * 2).min(interval);
        }
    };
    let result = scope.limit(&step.text, polling).await;
    result.map_err(|mut failure| {
        if failure.cause == Cause::Timeout {
            failure.message = format!("{}; last seen: {last_seen}", failure.message);
            failure.cause = Cause::Verify;
            // The step's own limit is part of its question, but the limit of all steps is not.
            failure.verdict = !scope.limit.as_ref().is_some_and(|limit| limit.common);
            scope.capture(None, &last_seen);
        }
        failure
    })
}

/// Fails at once if the service has ended with another code.
async fn check_exit(
    machine: &Machine<'_>,
    health: &Health,
    expected: u8,
) -> Result<Option<String>, Failure> {
    if matches!(health, Health::Ready | Health::NotReady(_)) {
        return Ok(Some("it is still running".into()));
    }
    match machine.own_exit_code().await? {
        None => Ok(Some("it has not ended by itself".into())),
        Some(code) if code == i64::from(expected) => Ok(None),
        Some(code) => {
            let message = format!(
                "the service {} has ended with exit code {code}, and not {expected}",
                machine.instance().suite
            );
            machine.scope.capture(code.try_into().ok(), &message);
            Err(Failure::verdict(Cause::Verify, message))
        }
    }
}

async fn confirm_health(machine: &Machine<'_>) -> Result<Health, Failure> {
    let Some((services, cx)) = machine.as_service() else {
        return Ok(Health::Ready);
    };
    let state = machine.member.state();
    let remaining_time = || {
        let deadline = machine.scope.deadline;
        deadline.map_or(Duration::MAX, |end| end - Instant::now())
    };
    // Without a health check, the confirmation only waits, and a quick probe has no time for that.
    if machine.scope.is_single_probe
        && services.required_uptime(&cx, &state).await? > remaining_time()
    {
        return Ok(Health::Ready);
    }
    let health = services.confirm_health(&cx, &state).await?;
    if health != Health::Ready
        || machine.scope.is_single_probe
        || machine.member.image_ports().is_empty()
    {
        return Ok(health);
    }
    // A port that never opens must not use up the time of the step.
    let waited = timeout(
        remaining_time() / 2,
        services.wait_for_listener(&cx, &state),
    )
    .await;
    waited.unwrap_or(Ok(()))?;
    machine.service_health().await
}

async fn recheck_health(machine: &Machine<'_>) -> Result<Option<Health>, Failure> {
    let Some((services, cx)) = machine.as_service() else {
        return Ok(None);
    };
    Ok(services
        .recheck_health(&cx, &machine.member.state())
        .await?)
}

fn describe_lack(health: Health) -> Option<String> {
    match health {
        Health::NotReady(how)
        | Health::Down(how)
        | Health::Exited(how)
        | Health::CrashLoop(how) => Some(format!("it {how}")),
        _ => None,
    }
}

/// Searches the output since the last start, so a line from before a restart does not count.
struct Search {
    matcher: Arc<Matcher>,
    position: OutputPosition,
}

struct Matcher {
    pattern: Regex,
    /// Whether a line has matched, and the last line.
    seen: Mutex<(bool, Option<String>)>,
}

impl Search {
    fn new(pattern: Regex) -> Self {
        let seen = Mutex::default();
        Self {
            matcher: Arc::new(Matcher { pattern, seen }),
            position: OutputPosition::LastStart,
        }
    }

    /// None if a line has matched.
    async fn look(&mut self, machine: &Machine<'_>) -> Result<Option<String>, Failure> {
        // The last start of a service that is off is the one before the fault.
        if machine.silenced_by().is_some() || machine.is_service_updating() {
            self.position = OutputPosition::LastStart;
            return Ok(Some("it is down".into()));
        }
        if let Some((services, mut cx)) = machine.as_service() {
            let state = machine.member.state();
            cx.output = self.matcher.clone();
            services
                .read_output(&cx, &state, &mut self.position, false)
                .await?;
        }
        Ok(match &*locked(&self.matcher.seen) {
            (true, _) => None,
            (false, Some(line)) => {
                let line = machine.report().mask(line);
                Some(format!("the last line is {line:?}"))
            }
            (false, None) => Some("it has printed nothing since its start".into()),
        })
    }
}

#[async_trait]
impl Output for Matcher {
    async fn line(&self, line: Line) {
        let text = plain(&line.text);
        let mut seen = locked(&self.seen);
        seen.0 |= self.pattern.is_match(&text);
        seen.1 = Some(text.into_owned());
    }
}
