//! The security group, the ports and the floating IP of a server.

use banquet_sdk::{Error, Result, State};
use banquet_sdk_tools::provider::http::Method;
use banquet_system::encoding::url_component;
use serde_json::{Value, json};

use crate::api::{Api, NEUTRON, items, text};
use crate::resource::{FLOATING_IP, PORT, SECURITY_GROUP};
use crate::{lookup, mark};

/// Key of the state: the ids of the ports, one for each network.
pub const PORTS: &str = "openstack_ports";

/// Finds or creates the ports, and notes them with the address of the first one.
pub async fn ports(api: &Api<'_>, state: &mut State) -> Result<()> {
    let networks = lookup::networks(api).await?;
    let mut groups = lookup::security_groups(api).await?;
    let filters = |network: &Value| network["port_security_enabled"] != false;
    let has_ranges = !api.settings.security_group_cidr_ip.0.is_empty();
    let needs_own_group = api.cx.identity.cluster.is_some() || (has_ranges && groups.is_empty());
    if networks.iter().any(filters) && needs_own_group {
        groups.push(security_group(api, state).await?);
    }
    let mut existing = PORT.of_instance(api).await?;
    let mut ports = Vec::new();
    for network in &networks {
        let mut fields = json!({"name": mark::name(&api.cx.identity), "network_id": network["id"]});
        // Without this field, neutron gives the port the project's group `default`.
        if filters(network) && !groups.is_empty() {
            fields["security_groups"] = json!(groups);
        }
        ports.push(
            match existing
                .iter()
                .position(|it| it.facts["network_id"] == network["id"])
            {
                Some(index) => existing.remove(index).facts,
                None => PORT.create(api, state, fields).await?,
            },
        );
    }
    state.set(
        PORTS,
        ports.iter().map(|it| it["id"].clone()).collect::<Value>(),
    );
    // A routed network gives the address only when the server has a host.
    if let Some(address) = ports
        .first()
        .and_then(|it| addresses(api, &it["fixed_ips"], "ip_address").next())
    {
        state.set("address", address);
    }
    Ok(())
}

/// The addresses of the wanted version of IP that the items of `list` have under `key`.
fn addresses<'a>(
    api: &Api<'_>,
    list: &'a Value,
    key: &'a str,
) -> impl Iterator<Item = &'a str> + use<'a> {
    let ipv6 = api.settings.use_ipv6;
    let all = items(list).iter().map(move |it| text(&it[key]));
    all.filter(move |it| {
        it.parse::<std::net::IpAddr>()
            .is_ok_and(|it| it.is_ipv6() == ipv6)
    })
}

/// The id of the group of the cluster, with the rules that this member needs.
async fn security_group(api: &Api<'_>, state: &mut State) -> Result<Value> {
    let name = mark::name(&SECURITY_GROUP.owner(api));
    let finding = SECURITY_GROUP.find_or_create(api, state, "name", json!({"name": name}));
    let id = api
        .shared(&format!("security group {name}"), None, finding)
        .await?["id"]
        .clone();
    state.set("openstack_security_group", id.clone());
    let rules = rules(api, &id);
    api.shared(
        &format!("rules {name} {rules}"),
        None,
        add_rules(api, &rules),
    )
    .await?;
    Ok(id)
}

async fn add_rules(api: &Api<'_>, rules: &Value) -> Result<Value> {
    let add = |body: Value| async move {
        api.ask(Method::POST, NEUTRON, "/security-group-rules", Some(&body))
            .await
    };
    let answer = add(json!({"security_group_rules": rules})).await?;
    if answer.status != 409 {
        return answer.body;
    }
    // Neutron refuses all if one exists.
    for rule in items(rules) {
        match add(json!({"security_group_rule": rule})).await?.body {
            Err(error) if !error.message.contains("already exists") => return Err(error),
            _ => {}
        }
    }
    Ok(Value::Null)
}

