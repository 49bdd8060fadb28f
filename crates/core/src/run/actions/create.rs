//! A create: the driver's work, and recovery from a machine that came up broken.

use banquet_sdk::{Power, State, wording};
use serde::Deserialize;
use serde_json::Value;

use super::destroy::destroy;
use crate::event::{Cause, EventKind, Failure};
use crate::matrix::Kind;
use crate::plan::Subject;
use crate::run::engine::context::context;
use crate::run::engine::job::Job;
use crate::run::engine::scope::Scope;
use crate::run::engine::work::Work;
use crate::run::members::connect::connect;
use crate::run::members::member::Member;

/// The setting `create` of a multisuite.
#[derive(Clone, Copy, Debug, Default, Deserialize, PartialEq, Eq)]
#[serde(default)]
struct Recovery {
    /// So often a member that did not come up is made anew.
    retries: u32,
    /// What is tried before that, and before it fails.
    recover: Option<Recover>,
}

#[derive(Clone, Copy, Debug, Deserialize, PartialEq, Eq)]
#[serde(rename_all = "lowercase")]
enum Recover {
    Reboot,
}

/// Whether another attempt may help.
fn is_worth(failure: &Failure) -> bool {
    matches!(failure.cause, Cause::Infrastructure | Cause::Timeout)
}

pub(crate) async fn create(
    job: &Job<'_>,
    member: &Member,
    work: &Work,
    state: &mut State,
    scope: &Scope,
) -> Result<(), Failure> {
    let recovery = recovery(job)?;
    let mut anew = 0;
    loop {
        let Err(mut failure) = made(job, member, work, state, scope).await else {
            return Ok(());
        };
        if is_worth(&failure) && recovery.recover.is_some() {
            match rebooted(job, member, work, state, scope, &failure).await {
                Ok(()) => return Ok(()),
                Err(still) => failure = still,
            }
        }
        if !is_worth(&failure) || anew == recovery.retries {
            return Err(failure);
        }
        anew += 1;
        retried(job, work, scope, "made anew", failure).await;
        destroy(job, member, work, state, scope).await?;
    }
}

fn recovery(job: &Job<'_>) -> Result<Recovery, Failure> {
    let settings = job.task.cluster.as_ref().map(|cluster| &cluster.settings);
    let Some(create) = settings.and_then(|section| section.values.get("create")) else {
        return Ok(Recovery::default());
    };
    banquet_sdk::lenient::from_value(Value::clone(create)).map_err(|error| {
        let place = settings.and_then(|it| it.origin("/create"));
        let place = place.map(|at| format!(" ({at})")).unwrap_or_default();
        Failure::new(
            Cause::Config,
            format!(
                "`create`{place}: {}",
                wording::serde_error(&error.to_string())
            ),
        )
        .hint("Write `create: {retries: 2, recover: reboot}`.")
    })
}

/// Made; as the member of a cluster also reachable.
async fn made(
    job: &Job<'_>,
    member: &Member,
    work: &Work,
    state: &mut State,
    scope: &Scope,
) -> Result<(), Failure> {
    let driver = job
        .run
        .kitchen
        .registry
        .driver(&work.instance.driver.name)?;
    let cx = context(job, work, Kind::Driver, state, scope).await?;
    member.connection.forget().await;
    driver
        .create(&cx, state)
        .await
        .map_err(|error| Failure::plugin(Cause::Infrastructure, error, &cx, Kind::Driver))?;
    for (key, value) in state.values() {
        if let Some(value) = value.as_str() {
            cx.output.debug(|| format!("state {key}: {value}")).await;
        }
    }
    reachable(job, member, work, state, scope).await
}

async fn reachable(
    job: &Job<'_>,
    member: &Member,
    work: &Work,
    state: &State,
    scope: &Scope,
) -> Result<(), Failure> {
    match job.task.subject {
        Subject::Cluster(_) => connect(job, member, work, state, scope).await.map(drop),
        // As in Test Kitchen: the first action that needs the way finds it.
        Subject::Instance(_) => Ok(()),
    }
}

async fn rebooted(
    job: &Job<'_>,
    member: &Member,
    work: &Work,
    state: &mut State,
    scope: &Scope,
    failure: &Failure,
) -> Result<(), Failure> {
    let driver = job
        .run
        .kitchen
        .registry
        .driver(&work.instance.driver.name)?;
    if !driver.capabilities().power.contains(&Power::Reboot) {
        return Err(failure.clone());
    }
    retried(job, work, scope, "rebooted", failure.clone()).await;
    let cx = context(job, work, Kind::Driver, state, scope).await?;
    let error = |error| Failure::plugin(Cause::Infrastructure, error, &cx, Kind::Driver);
    driver
        .power(&cx, state, Power::Reboot)
        .await
        .map_err(error)?;
    made(job, member, work, state, scope).await
}

async fn retried(job: &Job<'_>, work: &Work, scope: &Scope, remedy: &str, failure: Failure) {
    job.send(EventKind::ActionRetried {
        place: job.place(&work.instance, scope),
        action: work.action.kind(),
        remedy: remedy.into(),
        failure,
    })
    .await;
}
