//! Keeps published ports on the loopback of the engine's host, unless the file gives an address.

use banquet_sdk::Context;
use banquet_sdk_tools::shell::login;
use bollard::errors::Error;
use bollard::models::{ContainerCreateBody, PortBinding, PortMap};

use crate::engine::client::Engine;
use crate::images::prepare::SSH_PORT;

const LOOPBACK: &str = "127.0.0.1";

/// Gives an address to each port that `body` publishes. Files without multisuites publish on all
/// addresses, as in Test Kitchen.
pub async fn restrict_ports(
    engine: &Engine,
    cx: &Context,
    image: &str,
    body: &mut ContainerCreateBody,
) -> Result<(), Error> {
    if !login::has_multisuites(cx) {
        return Ok(());
    }
    let host = body.host_config.get_or_insert_default();
    let ports = host.port_bindings.get_or_insert_default();
    // This option of the engine takes no address, so each port gets its own binding.
    if host.publish_all_ports.take() == Some(true) {
        let config = engine.asked.inspect_image(image).await?.config;
        let of_image = config.and_then(|config| config.exposed_ports);
        let exposed = body.exposed_ports.get_or_insert_default();
        exposed.extend(of_image.unwrap_or_default());
        for port in exposed {
            let any_port = PortBinding {
                host_ip: None,
                host_port: Some(String::new()),
            };
            ports.entry(port.clone()).or_insert(Some(vec![any_port]));
        }
    }
    bind(ports, needs_ssh(cx, engine.endpoint.remote_host()));
    Ok(())
}

/// Whether the transport logs in through a port of another host.
fn needs_ssh(cx: &Context, engine_host: Option<&str>) -> bool {
    let is_remote = engine_host.is_some_and(|host| !["localhost", LOOPBACK].contains(&host));
    is_remote && login::uses_ssh(cx)
}

fn bind(ports: &mut PortMap, keeps_ssh_open: bool) {
    let ssh = format!("{SSH_PORT}/tcp");
    for (port, bindings) in ports {
        if keeps_ssh_open && *port == ssh {
            continue;
        }
        for binding in bindings.iter_mut().flatten() {
            if binding.host_ip.as_deref().is_none_or(str::is_empty) {
                binding.host_ip = Some(LOOPBACK.into());
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::config::spec::tests::context;
    use crate::config::values;

    fn address(mapping: &str, transport: &str, engine_host: Option<&str>) -> Option<String> {
        let mut cx = context(json!({}));
        cx.plugins.transport = transport.into();
        let (_, mut ports) = values::ports(&[mapping.into()]).unwrap();
        bind(&mut ports, needs_ssh(&cx, engine_host));
        let mut bindings = ports.into_values().flatten().flatten();
        bindings.next().unwrap().host_ip
    }

    #[test]
    fn only_a_written_address_replaces_the_loopback() {
        for (mapping, expected) in [
            ("80", LOOPBACK),
            ("8080-8081:80-81", LOOPBACK),
            (":5353:53/udp", LOOPBACK),
            ("0.0.0.0:8080:80", "0.0.0.0"),
            ("[::]::80", "::"),
        ] {
            assert_eq!(address(mapping, "docker", None).unwrap(), expected);
        }
    }

    #[test]
    fn remote_engine_keeps_only_the_port_of_the_transport_open() {
        let remote = Some("engine.example");
        assert_eq!(address("2222:22", "ssh", remote), None);
        for (mapping, transport, host) in [
            ("80", "ssh", remote),
            ("22", "docker", remote),
            ("22", "ssh", Some("localhost")),
            ("22", "ssh", None),
        ] {
            assert_eq!(address(mapping, transport, host).unwrap(), LOOPBACK);
        }
    }
}
