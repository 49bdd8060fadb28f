//! The keys that many plugins share, which docs/reference/common-keys.md describes once.

use banquet_core::matrix::Kind;
use banquet_core::registry::Registry;

use super::key::Key;
use super::section;

/// The path of the generated page in the repository.
pub const PATH: &str = "docs/reference/common-keys.md";

pub const INTRODUCTION: &str = "# Common keys

Many provisioners and verifiers share these keys. The [page of each plugin](plugins.md) names the groups that it has,
and repeats a key only if it differs there.

These pages give the type of a key only if its description does not imply it. `kitchen help PLUGIN` prints every key
with its exact type, and the reason if it has no effect.
";

const INSTANCE_KEYS: &[&str] = &[
    "root_path",
    "sudo",
    "sudo_command",
    "command_prefix",
    "http_proxy",
    "https_proxy",
    "ftp_proxy",
    "no_proxy",
    "downloads",
    "uploads",
];
const RETRY_KEYS: &[&str] = &["retry_on_exit_code", "max_retries", "wait_for_retry"];

/// Keys that a plugin has either all or none of.
pub struct Group {
    /// The heading on the page; one word.
    pub title: &'static str,
    pub keys: Vec<Key>,
}

impl Group {
    /// Whether a plugin with these keys has the group. It may describe some of them differently.
    pub fn applies_to(&self, keys: &[Key]) -> bool {
        let has_key = |common: &Key| keys.iter().any(|key| key.name == common.name);
        self.keys.iter().all(has_key)
    }
}

/// The groups, with the descriptions from a plugin that does not change them.
pub fn groups(registry: &Registry) -> Vec<Group> {
    let provisioner = section(registry, Kind::Provisioner, "puppet_apply");
    let verifier = section(registry, Kind::Verifier, "bats");
    let groups: [(_, _, &[&str]); 4] = [
        ("Instance", provisioner.as_ref(), INSTANCE_KEYS),
        ("Retries", provisioner.as_ref(), RETRY_KEYS),
        ("Tests", verifier.as_ref(), &["timeout", "require_tests"]),
        ("Reuse", verifier.as_ref(), &["reads"]),
    ];
    groups
        .into_iter()
        .filter_map(|(title, plugin, names)| {
            let mut keys = plugin?.keys.clone();
            keys.retain(|key| names.contains(&key.name.as_str()));
            Some(Group { title, keys })
        })
        .collect()
}
