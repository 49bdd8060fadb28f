//! The network stack and the files of a container, entered from the workstation. That is quicker than a helper,
//! and needs root on the machine of the engine.

use std::fs;

#[cfg(target_os = "linux")]
use banquet_sdk_tools::shell::peer_files::root::Root;
use banquet_system::os::{on_given_path, on_path};
use banquet_system::procfs::has_capabilities;
use bollard::models::ContainerInspectResponse;

use crate::engine::endpoint::Endpoint;

/// The bits of `CAP_NET_ADMIN` and `CAP_SYS_ADMIN`.
const CAPABILITIES: u64 = 1 << 12 | 1 << 21;

/// The id of the container's first process, if this process can see it.
pub fn local_process(found: &ContainerInspectResponse) -> Option<i64> {
    let pid = found.state.as_ref()?.pid.filter(|pid| *pid > 0)?;
    // An engine in a virtual machine has numbers of its own.
    let groups = fs::read_to_string(format!("/proc/{pid}/cgroup")).ok()?;
    groups.contains(found.id.as_deref()?).then_some(pid)
}

/// Words before a command so that it runs in the container's network; none if that is impossible.
pub fn prefix(endpoint: &Endpoint, found: &ContainerInspectResponse) -> Option<Vec<String>> {
    let pid = local_process(found).filter(|_| may_enter(endpoint))?;
    // The root of a user namespace has the capabilities, and may not open this.
    fs::File::open(format!("/proc/{pid}/ns/net")).ok()?;
    let words = ["nsenter", "--target", &pid.to_string(), "--net", "--"];
    Some(words.map(String::from).to_vec())
}

/// The root directory of the container, if its root user is this process's.
#[cfg(target_os = "linux")]
pub fn root(found: &ContainerInspectResponse) -> Option<Root> {
    // With other runtimes, such as gVisor and Kata, the process is not inside the container.
    let runtime = found.host_config.as_ref()?.runtime.as_deref()?;
    let pid = local_process(found).filter(|_| ["runc", "crun"].contains(&runtime))?;
    let root = Root::of_process(pid.try_into().ok()?).ok()?;
    let users = |process: &str| fs::read_link(format!("/proc/{process}/ns/user")).ok();
    let has_same_root =
        users(&pid.to_string())? == users("self")? && banquet_system::os::user_id() == "0";
    (has_same_root && local_process(found).is_some()).then_some(root)
}

/// Whether the kitchen could enter the containers, if the engine is on this machine.
pub fn may_enter(endpoint: &Endpoint) -> bool {
    endpoint.host.starts_with("unix://") && has_capabilities(CAPABILITIES) && has_program("nsenter")
}

fn has_program(name: &str) -> bool {
    on_path(name).is_some() || on_given_path(name, Some("/usr/sbin:/sbin")).is_some()
}
