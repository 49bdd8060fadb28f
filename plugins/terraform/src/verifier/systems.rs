//! An entry of `systems`, and the settings of the InSpec runs that it stands for.

use std::collections::BTreeMap;
use std::path::Path;

use banquet_sdk::lenient::{List, Text};
use banquet_sdk::{Error, Result};
use banquet_system::files;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value, json};

/// A target of InSpec, and the tests for it.
#[derive(Debug, Deserialize, JsonSchema)]
pub(super) struct System {
    /// Name of the system, for the names of its tests.
    pub name: Text,
    /// Profiles, as paths or addresses; default: the directory with the suite's tests.
    #[serde(default)]
    pub profile_locations: List<String>,
    /// Controls that are run; default: all.
    #[serde(default)]
    controls: List<String>,
    /// Files with inputs. Outputs win over them.
    #[serde(default)]
    attrs: List<String>,
    /// More inputs, each with the name of the output that is its value.
    #[serde(default)]
    attrs_outputs: BTreeMap<String, String>,
    /// Hosts on which the profiles run, one after another.
    #[serde(default)]
    hosts: List<String>,
    /// Name of an output with more hosts.
    hosts_output: Option<String>,
    /// Name of an output with the `bastion_host`.
    bastion_host_output: Option<String>,
    /// Reporters of InSpec, such as `junit2:out.xml`.
    #[serde(default)]
    reporter: List<String>,
    /// Whether results of commands and files are kept during a run; default: yes.
    backend_cache: Option<bool>,
    /// Files with private keys, for ssh.
    #[serde(default)]
    key_files: List<String>,
    #[serde(flatten)]
    options: BackendOptions,
}

/// The keys that InSpec gets unchanged.
#[derive(Debug, Deserialize, Serialize, JsonSchema)]
struct BackendOptions {
    /// InSpec's backend, such as `local`, `ssh`, `winrm`, `aws`, `azure` or `gcp`.
    backend: String,
    /// Host through which ssh connects.
    bastion_host: Option<String>,
    /// Its port.
    bastion_port: Option<u16>,
    /// The user on it.
    bastion_user: Option<String>,
    /// Password for the enable mode of Cisco IOS.
    enable_password: Option<Text>,
    /// Password of the user.
    password: Option<Text>,
    /// Path of the WinRM service.
    path: Option<String>,
    /// Port of the hosts.
    port: Option<u16>,
    /// Command whose input and output are the connection.
    proxy_command: Option<String>,
    /// Whether a self-signed certificate is accepted.
    self_signed: Option<bool>,
    /// Whether commands run in a subshell.
    shell: Option<bool>,
    /// That shell.
    shell_command: Option<String>,
    /// Its options.
    shell_options: Option<String>,
    /// Whether InSpec shows its progress.
    show_progress: Option<bool>,
    /// Whether WinRM uses TLS.
    ssl: Option<bool>,
    /// Whether commands run with sudo.
    sudo: Option<bool>,
    /// Another command for sudo.
    sudo_command: Option<String>,
    /// Arguments of sudo.
    sudo_options: Option<String>,
    /// Password for sudo.
    sudo_password: Option<Text>,
    /// The user who logs in.
    user: Option<String>,
    /// Directory in which InSpec keeps the profiles that it downloads.
    vendor_cache: Option<String>,
}

/// The results of the last apply.
#[derive(Debug, Default)]
pub(super) struct Applied {
    pub outputs: Map<String, Value>,
    pub variables: Map<String, Value>,
}

impl Applied {
    /// The output that the system's `key` names.
    fn output(&self, key: &str, name: &str) -> Result<&Value> {
        self.outputs.get(name).ok_or_else(|| {
            let names = Vec::from_iter(self.outputs.keys().map(String::as_str)).join(", ");
            let known = if names.is_empty() {
                "It has none.".into()
            } else {
                format!("It has {names}.")
            };
            Error::config(
                format!("/{key}"),
                format!("the module has no output `{name}`"),
            )
            .hint(format!("{known} A new output needs `kitchen converge`."))
        })
    }

    /// The texts of an output that has one text or a list of them.
    fn hosts(&self, key: &str, name: &str) -> Result<Vec<String>> {
        let hosts = serde_json::from_value::<List<String>>(self.output(key, name)?.clone());
        let hosts = hosts
            .ok()
            .map(|it| it.0)
            .filter(|it| !it.iter().any(String::is_empty));
        hosts.ok_or_else(|| {
            Error::config(
                format!("/{key}"),
                format!("the output `{name}` is not a host or a list of hosts"),
            )
        })
    }
}

