//! Network faults of a container that the workstation cannot enter. A helper passes netlink
//! messages to the engine's kernel, so the image needs no tools and no capabilities.
//!
//! The messages make the same table and queues as the script of `banquet_sdk_tools::links`, so
//! either one can heal what the other has set.

#[cfg(all(test, target_os = "linux"))]
mod effect_tests;
mod queues;
mod rules;

use banquet_sdk::{Context, Error, LinkFault, Links, Result};
use banquet_sdk_tools::links::rules::{Rule, derive_rules};
use banquet_sdk_tools::netlink::check_replies;
use banquet_sdk_tools::{links, netlink};

use crate::config::settings::Settings;
use crate::engine::endpoint::{Endpoint, Surroundings};
use crate::helper::{Session, missing_program};
use crate::networks::namespace;
use crate::networks::reach::Destination;

/// Why containers with these settings cannot have this fault.
pub fn lacks(settings: &Settings, fault: LinkFault) -> Option<Error> {
    let endpoint = Endpoint::find(settings.socket.as_deref(), &Surroundings::real()).ok()?;
    if namespace::may_enter(&endpoint) && namespace::has_fault_tools() {
        return links::lacks(fault);
    }
    missing_program().filter(|_| !settings.has_capability("NET_ADMIN"))
}

/// Replaces the faults of the container. Returns false if the kitchen's script is to do it.
pub async fn set(
    cx: &Context,
    member: &Destination<'_>,
    settings: &Settings,
    wanted: &Links,
) -> Result<bool> {
    let can_enter = namespace::prefix(&member.engine.endpoint, &member.container).is_some();
    if can_enter && namespace::has_fault_tools() {
        return Ok(false);
    }
    let rules = derive_rules(wanted, &links::shared_limits(cx, wanted));
    let through_helper = async { apply(&*member.helper_inside().await?, &rules).await };
    match through_helper.await {
        Ok(()) => Ok(true),
        // The script also knows iptables, for kernels without nftables.
        Err(error)
            if error.kind == banquet_sdk::ErrorKind::Unsupported
                && (can_enter || settings.has_capability("NET_ADMIN")) =>
        {
            Ok(false)
        }
        Err(error) => Err(error),
    }
}

async fn apply(helper: &Session, wanted: &[Rule]) -> Result<()> {
    let replies = helper
        .netlink(netlink::NETFILTER, &rules::batch(wanted))
        .await;
    check_replies(&replies?).map_err(|error| {
        Error::unsupported(format!("the kernel of the engine refused the nftables rules: {error}"))
            .hint("Update the engine's kernel. Or add `cap_add: NET_ADMIN` to the driver and iptables to the image.")
    })?;
    let roots = queues::roots(&helper.netlink(netlink::ROUTE, &queues::list()).await?);
    let change = async |messages: Vec<u8>| {
        if messages.is_empty() {
            return Ok::<_, Error>(Ok(()));
        }
        Ok(check_replies(
            &helper.netlink(netlink::ROUTE, &messages).await?,
        ))
    };
    change(queues::remove(&roots)).await??;
    let Err(error) = change(queues::add(&roots, wanted)).await? else {
        return Ok(());
    };
    let roots = queues::roots(&helper.netlink(netlink::ROUTE, &queues::list()).await?);
    change(queues::remove(&roots)).await??;
    Err(Error::unsupported(format!(
        "the kernel of the engine has no netem, or the container has a queue of its own: {error}"
    ))
    .hint(
        "Delays need the modules sch_prio and sch_netem. `drop`, `pause` and `partition` do not.",
    ))
}
