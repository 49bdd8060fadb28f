//! The addresses of the members that are off, which the engine forgets. They are files of the cluster,
//! because a member that moves must avoid those of the others.

use std::collections::BTreeSet;
use std::fs;
use std::net::IpAddr;
use std::path::PathBuf;

use banquet_sdk::{Context, Result, SERVICE_ADDRESSES, State};
use banquet_system::files::remove_if_exists;
use banquet_system::private;
use serde_json::{Value, json};

pub type Addresses = BTreeSet<IpAddr>;

fn file(cx: &Context, instance: &str) -> Option<PathBuf> {
    Some(
        cx.cluster_dir()?
            .join("docker-last-addresses")
            .join(instance),
    )
}

fn read(cx: &Context, instance: &str) -> Option<Addresses> {
    serde_json::from_slice(&fs::read(file(cx, instance)?).ok()?).ok()
}

pub fn record(cx: &Context, addresses: &[IpAddr]) -> Result<()> {
    if let Some(file) = file(cx, &cx.identity.instance).filter(|_| !addresses.is_empty()) {
        private::replace(&file, json!(addresses).to_string().as_bytes())?;
    }
    Ok(())
}

pub fn forget(cx: &Context) -> Result<()> {
    if let Some(file) = file(cx, &cx.identity.instance) {
        remove_if_exists(&file)?;
    }
    Ok(())
}

/// A container that has ended by itself has no file.
pub fn of_member(cx: &Context, state: &State) -> Addresses {
    let of_service = state.get(SERVICE_ADDRESSES).and_then(Value::as_array);
    let stored = of_service.into_iter().flatten().chain(state.get("address"));
    let mut addresses = read(cx, &cx.identity.instance).unwrap_or_default();
    addresses.extend(stored.filter_map(|it| it.as_str()?.parse::<IpAddr>().ok()));
    addresses
}

/// Includes addresses of members that run.
pub fn of_cluster(cx: &Context) -> Addresses {
    let mut addresses = Addresses::new();
    for peer in &cx.peers.0 {
        addresses.extend(read(cx, &peer.instance).unwrap_or_default());
        addresses.extend(
            peer.address
                .as_ref()
                .and_then(|it| it.parse::<IpAddr>().ok()),
        );
    }
    addresses
}
