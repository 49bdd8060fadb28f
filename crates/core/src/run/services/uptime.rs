//! An updated service without a health check must stay up for a while.
//!
//! In a gate, the converge waits for that. Otherwise the steps go on at once, and the test waits for the
//! rest of the time at its end. An exit that only this last wait finds is a weak pass.

use banquet_sdk::Health;
use tokio::time::Instant;

use super::health::service_driver;
use crate::event::{Cause, Failure};
use crate::plan::Command;
use crate::run::engine::context::quiet_context;
use crate::run::engine::job::Job;
use crate::run::engine::scope::{Scope, sleep};
use crate::run::members::member::Member;
use crate::run::mutex::locked;
use crate::timeline::Observed;

/// Call it when the service is back in the cluster.
pub(crate) async fn require_uptime(
    job: &Job<'_>,
    member: &Member,
    scope: &Scope,
) -> Result<(), Failure> {
    let (Some(services), suite) = (service_driver(job, member), &member.instance.suite) else {
        return Ok(());
    };
    let uptime = services
        .required_uptime(&quiet_context(job, member), &member.state())
        .await?;
    if uptime.is_zero() {
        return Ok(());
    }
    let until = Instant::now() + uptime;
    if !job.run.options.gate {
        locked(&job.services.recent_updates).insert(suite.clone(), (until, scope.step.clone()));
        return Ok(());
    }
    // As in the update itself, an exit is the failure of this step, and a later one may roll back.
    job.services.set_updating(suite, true);
    if let Some(how) = find_exit(job, member, until, scope).await? {
        let message = format!("the service {suite} did not stay up after its update: it {how}");
        scope.capture(None, &message);
        return Err(Failure::verdict(Cause::Converge, message));
    }
    job.services.set_updating(suite, false);
    Ok(())
}

/// Call it after the last step, and after the last search for exits that fail the test.
pub(crate) async fn observe_recent_updates(job: &Job<'_>) -> Result<(), Failure> {
    let updates = std::mem::take(&mut *locked(&job.services.recent_updates));
    let (scope, now) = (Scope::new(&job.run.stop.soon), Instant::now());
    for (suite, (until, step)) in updates {
        if job.run.command == Command::Test
            && until > now
            && !job.services.is_updating(&suite)
            && let Some(member) = job.members.of_suite(&suite)
            && let Some(how) = find_exit(job, member, until, &scope).await?
        {
            let member = member.instance.name.clone();
            job.record(&step, Observed::ExitAfterUpdate { member, how });
        }
    }
    Ok(())
}

/// Waits for the moment `until`, and describes an exit that no step has caused.
async fn find_exit(
    job: &Job<'_>,
    member: &Member,
    until: Instant,
    scope: &Scope,
) -> Result<Option<String>, Failure> {
    let rest = until.saturating_duration_since(Instant::now());
    scope
        .limit("the wait for the updated service", sleep(rest))
        .await?;
    let Some(services) = service_driver(job, member).filter(|_| !job.dialer().is_down(member))
    else {
        return Ok(None);
    };
    Ok(
        match services
            .health(&quiet_context(job, member), &member.state())
            .await?
        {
            Health::Exited(how) | Health::CrashLoop(how) if !job.dialer().is_down(member) => {
                Some(how)
            }
            _ => None,
        },
    )
}
