//! Waits until new services are ready, and bears with the restarts of their start.

use std::time::Duration;

use banquet_sdk::Health;
use banquet_system::tasks::try_join_all;
use tokio::time::Instant;

use super::explain::StartError;
use super::health::{Finding, Subject};
use super::{probe, restart_policy};
use crate::engine::client::Engine;

const POLL: Duration = Duration::from_millis(100);
/// More restarts before a service is ready are a crash loop. With the engine's growing pauses, they take half a minute.
pub const START_RESTARTS: u32 = 8;

/// How long a wait bears with a service that restarts, if it has no `max_restarts`.
#[derive(Clone, Copy)]
enum Patience {
    UntilRestart,
    UntilSteady { max_restarts: u32 },
}

/// Waits until all `subjects` are ready. A restart policy can be a service's way to wait for another one, so
/// its restarts count only when the others are ready.
pub async fn settle(
    engine: &Engine,
    subjects: &[Subject],
    deadline: Instant,
) -> Result<(), StartError> {
    let waits = subjects
        .iter()
        .map(|subject| subject.wait(engine, deadline, Patience::UntilRestart));
    let findings = try_join_all(waits).await?;
    let with_policy = subjects
        .iter()
        .zip(findings)
        .filter(|(_, finding)| finding.has_restart_policy);
    try_join_all(with_policy.map(|(subject, _)| subject.wait_until_steady(engine, deadline)))
        .await?;
    Ok(())
}

impl Subject {
    /// Returns when the service is ready, and fails when it cannot become ready any more.
    async fn wait(
        &self,
        engine: &Engine,
        deadline: Instant,
        patience: Patience,
    ) -> Result<Finding, StartError> {
        loop {
            let mut finding = self.inspect(engine).await?;
            let restart = finding
                .pending_restart
                .filter(|_| self.max_restarts.is_none());
            match (patience, restart, &finding.health) {
                (Patience::UntilRestart, Some(_), _) => return Ok(finding),
                (Patience::UntilSteady { max_restarts }, Some(count), Health::NotReady(how))
                    if count > max_restarts =>
                {
                    let how = format!("crashes in a loop: it {how}, at restart {count}");
                    let hint = "If it needs more attempts, raise `max_restarts` of its driver.";
                    return Err(self.start_error(&how, Some(hint)));
                }
                (Patience::UntilSteady { .. }, _, Health::Ready) if self.keeps_policy => {
                    finding.health = probe::await_uptime(engine, self).await?;
                }
                _ => {}
            }
            if let Some(error) = self.failure(&finding) {
                return Err(error);
            }
            match &finding.health {
                Health::NotReady(how) if Instant::now() >= deadline => {
                    return Err(self.too_slow(how));
                }
                Health::NotReady(_) => tokio::time::sleep(POLL).await,
                _ => return Ok(finding),
            }
        }
    }

    /// For a service with a restart policy, when all others are ready.
    async fn wait_until_steady(
        &self,
        engine: &Engine,
        deadline: Instant,
    ) -> Result<(), StartError> {
        let earlier = self.inspect(engine).await?.pending_restart;
        let max_restarts = START_RESTARTS.max(earlier.unwrap_or_default() + 1);
        self.wait(engine, deadline, Patience::UntilSteady { max_restarts })
            .await?;
        if !self.allow_exit && !self.keeps_policy {
            restart_policy::set(engine, &self.container, restart_policy::OFF).await?;
        }
        Ok(())
    }
}
