//! The health of a service's container.

use banquet_sdk::{Error, Health, Result, Status};
use banquet_sdk_tools::tool::shorten_line;
use banquet_stack::compose::Lifetime;
use banquet_system::tasks::join_all;
use bollard::models::{ContainerInspectResponse, HealthStatusEnum, RestartPolicyNameEnum};

use super::explain::StartError;
use crate::containers::{boot, container, find};
use crate::engine::client::Engine;

/// The exit code after SIGKILL.
const KILLED: i64 = 137;
const SERVICE_LABEL: &str = "com.docker.compose.service";

/// A container, and what is expected of it.
#[derive(Clone, Debug)]
pub struct Subject {
    pub suite: String,
    pub container: String,
    pub lifetime: Lifetime,
    pub allow_exit: bool,
    /// Whether it counts as down, and not as a failure, if it exits or is unhealthy.
    pub is_dispensable: bool,
    /// Whether it has done its work, so that a command for an upgrade may have removed its container.
    pub has_finished: bool,
    pub keeps_policy: bool,
    pub max_restarts: Option<u32>,
}

pub(super) struct Finding {
    pub health: Health,
    /// Whether the health check has given up.
    is_unhealthy: bool,
    pub has_restart_policy: bool,
    /// The number of its next restart, while it waits for that.
    pub pending_restart: Option<u32>,
}

impl Subject {
    pub async fn health(&self, engine: &Engine) -> Result<Health> {
        Ok(self.inspect(engine).await?.health)
    }

    pub(super) async fn inspect(&self, engine: &Engine) -> Result<Finding> {
        let found = find::inspect(engine, &self.container).await?;
        let is_present = |found: &ContainerInspectResponse| match container::status(found) {
            Status::Absent => false,
            Status::Stopped => !self.has_finished || container::has_ended(found),
            _ => true,
        };
        let Some(found) = found.filter(is_present) else {
            return Ok(Finding {
                health: if self.has_finished {
                    Health::Finished
                } else {
                    Health::Exited("has no container any more".into())
                },
                is_unhealthy: false,
                has_restart_policy: false,
                pending_restart: None,
            });
        };
        let policy = found
            .host_config
            .as_ref()
            .and_then(|it| it.restart_policy.as_ref()?.name);
        let has_ended = container::has_ended(&found);
        // The engine calls a container unhealthy between two starts. Their number then decides.
        let is_restarting = container::is_restarting(&found);
        let restarts = u32::try_from(found.restart_count.unwrap_or_default()).ok();
        let mut finding = Finding {
            health: if let Some(how) = self.describe_crash_loop(&found) {
                Health::CrashLoop(how)
            } else if has_ended {
                self.health_after_exit(engine, &found).await
            } else {
                self.health_before_exit(&found)
            },
            is_unhealthy: !has_ended
                && !is_restarting
                && check_status(&found) == Some(HealthStatusEnum::UNHEALTHY),
            has_restart_policy: policy.is_some_and(|it| {
                ![RestartPolicyNameEnum::NO, RestartPolicyNameEnum::EMPTY].contains(&it)
            }),
            pending_restart: restarts.filter(|_| is_restarting),
        };
        if self.is_dispensable {
            finding.health = match finding.health {
                Health::Exited(how) | Health::CrashLoop(how) => Health::Down(how),
                Health::NotReady(how) if finding.is_unhealthy || is_restarting => Health::Down(how),
                other => other,
            };
        }
        Ok(finding)
    }

    /// The engine counts the restarts since the last start that the policy has not made.
    fn describe_crash_loop(&self, found: &ContainerInspectResponse) -> Option<String> {
        let (state, count) = (found.state.as_ref()?, found.restart_count?);
        let code = state.exit_code.unwrap_or_default();
        let is_over_limit = count > self.max_restarts?.into() && state.restarting == Some(true);
        let has_given_up = count > 0 && code != 0 && container::has_ended(found);
        (is_over_limit || has_given_up).then(|| {
            format!(
                "crashes in a loop: it has ended with exit code {code} again, at restart {count}"
            )
        })
    }

