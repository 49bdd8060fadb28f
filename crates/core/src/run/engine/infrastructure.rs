//! Asks the drivers whether their infrastructure broke, before a result is attributed to the test.

use std::collections::HashSet;
use std::time::Duration;

use banquet_sdk::ErrorKind;
use futures::future::BoxFuture;

use super::context::quiet_context;
use super::job::Job;
use crate::event::{Cause, Failure};
use crate::run::fault::holders::check_holders;
use crate::run::members::hypervisor::has_hypervisor;
use crate::run::members::member::Member;

const WATCH_INTERVAL: Duration = Duration::from_secs(5);

/// Fails if the infrastructure of `member` was interrupted. Without a member, it asks for one
/// member of each driver, so the cost does not grow with the cluster.
pub(crate) async fn check_infrastructure(
    job: &Job<'_>,
    member: Option<&Member>,
) -> Result<(), Failure> {
    Box::pin(check_holders(job)).await?;
    if let Some(member) = member {
        return check_member(job, member).await;
    }
    let mut drivers = HashSet::new();
    for member in job.members.iter() {
        let driver = member.instance.driver.name.as_str();
        if !drivers.contains(driver) && member.is_known() {
            drivers.insert(driver);
            check_member(job, member).await?;
        }
    }
    Ok(())
}

async fn check_member(job: &Job<'_>, member: &Member) -> Result<(), Failure> {
    let Ok(driver) = job.driver_of(member) else {
        return Ok(());
    };
    let mut cx = quiet_context(job, member);
    cx.cancel = job.run.stop.soon.clone();
    match driver.check_infrastructure(&cx, &member.state()).await {
        Err(error) if error.kind != ErrorKind::Cancelled => Err(error.into()),
        _ => Ok(()),
    }
}

/// Replaces a failure by the interruption of the infrastructure, if there was one. That is never a
/// verdict, so `expect_failure` does not accept it.
pub(crate) async fn blame_infrastructure(
    job: &Job<'_>,
    member: Option<&Member>,
    result: Result<(), Failure>,
) -> Result<(), Failure> {
    let failure = match result {
        Err(failure) if failure.may_pass() => failure,
        other => return other,
    };
    // Boxed, because every running step has room for this future.
    let Err(interruption) = Box::pin(check_infrastructure(job, member)).await else {
        return Err(failure);
    };
    Err(match failure.cause {
        Cause::Infrastructure if failure.message.contains(&interruption.message) => {
            failure.with_verdict(false)
        }
        Cause::Infrastructure | Cause::Timeout => {
            interruption.hint(format!("The failure was: {}", failure.message))
        }
        _ => interruption,
    })
}

/// Ends `work` early if the infrastructure is interrupted or a service exits. For steps that would
/// otherwise go on until their time limit.
pub(crate) async fn until_interruption<T>(
    job: &Job<'_>,
    member: Option<&Member>,
    work: impl Future<Output = Result<T, Failure>>,
) -> Result<T, Failure> {
    let watching = async {
        loop {
            tokio::time::sleep(WATCH_INTERVAL).await;
            let checked = Box::pin(check_infrastructure(job, member)).await;
            if let Err(interruption) = checked.and_then(|()| job.services.check_exits()) {
                return interruption;
            }
        }
    };
    let interruption = tokio::select! {
        biased;
        result = work => return result,
        interruption = watching => interruption,
    };
    banquet_system::cleanup::settled().await;
    Err(interruption)
}

/// Ends `work` on a virtual machine early if its hypervisor has failed. The transport would wait for
/// minutes, and a guest on a full disk can hang for ever.
pub(crate) async fn until_hypervisor_fails<T>(
    job: &Job<'_>,
    member: &Member,
    work: BoxFuture<'_, Result<T, Failure>>,
) -> Result<T, Failure> {
    if has_hypervisor(job, member) {
        Box::pin(until_interruption(job, Some(member), work)).await
    } else {
        work.await
    }
}
