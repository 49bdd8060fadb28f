//! Keeps Ansible's facts of each member from one step to the next. `hosts.py` is the other side.

use std::path::Path;

use banquet_sdk::{Context, Result};
use banquet_sdk_tools::tool::{self, Stage};
use banquet_system::private;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value, json};

/// The directory of the stage through which the facts pass.
pub const DIRECTORY: &str = "facts";

const FILE: &str = "ansible-facts.json";

#[derive(Deserialize, Serialize)]
struct Stored {
    /// The facts are outdated if the member has another address.
    address: Option<String>,
    facts: Value,
}

/// Writes the known facts of all living members for the next playbook.
pub fn restore(cx: &Context, stage: &Stage) -> Result<()> {
    let mut earlier = Map::new();
    for peer in &cx.peers.0 {
        let facts = cx
            .member_cache_dir(&peer.instance)
            .and_then(|cache| tool::read_json::<Stored>(&cache.join(FILE)).ok())
            .filter(|stored| stored.address == peer.address)
            .map_or_else(|| json!({}), |stored| stored.facts);
        earlier.insert(peer.suite.clone(), facts);
    }
    stage.write_secret(
        format!("{DIRECTORY}/earlier.json"),
        json!(earlier).to_string(),
    )
}

/// Stores the facts that a playbook has changed. A playbook that could not start has left none.
pub fn save(cx: &Context, stage: &Path) -> Result<()> {
    let mut changed: Map<String, Value> =
        tool::read_json(&stage.join(DIRECTORY).join("changed.json")).unwrap_or_default();
    for peer in &cx.peers.0 {
        let Some((mut facts, cache)) = changed
            .remove(&peer.suite)
            .zip(cx.member_cache_dir(&peer.instance))
        else {
            continue;
        };
        if let Some(Value::Object(variables)) = facts.get_mut("ansible_env") {
            variables.retain(|_, value| {
                value
                    .as_str()
                    .is_none_or(|text| cx.secrets.mask(text) == text)
            });
        }
        let stored = Stored {
            address: peer.address.clone(),
            facts,
        };
        private::directory(&cache)?;
        private::replace_volatile(&cache.join(FILE), json!(stored).to_string().as_bytes())?;
    }
    Ok(())
}
