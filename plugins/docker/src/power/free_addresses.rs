//! Predicts the addresses of a container that is about to start. Docker gives it the lowest free one of
//! each range, and Podman the next one.

use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};

use banquet_sdk::Result;

use super::placeholders::parse_all;
use crate::engine::client::Engine;
use crate::networks::{attach, network};

/// For each range. Placeholders and other members may take the first ones.
const COUNT: usize = 32;

pub async fn list(engine: &Engine, container: &str) -> Result<Vec<IpAddr>> {
    let mut free = Vec::new();
    for name in attach::endpoints(engine, container).await?.keys() {
        let found = network::inspect(engine, name).await?;
        let users = found.containers.unwrap_or_default();
        let used = Vec::from_iter(
            users
                .values()
                .flat_map(|it| parse_all([&it.ipv4_address, &it.ipv6_address])),
        );
        for range in found.ipam.and_then(|it| it.config).unwrap_or_default() {
            let subnet = range.subnet.unwrap_or_default();
            let mut gateway = parse_all([&range.gateway, &None]);
            let pool = range.ip_range.filter(|it| !it.is_empty()).unwrap_or(subnet);
            // The engine does not always list a gateway that it has chosen itself.
            if gateway.is_empty() {
                gateway.extend(iterate(&pool).take(2));
            }
            let is_free = |it: &IpAddr| !used.contains(it) && !gateway.contains(it);
            free.extend(iterate(&pool).filter(is_free).take(COUNT));
        }
    }
    Ok(free)
}

/// The addresses of a range such as `10.0.0.0/24`, without the last, which may be that of broadcasts.
fn iterate(range: &str) -> impl Iterator<Item = IpAddr> {
    let (first, prefix) = range.split_once('/').unwrap_or_default();
    let (first, bits): (u128, u32) = match first.parse() {
        Ok(IpAddr::V4(it)) => (it.to_bits().into(), 32),
        Ok(IpAddr::V6(it)) => (it.to_bits(), 128),
        Err(_) => (0, 0),
    };
    let size = 1 << bits.saturating_sub(prefix.parse().unwrap_or(bits)).min(16);
    (first..first.saturating_add(size - 1)).map(move |it| match bits {
        32 => Ipv4Addr::from_bits(it as u32).into(),
        _ => Ipv6Addr::from_bits(it).into(),
    })
}
