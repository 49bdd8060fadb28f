//! The calls to a driver that change the power of a machine.

use std::sync::atomic::Ordering;
use std::time::Duration;

use banquet_sdk::power_control::Shutdown;
use banquet_sdk::{Context, Driver, Error, Power, State};

use crate::matrix::phases::power_word;
use crate::outcome::Failure;
use crate::run::engine::context::driver_context;
use crate::run::engine::job::Job;
use crate::run::engine::scope::Scope;
use crate::run::members::member::Member;
use crate::run::services::health::is_service;

#[derive(Clone, Copy)]
pub(in crate::run) enum Switch {
    Power(Power),
    /// With a time limit in place of the driver's.
    ShutDown(Option<Duration>),
    SilentKill,
    StartAtNewAddress,
    /// The start in the reboot of a service, which runs fewer hooks than a plain one.
    Restart,
    Recreate {
        drops_anonymous_volumes: bool,
    },
}

impl Switch {
    /// The plain action with the same effect on the machine's power.
    fn power(self) -> Power {
        match self {
            Self::Power(power) => power,
            Self::ShutDown(_) => Power::Stop,
            Self::SilentKill => Power::Kill,
            Self::StartAtNewAddress | Self::Restart | Self::Recreate { .. } => Power::Start,
        }
    }

    async fn call(
        self,
        driver: &dyn Driver,
        cx: &Context,
        state: &mut State,
    ) -> Result<Option<Shutdown>, Error> {
        match (self, driver.as_power_control()) {
            (Self::Power(power), _) => driver.power(cx, state, power).await?,
            (Self::Restart, _) => driver.power(cx, state, Power::Reboot).await?,
            (_, None) => return Err(Error::unsupported("the driver does not support this fault")),
            (Self::ShutDown(Some(limit)), Some(control)) => {
                return control.shut_down_within(cx, state, limit).await;
            }
            (Self::ShutDown(None), Some(control)) => return control.shut_down(cx, state).await,
            (Self::SilentKill, Some(control)) => control.kill_silently(cx, state).await?,
            (Self::StartAtNewAddress, Some(control)) => {
                control.start_at_new_address(cx, state).await?;
                state.checkpoint()?;
            }
            (
                Self::Recreate {
                    drops_anonymous_volumes,
                },
                Some(control),
            ) => {
                if drops_anonymous_volumes {
                    control
                        .recreate_without_anonymous_volumes(cx, state)
                        .await?;
                } else {
                    control.recreate(cx, state).await?;
                }
                state.checkpoint()?;
            }
        }
        Ok(None)
    }
}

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
    let switched = switch.call(&*driver, &cx, &mut state).await;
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