impl System {
    /// The hosts to test. A system that names none has one run without a host.
    pub fn list_hosts(&self, applied: &Applied) -> Result<Vec<Option<String>>> {
        let mut hosts = self.hosts.0.clone();
        if let Some(name) = &self.hosts_output {
            hosts.extend(applied.hosts("hosts_output", name)?);
        }
        match &self.hosts_output {
            _ if !hosts.is_empty() => Ok(hosts.into_iter().map(Some).collect()),
            Some(name) => Err(Error::action(format!(
                "the output `{name}` has no host to test"
            ))),
            None => Ok(vec![None]),
        }
    }

    /// The settings of the verifier `inspec` that are the same for all hosts.
    pub fn inspec_settings(&self, applied: &Applied) -> Result<Value> {
        Ok(json!({
            "controls": self.controls,
            "input_files": self.attrs,
            "inputs": self.inputs(applied)?,
            "reporter": self.reporter,
            "backend_cache": self.backend_cache,
        }))
    }

    fn inputs(&self, applied: &Applied) -> Result<Map<String, Value>> {
        let mut inputs = Map::new();
        for (name, value) in &applied.variables {
            inputs.insert(format!("input_{name}"), value.clone());
        }
        for (name, value) in &applied.outputs {
            inputs.insert(format!("output_{name}"), value.clone());
            inputs.insert(name.clone(), value.clone());
        }
        for (input, name) in &self.attrs_outputs {
            inputs.insert(
                input.clone(),
                applied.output("attrs_outputs", name)?.clone(),
            );
        }
        Ok(inputs)
    }

    /// The entries of `key_files` that do not exist. InSpec does not name them.
    pub fn missing_key_files(&self, root: &Path) -> impl Iterator<Item = &String> {
        self.key_files
            .0
            .iter()
            .filter(move |it| !files::locate(it, root).exists())
    }

    /// InSpec's options that reach `host`.
    pub fn target_options(
        &self,
        host: Option<&str>,
        applied: &Applied,
        root: &Path,
    ) -> Result<Value> {
        let mut options = json!(self.options);
        options["host"] = json!(host);
        if let (None, Some(name)) = (&self.options.bastion_host, &self.bastion_host_output) {
            options["bastion_host"] = json!(applied.hosts("bastion_host_output", name)?.first());
        }
        if !self.key_files.0.is_empty() {
            let files = self
                .key_files
                .0
                .iter()
                .map(|it| files::locate(it, root).display().to_string());
            options["key_files"] = files.collect();
        }
        if let Value::Object(options) = &mut options {
            options.retain(|_, value| !value.is_null());
        }
        Ok(options)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn system(mut keys: Value) -> System {
        (keys["name"], keys["backend"]) = (json!("s"), json!("ssh"));
        serde_json::from_value(keys).unwrap()
    }

    fn applied() -> Applied {
        let outputs = json!({"first": "a", "second": ["b", "c"], "none": [], "map": {"k": 1}});
        Applied {
            outputs: outputs.as_object().unwrap().clone(),
            variables: Map::from_iter([("size".into(), json!("2"))]),
        }
    }

    #[test]
    fn renamed_outputs_win_over_those_with_the_same_name() {
        let system = system(json!({"attrs_outputs": {"first": "second", "second": "first"}}));
        let inputs = system.inputs(&applied()).unwrap();
        let values = ["first", "second", "output_first", "input_size"].map(|it| &inputs[it]);
        assert_eq!(json!(values), json!([["b", "c"], "a", "a", "2"]));
    }

    #[test]
    fn hosts_come_from_the_list_and_then_from_the_output() {
        let hosts = |keys| system(keys).list_hosts(&applied()).map_err(|it| it.message);
        assert_eq!(hosts(json!({})), Ok(vec![None]));
        assert_eq!(
            json!(hosts(json!({"hosts": ["z"], "hosts_output": "second"})).unwrap()),
            json!(["z", "b", "c"])
        );
        assert_eq!(
            hosts(json!({"hosts_output": "first"})),
            Ok(vec![Some("a".into())])
        );
        for (name, problem) in [
            ("none", "has no host"),
            ("map", "is not a host"),
            ("other", "no output `other`"),
        ] {
            assert!(
                hosts(json!({"hosts_output": name}))
                    .unwrap_err()
                    .contains(problem)
            );
        }
    }

    #[test]
    fn inspec_gets_only_the_options_that_are_set() {
        let system = system(json!({"bastion_host_output": "first", "port": 2222, "sudo": false}));
        let options = system
            .target_options(Some("h"), &applied(), Path::new("/"))
            .unwrap();
        let expected = json!({"backend": "ssh", "bastion_host": "a", "port": 2222, "sudo": false, "host": "h"});
        assert_eq!(options, expected);
    }
}
