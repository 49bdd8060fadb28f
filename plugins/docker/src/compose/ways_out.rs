//! Finds the services that can leave the copy. They are refused while they could reach the user's own project, unless
//! an entry of `shared` names their way out.

use std::path::Path;

use banquet_sdk::project_copy::SharedData;
use banquet_stack::compose::Outline;

use super::mounts::policy::{Policy, Source};
use super::mounts::sharing::describe_source;
use super::own_project::Inventory;

/// The `network_mode` of the host's network, and its entry in `shared`.
pub const HOST_NETWORK: &str = "host";

pub fn list(policy: &Policy, outline: &Outline, own: &Inventory) -> Vec<SharedData> {
    let mut found = Vec::new();
    for service in &outline.services {
        if service.members.is_empty() {
            continue;
        }
        let name = &service.name;
        for socket in &service.engine_sockets {
            if !policy.lists_path(Path::new(socket)) {
                let written = describe_source(policy, &Source::Path(socket.into()));
                found.push(describe_socket(name, &written, own.find_existing()));
            }
        }
        let running = own.find_running();
        for host in &service.host_names {
            if !policy.lists(&[host]) {
                let way = format!("{name} can reach the host as {host}");
                found.push(describe_host(&way, host, running));
            }
        }
        if service.network_mode.as_deref() == Some(HOST_NETWORK) && !policy.lists(&[HOST_NETWORK]) {
            let way = format!("{name} has the network of the host");
            found.push(describe_host(&way, HOST_NETWORK, running));
        }
    }
    found
}

/// `project` is the name of the user's own project, if that exists.
fn describe_socket(service: &str, socket: &str, project: Option<&str>) -> SharedData {
    let risk = match project {
        Some(name) => format!("so it could change or delete your own project {name}"),
        None => "so the test is refused while your own project has containers or volumes".into(),
    };
    SharedData {
        message: format!("{service} has the engine's socket through {socket}, {risk}"),
        advice: format!(
            "Put the service into a profile, or allow this with `shared: [{socket}]` in `compose`."
        ),
        is_refused: project.is_some(),
        ..SharedData::default()
    }
}

/// `project` is the name of the user's own project, if that runs.
fn describe_host(way: &str, entry: &str, project: Option<&str>) -> SharedData {
    let (risk, remedy) = match project {
        Some(name) => (
            format!("where your own project {name} would answer in place of the copy"),
            "Run `docker compose stop`",
        ),
        None => (
            "so the test is refused whenever your own project runs".into(),
            "Let it use the names of the other services",
        ),
    };
    SharedData {
        message: format!("{way}, {risk}"),
        advice: format!("{remedy}, or allow this with `shared: [{entry}]` in `compose`."),
        is_refused: project.is_some(),
        ..SharedData::default()
    }
}
