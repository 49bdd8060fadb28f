//! The network that the `dokken` instances of a project share outside of clusters, so that they
//! find each other by `hostname`. It is removed with the last of its containers.

use std::fs::File;

use banquet_sdk::{Context, Result, State};
use bollard::models::{Ipam, IpamConfig, NetworkCreateRequest};

use crate::config::dokken;
use crate::containers::labels;
use crate::engine::client::Engine;
use crate::images::turn;
use crate::networks::network;

/// State key: the name of the network.
pub const KEY: &str = "dokken_network";

const LOCK: &str = "dokken-network";

pub fn name(cx: &Context) -> String {
    format!("{}-dokken", labels::repository(&cx.identity.project))
}

/// Creates the network unless it exists. Nobody removes it while the returned lock is held.
pub async fn ensure(engine: &Engine, cx: &Context, state: &mut State) -> Result<File> {
    let name = name(cx);
    state.set(KEY, name.clone());
    state.checkpoint()?;
    let lock = turn::take(cx, LOCK).await?;
    if engine.asked.inspect_network(&name, None).await.is_ok() {
        return Ok(lock);
    }
    cx.note(format!("creating the network {name}")).await;
    let subnet = cx.config::<dokken::Keys>()?.ipv6_subnet();
    let request = NetworkCreateRequest {
        name,
        driver: Some("bridge".into()),
        labels: Some(labels::of_cluster(&cx.identity)),
        enable_ipv6: Some(subnet.is_some()),
        ipam: subnet.map(|subnet| Ipam {
            config: Some(vec![IpamConfig {
                subnet: Some(subnet),
                ..IpamConfig::default()
            }]),
            ..Ipam::default()
        }),
        ..NetworkCreateRequest::default()
    };
    let created = engine.docker.create_network(request).await;
    created.map_err(engine.doing("create the project's network"))?;
    Ok(lock)
}

/// Removes the network if no container is on it.
pub async fn release(engine: &Engine, cx: &Context, state: &State) -> Result<()> {
    let name = state.str(KEY).map_or_else(|| name(cx), str::to_owned);
    if engine.asked.inspect_network(&name, None).await.is_err() {
        return Ok(());
    }
    let _lock = turn::take(cx, LOCK).await?;
    network::remove_unused(engine, cx, &name).await
}
