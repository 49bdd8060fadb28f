//! The packet holders of a container: helper containers that outlive the kitchen.

use banquet_macros::async_trait;
use banquet_network::links::holders::{self, Holder, Launcher};
use banquet_sdk::{Context, Result, State, Status};
use bollard::models::ContainerInspectResponse;

use crate::containers::{container, find, labels, remove};
use crate::engine::client::Engine;
use crate::helper::{Site, Task};
use crate::networks::addresses;
use crate::networks::reach::Destination;

pub struct HolderContainers<'a> {
    pub cx: &'a Context,
    pub member: &'a Destination<'a>,
}

#[async_trait]
impl Launcher for HolderContainers<'_> {
    fn boot_id(&self) -> String {
        identify_boot(&self.member.container)
    }

    async fn start(&self, holder: &Holder) -> Result<()> {
        let Destination {
            reach,
            engine,
            identity,
            container,
        } = self.member;
        let task = Task::Holder {
            site: &Site::inside(container),
            chain: &holder.chain(),
        };
        let starting = reach
            .helpers
            .start_for(engine, identity, holder.name.clone(), task);
        starting.await.map(drop)
    }

    async fn remove(&self, holder: &Holder) -> Result<()> {
        let found = find::inspect(self.member.engine, &holder.name).await?;
        let own = found.filter(|it| labels::is_instance(find::labels_of(it), self.member.identity));
        match own.and_then(|it| it.id) {
            Some(id) => remove::remove_one(self.member.engine, self.cx, &id).await,
            None => Ok(()),
        }
    }
}

/// Fails if a holder of a container that is on has ended.
pub async fn check_holders(engine: &Engine, cx: &Context, state: &State) -> Result<()> {
    let Some(boot_id) = find_current_boot(engine, cx, state).await? else {
        return Ok(());
    };
    for holder in holders::list_active(state, &boot_id) {
        let found = find::inspect(engine, &holder.name).await?;
        let is_running = found.as_ref().map(container::status) == Some(Status::Running);
        // The member may have stopped meanwhile.
        if !is_running && find_current_boot(engine, cx, state).await?.as_ref() == Some(&boot_id) {
            return Err(holders::explain_death());
        }
    }
    Ok(())
}

/// `None` if the member is off or has no network.
async fn find_current_boot(engine: &Engine, cx: &Context, state: &State) -> Result<Option<String>> {
    let member = find::noted(engine, cx, state)
        .await?
        .filter(addresses::has_own_network);
    let member =
        member.filter(|it| matches!(container::status(it), Status::Running | Status::Paused));
    Ok(member.as_ref().map(identify_boot))
}

fn identify_boot(member: &ContainerInspectResponse) -> String {
    let started_at = member.state.as_ref().and_then(|it| it.started_at.clone());
    started_at.unwrap_or_default()
}
