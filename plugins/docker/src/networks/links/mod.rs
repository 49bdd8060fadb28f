//! Network faults of a container. Netlink messages go to the engine's kernel, directly or through a
//! helper, so the image needs no tools and no capabilities.

#[cfg(all(test, target_os = "linux"))]
mod effect_tests;
mod holders;
mod tap;

use std::io;
use std::sync::Arc;

use banquet_macros::async_trait;
use banquet_network::links::holders::{
    self as packet_holders, apply, explain_missing_support, kernel_cannot_delay, remove_all,
};
use banquet_network::links::rules::derive_rules;
use banquet_network::links::{kernel, shared_limits};
use banquet_network::monitor::Stack;
use banquet_sdk::link_control::{Interfaces, PeerRule};
use banquet_sdk::{Context, Error, ErrorKind, LinkFault, Links, Result, State, Status};

use crate::config::settings::Settings;
use crate::containers::container;
use crate::engine::endpoint::{Endpoint, Surroundings};
use crate::helper::{Session, missing_program};
use crate::networks::reach::Destination;
use crate::networks::{addresses, namespace};
use holders::HolderContainers;
pub use holders::check_holders;
pub use tap::start_tap;

/// Why containers with these settings cannot have this fault.
pub fn lacks(settings: &Settings, fault: LinkFault) -> Option<Error> {
    let endpoint = Endpoint::find(settings.socket.as_deref(), &Surroundings::real()).ok()?;
    if fault == LinkFault::Delay && namespace::may_enter(&endpoint) && kernel_cannot_delay() {
        return Some(explain_missing_support());
    }
    lacks_rules(settings).filter(|_| !settings.has_capability("NET_ADMIN"))
}

/// Why only the kitchen's script can set their faults.
pub fn lacks_rules(settings: &Settings) -> Option<Error> {
    let endpoint = Endpoint::find(settings.socket.as_deref(), &Surroundings::real()).ok()?;
    missing_program().filter(|_| !namespace::may_enter(&endpoint))
}

pub async fn read_interfaces(member: &Destination<'_>) -> Result<Option<Interfaces>> {
    if !member.is_on() || !addresses::has_own_network(&member.container) {
        return Ok(None);
    }
    let stack = match open_stack(member).await {
        Ok(stack) => stack,
        // Podman starts no helper beside a paused container.
        Err(error)
            if error.kind == ErrorKind::Unsupported
                || container::status(&member.container) == Status::Paused =>
        {
            return Ok(None);
        }
        Err(error) => return Err(error),
    };
    Ok(packet_holders::read_interfaces(&*stack)
        .await?
        .map(|mut interfaces| {
            interfaces.assigned = addresses::assigned(&member.container);
            interfaces.assigned.sort();
            interfaces.prefers_disturbing_incoming &= missing_program().is_none();
            interfaces
        }))
}

/// Replaces the faults of the container. Returns false if the kitchen's script is to do it.
pub async fn set(
    cx: &Context,
    state: &mut State,
    member: &Destination<'_>,
    settings: &Settings,
    (links, peer_rules): (&Links, &[PeerRule]),
) -> Result<bool> {
    let rules = derive_rules(links, &shared_limits(cx, links), peer_rules);
    let launcher = HolderContainers { cx, member };
    if rules.is_empty() && !(member.is_on() && addresses::has_own_network(&member.container)) {
        remove_all(&launcher, state).await?;
        return Ok(true);
    }
    let can_run_script = || {
        namespace::prefix(&member.engine.endpoint, &member.container).is_some()
            || settings.has_capability("NET_ADMIN")
    };
    match async { apply(&*open_stack(member).await?, &launcher, state, &rules).await }.await {
        Ok(_) => Ok(true),
        Err(error) if kernel::can_fall_back(&error, peer_rules) && can_run_script() => Ok(false),
        Err(error) => Err(error),
    }
}

/// Access to the network stack of a container that is on, for immediate use.
pub async fn open_stack(member: &Destination<'_>) -> Result<Box<dyn Stack>> {
    #[cfg(target_os = "linux")]
    if let Some(stack) = open_local_stack(member).await {
        return Ok(stack);
    }
    Ok(Box::new(HelperStack(member.helper_inside().await?)))
}

#[cfg(target_os = "linux")]
async fn open_local_stack(member: &Destination<'_>) -> Option<Box<dyn Stack>> {
    use banquet_network::monitor::{LocalStack, open_sockets_of};

    let pid = namespace::local_process(&member.container)?;
    let pid = pid
        .try_into()
        .ok()
        .filter(|_| namespace::may_enter(&member.engine.endpoint))?;
    let stack = LocalStack::for_one_call(pid, open_sockets_of(pid).await.ok()?).ok()?;
    // Another process may have got the id meanwhile.
    namespace::local_process(&member.container)?;
    Some(Box::new(stack))
}

struct HelperStack(Arc<Session>);

#[async_trait]
impl Stack for HelperStack {
    async fn netlink(&self, protocol: u8, requests: Vec<Vec<u8>>) -> io::Result<Vec<u8>> {
        let replies = self.0.netlink(protocol, &requests.concat()).await;
        replies.map_err(|error| io::Error::other(error.message))
    }

    async fn read_proc(&self, path: &str) -> io::Result<String> {
        let text = self.0.read_file(&format!("/proc/{path}")).await;
        text.map_err(|error| io::Error::other(error.message))
    }
}
