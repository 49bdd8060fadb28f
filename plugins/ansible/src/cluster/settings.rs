//! The keys of the provisioner and the verifier `ansible`.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use banquet_sdk::lenient::{List, Text};
use banquet_sdk::{Context, Error, Result};
use banquet_sdk_tools::{tool, with_defaults};
use schemars::JsonSchema;
use serde::Deserialize;
use serde_json::{Map, Value};

pub const INSTALL_HINT: &str = "Install Ansible on the workstation (Debian: ansible-core; or \
    `pipx install ansible-core`), or set `ansible_playbook_bin`.";

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Purpose {
    Converge,
    Verify,
}

/// How Ansible reaches the members.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
pub enum ConnectionKind {
    #[default]
    Kitchen,
    Native,
}

#[derive(Debug, Default, Deserialize, JsonSchema)]
#[serde(default)]
pub struct Settings {
    /// The playbook; default: `converge.yml` or `verify.yml`, beside the tests or beside the configuration.
    pub playbook: Option<String>,
    /// Variables with the highest precedence. A variable that differs between the members of a
    /// step becomes a variable of each host instead.
    pub extra_vars: Map<String, Value>,
    /// Files with more such variables.
    pub extra_vars_file: List<String>,
    /// Variables of the inventory, by role; `all` is for every member.
    pub group_vars: BTreeMap<String, Map<String, Value>>,
    /// Variables of the inventory, by suite.
    pub host_vars: BTreeMap<String, Map<String, Value>>,
    /// More inventory files and directories, which Ansible reads after the generated one.
    pub inventory: List<String>,
    /// Directories with roles, before `roles` and those of the Ansible configuration.
    pub roles_path: List<String>,
    /// Tags to run.
    pub tags: List<Text>,
    /// Tags to leave out.
    pub skip_tags: List<Text>,
    /// Whether all tasks become root.
    #[serde(rename = "become")]
    pub becomes: bool,
    /// File with the password for Ansible Vault.
    pub vault_password_file: Option<String>,
    /// The Ansible configuration; default: the one that Ansible finds from the project's directory.
    pub ansible_config: Option<String>,
    /// Variables of the environment of `ansible-playbook`.
    pub env_vars: BTreeMap<String, Text>,
    /// More arguments for `ansible-playbook`, split as a shell does, such as `--diff -v`.
    pub raw_arguments: List<Text>,
    /// `kitchen` uses the transport of each member. `native` uses Ansible's own ssh or Docker
    /// connection, which `synchronize` and `remote_user` need; default: `kitchen`.
    pub connection: Option<ConnectionKind>,
    /// The program; default: `ansible-playbook`.
    pub ansible_playbook_bin: Option<String>,
}

with_defaults! {
    #[derive(Debug, Deserialize, JsonSchema)]
    #[serde(default)]
    pub struct ConvergeSettings {
        /// Whether the converge fails if no play is for any member of the step.
        pub require_plays: bool = true,
    }
}

impl Settings {
    pub fn program(&self, cx: &Context) -> String {
        match self.ansible_playbook_bin.as_deref() {
            Some(path) if path.contains('/') => cx.root.join(path).display().to_string(),
            name => name.unwrap_or("ansible-playbook").to_owned(),
        }
    }

    pub fn playbook(&self, cx: &Context, purpose: Purpose) -> Result<PathBuf> {
        if let Some(path) = &self.playbook {
            return tool::required(cx, "playbook", path);
        }
        let (name, beside_tests) = match purpose {
            Purpose::Converge => ("converge.yml", None),
            Purpose::Verify => {
                let mut paths = cx
                    .tests_names
                    .iter()
                    .map(|it| cx.test_dir.join(it).join("verify.yml"));
                ("verify.yml", paths.find(|path| path.is_file()))
            }
        };
        let found = beside_tests.or_else(|| tool::lookup(cx, None, name, Path::is_file));
        found.ok_or_else(|| {
            Error::missing("/playbook", format!("there is no playbook {name}")).hint(format!(
                "Set `playbook`, or put {name} beside the configuration."
            ))
        })
    }

    /// The arguments that the settings ask for, without inventories and variables.
    pub fn arguments(&self, cx: &Context) -> Result<Vec<String>> {
        let mut words = Vec::new();
        for (option, tags) in [("tags", &self.tags), ("skip-tags", &self.skip_tags)] {
            words.extend(tags.0.iter().map(|tag| format!("--{option}={}", tag.0)));
        }
        if self.becomes {
            words.push("--become".into());
        }
        if let Some(file) = &self.vault_password_file {
            let file = tool::required(cx, "vault_password_file", file)?;
            words.push(format!("--vault-password-file={}", file.display()));
        }
        if cx.debug {
            words.push("-vvv".into());
        }
        for text in &self.raw_arguments.0 {
            let split = shell_words::split(&text.0);
            words
                .extend(split.map_err(|error| Error::config("/raw_arguments", error.to_string()))?);
        }
        Ok(words)
    }
}
