//! Resolves a name as the engine's DNS does for one container.

use std::collections::HashMap;
use std::net::IpAddr;

use banquet_sdk::{Error, ErrorKind, Result};
use banquet_stack::compose::model::{Definition, Model};
use banquet_system::tasks::try_join_all;
use bollard::models::{ContainerInspectResponse, EndpointSettings};

use crate::containers::find;
use crate::engine::client::Engine;

/// The member with the name `host`, and its address on a network that it shares with `from`. Both are in `model`.
pub async fn resolve(
    engine: &Engine,
    model: &Model,
    from: &str,
    host: &str,
) -> Result<Option<(String, Option<IpAddr>)>> {
    let has_name = |(member, service): &(&String, &Definition)| {
        let attachments = service.networks.values().flatten();
        let aliases = attachments.flat_map(|attachment| &attachment.aliases);
        aliases
            .chain(&service.hostname)
            .chain([*member])
            .any(|name| name == host)
    };
    let services = model.services.iter().filter(has_name);
    let named: Vec<&str> = services.map(|(member, _)| member.as_str()).collect();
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
    let inspect = |member| find::inspect(engine, network_container(model, member));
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

fn network_container<'a>(model: &'a Model, member: &'a str) -> &'a str {
    let owner = model.find_network_owner(member).unwrap_or(member);
    let service = model.services.get(owner);
    service
        .and_then(|service| service.container_name.as_deref())
        .unwrap_or(owner)
}

pub fn networks(found: &ContainerInspectResponse) -> Option<&HashMap<String, EndpointSettings>> {
    let networks = found.network_settings.as_ref()?.networks.as_ref();
    networks.filter(|it| !it.is_empty() && !it.contains_key("host"))
}
