//! The inventory of a run: each living member under the name of its suite, and each role as a group.

use std::collections::BTreeMap;

use banquet_sdk::{Context, Machines, Peer, Shell, Target};
use serde_json::{Map, Value, json};

use super::settings::{ConnectionKind, Settings};
use crate::inventory::{connection as native_connection, host, own_peer};

/// The living members, or the instance alone if it has no cluster.
pub fn cluster_of(cx: &Context) -> Vec<Peer> {
    if !cx.peers.0.is_empty() {
        return cx.peers.0.clone();
    }
    vec![own_peer(cx)]
}

/// The inventory for Ansible's YAML plugin. `own_vars` has more variables by suite.
pub fn build(
    cx: &Context,
    settings: &Settings,
    own_vars: &BTreeMap<String, Map<String, Value>>,
    machines: &dyn Machines,
) -> Value {
    let (mut hosts, mut groups) = (Map::new(), json!({}));
    for peer in cluster_of(cx) {
        let suite = &peer.suite;
        let mut variables = host(&peer, connection(cx, settings, suite, machines)).variables;
        for more in [settings.host_vars.get(suite), own_vars.get(suite)] {
            variables.extend(more.cloned().unwrap_or_default());
        }
        hosts.insert(suite.clone(), variables.into());
        for role in peer.roles.iter().filter(|role| *role != "all") {
            groups[role]["hosts"][suite] = json!({});
        }
    }
    let mut shared = Map::new();
    for (group, variables) in &settings.group_vars {
        if group == "all" {
            shared.clone_from(variables);
        } else {
            groups[group]["vars"] = json!(variables);
        }
    }
    json!({"all": {"hosts": hosts, "children": groups, "vars": shared}})
}

fn connection(
    cx: &Context,
    settings: &Settings,
    suite: &str,
    machines: &dyn Machines,
) -> Map<String, Value> {
    let mut native = native_connection(cx, suite);
    let target = cx.targets.get(suite);
    if machines.shell(suite) == Shell::PowerShell {
        if matches!(target, Some(Target::Ssh(_))) {
            native.insert("ansible_shell_type".into(), json!("cmd"));
        }
        return native;
    }
    // Ansible's `reboot` refuses the connection `local`, which protects the workstation.
    let is_wanted = settings.connection == Some(ConnectionKind::Native) && !native.is_empty();
    if is_wanted || target == Some(&Target::Local) {
        return native;
    }
    native.retain(|key, _| ["ansible_user", "ansible_become_password"].contains(&key.as_str()));
    native.insert("ansible_connection".into(), json!("kitchen"));
    native
}
