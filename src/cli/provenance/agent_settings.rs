//! The settings of `kitchen.local.yml` that adapt a project to one agent, and do not change what is tested.

use serde_json::{Map, Value, json};

/// They say where machines are made, with whose rights, and how large. Any other key may change the result.
const DRIVER_KEYS: &[&str] = &[
    "accelerator",
    "availability_zone",
    "aws_ssh_key_id",
    "binary",
    "cache_directory",
    "cloud",
    "context",
    "cpu",
    "cpus",
    "customize",
    "docker_host_url",
    "flavor_ref",
    "gui",
    "instance_type",
    "key_name",
    "kubeconfig",
    "lease_directory",
    "linked_clone",
    "memory",
    "memory_limit",
    "namespace",
    "openstack_api_key",
    "openstack_auth_url",
    "openstack_cloud",
    "openstack_region",
    "openstack_username",
    "provider",
    "region",
    "remove_images",
    "security_group_ids",
    "shared_credentials_profile",
    "socket",
    "subnet_id",
    "tags",
    "tls",
    "tls_cacert",
    "tls_cert",
    "tls_key",
    "tls_verify",
    "use_cache",
    "use_sudo",
    "vagrant_binary",
];

/// Keys that may differ for any plugin, and for the kitchen itself.
const COMMON_KEYS: &[&str] = &[
    "color",
    "concurrency",
    "ftp_proxy",
    "http_proxy",
    "https_proxy",
    "log_level",
    "log_overwrite",
    "no_proxy",
];

/// The other settings that the file `local` changes in the file `project`, in a fixed order.
pub(super) fn find_other_changes(mut local: Value, mut project: Value) -> Map<String, Value> {
    remove_agent_settings(&mut project);
    remove_agent_settings(&mut local);
    local.sort_all_objects();
    let Value::Object(mut sections) = local else {
        return Map::new();
    };
    sections.retain(|section, settings| {
        let before = &project[section];
        let Value::Object(settings) = settings else {
            return settings != before;
        };
        settings.retain(|key, value| before.get(key) != Some(value));
        !settings.is_empty()
    });
    sections
}

/// `level` is a file, a platform or a suite.
fn remove_agent_settings(level: &mut Value) {
    let Value::Object(sections) = level else {
        return;
    };
    sections.retain(|section, settings| match settings {
        Value::String(name) if section == "driver" || section == "transport" => {
            *settings = json!({"name": name});
            true
        }
        Value::Array(entries) if section == "platforms" || section == "suites" => {
            entries.iter_mut().for_each(remove_agent_settings);
            true
        }
        Value::Object(settings) => {
            settings.retain(|key, _| !is_agent_setting(section, key));
            !settings.is_empty()
        }
        _ => !COMMON_KEYS.contains(&section.as_str()),
    });
}

fn is_agent_setting(section: &str, key: &str) -> bool {
    match section {
        "report" => true,
        "transport" => key != "name",
        "driver" | "driver_config" if DRIVER_KEYS.contains(&key) => true,
        "driver" | "driver_config" | "provisioner" | "verifier" | "kitchen" => {
            COMMON_KEYS.contains(&key)
        }
        _ => false,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn repeated_values_and_agent_settings_of_a_platform_change_nothing() {
        let project = json!({"driver": "docker", "platforms": [{"name": "a"}, {"name": "b"}]});
        let larger = json!({"name": "a", "driver": {"memory": 2}});
        for (local, is_change) in [
            (json!({"driver": {"name": "docker", "memory": 2}}), false),
            (json!({"platforms": [larger, {"name": "b"}]}), false),
            (json!({"platforms": [larger]}), true),
            (json!({"driver": "dummy"}), true),
            (json!({"driver": null}), true),
        ] {
            let changes = find_other_changes(local.clone(), project.clone());
            assert_eq!(!changes.is_empty(), is_change, "{local}");
        }
    }
}
