//! Switches the container of a member, and repairs what an interrupted call has left.

use std::sync::Arc;
use std::time::Duration;

use banquet_network::netlink::NETFILTER;
use banquet_sdk::power_control::Shutdown;
use banquet_sdk::{Context, Error, Power, Result, State};
use tokio::sync::{OwnedRwLockReadGuard, RwLock};

use super::placeholders::{self, Placeholders};
use super::{fixed_addresses, last_addresses, shutdown, silence};
use crate::containers::create::Shared;
use crate::containers::power::switch;
use crate::engine::client::{Engine, lock};
use crate::networks::reach::Destination;
use crate::networks::{addresses, attach, links};

/// State key: the container may be running with all its packets dropped.
const SILENCED: &str = "docker_silenced";
pub const STATE_KEYS: [&str; 3] = [SILENCED, fixed_addresses::PENDING, placeholders::KEY];

pub struct Switcher<'a> {
    pub engine: Engine,
    pub cx: &'a Context,
    pub shared: &'a Shared,
    pub id: String,
}

impl Switcher<'_> {
    pub async fn switch(&self, state: &mut State, power: Power) -> Result<()> {
        let _turn = match power {
            Power::Stop | Power::Kill => Some(self.prepare_end().await?.1),
            Power::Start | Power::Reboot => {
                self.repair(state).await?;
                Some(prepare_start(self.shared, self.cx).await?)
            }
            Power::Pause | Power::Resume => None,
        };
        switch(&self.engine, &self.id, power).await
    }

    /// With `is_machine`, the services that commands have started are asked to end first.
    pub async fn shut_down(
        &self,
        is_machine: bool,
        limit: Option<Duration>,
    ) -> Result<Option<Shutdown>> {
        let (member, _turn) = self.prepare_end().await?;
        if !member.is_on() {
            return Ok(None);
        }
        shutdown::run(self.cx, &member, is_machine, limit)
            .await
            .map(Some)
    }

    pub async fn kill_silently(&self, state: &mut State) -> Result<()> {
        let (member, _turn) = self.prepare_end().await?;
        if member.is_on() && addresses::has_own_network(&member.container) {
            let stack = links::open_stack(&member).await?;
            state.set(SILENCED, true);
            state.checkpoint()?;
            let rules = silence::drop_all(&[silence::INCOMING, silence::OUTGOING]);
            silence::check_replies(&stack.netlink(NETFILTER, vec![rules]).await?)?;
        }
        self.kill(state).await
    }

    pub async fn start_at_new_address(&self, state: &mut State) -> Result<()> {
        let (engine, cx) = (&self.engine, self.cx);
        self.repair(state).await?;
        if self.look_up().await?.is_on() {
            return Err(Error::machine(
                "give the container a new address: it is running",
            ));
        }
        let _turn = address_lock(self.shared, self.cx).write_owned().await;
        let networks = Vec::from_iter(attach::endpoints(engine, &self.id).await?.into_keys());
        let old = last_addresses::of_member(cx, state);
        fixed_addresses::remove(engine, &self.id, state).await?;
        let mut placeholders = Placeholders::new(engine, cx, self.shared, networks, old);
        let starting = async {
            placeholders
                .occupy(&last_addresses::of_cluster(cx), state)
                .await?;
            switch(engine, &self.id, Power::Start).await?;
            last_addresses::forget(cx)
        };
        let started = starting.await;
        started.and(placeholders.finish(state).await)
    }

    pub async fn look_up(&self) -> Result<Destination<'_>> {
        self.shared
            .reach
            .look_up(&self.engine, &self.cx.identity, &self.id)
            .await
    }

    /// Keep the guard until the container has ended.
    async fn prepare_end(&self) -> Result<(Destination<'_>, OwnedRwLockReadGuard<()>)> {
        let turn = address_lock(self.shared, self.cx).read_owned().await;
        let member = self.look_up().await?;
        // A helper that started later would take the address that becomes free.
        if self.cx.identity.cluster.is_some()
            && member.is_on()
            && matches!(member.is_direct().await, Ok(false))
        {
            let _ = member.helper_beside().await;
        }
        last_addresses::record(self.cx, &addresses::assigned(&member.container))?;
        Ok((member, turn))
    }

    pub async fn repair(&self, state: &mut State) -> Result<()> {
        if state.get(SILENCED).is_some() {
            self.kill(state).await?;
        }
        fixed_addresses::finish_removal(&self.engine, &self.id, state).await
    }

    async fn kill(&self, state: &mut State) -> Result<()> {
        switch(&self.engine, &self.id, Power::Kill).await?;
        state.remove(SILENCED);
        state.checkpoint()
    }
}

/// Keep the guard until the container has its addresses.
pub async fn prepare_start(shared: &Shared, cx: &Context) -> Result<OwnedRwLockReadGuard<()>> {
    let turn = address_lock(shared, cx).read_owned().await;
    last_addresses::forget(cx)?;
    Ok(turn)
}

/// While one member moves, no other may take or free an address.
fn address_lock(shared: &Shared, cx: &Context) -> Arc<RwLock<()>> {
    let key = cx.cluster_dir().unwrap_or_default();
    lock(&shared.address_locks).entry(key).or_default().clone()
}
