//! The ways in which a fault takes its machine down and brings it back.

use std::time::Duration;

use banquet_sdk::power_control::Switch;
use banquet_sdk::{Power, Status};

use super::handles::{FaultTarget, Machine};
use crate::event::Failure;
use crate::run::fault::{power, recreation, restarts, shutdown, switch};
use crate::run::releases::updates::report_outdated;
use crate::run::services::health::is_service;

const START: Switch = Switch::Plain(Power::Start);

#[derive(Clone, Copy)]
pub(crate) struct ShutdownOptions {
    pub must_be_graceful: bool,
    /// In place of the driver's time limit.
    pub limit: Option<Duration>,
}

impl FaultTarget<'_> {
    pub(crate) async fn kill_silently(&self) -> Result<(), Failure> {
        let Machine {
            job, member, scope, ..
        } = self.machine;
        switch::apply(job, member, Switch::SilentKill, scope)
            .await
            .map(drop)
    }

    /// Also reports how it ended, if the driver can tell.
    pub async fn shut_down(&self, options: ShutdownOptions) -> Result<(), Failure> {
        let Machine {
            job, member, scope, ..
        } = self.machine;
        if !self.machine.driver()?.can_switch(Switch::ShutDown(None)) {
            return self.switch(Power::Stop).await;
        }
        let ending = switch::apply(job, member, Switch::ShutDown(options.limit), scope).await?;
        shutdown::report(self, ending, options.must_be_graceful).await;
        Ok(())
    }

    /// Switches it on, and waits until it is reachable.
    pub async fn boot(&self, new_address: bool) -> Result<(), Failure> {
        // What runs on it may change its state until it has ended.
        let _busy = self.machine.job.exclude_actions(self.machine.member).await;
        self.start(START, new_address).await
    }

    pub(crate) async fn reboot(
        &self,
        options: ShutdownOptions,
        new_address: bool,
    ) -> Result<(), Failure> {
        let Machine {
            job, member, scope, ..
        } = self.machine;
        let _busy = job.exclude_actions(member).await;
        if !self.machine.driver()?.can_switch(Switch::ShutDown(None)) {
            return power::on(job, member, Switch::Plain(Power::Reboot), scope).await;
        }
        self.shut_down(options).await?;
        let switch = if is_service(job, member) {
            Switch::Restart
        } else {
            START
        };
        self.start(switch, new_address).await
    }

    /// The new machine is converged when its faults of power are struck off.
    pub(crate) async fn recreate(
        &self,
        options: ShutdownOptions,
        converges: bool,
        drops_anonymous_volumes: bool,
    ) -> Result<(), Failure> {
        let Machine {
            job, member, scope, ..
        } = self.machine;
        let _busy = job.exclude_actions(member).await;
        if !recreation::needs_machine(member) {
            self.shut_down(options).await?;
        }
        recreation::begin(job, member, converges, drops_anonymous_volumes)?;
        self.start(START, false).await?;
        Box::pin(report_outdated(job, member, None, scope)).await;
        Ok(())
    }

    /// Also does what earlier steps have left for the member's return: a replacement, or a move.
    async fn start(&self, switch: Switch, new_address: bool) -> Result<(), Failure> {
        let Machine {
            job, member, scope, ..
        } = self.machine;
        let silences = job.ledger.silences(&member.instance.name);
        let moves = new_address || silences.iter().any(|entry| entry.fault.changes_address());
        if recreation::needs_machine(member) {
            let drops_anonymous_volumes = recreation::drops_anonymous_volumes(member);
            power::on(
                job,
                member,
                Switch::Recreate {
                    drops_anonymous_volumes,
                },
                scope,
            )
            .await?;
            recreation::mark_replaced(self.machine.job, member)?;
            Box::pin(restarts::track_new_service(job, member, scope)).await?;
            if !moves {
                return Ok(());
            }
        }
        if !moves {
            return power::on(job, member, switch, scope).await;
        }
        // It runs after a replacement, or if a crash has left its fault in the ledger.
        if power::status(job, member, scope).await? != Status::Stopped {
            self.switch(Power::Stop).await?;
        }
        power::on(job, member, Switch::StartAtNewAddress, scope).await
    }
}
