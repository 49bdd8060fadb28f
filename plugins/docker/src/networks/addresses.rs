//! All addresses of a container, for network faults.

use std::fs;
use std::net::{IpAddr, Ipv6Addr};

use banquet_network::addresses::{KERNEL_FILES, parse, parse_address};
use banquet_sdk::Result;
use bollard::models::ContainerInspectResponse;

use crate::containers::{container, find};
use crate::engine::errors::gone;
use crate::networks::reach::Destination;
use crate::networks::{namespace, shared_network};

/// The addresses that the engine gave to the container, and those that its kernel lists if the
/// workstation or a helper can read them. Only the kernel's lists have loopback, which tells the
/// kitchen that it need not ask the container.
pub async fn list(member: Destination<'_>) -> Result<Vec<IpAddr>> {
    let mut container = member.container.clone();
    if let Some(owner) = network_mode(&container).strip_prefix("container:") {
        container = find::inspect(member.engine, owner)
            .await?
            .ok_or_else(gone)?;
    }
    if is_on_host_network(&container) {
        return Err(shared_network::fault_error("the engine's host"));
    }
    let mut addresses = assigned(&container);
    addresses.extend(
        kernel_lists(&member)
            .await
            .unwrap_or_else(|| link_local(&container)),
    );
    Ok(addresses)
}

/// Whether the container has an address in a network stack that was made for it.
pub fn has_own_network(found: &ContainerInspectResponse) -> bool {
    shared_network::network_owner(network_mode(found)).is_none()
        && container::address(found, None).is_some()
}

pub fn network_mode(container: &ContainerInspectResponse) -> &str {
    let config = container.host_config.as_ref();
    config
        .and_then(|it| it.network_mode.as_deref())
        .unwrap_or_default()
}

/// The mode can also be the id of the network `host`.
fn is_on_host_network(container: &ContainerInspectResponse) -> bool {
    let settings = container.network_settings.as_ref();
    let networks = settings.and_then(|it| it.networks.as_ref());
    network_mode(container) == "host" || networks.is_some_and(|it| it.contains_key("host"))
}

fn endpoints(
    container: &ContainerInspectResponse,
) -> impl Iterator<Item = &bollard::models::EndpointSettings> {
    let settings = container.network_settings.iter();
    settings
        .flat_map(|it| &it.networks)
        .flat_map(|it| it.values())
}

pub fn assigned(container: &ContainerInspectResponse) -> Vec<IpAddr> {
    let texts = endpoints(container).flat_map(|endpoint| {
        let requested = endpoint.ipam_config.iter();
        let requested = requested.flat_map(|it| it.link_local_ips.iter().flatten());
        let own = [&endpoint.ip_address, &endpoint.global_ipv6_address];
        own.into_iter().flatten().chain(requested)
    });
    texts.filter_map(|text| parse_address(text)).collect()
}

/// The link-local addresses that Linux derives from the MAC addresses (modified EUI-64).
fn link_local(container: &ContainerInspectResponse) -> Vec<IpAddr> {
    let derive = |mac: &str| {
        let bytes = mac.split(':').map(|it| u8::from_str_radix(it, 16).ok());
        let [a, b, c, d, e, f] = bytes.collect::<Option<Vec<u8>>>()?[..] else {
            return None;
        };
        let interface = u64::from_be_bytes([a ^ 2, b, c, 0xff, 0xfe, d, e, f]);
        Some(IpAddr::from(Ipv6Addr::from(
            (0xfe80 << 112) | u128::from(interface),
        )))
    };
    endpoints(container)
        .filter_map(|endpoint| derive(endpoint.mac_address.as_deref()?))
        .collect()
}

/// Any user can read these lists, if the container runs on the workstation's kernel.
async fn kernel_lists(member: &Destination<'_>) -> Option<Vec<IpAddr>> {
    let [ipv4, ipv6] = if let Some(pid) = namespace::local_process(&member.container) {
        KERNEL_FILES.map(|file| fs::read_to_string(format!("/proc/{pid}/{file}")).ok())
    } else {
        let helper = member.helper_inside().await.ok()?;
        let [ipv4, ipv6] = KERNEL_FILES.map(|file| format!("/proc/{file}"));
        let (ipv4, ipv6) = tokio::join!(helper.read_file(&ipv4), helper.read_file(&ipv6));
        [ipv4.ok(), ipv6.ok()]
    };
    Some(parse(&(ipv4? + &ipv6.unwrap_or_default())))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn inspect_gives_all_networks_both_families_and_link_local_addresses() {
        let container = serde_json::from_value(json!({"NetworkSettings": {"Networks": {
            "front": {"IPAddress": "10.0.0.2", "GlobalIPv6Address": "", "MacAddress": ""},
            "back": {
                "IPAddress": "10.1.0.2",
                "GlobalIPv6Address": "fd00::2",
                "MacAddress": "02:42:ac:11:00:02",
                "IPAMConfig": {"LinkLocalIPs": ["169.254.7.2"]},
            },
        }}}))
        .unwrap();
        let mut found = [assigned(&container), link_local(&container)].concat();
        found.sort();
        let found: Vec<_> = found.iter().map(IpAddr::to_string).collect();
        let expected = "10.0.0.2 10.1.0.2 169.254.7.2 fd00::2 fe80::42:acff:fe11:2";
        assert_eq!(found.join(" "), expected);
    }
}
