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
use crate::run::services::health::{is_service, learn_secrets};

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
    let creation = Creation {
        job,
        member,
        work,
        scope,
    };
    let mut anew = 0;
    loop {
        let Err(mut failure) = creation.make(state).await else {
            return Ok(());
        };
        if is_worth(&failure) && recovery.recover.is_some() {
            match creation.reboot(state, &failure).await {
                Ok(()) => return Ok(()),
                Err(still) => failure = still,
            }
        }
        if !is_worth(&failure) || anew == recovery.retries {
            return Err(failure);
        }
        anew += 1;
        creation.report_retry("made anew", failure).await;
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

/// The creation of one machine.
struct Creation<'a> {
    job: &'a Job<'a>,
    member: &'a Member,
    work: &'a Work,
    scope: &'a Scope,
}

impl Creation<'_> {
    /// Creates the machine. A member of a cluster must also be reachable.
    async fn make(&self, state: &mut State) -> Result<(), Failure> {
        let (job, work, scope) = (self.job, self.work, self.scope);
        let driver = job.registry().driver(&work.instance.driver.name)?;
        let cx = context(job, work, Kind::Driver, state, scope).await?;
        self.member.connection.forget().await;
        let is_service = is_service(job, self.member);
        Box::pin(learn_secrets(job, self.member)).await?;
        // A service that does not come up fails the test, as one that exits later does.
        let cause = if is_service {
            Cause::Verify
        } else {
            Cause::Infrastructure
        };
        job.services.addresses.contest(&work.instance.suite);
        let expand = |text: &str| super::install::expand(job, &work.instance, text);
        let created = match driver.as_installer() {
            Some(installer) => installer.install(&cx, state, &expand).await,
            None => driver.create(&cx, state).await,
        };
        created.map_err(|error| Failure::plugin(cause, error, &cx, Kind::Driver))?;
        for (key, value) in state.values() {
            if let Some(value) = value.as_str() {
                cx.output.debug(|| format!("state {key}: {value}")).await;
            }
        }
        if is_service {
            job.services.mark_new(&work.instance.suite);
        } else if matches!(job.task.subject, Subject::Cluster(_)) {
            // As in Test Kitchen, an instance outside of clusters connects when an action needs it.
            connect(job, self.member, work, state, scope).await?;
        }
        Ok(())
    }

    async fn reboot(&self, state: &mut State, failure: &Failure) -> Result<(), Failure> {
        let (job, work) = (self.job, self.work);
        let driver = job.registry().driver(&work.instance.driver.name)?;
        if !driver.capabilities().power.contains(&Power::Reboot) {
            return Err(failure.clone());
        }
        self.report_retry("rebooted", failure.clone()).await;
        let cx = context(job, work, Kind::Driver, state, self.scope).await?;
        let rebooted = driver.power(&cx, state, Power::Reboot).await;
        rebooted.map_err(|error| Failure::driver(error, &cx))?;
        self.make(state).await
    }

    async fn report_retry(&self, remedy: &str, failure: Failure) {
        let event = EventKind::ActionRetried {
            place: self.job.place(&self.work.instance, self.scope),
            action: self.work.action.kind(),
            remedy: remedy.into(),
            failure,
        };
        self.job.send(event).await;
    }
}
