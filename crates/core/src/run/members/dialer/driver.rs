//! Asks the drivers for their command prefixes and relays.

use std::sync::Arc;

use banquet_sdk::{Relay, RelayPlace};

use super::handle::Dialer;
use crate::event::Failure;
use crate::matrix::Kind;
use crate::run::engine::context::{context, driver_context};
use crate::run::engine::scope::Scope;
use crate::run::engine::work::Work;
use crate::run::members::member::Member;
use crate::state::Impact;

impl Dialer<'_> {
    /// The prefix with which a local command reaches the members. The first member with one decides.
    pub async fn local_prefix(self, scope: &Scope) -> Result<Vec<String>, Failure> {
        for member in self.job.members.living() {
            let work = Work::plain(&member.instance, self.job.task);
            let cx = context(self.job, &work, Kind::Transport, &member.state(), scope).await?;
            if !cx.local_prefix.is_empty() {
                return Ok(cx.local_prefix);
            }
        }
        Ok(Vec::new())
    }

    /// The prefix that runs a local command in the member's own network stack, if there is one.
    pub async fn network_prefix(
        self,
        member: &Member,
        scope: &Scope,
    ) -> Result<Option<Vec<String>>, Failure> {
        let driver = self.job.driver_of(member)?;
        if member.instance.is_workstation(&*driver) {
            return Ok(Some(Vec::new()));
        }
        let (state, cx) = driver_context(self.job, member, scope).await?;
        let found = driver.network().command_prefix(&cx, &state).await;
        found.map_err(|error| Failure::driver(error, &cx))
    }

    /// The driver's relay at `place` of `member`, if it has one.
    pub(super) async fn relay_at(
        self,
        member: &Member,
        place: RelayPlace,
        scope: &Scope,
    ) -> Result<Option<Arc<dyn Relay>>, Failure> {
        let (state, cx) = driver_context(self.job, member, scope).await?;
        let driver = self.job.driver_of(member)?;
        let found = driver.routes().relay(&cx, &state, place).await;
        found.map_err(|error| Failure::driver(error, &cx))
    }

    /// The relay by which the workstation reaches `target`. None if it needs none.
    pub(super) async fn relay_to(
        self,
        target: &Member,
        scope: &Scope,
    ) -> Result<Option<Arc<dyn Relay>>, Failure> {
        let is_on = |member: &&Member| {
            let fault = self.job.ledger.silenced(&member.instance.name);
            member.lives()
                && fault.is_none_or(|it| it.impact() != Impact::Off)
                && !self.job.services.has_ended(&member.instance.suite)
                && !self
                    .job
                    .services
                    .addresses
                    .is_contested(&member.instance.suite)
        };
        // A member that is off has no network, so another one of its driver stands in for it.
        let others = self.job.members.iter();
        let others = others.filter(|it| it.instance.driver.name == target.instance.driver.name);
        match std::iter::once(target).chain(others).find(is_on) {
            Some(member) => self.relay_at(member, RelayPlace::Network, scope).await,
            None => Ok(None),
        }
    }
}
