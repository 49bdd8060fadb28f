//! Members whose driver is a hypervisor, and the copying of their serial consoles to the events.

use std::sync::Arc;
use std::time::Duration;

use tokio_util::sync::CancellationToken;

use super::member::Member;
use crate::run::engine::context::quiet_context;
use crate::run::engine::job::Job;
use crate::run::engine::scope::Scope;
use crate::run::events::sink::Printed;

const CONSOLE_INTERVAL: Duration = Duration::from_secs(1);

pub(crate) fn has_hypervisor(job: &Job<'_>, member: &Member) -> bool {
    let driver = job.registry().drivers.get(&member.instance.driver.name);
    driver.is_some_and(|it| it.as_hypervisor().is_some())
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
    let driver = job.registry().drivers.get(&member.instance.driver.name);
    let Some(hypervisor) = driver.and_then(|it| it.as_hypervisor()) else {
        return;
    };
    let scope = Scope::new(&job.run.stop.now);
    let place = job.place(&member.instance, &scope);
    let mut cx = quiet_context(job, member);
    cx.output = Arc::new(Printed::new(&job.run.sink, place, &scope));
    let _ = hypervisor.forward_console(&cx, &member.state()).await;
}