/// Members reach each other. The user's ranges reach the transport.
fn rules(api: &Api<'_>, group: &Value) -> Value {
    let settings = &api.settings;
    let rule = |ipv6: bool, mut rule: Value| {
        rule["security_group_id"] = group.clone();
        rule["direction"] = "ingress".into();
        rule["ethertype"] = if ipv6 { "IPv6" } else { "IPv4" }.into();
        rule
    };
    let mut rules = [false, true]
        .map(|ipv6| rule(ipv6, json!({"remote_group_id": group})))
        .to_vec();
    let ranges = &settings.security_group_cidr_ip.0;
    let port = match (&settings.port, api.cx.transport_setting("port")) {
        (Some(port), _) => json!(port),
        (_, Some(port)) => port.clone(),
        _ => json!(22),
    };
    // WinRM with and without TLS, and Remote Desktop for `kitchen login`.
    let more: &[u16] = if api.cx.plugins.transport == "winrm" {
        &[5985, 5986, 3389]
    } else {
        &[]
    };
    let ports: Vec<_> = more
        .iter()
        .map(|it| json!(it))
        .filter(|it| *it != port)
        .chain([port.clone()])
        .collect();
    for (range, port) in ranges
        .iter()
        .flat_map(|range| ports.iter().map(move |port| (range, port)))
    {
        let open = json!({
            "protocol": "tcp",
            "port_range_min": port,
            "port_range_max": port,
            "remote_ip_prefix": range,
        });
        rules.push(rule(range.contains(':'), open));
    }
    rules.into()
}

/// Notes where the peers and the transport reach `server`, and gives it its floating IP.
pub async fn note_addresses(api: &Api<'_>, state: &mut State, server: &Value) -> Result<()> {
    let settings = &api.settings;
    let networks = lookup::networks(api).await?;
    let first = networks.first().map_or("", |it| text(&it["name"]));
    let address = |network: &str, index| {
        addresses(api, &server["addresses"][network], "addr").nth(index).ok_or_else(|| {
            Error::config("/network_ref", format!("the server has no address number {index} in the network {network:?}"))
                .hint("Check `openstack_network_name`, `use_ipv6`, `public_ip_order` and `private_ip_order`.")
        })
    };
    state.set("address", address(first, 0)?);
    let floating = floating_ip(api, state).await?;
    let hostname = match (&floating, &settings.openstack_network_name) {
        (Some(floating), _) => text(&floating["floating_ip_address"]),
        (_, Some(name)) => address(&name.0, settings.public_ip_order)?,
        _ => address("public", settings.public_ip_order)
            .or_else(|_| address(first, settings.private_ip_order))?,
    };
    state.set("hostname", hostname);
    if let Some(floating) = &floating {
        state.set("openstack_floating_ip", floating["id"].clone());
    }
    Ok(())
}

async fn floating_ip(api: &Api<'_>, state: &mut State) -> Result<Option<Value>> {
    let port = state.get(PORTS).map(|it| it[0].clone()).unwrap_or_default();
    let query = match (api.settings.floating_ip, lookup::pool(api).await?) {
        (Some(address), _) => format!("floating_ip_address={address}"),
        (_, Some(pool)) if api.settings.allocate_floating_ip == Some(false) => {
            format!("floating_network_id={}", url_component(text(&pool["id"])))
        }
        (_, Some(pool)) => {
            let fields = json!({"floating_network_id": pool["id"], "port_id": port});
            let own = FLOATING_IP.find_or_create(api, state, "port_id", fields);
            return own.await.map(Some);
        }
        _ => return Ok(None),
    };
    let _turn = api.turn_to_borrow().await;
    borrow(api, &query, &port).await.map(Some)
}

/// Attaches an existing floating IP. It becomes free again when the port is removed.
async fn borrow(api: &Api<'_>, query: &str, port: &Value) -> Result<Value> {
    let all = FLOATING_IP.list(api, query).await?;
    // One with a mark is about to be removed by its owner.
    let is_free =
        |it: &&Value| it["port_id"].is_null() && mark::owner(text(&it["description"])).is_none();
    let found = all
        .iter()
        .find(|it| it["port_id"] == *port)
        .or_else(|| all.iter().find(is_free))
        .ok_or_else(|| {
            Error::machine("the project has no such floating IP that is free")
                .hint("Set only `floating_ip_pool`: then the driver allocates one.")
        })?;
    let body = json!({"floatingip": {"port_id": port}});
    api.ask(
        Method::PUT,
        NEUTRON,
        &FLOATING_IP.path_of(text(&found["id"])),
        Some(&body),
    )
    .await?
    .body?;
    Ok(found.clone())
}
