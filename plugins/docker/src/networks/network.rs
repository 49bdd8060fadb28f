//! The private network of a cluster.

use std::collections::HashMap;
use std::net::Ipv4Addr;
use std::time::Duration;

use banquet_sdk::{Context, Error, ErrorKind, Result};
use banquet_sdk_tools::provider::removal;
use bollard::models::{Ipam, IpamConfig, Network, NetworkCreateRequest, NetworkInspect};
use bollard::query_parameters::ListNetworksOptionsBuilder;

use crate::containers::{find, labels};
use crate::engine::client::{Engine, appearing};
use crate::engine::errors::{Cause, cause, has_active_endpoints};

/// Longest wait for the last endpoints to leave a network.
const LEAVE: Duration = Duration::from_secs(10);

/// Longest wait, after a crash, for a network that the engine is making.
const APPEAR: Duration = Duration::from_secs(2);

/// Label of a network whose subnet was asked for. Only there a container can choose its address.
const PINNED: &str = "org.banquet.subnet";

/// The range of addresses of the network `name`.
pub async fn subnet(engine: &Engine, name: &str) -> Result<Option<String>> {
    let network = inspect(engine, name).await?;
    Ok(network
        .ipam
        .and_then(|it| it.config?.into_iter().next()?.subnet))
}

/// Whether [`ensure`] has given the network `name` this subnet.
pub async fn is_pinned(engine: &Engine, name: &str, subnet: &str) -> bool {
    let labels = inspect(engine, name).await.ok().and_then(|it| it.labels);
    labels.is_some_and(|labels| labels.get(PINNED).is_some_and(|it| it == subnet))
}

/// Whether the cluster has one network, without containers, to which [`ensure`] has given `subnet`.
pub async fn is_free_with_subnet(engine: &Engine, cx: &Context, subnet: &str) -> Result<bool> {
    let Some(cluster) = &cx.identity.cluster else {
        return Ok(false);
    };
    let [id] = &ids(of_cluster(engine, cx, cluster).await?)[..] else {
        return Ok(false);
    };
    let filters = HashMap::from([("network".to_owned(), vec![id.clone()])]);
    Ok(is_pinned(engine, id, subnet).await && find::list(engine, filters).await?.is_empty())
}

/// A random address near the end of the network `name`, if [`ensure`] has chosen its subnet and no
/// range keeps the engine's addresses apart from fixed ones.
pub async fn high_address(engine: &Engine, name: &str) -> Option<Ipv4Addr> {
    let network = inspect(engine, name).await.ok()?;
    let config = network.ipam?.config?.into_iter().next()?;
    let (first, prefix) = network.labels.as_ref()?.get(PINNED)?.split_once('/')?;
    let size = 1_u32.checked_shl(32_u32.checked_sub(prefix.parse().ok()?)?)?;
    let last = u32::from(first.parse::<Ipv4Addr>().ok()?) | (size - 1);
    let is_free = config.ip_range.is_none_or(|range| range.is_empty()) && size >= 256;
    is_free.then(|| (last - rand::random_range(1..size / 4)).into())
}

/// The name of the cluster's network, which is made unless it is there. `wanted` is its name where
/// it must be made. Callers of one process take turns: engines allow two networks of one name.
/// A new network gets the subnet of the members' fixed addresses, or else `subnet` if that is free.
pub async fn ensure(
    engine: &Engine,
    cx: &Context,
    cluster: &str,
    wanted: &str,
    subnet: Option<&str>,
) -> Result<String> {
    if let Some(found) = of_cluster(engine, cx, cluster).await?.into_iter().next() {
        return Ok(found.name.unwrap_or_else(|| wanted.to_owned()));
    }
    cx.note(format!("creating the network {wanted}")).await;
    let request = NetworkCreateRequest {
        name: wanted.to_owned(),
        driver: Some("bridge".into()),
        labels: Some(labels::of_cluster(&cx.identity)),
        ..NetworkCreateRequest::default()
    };
    if let Some(config) = crate::networks::subnet::of_cluster(cx)? {
        let subnet = config.subnet.clone().unwrap_or_default();
        let doing = format!("create the cluster's network with the subnet {subnet}");
        let created = engine.docker.create_network(pinned(request, config)).await;
        return created.map(|_| wanted.to_owned()).map_err(|error| {
            engine
                .error(&doing, error)
                .hint("The subnet follows from `ip`. Two clusters cannot use it at the same time.")
        });
    }
    if let Some(subnet) = subnet {
        let config = IpamConfig {
            subnet: Some(subnet.into()),
            ..IpamConfig::default()
        };
        let pinned = pinned(request.clone(), config);
        if engine.docker.create_network(pinned).await.is_ok() {
            return Ok(wanted.to_owned());
        }
    }
    match engine.docker.create_network(request).await {
        // In use already: another process was first, for the name belongs to this cluster and run.
        Err(error) if cause(&error) == Cause::Conflict => {}
        result => {
            result.map_err(engine.doing("create the cluster's network"))?;
        }
    }
    Ok(wanted.to_owned())
}

