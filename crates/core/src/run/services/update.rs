//! The converge of a service: its driver creates it again if its definition has changed.

use banquet_sdk::{Changes, Error, ErrorKind, State};

use super::faults::report_no_effect;
use super::health::{mask_variables, service_driver};
use super::uptime::require_uptime;
use crate::event::{Cause, Failure};
use crate::matrix::Kind;
use crate::run::engine::context::context;
use crate::run::engine::job::Job;
use crate::run::engine::scope::Scope;
use crate::run::engine::work::Work;
use crate::run::fault::rejoin_after_update;
use crate::run::members::member::Member;
use crate::run::releases::updates::report_outdated;

/// None if the converge of `work` is that of an ordinary provisioner.
pub(crate) async fn update_service(
    job: &Job<'_>,
    member: &Member,
    work: &Work,
    state: &mut State,
    scope: &Scope,
) -> Result<Option<Changes>, Failure> {
    let instance = &work.instance;
    let driver = service_driver(job, member);
    let driver = driver.filter(|_| instance.provisioner.name == instance.driver.name);
    let Some(services) = driver else {
        return Ok(None);
    };
    let settings = context(job, work, Kind::Provisioner, state, scope)
        .await?
        .section;
    let cx = context(job, work, Kind::Driver, state, scope).await?;
    // The files may have new secrets. If they cannot be read, the update says so.
    if let Ok(variables) = services.variables_after_update(&cx).await {
        mask_variables(job, &variables);
    }
    let before = member.state();
    // With new settings the service is created again, and another one may take its address.
    if !work.overrides.values.is_empty() {
        job.services.addresses.release(&instance.suite);
    }
    job.services.addresses.contest(&instance.suite);
    // It stays set after a failure. That failure is the step's, and a later step may roll back.
    job.services.set_updating(&instance.suite, true);
    let updated = services.update(&cx, state, &settings).await;
    member.connection.forget().await;
    let changes = updated.map_err(|error| update_failure(error, scope))?;
    job.services.set_updating(&instance.suite, false);
    job.services.set_ended(&instance.suite, false);
    if !work.idempotent {
        report_outdated(job, member, Some(&settings), scope).await;
    }
    if changes != Changes::Unchanged {
        rejoin_after_update(job, member, &before, scope).await?;
        *state = member.state();
        require_uptime(job, member, scope).await?;
        return Ok(Some(changes));
    }
    job.services.addresses.hold(&instance.suite, false);
    if !work.idempotent && !work.overrides.values.is_empty() {
        let suite = &instance.suite;
        let message =
            format!("`converge {suite}` has no effect: the service already has these settings");
        let help = "Let the cluster start with the old `image` or `environment`.";
        report_no_effect(job, scope, message, help).await;
    }
    Ok(Some(changes))
}

/// The failure of a step whose driver could not update its services.
pub(crate) fn update_failure(error: Error, scope: &Scope) -> Failure {
    let is_verdict = error.kind == ErrorKind::Action;
    scope.capture(None, &error.message);
    Failure::of(Cause::Converge, error).with_verdict(is_verdict)
}
