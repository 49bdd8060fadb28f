//! The provisioner `nodes` of kitchen-nodes: before a converge, it writes the instance's node object
//! into the project, where the recipes of later instances find it with `search`.

use std::net::Ipv4Addr;
use std::path::Path;

use banquet_sdk::{Error, Result, Shell, State};
use banquet_sdk_tools::tool::Guest;
use banquet_system::private;
use schemars::JsonSchema;
use serde::Deserialize;
use serde_json::{Value, json};

use crate::data_paths::data_paths;
use crate::run_list;
use crate::settings::Settings;

/// The key of kitchen-nodes.
#[derive(Debug, Default, Deserialize, JsonSchema)]
#[serde(default)]
pub struct Keys {
    /// Whether each converge replaces the instance's file in `nodes_path`, even if it exists.
    reset_node_files: bool,
}

/// Prints the name of the machine, and then its addresses as `inet ADDRESS`.
const FACTS: &str = "hostname -f 2>/dev/null || uname -n
PATH=$PATH:/sbin:/usr/sbin
ip -4 addr show 2>/dev/null || ifconfig -a 2>/dev/null || true";
const WINDOWS_FACTS: &str = r#"$entry = [Net.Dns]::GetHostEntry([Net.Dns]::GetHostName())
$entry.HostName
$entry.AddressList | ForEach-Object { "inet $_" }"#;

/// Writes `INSTANCE.json` into the project's directory of nodes.
pub async fn write(guest: &Guest<'_>, settings: &Settings, state: &State) -> Result<()> {
    let cx = guest.cx;
    let name = &cx.identity.instance;
    let directory = data_paths(cx, &settings.nodes_path.0, "nodes", Path::is_dir)
        .into_iter()
        .next();
    let directory = directory.unwrap_or_else(|| cx.test_dir.join("nodes"));
    let path = directory.join(format!("{name}.json"));
    let keys: Keys = cx.section.written().parse()?;
    if path.exists() && !keys.reset_node_files {
        return Ok(());
    }
    let code = match cx.shell() {
        Shell::Posix => FACTS,
        Shell::PowerShell => WINDOWS_FACTS,
    };
    let facts = guest.ask(code).await?;
    let environment = settings
        .client_rb
        .get("environment")
        .and_then(Value::as_str);
    let environment = environment.unwrap_or("_default");
    let roles = data_paths(cx, &settings.roles_path.0, "roles", Path::is_dir);
    let mut computed = Vec::new();
    let recipes = run_list::recipes(&settings.run_list(), &roles, environment, &mut computed)?;
    for role in computed {
        cx.note(format!(
            "warning: Ruby computes the run list of the role {role}, so the node file lacks its \
             recipes. Write them as a plain list."
        ))
        .await;
    }
    let platform = cx.identity.platform.split('-').next().unwrap_or_default();
    let node = json!({
        "id": name,
        "chef_environment": environment,
        "automatic": {
            "ipaddress": address(state.address(), &facts),
            "platform": platform.to_lowercase(),
            "fqdn": facts.lines().next().map(str::trim),
            "recipes": recipes,
        },
        "normal": settings.attributes,
        "run_list": settings.run_list(),
        "named_run_list": settings.named_run_list.as_ref().map_or(json!({}), |it| json!(it)),
        "policy_group": settings.policy_group,
    });
    save(&path, &format!("{node:#}\n"))
        .map_err(|error| Error::from(error).while_doing(format!("write {}", path.display())))
}

/// Leaves an equal file alone, so that `kitchen watch` sees no change.
fn save(path: &Path, text: &str) -> std::io::Result<()> {
    if std::fs::read_to_string(path).is_ok_and(|old| old == text) {
        return Ok(());
    }
    path.parent().map_or(Ok(()), std::fs::create_dir_all)?;
    private::replace(path, text.as_bytes())
}

/// The driver's address, unless that is a forwarded port of the workstation. Then it is one of the
/// machine's own, if possible not in the NAT network that every VirtualBox or QEMU guest has.
fn address(of_driver: Option<&str>, facts: &str) -> Option<String> {
    if let Some(address) = of_driver.filter(|it| !["127.0.0.1", "localhost", "::1"].contains(it)) {
        return Some(address.to_owned());
    }
    let own = facts.lines().filter_map(|line| {
        let rest = line.trim_start().strip_prefix("inet ")?;
        let text = rest.trim_start_matches("addr:").split(['/', ' ']).next()?;
        text.parse::<Ipv4Addr>().ok().filter(|it| !it.is_loopback())
    });
    let best = own.min_by_key(|it| it.octets().starts_with(&[10, 0, 2]));
    best.map(|it| it.to_string())
        .or(of_driver.map(String::from))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_forwarded_port_is_replaced_by_an_address_that_other_machines_reach() {
        let nat = "web\n    inet 127.0.0.1/8 scope host lo\n    inet 10.0.2.15/24 brd 10.0.2.255\n";
        let both = format!("{nat}  inet addr:192.168.56.4  Bcast:192.168.56.255\n");
        assert_eq!(address(Some("192.0.2.7"), &both).unwrap(), "192.0.2.7");
        assert_eq!(address(Some("127.0.0.1"), &both).unwrap(), "192.168.56.4");
        assert_eq!(address(None, nat).unwrap(), "10.0.2.15");
        assert_eq!(address(Some("localhost"), "").unwrap(), "localhost");
    }
}