fn pinned(mut request: NetworkCreateRequest, config: IpamConfig) -> NetworkCreateRequest {
    let subnet = config.subnet.clone().unwrap_or_default();
    request
        .labels
        .get_or_insert_default()
        .insert(PINNED.into(), subnet);
    request.ipam = Some(Ipam {
        config: Some(vec![config]),
        ..Ipam::default()
    });
    request
}

/// Removes the cluster's networks, until the engine lists none. Gone already is success. After a
/// crash the engine may be making one still.
pub async fn remove(engine: &Engine, cx: &Context, cluster: &str) -> Result<()> {
    let list = || async { of_cluster(engine, cx, cluster).await.map(ids) };
    if cx.after_crash {
        appearing(APPEAR, &list).await?;
    }
    remove_listed(engine, cx, list).await
}

/// Removes the network `name` of a project that has moved, once no container is on it: its labels
/// have the project's old name.
pub async fn remove_unused(engine: &Engine, cx: &Context, name: &str) -> Result<()> {
    let filter = |key: &str| HashMap::from([(key.to_owned(), vec![name.to_owned()])]);
    if !find::list(engine, filter("network")).await?.is_empty() {
        return Ok(());
    }
    for network in listed(engine, filter("name")).await? {
        let identity = network.labels.as_ref().and_then(labels::identity);
        if let Some(id) = &network.id
            && network.name.as_deref() == Some(name)
            && identity.is_some_and(|it| it.cluster == cx.identity.cluster)
        {
            remove_one(engine, cx, id).await?;
        }
    }
    Ok(())
}

/// Removes one network, until the engine does not list it any more.
pub async fn remove_one(engine: &Engine, cx: &Context, id: &str) -> Result<()> {
    let filters = HashMap::from([("id".to_owned(), vec![id.to_owned()])]);
    let list = || async { listed(engine, filters.clone()).await.map(ids) };
    remove_listed(engine, cx, list).await
}

async fn remove_listed<L>(engine: &Engine, cx: &Context, list: impl Fn() -> L) -> Result<()>
where
    L: Future<Output = Result<Vec<String>>>,
{
    let remove = |id: String| async move {
        match engine.docker.remove_network(&id).await {
            Err(error) if is_leaving(&error) => Ok(()),
            result => result.map_err(engine.doing(&format!("remove the network {id}"))),
        }
    };
    let removing = |id: String| async move {
        let found = inspect(engine, &id).await.ok();
        let name = found.and_then(|it| it.name).unwrap_or(id);
        cx.note(format!("removing the network {name}")).await;
    };
    let removed = removal::remove_listed(cx, "networks", LEAVE, &list, remove, removing).await;
    match removed {
        Err(error) if error.kind == ErrorKind::Timeout => {
            let ids = list().await?;
            Err(blame_holders(engine, &ids, error).await)
        }
        removed => removed,
    }
}

pub async fn inspect(engine: &Engine, name: &str) -> Result<NetworkInspect> {
    let found = engine.asked.inspect_network(name, None).await;
    found.map_err(engine.doing("inspect the network"))
}

fn ids(networks: Vec<Network>) -> Vec<String> {
    networks.into_iter().filter_map(|it| it.id).collect()
}

/// Whether the network is gone, or only held by a container that was just removed.
fn is_leaving(error: &bollard::errors::Error) -> bool {
    cause(error) == Cause::Absent || has_active_endpoints(error)
}

/// Says which containers hold the networks: ours by their labels, and those of others.
async fn blame_holders(engine: &Engine, networks: &[String], mut error: Error) -> Error {
    for network in networks {
        let filters = HashMap::from([("network".to_owned(), vec![network.clone()])]);
        for holder in find::list(engine, filters).await.unwrap_or_default() {
            let name = holder.names.unwrap_or_default().into_iter().next();
            let name = name.or(holder.id).unwrap_or_default();
            let name = name.trim_start_matches('/');
            error = error.hint(match holder.labels.as_ref().and_then(labels::identity) {
                Some(identity) => format!(
                    "The container {name} of the instance {} is on it: `kitchen gc` removes what \
                     the configuration does not have any more.",
                    identity.instance
                ),
                None => format!(
                    "A container that is not ours is on it: docker network disconnect -f \
                     {network} {name}."
                ),
            });
        }
    }
    error
}

/// The cluster's networks by their labels, oldest first.
async fn of_cluster(engine: &Engine, cx: &Context, cluster: &str) -> Result<Vec<Network>> {
    let mut networks = listed(engine, labels::cluster_filter(&cx.identity, cluster)).await?;
    networks.sort_by_key(|network| (network.created.clone(), network.id.clone()));
    Ok(networks)
}

pub async fn listed(
    engine: &Engine,
    filters: HashMap<String, Vec<String>>,
) -> Result<Vec<Network>> {
    let options = ListNetworksOptionsBuilder::default()
        .filters(&filters)
        .build();
    let listed = engine.asked.list_networks(Some(options)).await;
    listed.map_err(engine.doing("list networks"))
}
