//! The keys that Banquet adds to Test Kitchen's format. A project that uses none of them was
//! written for Test Kitchen, and may rely on what its plugins do without being asked.

use crate::config::tree::{has_multisuites, levels};
use crate::config::{self, Config, Entry, Map, Node};
use crate::matrix::Kind;
use crate::matrix::model::kind::default_plugin;
use crate::matrix::steps::form::Form;

const TOP_LEVEL: [&str; 5] = ["faults", "report", "reuse", "secrets", "snapshots"];
const KITCHEN: [&str; 3] = ["destroy_timeout", "gate", "step_timeout"];
const SUITE: [&str; 6] = ["collect", "mutate", "process", "ready", "roles", "start"];
const TEST_KITCHEN_ACTIONS: [&str; 5] = ["create", "converge", "setup", "verify", "destroy"];

/// Plugins that Test Kitchen does not have.
const PLUGINS: [(Kind, &str); 6] = [
    (Kind::Driver, "metal"),
    (Kind::Driver, "qemu"),
    (Kind::Driver, "sandbox"),
    (Kind::Provisioner, "ansible"),
    (Kind::Verifier, "ansible"),
    (Kind::Verifier, "testinfra"),
];

/// Keys of plugins, by the name of the plugin; no name stands for every plugin of the kind.
/// `prepare` is not among them: setting it for one platform must not change it for the others.
const PLUGIN_KEYS: [(Kind, Option<&str>, &[&str]); 10] = [
    (Kind::Driver, Some("docker"), DOCKER),
    (Kind::Driver, Some("dokken"), DOCKER),
    (
        Kind::Transport,
        Some("docker"),
        &["answer_timeout", "connection_timeout"],
    ),
    (
        Kind::Transport,
        Some("ssh"),
        &[
            "known_hosts",
            "max_wait_until_authenticated",
            "max_wait_until_booted",
            "proxy_jump",
            "ssh_config_file",
            "ssh_key_passphrase",
        ],
    ),
    (Kind::Provisioner, None, &["reads"]),
    (Kind::Provisioner, Some("shell"), &["environment"]),
    (Kind::Provisioner, Some("ansible_playbook"), ANSIBLE),
    (Kind::Provisioner, Some("ansible_push"), ANSIBLE),
    (Kind::Verifier, None, &["reads", "require_tests", "timeout"]),
    (
        Kind::Verifier,
        Some("shell"),
        &["environment", "junit", "tap"],
    ),
];

const ANSIBLE: &[&str] = &["require_plays", "run_from"];
const DOCKER: &[&str] = &[
    "answer_timeout",
    "boot_timeout",
    "build_args",
    "build_network",
    "build_target",
    "cgroupns",
    "cpus",
    "extra_hosts",
    "init",
    "ip",
    "ip6",
    "labels",
    "networks",
    "pull",
    "shm_size",
    "stop_signal",
    "systemd",
    "ulimits",
    "userns_mode",
];

/// Whether the project has no cluster, and its own file has no key that only Banquet knows. Keys
/// of the local and the global file do not count: they adapt a project to one workstation.
pub(in crate::matrix) fn is_test_kitchen_project(config: &Config) -> bool {
    let tree = &config.tree;
    if has_multisuites(tree) {
        return false;
    }
    let file = ProjectFile(config);
    let mut suites = config::items(tree, "suites")
        .iter()
        .filter_map(Node::as_map);
    !(file.has_any(tree, &TOP_LEVEL)
        || section(tree, "kitchen").is_some_and(|it| file.has_any(it, &KITCHEN))
        || suites.any(|suite| file.has_any(suite, &SUITE))
        || levels(tree).any(|level| file.extends(level)))
}

fn section<'a>(level: &'a Map, key: &str) -> Option<&'a Map> {
    level.get(key)?.node.as_map()
}

/// The name that `level` gives to the plugin of `kind`.
pub(in crate::matrix) fn plugin_name(level: &Map, kind: Kind) -> Option<&str> {
    let node = &level.get(kind.key())?.node;
    node.get("name").unwrap_or(node).as_str()
}

struct ProjectFile<'a>(&'a Config);

impl ProjectFile<'_> {
    fn contains(&self, entry: &Entry) -> bool {
        let origin = self.0.sources.origin(entry.key);
        origin.is_some_and(|origin| *origin.file == self.0.files.project)
    }

    fn has_any(&self, map: &Map, keys: &[&str]) -> bool {
        let mut entries = keys.iter().filter_map(|key| map.get(*key));
        entries.any(|entry| self.contains(entry))
    }

    /// Whether the hooks or plugins of the top level, a platform or a suite use an extension.
    fn extends(&self, level: &Map) -> bool {
        let mut hooks = section(level, "lifecycle").into_iter().flatten();
        let is_new_hook = |(hook, entry): (&String, &Entry)| {
            let action = hook.split_once('_').map_or("", |(_, action)| action);
            !TEST_KITCHEN_ACTIONS.contains(&action)
                && Form::named(action).is_some()
                && self.contains(entry)
        };
        hooks.any(is_new_hook)
            || Kind::ALL
                .into_iter()
                .any(|kind| self.extends_plugin(level, kind))
    }

    fn extends_plugin(&self, level: &Map, kind: Kind) -> bool {
        let Some(entry) = level.get(kind.key()) else {
            return false;
        };
        let tree = &self.0.tree;
        let named = plugin_name(level, kind).or_else(|| plugin_name(tree, kind));
        let name = named.unwrap_or(match (kind, plugin_name(tree, Kind::Driver)) {
            (Kind::Transport, Some("docker")) => "docker",
            _ => default_plugin(kind, ""),
        });
        let name_entry = entry.node.as_map().and_then(|it| it.get("name"));
        if PLUGINS.contains(&(kind, name)) && self.contains(name_entry.unwrap_or(entry)) {
            return true;
        }
        entry.node.as_map().is_some_and(|settings| {
            PLUGIN_KEYS.iter().any(|(of, plugin, keys)| {
                *of == kind && plugin.is_none_or(|it| it == name) && self.has_any(settings, keys)
            })
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::matrix::tests::{load, load_with_local};

    #[test]
    fn any_extension_makes_a_banquet_project() {
        for text in [
            "multisuites: []",
            "secrets: [TOKEN]",
            "kitchen: {gate: true}",
            "suites: [{name: a, roles: [db]}]",
            "lifecycle: {post_reboot: [id]}",
            "driver: {name: docker, pull: never}",
            "driver: docker\nplatforms: [{name: a, driver_config: {cpus: 1}}]",
            "provisioner: {environment: {A: b}}",
            "verifier: {name: inspec, require_tests: true}",
            "verifier: testinfra",
        ] {
            assert!(!is_test_kitchen_project(&load(text).unwrap()), "{text}");
        }
    }

    #[test]
    fn keys_of_test_kitchen_and_unknown_keys_do_not_count() {
        for text in [
            "driver: {name: docker, privileged: true, prepare: false, misspelt: 1}",
            "driver: {name: vagrant, cpus: 2}",
            "kitchen: {log_level: debug}\nlifecycle: {post_create: [id]}",
            "provisioner: {name: chef_zero, environment: test}",
        ] {
            assert!(is_test_kitchen_project(&load(text).unwrap()), "{text}");
        }
    }

    #[test]
    fn the_local_file_counts_only_with_a_cluster() {
        let is_pure =
            |local| is_test_kitchen_project(&load_with_local("driver: {name: docker}", local));
        assert!(is_pure("driver: {pull: never}"));
        assert!(!is_pure("multisuites: []"));
    }
}
