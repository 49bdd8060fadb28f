//! Helper containers that occupy addresses and answer nothing.
//!
//! Docker gives the lowest free address to each container that starts, and cannot reserve one. In a
//! network without a configured subnet it also refuses requests for an address. So placeholders join
//! until one of them has it.

use std::net::IpAddr;

use banquet_network::netlink::NETFILTER;
use banquet_sdk::{Context, Error, Result, State};
use banquet_system::tasks::try_join_all;
use bollard::models::{EndpointIpamConfig, EndpointSettings};
use serde_json::json;

use super::last_addresses::Addresses;
use super::silence;
use crate::containers::create::Shared;
use crate::containers::{find, remove};
use crate::engine::client::Engine;
use crate::helper::{self, Session, Task};
use crate::networks::{addresses, attach, network};

/// State key: the names of the member's placeholders, oldest first.
pub const KEY: &str = "docker_placeholders";
/// Each costs some megabytes of memory, so a member keeps only its latest ones.
const MAX_KEPT: usize = 50;
/// The most placeholders that one move may start.
const MAX_STARTED: usize = 64;
const MAX_ROUNDS: usize = 10;

/// The placeholders of one move.
pub struct Placeholders<'a> {
    engine: &'a Engine,
    cx: &'a Context,
    shared: &'a Shared,
    networks: Vec<String>,
    /// The addresses that the member leaves.
    old: Addresses,
    started: Vec<Session>,
    /// The network and the id of each helper that had one of the old addresses.
    displaced: Vec<(String, String)>,
}

impl<'a> Placeholders<'a> {
    pub fn new(
        engine: &'a Engine,
        cx: &'a Context,
        shared: &'a Shared,
        networks: Vec<String>,
        old: Addresses,
    ) -> Self {
        Self {
            engine,
            cx,
            shared,
            networks,
            old,
            started: Vec::new(),
            displaced: Vec::new(),
        }
    }

    /// Occupies the old addresses for good, and `others` until [`Self::finish`].
    pub async fn occupy(&mut self, others: &Addresses, state: &mut State) -> Result<()> {
        let old = self.old.clone();
        // The helper of another member's start can take one of them between two requests.
        for round in 0..MAX_ROUNDS {
            let has_met_helper = self.displace_helpers(state, round == 0).await?;
            self.fill(&old, true, state).await?;
            if round > 0 && !has_met_helper {
                break;
            }
        }
        self.fill(others, false, state).await?;
        for (network, id) in &self.displaced {
            // It may have ended with an earlier command.
            let _ = attach::connect(self.engine, network, id, None).await;
        }
        Ok(())
    }

    async fn fill(
        &mut self,
        wanted: &Addresses,
        is_lasting: bool,
        state: &mut State,
    ) -> Result<()> {
        loop {
            let free = self.find_free(wanted).await?;
            if free.is_empty() {
                return Ok(());
            }
            let name = self.start_one(is_lasting, state).await?;
            for (network, addresses) in free {
                join(self.engine, &network, &name, &addresses).await?;
            }
        }
    }

    /// Frees all addresses but the old ones.
    pub async fn finish(self, state: &mut State) -> Result<()> {
        let mut unneeded = Vec::new();
        for session in &self.started {
            let name = session.container();
            let mut spare = attach::endpoints(self.engine, name).await?;
            let joined = spare.len();
            spare.retain(|_, it| {
                !parse_all([&it.ip_address, &it.global_ipv6_address])
                    .iter()
                    .any(|it| self.old.contains(it))
            });
            if spare.len() == joined {
                unneeded.push(name.to_owned());
                continue;
            }
            for network in spare.keys() {
                attach::disconnect(self.engine, network, name).await?;
            }
        }
        let mut kept = stored_names(state);
        kept.retain(|it| !unneeded.contains(it));
        unneeded.extend(kept.into_iter().rev().skip(MAX_KEPT));
        remove_named(self.engine, self.cx, state, &unneeded).await
    }

    /// A helper that has started while the member was off may have its address. Returns whether one had.
    async fn displace_helpers(&mut self, state: &State, warns: bool) -> Result<bool> {
        let mut has_met_helper = false;
        for network in &self.networks {
            let found = network::inspect(self.engine, network).await?;
            let helpers = helper::list_ids(self.engine, &self.cx.identity).await?;
            for (id, user) in found.containers.unwrap_or_default() {
                let used = parse_all([&user.ipv4_address, &user.ipv6_address]);
                let name = user.name.unwrap_or_default();
                let taken = used.into_iter().find(|it| self.old.contains(it));
                let Some(address) = taken.filter(|_| !stored_names(state).contains(&name)) else {
                    continue;
                };
                let is_helper = helpers.contains(&id);
                has_met_helper |= is_helper;
                if !is_helper && warns {
                    self.cx.note(format!("warning: the old address {address} may answer: the engine gave it to {name} while this member was off")).await;
                } else if is_helper && attach::disconnect(self.engine, network, &id).await.is_ok() {
                    self.displaced.push((network.clone(), id));
                }
            }
        }
        Ok(has_met_helper)
    }

