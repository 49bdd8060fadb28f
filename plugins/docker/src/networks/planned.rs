//! Tells the planner which networks a container will be on.

use banquet_sdk::{NetworkScope, Section};
use serde_json::Value;

/// The networks of a container, beginning with the one that has its address. None if only the
/// creation can tell, or if the container has no network of its own, which is reported there.
pub(crate) fn container_networks(section: &Section) -> Option<Vec<&str>> {
    let settings = &section.values;
    let options = settings.get("run_options").map(Value::to_string);
    if options.is_some_and(|it| it.contains("net")) {
        return None;
    }
    let text = |key: &str| settings.get(key).and_then(Value::as_str);
    let first = text("network").or(text("network_mode").filter(|it| *it != "dokken"));
    let mut networks = vec![first.unwrap_or_default()];
    match settings.get("networks") {
        Some(Value::Array(list)) => networks.extend(list.iter().filter_map(Value::as_str)),
        other => networks.extend(other.and_then(Value::as_str)),
    }
    let names: Vec<&str> = networks.into_iter().map(network_name).collect();
    let is_unknown = |name: &&str| ["host", "none"].contains(name) || name.contains([':', '$']);
    (!names.iter().any(is_unknown)).then_some(names)
}

/// A network that the user names may lead anywhere, as one with macvlan does.
pub(crate) fn container_scope(section: &Section) -> NetworkScope {
    if container_networks(section).is_none_or(|networks| networks != [""]) {
        return NetworkScope::Unknown;
    }
    let keys = ["socket", "docker_host_url"];
    let socket = keys
        .iter()
        .find_map(|key| section.values.get(*key)?.as_str());
    // Local sockets and pipes are usually names of one engine.
    let host = socket.and_then(|socket| {
        let address = socket
            .strip_prefix("tcp://")
            .or(socket.strip_prefix("ssh://"))?;
        address.rsplit('@').next()
    });
    NetworkScope::Engine(match host {
        Some(host) => format!("a private network of the Docker engine at {host}"),
        None => "a private network of Docker".into(),
    })
}

/// The name in `NAME` or `name=NAME,ip=…`.
fn network_name(attachment: &str) -> &str {
    let mut fields = attachment.split(',');
    let name = fields.find_map(|field| match field.split_once('=') {
        Some((key, value)) => (key == "name").then_some(value),
        None => Some(field),
    });
    match name.unwrap_or(attachment) {
        "default" => "bridge",
        name => name,
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn network_with_the_address_comes_first() {
        for (settings, expected) in [
            (json!({"networks": ["back"]}), Some(vec!["", "back"])),
            (
                json!({"network": "name=lan,ip=10.0.0.2"}),
                Some(vec!["lan"]),
            ),
            (
                json!({"network": "front", "networks": "back"}),
                Some(vec!["front", "back"]),
            ),
            (json!({"run_options": "--net lan"}), None),
            (json!({"network": "host"}), None),
        ] {
            let section = Section {
                values: settings.as_object().unwrap().clone(),
                ..Section::default()
            };
            assert_eq!(container_networks(&section), expected, "{settings}");
        }
    }
}
