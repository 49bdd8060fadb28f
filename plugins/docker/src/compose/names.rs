//! Resolves a name as the engine's DNS does for one container.

use std::collections::HashMap;
use std::net::IpAddr;

use banquet_sdk::{Error, ErrorKind, Result};
use banquet_system::tasks::try_join_all;
use bollard::models::{ContainerInspectResponse, EndpointSettings};
use serde_json::Value;

use super::isolation::{entries, items};
use crate::containers::find;
use crate::engine::client::Engine;

/// The member with the name `host`, and its address on a network that it shares with `from`. Both are in `model`.
pub async fn resolve(
    engine: &Engine,
    model: &Value,
    from: &str,
    host: &str,
) -> Result<Option<(String, Option<IpAddr>)>> {
    let services = &model["services"];
    let has_name = |(member, service): &(&String, &Value)| {
        let mut aliases = entries(&service["networks"]).flat_map(|(_, it)| items(&it["aliases"]));
        *member == host || service["hostname"] == host || aliases.any(|it| it == host)
    };
    let named: Vec<&str> = entries(services)
        .filter(has_name)
        .map(|(it, _)| it.as_str())
        .collect();
    let target = match named[..] {
        [] => return Ok(None),
        [target] => target,
        _ => {
            let message = format!(
                "`{host}` is a name of several services: {}",
                named.join(", ")
            );
            return Err(Error::new(ErrorKind::Config, message).hint(
                "Name one of them, or a load balancer. A command on a member can use this name.",
            ));
        }
    };
    let inspect = |member| find::inspect(engine, network_container(services, member));
    let found = try_join_all([from, target].map(inspect)).await?;
    let [Some(own), Some(other)] = [0, 1].map(|index| found[index].as_ref().and_then(networks))
    else {
        return Ok(Some((target.to_owned(), None)));
    };
    let shared = other.iter().filter(|(name, _)| own.contains_key(*name));
    let Some((_, endpoint)) = shared.min_by_key(|(name, _)| *name) else {
        let message = format!("the services {from} and {target} have no network in common");
        return Err(Error::new(ErrorKind::Config, message));
    };
    let addresses = [&endpoint.ip_address, &endpoint.global_ipv6_address];
    let address = addresses
        .into_iter()
        .flatten()
        .find_map(|it| it.parse().ok());
    Ok(Some((target.to_owned(), address)))
}

/// The member whose network stack `member` uses, if it has none of its own.
pub fn network_owner<'a>(services: &'a Value, member: &str) -> Option<&'a str> {
    let owner_of = |member: &str| {
        services[member]["network_mode"]
            .as_str()?
            .strip_prefix("service:")
    };
    // Compose refuses cycles. The limit is for a stored file that was edited.
    std::iter::successors(owner_of(member), |owner| owner_of(owner))
        .take(100)
        .last()
}

fn network_container<'a>(services: &'a Value, member: &'a str) -> &'a str {
    let owner = network_owner(services, member).unwrap_or(member);
    services[owner]["container_name"].as_str().unwrap_or(owner)
}

pub fn networks(found: &ContainerInspectResponse) -> Option<&HashMap<String, EndpointSettings>> {
    let networks = found.network_settings.as_ref()?.networks.as_ref();
    networks.filter(|it| !it.is_empty() && !it.contains_key("host"))
}

/// The members that use the network stack of `owner`.
pub fn sidecars<'a>(model: &'a Value, owner: &'a str) -> impl Iterator<Item = &'a str> {
    let members = entries(&model["services"]).map(|(member, _)| member.as_str());
    members.filter(move |member| network_owner(&model["services"], member) == Some(owner))
}