    async fn health_after_exit(&self, engine: &Engine, found: &ContainerInspectResponse) -> Health {
        let state = found.state.clone().unwrap_or_default();
        let is_server = self.lifetime == Lifetime::Server;
        if state.exit_code == Some(0) && (!is_server || self.allow_exit) {
            return Health::Finished;
        }
        let mut how = boot::describe_exit(engine, &self.container, found).await;
        if state.oom_killed == Some(true) {
            how = format!("ran out of memory and {how}");
        } else if state.exit_code == Some(KILLED)
            && let Some(owner) = find_process_owner(engine, found).await
        {
            how = format!(
                "shares the processes of {owner} (`pid`), so it is killed whenever {owner} stops. It {how}"
            );
        }
        if self.allow_exit {
            Health::Down(how)
        } else {
            Health::Exited(how)
        }
    }

    fn health_before_exit(&self, found: &ContainerInspectResponse) -> Health {
        let state = found.state.clone().unwrap_or_default();
        let reason = match check_status(found) {
            _ if state.restarting == Some(true) => {
                format!(
                    "is restarting after exit code {}",
                    state.exit_code.unwrap_or_default()
                )
            }
            _ if state.running != Some(true) => "was never started".into(),
            _ if state.paused == Some(true) => "is paused".into(),
            _ if self.lifetime == Lifetime::OneShot => "has not completed".into(),
            Some(HealthStatusEnum::STARTING) => format!("is not healthy yet{}", last_probe(found)),
            Some(HealthStatusEnum::UNHEALTHY) => format!("is unhealthy{}", last_probe(found)),
            _ => return Health::Ready,
        };
        Health::NotReady(reason)
    }

    pub(super) fn failure(&self, finding: &Finding) -> Option<StartError> {
        match &finding.health {
            Health::CrashLoop(how) => Some(self.start_error(how, None)),
            Health::Exited(how) => {
                let hint = "If it may exit, give its suite `driver: {allow_exit: true}`.";
                let is_job = self.lifetime == Lifetime::OneShot;
                Some(self.start_error(how, (!is_job).then_some(hint)))
            }
            Health::NotReady(how) if finding.is_unhealthy => Some(self.start_error(how, None)),
            _ => None,
        }
    }

    pub(super) fn too_slow(&self, how: &str) -> StartError {
        let hint = "If it needs more time, raise `start_timeout` of the driver.";
        self.start_error(how, Some(hint))
    }

    pub(super) fn start_error(&self, how: &str, hint: Option<&str>) -> StartError {
        let mut error = Error::action(format!("the service {} {how}", self.suite));
        error.hints.extend(hint.map(String::from));
        StartError::in_service(&self.suite, error)
    }
}

/// The service whose processes `found` shares.
async fn find_process_owner(engine: &Engine, found: &ContainerInspectResponse) -> Option<String> {
    let mode = found.host_config.as_ref()?.pid_mode.as_deref()?;
    let owner = find::inspect(engine, mode.strip_prefix("container:")?).await;
    owner.ok()??.config?.labels?.remove(SERVICE_LABEL)
}

fn check_status(found: &ContainerInspectResponse) -> Option<HealthStatusEnum> {
    found.state.as_ref()?.health.as_ref()?.status
}

fn last_probe(found: &ContainerInspectResponse) -> String {
    let state = found.state.as_ref();
    let Some(probe) = state.and_then(|it| it.health.as_ref()?.log.as_ref()?.last()) else {
        return String::new();
    };
    let code = probe.exit_code.unwrap_or_default();
    match probe
        .output
        .as_deref()
        .and_then(|it| it.trim().lines().last())
    {
        Some(line) => format!(
            ": its health check exits with {code}: {}",
            shorten_line(line)
        ),
        None => format!(": its health check exits with {code}"),
    }
}

/// The service that has made `compose up` fail or time out, if it was one that had been started.
pub async fn find_culprit(
    engine: &Engine,
    subjects: &[Subject],
    has_timed_out: bool,
) -> Option<StartError> {
    let inspect = |subject| async move {
        let container = find::inspect(engine, &Subject::clone(subject).container)
            .await
            .ok()??;
        let was_started =
            container::has_ended(&container) || container::status(&container) == Status::Running;
        Some((
            subject,
            Subject::inspect(subject, engine)
                .await
                .ok()
                .filter(|_| was_started)?,
        ))
    };
    let findings: Vec<_> = join_all(subjects.iter().map(inspect))
        .await
        .into_iter()
        .flatten()
        .collect();
    let failed = findings
        .iter()
        .find_map(|(subject, finding)| subject.failure(finding));
    failed.or_else(|| {
        findings
            .iter()
            .find_map(|(subject, finding)| match &finding.health {
                Health::NotReady(how) if has_timed_out => Some(subject.too_slow(how)),
                _ => None,
            })
    })
}
