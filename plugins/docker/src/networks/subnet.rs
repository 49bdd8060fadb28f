//! The subnet of a cluster whose members have fixed addresses. Each member records its address
//! during gossip, because any of them may be the one that creates the network.

use std::net::Ipv4Addr;
use std::path::PathBuf;

use banquet_sdk::{Context, Error, Result};
use banquet_system::private;
use bollard::models::IpamConfig;

fn directory(cx: &Context) -> Option<PathBuf> {
    Some(cx.cluster_dir()?.join("docker-addresses"))
}

/// Records the fixed address of the member, or that it has none.
pub fn record(cx: &Context, address: Option<Ipv4Addr>) -> Result<()> {
    let Some(file) = directory(cx).map(|it| it.join(&cx.identity.instance)) else {
        return Ok(());
    };
    match address {
        Some(address) => private::replace(&file, address.to_string().as_bytes())?,
        None if file.exists() => std::fs::remove_file(file)?,
        None => {}
    }
    Ok(())
}

/// The subnet for the recorded addresses; none if there are none.
pub fn of_cluster(cx: &Context) -> Result<Option<IpamConfig>> {
    let files = directory(cx).and_then(|it| std::fs::read_dir(it).ok());
    let files = files.into_iter().flatten().flatten();
    let read = |file: std::fs::DirEntry| std::fs::read_to_string(file.path()).ok()?.parse().ok();
    let addresses: Vec<Ipv4Addr> = files.filter_map(read).collect();
    layout(&addresses).map_err(|message| Error::config("/ip", message))
}

/// A /24 with `fixed`. The gateway and the other members get the largest block without any of them.
fn layout(fixed: &[Ipv4Addr]) -> Result<Option<IpamConfig>, String> {
    let Some(first) = fixed.first() else {
        return Ok(None);
    };
    let [a, b, c, _] = first.octets();
    if let Some(other) = fixed.iter().find(|it| it.octets()[..3] != [a, b, c]) {
        return Err(format!(
            "the fixed addresses {first} and {other} are not in the same /24"
        ));
    }
    let is_free = |host: usize| fixed.iter().all(|it| usize::from(it.octets()[3]) != host);
    let mut blocks = (25..=29).flat_map(|prefix| {
        let size = 1_usize << (32 - prefix);
        (0..256)
            .step_by(size)
            .map(move |start| (start..start + size, prefix))
    });
    let (block, prefix) = blocks
        .find(|(hosts, _)| hosts.clone().all(is_free))
        .ok_or("the fixed addresses leave no eight addresses in a row for the engine")?;
    let gateway = if is_free(1) { 1 } else { block.start + 1 };
    Ok(Some(IpamConfig {
        subnet: Some(format!("{a}.{b}.{c}.0/24")),
        ip_range: Some(format!("{a}.{b}.{c}.{}/{prefix}", block.start)),
        gateway: Some(format!("{a}.{b}.{c}.{gateway}")),
        ..IpamConfig::default()
    }))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn other_members_get_addresses_apart_from_the_fixed_ones() {
        for (hosts, range, gateway) in [
            (&[2, 20][..], "10.1.2.128/25", "10.1.2.1"),
            (&[1, 200], "10.1.2.64/26", "10.1.2.65"),
        ] {
            let fixed: Vec<_> = hosts
                .iter()
                .map(|host| Ipv4Addr::new(10, 1, 2, *host))
                .collect();
            let config = layout(&fixed).unwrap().unwrap();
            assert_eq!(config.subnet.unwrap(), "10.1.2.0/24");
            assert_eq!(config.ip_range.unwrap(), range);
            assert_eq!(config.gateway.unwrap(), gateway);
        }
    }

    #[test]
    fn addresses_in_different_subnets_are_refused() {
        let error = layout(&[[10, 1, 2, 3].into(), [10, 1, 3, 3].into()]).unwrap_err();
        assert!(error.contains("10.1.2.3 and 10.1.3.3"), "{error}");
    }
}