    /// Each network in which some of `wanted` are free, with these addresses.
    async fn find_free(&self, wanted: &Addresses) -> Result<Vec<(String, Addresses)>> {
        let mut all = Vec::new();
        for name in &self.networks {
            let found = network::inspect(self.engine, name).await?;
            let ranges = found.ipam.and_then(|it| it.config).unwrap_or_default();
            let mut free = wanted.clone();
            free.retain(|address| {
                ranges
                    .iter()
                    .flat_map(|it| &it.subnet)
                    .any(|it| is_in_subnet(*address, it))
            });
            for user in found.containers.unwrap_or_default().values() {
                free = &free - &parse_all([&user.ipv4_address, &user.ipv6_address]);
            }
            if !free.is_empty() {
                all.push((name.clone(), free));
            }
        }
        Ok(all)
    }

    /// It joins no network before it is silent, because it would reset the peers' connections.
    async fn start_one(&mut self, is_lasting: bool, state: &mut State) -> Result<String> {
        if self.started.len() == MAX_STARTED {
            return Err(Error::machine(format!(
                "occupy the old address: the engine gave out {MAX_STARTED} others instead"
            ))
            .hint("Give the network a `subnet`, so that an address can be requested."));
        }
        let name = helper::new_name();
        state.set(
            KEY,
            json!([stored_names(state), vec![name.clone()]].concat()),
        );
        state.checkpoint()?;
        // Podman connects no container that has started without a network.
        let is_podman = self
            .shared
            .images
            .pulls
            .traits(self.engine)
            .await?
            .is_podman;
        let network = if is_podman { "podman" } else { "none" };
        let task = Task::Placeholder {
            network,
            is_lasting,
        };
        let helpers = &self.shared.reach.helpers;
        let session = helpers
            .start_for(self.engine, &self.cx.identity, name.clone(), task)
            .await?;
        let replies = session
            .netlink(NETFILTER, &silence::drop_all(&[silence::INCOMING]))
            .await;
        self.started.push(session);
        silence::check_replies(&replies?)?;
        attach::disconnect(self.engine, network, &name).await?;
        Ok(name)
    }
}

/// Requests one of `wanted` in each family for which the network allows that.
async fn join(engine: &Engine, network: &str, name: &str, wanted: &Addresses) -> Result<()> {
    let [ipv4, ipv6] =
        [true, false].map(|is_ipv4| wanted.iter().find(|it| it.is_ipv4() == is_ipv4));
    let mut requests = vec![(ipv4, ipv6)];
    if ipv4.is_some() && ipv6.is_some() {
        requests.extend([(ipv4, None), (None, ipv6)]);
    }
    for (ipv4, ipv6) in requests {
        let endpoint = EndpointSettings {
            ipam_config: Some(EndpointIpamConfig {
                ipv4_address: ipv4.map(IpAddr::to_string),
                ipv6_address: ipv6.map(IpAddr::to_string),
                ..EndpointIpamConfig::default()
            }),
            ..EndpointSettings::default()
        };
        if attach::connect(engine, network, name, Some(endpoint))
            .await
            .is_ok()
        {
            return Ok(());
        }
    }
    attach::connect(engine, network, name, None).await
}

/// Frees the `fixed` addresses of a member, before it is created with them again.
pub async fn release(
    engine: &Engine,
    cx: &Context,
    state: &mut State,
    fixed: &[IpAddr],
) -> Result<()> {
    if fixed.is_empty() {
        return Ok(());
    }
    let mut blocking = Vec::new();
    for name in stored_names(state) {
        let found = find::inspect(engine, &name).await?.unwrap_or_default();
        if addresses::assigned(&found)
            .iter()
            .any(|it| fixed.contains(it))
        {
            blocking.push(name);
        }
    }
    remove_named(engine, cx, state, &blocking).await
}

async fn remove_named(
    engine: &Engine,
    cx: &Context,
    state: &mut State,
    names: &[String],
) -> Result<()> {
    if names.is_empty() {
        return Ok(());
    }
    let helpers = helper::list_ids(engine, &cx.identity).await?;
    let mut ids = Vec::new();
    for name in names {
        let id = find::inspect(engine, name).await?.and_then(|it| it.id);
        ids.extend(id.filter(|it| helpers.contains(it)));
    }
    try_join_all(ids.iter().map(|id| remove::remove_one(engine, cx, id))).await?;
    let mut kept = stored_names(state);
    kept.retain(|it| !names.contains(it));
    state.set(KEY, json!(kept));
    state.checkpoint()
}

pub fn stored_names(state: &State) -> Vec<String> {
    serde_json::from_value(state.get(KEY).cloned().unwrap_or_default()).unwrap_or_default()
}

/// The engine writes some addresses with the length of their prefix.
pub fn parse_all(texts: [&Option<String>; 2]) -> Addresses {
    texts
        .into_iter()
        .flatten()
        .filter_map(|it| it.split('/').next()?.parse().ok())
        .collect()
}

fn is_in_subnet(address: IpAddr, subnet: &str) -> bool {
    let (first, prefix) = subnet.split_once('/').unwrap_or_default();
    let common_bits = match (address, first.parse()) {
        (IpAddr::V4(own), Ok(IpAddr::V4(first))) => {
            (own.to_bits() ^ first.to_bits()).leading_zeros()
        }
        (IpAddr::V6(own), Ok(IpAddr::V6(first))) => {
            (own.to_bits() ^ first.to_bits()).leading_zeros()
        }
        _ => return false,
    };
    prefix
        .parse()
        .is_ok_and(|length: u32| common_bits >= length)
}
