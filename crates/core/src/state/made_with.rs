//! The driver's settings with which a machine was made, so that later commands notice a change.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use serde_json::{Map, Value};

use super::Maker;
use crate::matrix::Instance;

/// The key of the state. Its value has `DIGEST/KEY` for each setting, separated by commas. In a map, the
/// masker would take the digest of `password` for a secret.
pub(crate) const KEY: &str = "made_with";

/// A digest notices a change, but is too short to reveal a secret.
const DIGITS: usize = 4;

/// Stands in place of a key, for the digest of the file that the setting `dockerfile` names.
const DOCKERFILE: &str = "the text of the Dockerfile";

/// `root` is the project's directory.
pub(crate) fn digests(instance: &Instance, root: &Path) -> String {
    let mut digests = Vec::new();
    for (key, value) in &instance.driver.section.values {
        if value.is_null() {
            continue;
        }
        let mut sorted = value.clone();
        sorted.sort_all_objects();
        let hash = blake3::hash(sorted.to_string().as_bytes()).to_hex();
        digests.push(format!("{}/{key}", &hash[..DIGITS]));
    }
    if let Some(text) = read_dockerfile(instance, root) {
        let hash = blake3::hash(&text).to_hex();
        digests.push(format!("{}/{DOCKERFILE}", &hash[..DIGITS]));
    }
    digests.join(",")
}

fn read_dockerfile(instance: &Instance, root: &Path) -> Option<Vec<u8>> {
    let path = root.join(instance.driver.section.values.get("dockerfile")?.as_str()?);
    // Reading a pipe could block.
    path.is_file().then(|| std::fs::read(path).ok())?
}

/// The machines whose settings have changed, by their cluster or else by their own name.
#[derive(Default)]
pub(crate) struct Outdated(BTreeMap<String, Changes>);

#[derive(Default)]
struct Changes {
    instances: BTreeSet<String>,
    keys: BTreeSet<String>,
}

impl Outdated {
    /// Adds `instance` if its `state` has other settings. States of earlier releases have none.
    pub fn compare(&mut self, instance: &Instance, state: &Map<String, Value>, root: &Path) {
        let keys = changed_keys(instance, state, root);
        if keys.is_empty() {
            return;
        }
        let subject = instance.cluster.as_ref().unwrap_or(&instance.name);
        let changes = self.0.entry(subject.clone()).or_default();
        changes.instances.insert(instance.name.clone());
        changes.keys.extend(keys);
    }

    pub fn messages(self) -> Vec<String> {
        let describe = |(subject, changes): (String, Changes)| {
            let verb = if changes.instances.len() == 1 {
                "was"
            } else {
                "were"
            };
            let instances: Vec<String> = changes.instances.into_iter().collect();
            let keys: Vec<String> = changes.keys.into_iter().collect();
            let subject = shell_words::quote(&subject);
            format!(
                "{} {verb} made with other settings of the driver (changed: {}). To renew: `kitchen destroy {subject}`, then `kitchen converge {subject}`.",
                instances.join(", "),
                keys.join(", ")
            )
        };
        self.0.into_iter().map(describe).collect()
    }
}

fn changed_keys(instance: &Instance, state: &Map<String, Value>, root: &Path) -> Vec<String> {
    if Maker::of(state).is_some_and(|maker| maker.driver != instance.driver.name) {
        return vec!["name".into()];
    }
    let Some(stored) = state.get(KEY).and_then(Value::as_str) else {
        return Vec::new();
    };
    let current = digests(instance, root);
    let stored: BTreeSet<&str> = stored.split(',').collect();
    let current: BTreeSet<&str> = current.split(',').collect();
    stored
        .symmetric_difference(&current)
        .filter_map(|entry| entry.split_once('/'))
        .map(|(_, key)| key.to_owned())
        .collect()
}
