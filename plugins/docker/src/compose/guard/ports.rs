//! Adds the ports that the kitchen forwards to the engine's descriptions of containers, where all tools look for them.

use std::net::SocketAddr;

use serde_json::{Value, json};

/// `answer` is a list of containers, or the details of one. `forwards` are those of the guarded cluster.
pub fn add_forwards(answer: &mut Value, forwards: &[(String, u16, SocketAddr)]) {
    for (name, port, address) in forwards {
        let name = Value::from(format!("/{name}"));
        if let Some(list) = answer.as_array_mut() {
            let is_meant = |container: &&mut Value| {
                container["Names"]
                    .as_array()
                    .is_some_and(|names| names.contains(&name))
            };
            if let Some(container) = list.iter_mut().find(is_meant) {
                add_to_summary(container, *port, *address);
            }
        } else if answer["Name"] == name {
            let binding = json!({"HostIp": address.ip(), "HostPort": address.port().to_string()});
            let key = format!("{port}/tcp");
            add_once(
                &mut answer["HostConfig"]["PortBindings"][&key],
                binding.clone(),
            );
            if answer["State"]["Running"] == true {
                add_once(&mut answer["NetworkSettings"]["Ports"][&key], binding);
            }
        }
    }
}

fn add_to_summary(container: &mut Value, port: u16, address: SocketAddr) {
    if container["State"] != "running" && container["State"] != "paused" {
        return;
    }
    if let Some(ports) = container["Ports"].as_array_mut() {
        ports.retain(|entry| {
            entry["PrivatePort"] != port || entry["Type"] != "tcp" || entry["PublicPort"].is_u64()
        });
    }
    let entry = json!({"IP": address.ip(), "PrivatePort": port, "PublicPort": address.port(), "Type": "tcp"});
    add_once(&mut container["Ports"], entry);
}

fn add_once(list: &mut Value, item: Value) {
    match list.as_array_mut() {
        Some(items) if items.contains(&item) => {}
        Some(items) => items.push(item),
        None => *list = json!([item]),
    }
}
