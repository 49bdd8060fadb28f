//! Describes the ways out of the copy that no setting can close. They fail no gate, and an entry of
//! `shared` silences them.

use std::path::Path;

use banquet_sdk::project_copy::SharedData;
use banquet_sdk_tools::compose::Outline;

use super::mounts::policy::{Policy, Source};
use super::mounts::sharing::describe_source;

pub fn list(policy: &Policy, outline: &Outline) -> Vec<SharedData> {
    let mut remarks = Vec::new();
    for service in outline
        .services
        .iter()
        .filter(|service| !service.members.is_empty())
    {
        for socket in &service.engine_sockets {
            let path = policy.resolve(Path::new(socket));
            if !policy.listed_paths().any(|listed| path.starts_with(listed)) {
                let written = describe_source(policy, &Source::Path(socket.into()));
                remarks.push(describe_socket(&service.name, &written, &outline.name));
            }
        }
        for host in &service.host_names {
            if !policy.lists(&[host]) {
                remarks.push(describe_host(&service.name, host));
            }
        }
    }
    remarks
}

fn describe_socket(service: &str, socket: &str, project: &str) -> SharedData {
    let mut remark = SharedData::default();
    remark.message = format!(
        "{service} has the engine's socket through {socket}, so it can leave the copy and act on your own project {project}"
    );
    remark.advice = format!(
        "Put the service into a profile, or accept this with `shared: [{socket}]` in `compose`."
    );
    remark
}

fn describe_host(service: &str, host: &str) -> SharedData {
    let mut remark = SharedData::default();
    remark.message = format!(
        "{service} can reach the host as {host}, where the host ports of the file may be closed or lead to your own project"
    );
    remark.advice = format!(
        "The copy has them on loopback at most, so use the name of the other service. If {service} needs none of them, write `shared: [{host}]` in `compose`."
    );
    remark
}
