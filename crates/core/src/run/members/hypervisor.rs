//! Members whose driver is a hypervisor, and the copying of their serial consoles to the events.

use std::sync::Arc;
use std::time::Duration;

use banquet_sdk::Status;
use tokio_util::sync::CancellationToken;

use super::member::Member;
use crate::event::{Cause, Failure};
use crate::run::engine::context::quiet_context;
use crate::run::engine::job::Job;
use crate::run::engine::scope::Scope;
use crate::run::events::sink::Printed;

const CONSOLE_INTERVAL: Duration = Duration::from_secs(1);
const POWER_INTERVAL: Duration = Duration::from_secs(2);

pub(crate) fn has_hypervisor(job: &Job<'_>, member: &Member) -> bool {
    let driver = job.builtin_driver(&member.instance);
    driver.is_some_and(|it| it.hypervisor().is_some())
}

/// Returns when the guest of `member` has switched itself off. Never, without a hypervisor.
pub(crate) async fn guest_is_off(job: &Job<'_>, member: &Member) -> Failure {
    let driver = job.builtin_driver(&member.instance);
    let Some(driver) = driver.filter(|it| it.hypervisor().is_some()) else {
        return std::future::pending().await;
    };
    let (name, cx) = (&member.instance.name, quiet_context(job, member));
    loop {
        tokio::time::sleep(POWER_INTERVAL).await;
        let state = member.state();
        let is_unexplained = || member.lives() && job.ledger.silenced(name).is_none();
        if is_unexplained()
            && matches!(driver.status(&cx, &state).await, Ok(Status::Stopped))
            && is_unexplained()
        {
            if let Err(error) = driver.check_infrastructure(&cx, &state).await {
                return error.into();
            }
            let message = format!("{name} has switched itself off");
            return Failure::new(Cause::Verify, message).hint(
                "The step `start` switches it on, and outside of a cluster `kitchen create`.",
            );
        }
    }
}

/// Follows the consoles of the job's members until `work` has ended.
pub(crate) async fn with_consoles<T>(job: &Job<'_>, work: impl Future<Output = T>) -> T {
    let members = job.members.iter().filter(|it| has_hypervisor(job, it));
    let members: Vec<_> = members.collect();
    if members.is_empty() {
        return work.await;
    }
    let ended = CancellationToken::new();
    let following = async {
        let mut is_last = false;
        while !is_last {
            let pause = tokio::time::timeout(CONSOLE_INTERVAL, ended.cancelled());
            is_last = pause.await.is_ok();
            for member in members.iter().filter(|it| it.lives()) {
                forward_console(job, member).await;
            }
        }
    };
    let working = async {
        let result = work.await;
        ended.cancel();
        result
    };
    tokio::join!(working, following).0
}

/// A console that cannot be read is no reason to fail a test.
async fn forward_console(job: &Job<'_>, member: &Member) {
    let driver = job.builtin_driver(&member.instance);
    let Some(hypervisor) = driver.and_then(|it| it.hypervisor()) else {
        return;
    };
    let scope = Scope::new(&job.run.stop.now);
    let place = job.place(&member.instance, &scope);
    let mut cx = quiet_context(job, member);
    cx.output = Arc::new(Printed::new(&job.run.sink, place, &scope));
    let _ = hypervisor.forward_console(&cx, &member.state()).await;
}
