//! Asks the drivers of a cluster, before it is created, whether the kitchen will reach its ports.

use std::collections::HashSet;
use std::sync::Arc;
use std::time::Duration;

use banquet_sdk::ErrorKind;

use super::context::quiet_context;
use super::job::Job;
use crate::event::Failure;
use crate::matrix::{Step, each};
use crate::plan::{Item, Task, probed_suite};

/// A driver that takes longer reports its problem when it creates the machine.
const ANSWER_LIMIT: Duration = Duration::from_secs(5);

/// Fails if a step is certain to need a port that is out of reach. Otherwise such ports cause a warning.
pub(super) async fn check_port_access(job: &Job<'_>) -> Result<(), Failure> {
    let (mut probed, mut warnings) = (None, HashSet::new());
    for member in job.members.iter() {
        let (driver, mut cx) = (job.driver_of(member)?, quiet_context(job, member));
        cx.cancel = job.run.stop.soon.clone();
        let checking = driver.routes().check_port_access(&cx);
        let error = match tokio::time::timeout(ANSWER_LIMIT, checking).await {
            Ok(Ok(())) => continue,
            Ok(Err(error)) if error.kind == ErrorKind::Unsupported => error,
            _ => break,
        };
        let suite = &member.instance.suite;
        if probed
            .get_or_insert_with(|| probed_suites(job.task))
            .contains(suite)
        {
            return Err(error
                .while_doing(format!("a step connects to a port of {suite}"))
                .into());
        }
        warnings.insert(format!(
            "ports of members are out of reach: {}. {}",
            error.message,
            error.hints.join(" ")
        ));
    }
    for warning in warnings {
        job.warn(&warning).await;
    }
    Ok(())
}

fn probed_suites(task: &Task) -> HashSet<String> {
    let mut suites = HashSet::new();
    let mut add = |step: &Arc<Step>| {
        suites.extend(task.cluster.as_ref().and_then(|it| probed_suite(it, step)));
    };
    for item in &task.items {
        if let Item::Step { node, .. } = item {
            each(node, &mut add);
        }
    }
    suites
}
