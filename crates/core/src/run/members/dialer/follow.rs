//! Notices that a member has restarted or moved, so that repeated requests follow it.

use std::collections::HashSet;
use std::sync::{Arc, Mutex, OnceLock};

use super::handle::{Dialer, wait_until};
use super::target::{Target, is_loopback};
use crate::event::Failure;
use crate::run::members::member::Member;
use crate::run::members::roster::Known;
use crate::run::mutex::locked;
use crate::run::services::health::is_service;
use crate::run::services::names::{NO_PORT, aim_at_service};

/// The addresses of all members at one moment, as expressions and variables had them.
#[derive(Clone, Default)]
pub(crate) struct AddressSnapshot {
    known: Arc<Known>,
    /// The suites of the members that it had before they were destroyed.
    destroyed: HashSet<String>,
}

/// The member that a series of requests means. The first request decides, because its address may
/// later belong to another member.
#[derive(Default)]
pub(crate) struct Destination<'a> {
    /// The suite of a service. It has an address on each network, which its driver resolves.
    service: OnceLock<String>,
    /// Any other member, and where the latest path expects it.
    machine: Mutex<Option<(&'a Member, Location)>>,
    /// Set if the requests may go to any member.
    all: Option<Mutex<AddressSnapshot>>,
}

impl<'a> Destination<'a> {
    pub(super) fn machine(&self) -> Option<&'a Member> {
        locked(&self.machine).as_ref().map(|(member, _)| *member)
    }

    /// For a user's command, which may use the address of any member.
    pub fn any_member() -> Self {
        Self {
            all: Some(Mutex::default()),
            ..Self::default()
        }
    }
}

#[derive(Clone, PartialEq)]
struct Location {
    address: String,
    /// The member is down, and another one answers at its last address.
    is_taken: bool,
}

impl<'a> Dialer<'a> {
    pub fn snapshot_addresses(self) -> AddressSnapshot {
        AddressSnapshot {
            known: self.job.members.known(),
            destroyed: HashSet::new(),
        }
    }

    /// Returns whether a member has moved, or was created again, since the last update.
    pub fn update_snapshot(self, snapshot: &mut AddressSnapshot) -> bool {
        let before = std::mem::replace(&mut snapshot.known, self.job.members.known());
        let AddressSnapshot { known, destroyed } = snapshot;
        if Arc::ptr_eq(&before, known) {
            return false;
        }
        let mut has_moved = destroyed.iter().any(|suite| known.peer(suite).is_some());
        destroyed.retain(|suite| known.peer(suite).is_none());
        for peer in &before.peers.0 {
            if let Some(now) = known.peer(&peer.suite) {
                has_moved |= now.address != peer.address;
            } else {
                destroyed.insert(peer.suite.clone());
            }
        }
        has_moved
    }

    /// Returns when requests to `destination` need a new path. Poll it before asking for the path,
    /// so that it misses no change.
    pub async fn wait_for_change(self, from: Option<&Member>, destination: &Destination<'_>) {
        let all = destination.all.as_ref();
        let update_all = || all.is_some_and(|it| self.update_snapshot(&mut locked(it)));
        // The next path includes all changes up to now.
        update_all();
        if let Some((member, location)) = &mut *locked(&destination.machine) {
            *location = self.locate(member, &location.address);
        }
        let is_outdated = || {
            let machine = locked(&destination.machine);
            machine
                .as_ref()
                .is_some_and(|(member, last)| self.locate(member, &last.address) != *last)
                || update_all()
                || from.is_some_and(|it| !it.lives())
        };
        let moved = async {
            wait_until(is_outdated).await;
            // No path starts at a member that does not run.
            wait_until(|| from.is_none_or(|it| self.is_running(it))).await;
        };
        let restarted = async {
            match from {
                Some(member) => member.restarted.notified().await,
                None => std::future::pending().await,
            }
        };
        tokio::select! {
            () = restarted => {}
            () = moved => {}
            () = self.job.services.addresses.changed(|| destination.service.get()) => {}
        }
    }

    /// Adapts `target`, so that a request reaches the member that it means and no other.
    pub(super) async fn aim_target(
        self,
        from: Option<&Member>,
        target: &mut Target,
        destination: &Destination<'a>,
    ) -> Result<(), Failure> {
        aim_at_service(self.job, from, target, &destination.service).await?;
        let mut machine = locked(&destination.machine);
        let last = machine.take().map(|(member, last)| (member, last.address));
        let Some((member, address)) = last.or_else(|| self.find_machine(target.host.as_deref()?))
        else {
            return Ok(());
        };
        let location = self.locate(member, &address);
        if location.is_taken {
            target.port = NO_PORT;
        }
        let is_name = member.peer().names().contains(&target.host_name());
        // The name of a destroyed member does not resolve.
        if !is_name || !member.lives() {
            target.host = Some(location.address.clone());
        }
        *machine = Some((member, location));
        Ok(())
    }

    /// The member that `host` means, and its address. An address that members share means none.
    fn find_machine(self, host: &str) -> Option<(&'a Member, String)> {
        let members = &self.job.members;
        let member = members
            .by_host(host)
            .filter(|it| !is_service(self.job, it))?;
        let is_shared = members.living().filter(|it| has_address(it, host)).count() > 1;
        Some((member, member.peer().address.filter(|_| !is_shared)?))
    }

    fn locate(self, member: &Member, last_address: &str) -> Location {
        let (members, is_down) = (&self.job.members, self.is_down(member));
        let known = members.known();
        let peer = known.peer(&member.instance.suite).filter(|_| !is_down);
        let address = peer
            .and_then(|it| it.address.as_deref())
            .unwrap_or(last_address);
        let is_heir = |other: &Member| has_address(other, address) && !self.is_down(other);
        Location {
            address: address.into(),
            is_taken: is_down && !is_loopback(address) && members.living().any(is_heir),
        }
    }
}

fn has_address(member: &Member, address: &str) -> bool {
    member.state().address() == Some(address)
}
