//! The calls to a driver that change the power of a machine.

use std::sync::atomic::Ordering;

use banquet_sdk::Power;
use banquet_sdk::power_control::{Shutdown, Switch};

use crate::event::Failure;
use crate::matrix::phases::power_word;
use crate::run::engine::context::driver_context;
use crate::run::engine::job::Job;
use crate::run::engine::scope::Scope;
use crate::run::members::member::Member;
use crate::run::services::health::is_service;

/// Waits for a shutdown that its step has left, because a machine that is still on cannot be started.
pub(super) async fn finish_shutdown(job: &Job<'_>, member: &Member, scope: &Scope) {
    if member.is_shutting_down.load(Ordering::Relaxed) {
        // If it fails again, the machine may still be on, which is all that the caller needs.
        let _ = apply(job, member, Switch::ShutDown(None), scope).await;
    }
}

/// Only [`Switch::ShutDown`] of a machine that was on returns a value.
pub(in crate::run) async fn apply(
    job: &Job<'_>,
    member: &Member,
    switch: Switch,
    scope: &Scope,
) -> Result<Option<Shutdown>, Failure> {
    let (driver, power) = (job.driver_of(member)?, switch.power());
    let is_shutdown = matches!(switch, Switch::ShutDown(_));
    member
        .is_shutting_down
        .store(is_shutdown, Ordering::Relaxed);
    let (mut state, cx) = driver_context(job, member, scope).await?;
    if matches!(power, Power::Stop | Power::Kill | Power::Reboot) && is_service(job, member) {
        job.services.addresses.release(&member.instance.suite);
    }
    let mut switched = driver.switch(&cx, &mut state, switch).await;
    if matches!(switch, Switch::StartAtNewAddress | Switch::Recreate { .. }) {
        switched = switched.and_then(|ending| state.checkpoint().map(|()| ending));
    }
    if switched.is_ok() {
        member.is_shutting_down.store(false, Ordering::Relaxed);
    }
    // A way to a machine that was off leads nowhere. One that is being made finds that out.
    if power != Power::Pause && power != Power::Resume {
        member.connection.forget_unless_opening();
    }
    switched.map_err(|error| {
        let action = format!("{} {}", power_word(power), member.instance.name);
        Failure::driver(error.while_doing(action), &cx)
    })
}
