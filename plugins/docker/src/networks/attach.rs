//! The places of a container in its networks: addresses, names and links.

use std::collections::HashMap;

use banquet_sdk::{Context, Result};
use bollard::models::{
    EndpointIpamConfig, EndpointSettings, NetworkConnectRequest, NetworkDisconnectRequest,
};

use crate::config::spec::Spec;
use crate::containers::{container, find, labels};
use crate::engine::client::Engine;
use crate::engine::errors::gone;
use crate::networks::attachment::Attachment;

/// The places of a container, by the name of the network.
pub type Endpoints = HashMap<String, EndpointSettings>;

pub async fn endpoints(engine: &Engine, id: &str) -> Result<Endpoints> {
    let found = find::inspect(engine, id).await?.ok_or_else(gone)?;
    Ok(found
        .network_settings
        .and_then(|it| it.networks)
        .unwrap_or_default())
}

/// The request for a user-defined network. There the engine reads links only from the endpoint.
pub fn endpoint(attachment: &Attachment, cx: &Context, spec: &Spec) -> EndpointSettings {
    let host_name = spec.host_name(&cx.identity.instance);
    let more = [&spec.hostname_aliases.0[..], &attachment.aliases].concat();
    let is_fixed = attachment.ip.is_some() || attachment.ip6.is_some();
    EndpointSettings {
        aliases: Some(labels::aliases(&cx.identity, &host_name, &more)),
        links: Some(spec.links.0.clone()).filter(|links| !links.is_empty()),
        ipam_config: is_fixed.then(|| EndpointIpamConfig {
            ipv4_address: attachment.ip.map(|it| it.to_string()),
            ipv6_address: attachment.ip6.map(|it| it.to_string()),
            ..EndpointIpamConfig::default()
        }),
        ..EndpointSettings::default()
    }
}

/// Connects a container that has not started yet to the networks after its first one.
pub async fn connect_more(engine: &Engine, cx: &Context, spec: &Spec, id: &str) -> Result<()> {
    if spec.more_networks.is_empty() {
        return Ok(());
    }
    let joined = endpoints(engine, id).await?;
    for attachment in &spec.more_networks {
        let name = &attachment.network;
        if joined.contains_key(name) {
            continue;
        }
        let settings = container::is_user_defined(name).then(|| endpoint(attachment, cx, spec));
        connect(engine, name, id, settings).await?;
    }
    Ok(())
}

pub async fn connect(
    engine: &Engine,
    network: &str,
    id: &str,
    endpoint_config: Option<EndpointSettings>,
) -> Result<()> {
    let request = NetworkConnectRequest {
        container: id.to_owned(),
        endpoint_config,
    };
    let connected = engine.docker.connect_network(network, request).await;
    connected.map_err(engine.doing(&format!("connect the container to the network {network}")))
}

pub async fn disconnect(engine: &Engine, network: &str, id: &str) -> Result<()> {
    let request = NetworkDisconnectRequest {
        container: id.to_owned(),
        force: None,
    };
    let disconnected = engine.docker.disconnect_network(network, request).await;
    disconnected.map_err(engine.doing(&format!(
        "disconnect the container from the network {network}"
    )))
}

/// Makes links work from the network of a cluster or project to containers on the engine's default
/// network, which has no name service.
pub async fn reach_linked_containers(engine: &Engine, cx: &Context, spec: &mut Spec) -> Result<()> {
    const DEFAULT: &str = "bridge";
    let is_on_clusters = cx.identity.cluster.is_some() && spec.network.is_none();
    if !is_on_clusters && !spec.uses_project_network(cx) {
        return Ok(());
    }
    for link in spec.links.0.clone() {
        let (name, alias) = link.split_once(':').unwrap_or((&link, &link));
        // The name of a suite means the member, even if an unrelated container has that name.
        if cx.peers.0.iter().any(|peer| peer.names().contains(&name)) {
            continue;
        }
        let target = find::inspect(engine, name).await?;
        let labels = target.as_ref().and_then(find::labels_of);
        if labels.and_then(labels::identity).is_some_and(|it| {
            it.project == cx.identity.project && it.cluster == cx.identity.cluster
        }) {
            continue;
        }
        let endpoint = target.and_then(|it| it.network_settings?.networks?.remove(DEFAULT));
        let Some(address) = endpoint
            .and_then(|it| it.ip_address)
            .filter(|it| !it.is_empty())
        else {
            continue;
        };
        spec.add_host.0.push((alias.to_owned(), address));
        if !spec.more_networks.iter().any(|it| it.network == DEFAULT) {
            spec.more_networks.push(Attachment {
                network: DEFAULT.into(),
                ..Attachment::default()
            });
        }
    }
    Ok(())
}
