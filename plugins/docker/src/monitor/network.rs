//! Access to the network stack of a container: directly for root on the engine's machine, and otherwise
//! through a helper.

use std::io;
use std::sync::{Arc, Weak};

use banquet_helper::frame::{Kind, join_fields};
use banquet_macros::async_trait;
use banquet_network::monitor::{Probe, Stack};
use banquet_sdk::monitor::Effort;
#[cfg(target_os = "linux")]
use bollard::models::ContainerInspectResponse;

use crate::containers::{find, labels};
use crate::helper::Session;
use crate::networks::addresses;
use crate::networks::reach::Destination;

const NEEDS_HELPER: &str = "counting its packets would need a helper container";

/// Parts of the names of runtimes that use the kernel's network stack. gVisor and Kata do not.
const KERNEL_RUNTIMES: [&str; 5] = ["runc", "crun", "oci", "youki", "nvidia"];

/// The error is the reason why nothing can be measured.
pub async fn open_probe(member: &Destination<'_>, effort: Effort) -> Result<Probe, String> {
    let found = &member.container;
    if !labels::is_instance(find::labels_of(found), member.identity) {
        return Err("the kitchen did not create the container".into());
    }
    if !addresses::has_own_network(found) {
        return Err("the container has no network of its own".into());
    }
    if let Some(runtime) = found
        .host_config
        .as_ref()
        .and_then(|it| it.runtime.as_ref())
        && !KERNEL_RUNTIMES.iter().any(|name| runtime.contains(name))
    {
        return Err(format!(
            "the runtime {runtime} may bypass the kernel's network"
        ));
    }
    #[cfg(target_os = "linux")]
    if let Some(probe) = open_local_probe(found, effort).await {
        return Ok(probe);
    }
    if effort != Effort::High {
        return Err(NEEDS_HELPER.into());
    }
    let helper = member
        .helper_inside()
        .await
        .map_err(|error| error.message)?;
    Ok(Probe::new(HelperStack(Arc::downgrade(&helper))))
}

/// Without root, such a probe still finds the listeners and addresses.
#[cfg(target_os = "linux")]
async fn open_local_probe(found: &ContainerInspectResponse, effort: Effort) -> Option<Probe> {
    use banquet_network::monitor::{LocalStack, open_sockets_of};

    use crate::networks::namespace::local_process;

    let pid = local_process(found)?.try_into().ok()?;
    let sockets = open_sockets_of(pid).await;
    if local_process(found).is_none() || (sockets.is_err() && effort == Effort::High) {
        return None;
    }
    let sockets = sockets.map_err(|_| io::Error::other(NEEDS_HELPER));
    Some(Probe::new(LocalStack::new(pid, sockets)))
}

/// The pool of helpers decides how long this one runs.
struct HelperStack(Weak<Session>);

impl HelperStack {
    async fn call(&self, kind: Kind, payload: Vec<u8>) -> io::Result<Vec<u8>> {
        let helper = self.0.upgrade();
        let helper = helper.ok_or_else(|| io::Error::other("its helper container has ended"))?;
        let answer = helper.call_in_background(kind, payload).await;
        answer.map_err(|error| io::Error::other(error.message))
    }
}

#[async_trait]
impl Stack for HelperStack {
    async fn netlink(&self, protocol: u8, requests: Vec<Vec<u8>>) -> io::Result<Vec<u8>> {
        let payload = join_fields(&[&protocol.to_string()], &requests.concat());
        self.call(Kind::Netlink, payload).await
    }

    async fn read_proc(&self, path: &str) -> io::Result<String> {
        let bytes = self
            .call(Kind::ReadFile, format!("/proc/{path}").into())
            .await?;
        Ok(String::from_utf8_lossy(&bytes).into_owned())
    }
}
