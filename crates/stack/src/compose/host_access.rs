//! Finds the ways in which a service reaches its host, and so leaves the copy of its project.

use std::path::Path;

use serde_json::{Value, json};

use super::model::{Definition, Model};
use super::ports::read_ports;

const SOCKET_NAMES: [&str; 6] = [
    "containerd.sock",
    "docker.raw.sock",
    "docker.sock",
    "docker.sock.raw",
    "docker_engine",
    "podman.sock",
];
const SOCKET_DIRECTORIES: [&str; 5] = ["/", "/run", "/run/podman", "/var", "/var/run"];
/// Docker Desktop and Podman resolve these without `extra_hosts`.
const HOST_NAMES: [&str; 2] = ["host.docker.internal", "host.containers.internal"];

/// Whether a mount of the host's path `source` gives a container the engine's socket. `:ro` does not restrict a socket.
pub fn has_engine_socket(source: &str, target: &str) -> bool {
    let is_socket = |path: &str| {
        let name = path.rsplit(['/', '\\']).next().unwrap_or(path);
        SOCKET_NAMES.contains(&name)
    };
    let is_above = SOCKET_DIRECTORIES
        .map(Path::new)
        .contains(&Path::new(source))
        || SOCKET_NAMES
            .iter()
            .any(|name| Path::new(source).join(name).exists());
    is_above || is_socket(source) || is_socket(target)
}

/// The paths of the host that give `service` the engine's socket.
pub(super) fn find_engine_sockets(service: &Definition) -> Vec<String> {
    let mut sockets = Vec::new();
    for mount in &service.volumes {
        let is_of_host = mount.host_path().is_some() || mount.kind == "npipe";
        if is_of_host && has_engine_socket(&mount.source, &mount.target) {
            sockets.push(mount.source.clone());
        }
    }
    if service.use_api_socket {
        sockets.push("/var/run/docker.sock".into());
    }
    sockets
}

/// The names of the host under which `service` may use a host port of its project.
pub(super) fn find_host_names(service: &Definition, model: &Model) -> Vec<String> {
    let hosts = service.extra_hosts.as_array().into_iter().flatten();
    let gateways = hosts.filter_map(Value::as_str).filter_map(|entry| {
        let name = entry.strip_suffix("host-gateway")?;
        name.strip_suffix(['=', ':'])
    });
    let gateways: Vec<&str> = gateways.collect();
    let definition = json!(service).to_string();
    let mut names = gateways.clone();
    names.extend(
        HOST_NAMES
            .iter()
            .filter(|name| definition.contains(*name) && !gateways.contains(name)),
    );
    names.retain(|name| {
        let ports = model.services.values().flat_map(read_ports);
        let mut numbers = ports.filter_map(|port| port.host_ports).flatten();
        // The address may also be in a file, but then only `extra_hosts` shows it.
        numbers.any(|number| {
            gateways.contains(name) || definition.contains(&format!("{name}:{number}"))
        })
    });
    names.into_iter().map(String::from).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn define(service: Value) -> Definition {
        serde_json::from_value(service).unwrap()
    }

    #[test]
    fn socket_is_found_by_its_source_its_target_or_its_directory() {
        let bind = |source, target| json!({"type": "bind", "source": source, "target": target});
        let service = json!({"volumes": [
            bind("/run/user/1/podman/podman.sock", "/api"),
            bind("/home/me/engine", "/var/run/docker.sock"),
            bind("/var/run/", "/host"),
            bind("/run/mysqld/mysqld.sock", "/db.sock"),
        ]});
        assert_eq!(
            find_engine_sockets(&define(service)),
            [
                "/run/user/1/podman/podman.sock",
                "/home/me/engine",
                "/var/run/"
            ]
        );
    }

    #[test]
    fn host_name_counts_only_with_a_host_port_of_the_project() {
        let model =
            json!({"services": {"login": {"ports": [{"target": 80, "published": "8080"}]}}});
        let model = Model::from_json(model).unwrap();
        let asking =
            |port: u16| define(json!({"command": [format!("host.docker.internal:{port}")]}));
        assert_eq!(find_host_names(&asking(8080), &model), [HOST_NAMES[0]]);
        assert!(find_host_names(&asking(9003), &model).is_empty());
        let gateway = define(json!({"extra_hosts": ["login.test=host-gateway"]}));
        assert_eq!(find_host_names(&gateway, &model), ["login.test"]);
        assert!(find_host_names(&gateway, &Model::default()).is_empty());
    }
}
