//! Takes the fixed addresses from a container that is off. For that it must leave their networks and
//! join them again, so the state has its names and options meanwhile.

use banquet_sdk::{Result, State};
use bollard::models::EndpointSettings;
use serde_json::json;

use crate::engine::client::Engine;
use crate::networks::attach::{self, Endpoints, endpoints};

/// State key: the endpoints that the container has yet to get, by network.
pub const PENDING: &str = "docker_pending_networks";

pub async fn remove(engine: &Engine, id: &str, state: &mut State) -> Result<()> {
    let all = endpoints(engine, id).await?.into_iter();
    let pending: Endpoints = all
        .filter_map(|(name, it)| Some((name, without_address(it)?)))
        .collect();
    if pending.is_empty() {
        return Ok(());
    }
    state.set(PENDING, json!(pending));
    state.checkpoint()?;
    finish_removal(engine, id, state).await
}

/// Does nothing unless [`remove`] has begun.
pub async fn finish_removal(engine: &Engine, id: &str, state: &mut State) -> Result<()> {
    let Some(stored) = state.get(PENDING).cloned() else {
        return Ok(());
    };
    let joined = endpoints(engine, id).await?;
    for (network, endpoint) in serde_json::from_value::<Endpoints>(stored).unwrap_or_default() {
        if joined.contains_key(&network) {
            attach::disconnect(engine, &network, id).await?;
        }
        attach::connect(engine, &network, id, Some(endpoint)).await?;
    }
    state.remove(PENDING);
    state.checkpoint()
}

/// `None` if it has no fixed address.
fn without_address(endpoint: EndpointSettings) -> Option<EndpointSettings> {
    let mut config = endpoint.ipam_config?;
    let fixed = [config.ipv4_address.take(), config.ipv6_address.take()];
    fixed.iter().flatten().find(|it| !it.is_empty())?;
    Some(EndpointSettings {
        ipam_config: Some(config),
        links: endpoint.links,
        aliases: endpoint.aliases,
        mac_address: endpoint.mac_address,
        driver_opts: endpoint.driver_opts,
        gw_priority: endpoint.gw_priority,
        ..EndpointSettings::default()
    })
}
