//! `kitchen diagnose`: the configuration as it was understood, in the tree of Test Kitchen
//! (lib/kitchen/diagnostic.rb).

use std::io::Write;
use std::path::Path;
use std::sync::Arc;

use banquet_core::inspect::{KINDS_BY_NAME, class_name};
use banquet_core::matrix::Instance;
use banquet_system::{Gather, Secrets};
use clap::Args;
use serde_json::{Map, Value, json};

use crate::TEST_KITCHEN;
use crate::cli::args::{Common, Names};
use crate::cli::error::CliError;
use crate::cli::exit::Exit;
use crate::cli::loaded::Loaded;
use crate::cli::terminal::{mask, streams};

#[derive(Args, Clone, Debug)]
pub struct Diagnose {
    #[command(flatten)]
    pub names: Names,
    /// Also the configuration files
    #[arg(long)]
    pub loader: bool,
    /// Also the plugins
    #[arg(long)]
    pub plugins: bool,
    /// The instances [default: true]
    #[arg(long, value_name = "BOOL", num_args = 0..=1, require_equals = true, default_missing_value = "true", hide_possible_values = true)]
    pub instances: Option<bool>,
    /// The instances, the files and the plugins
    #[arg(short, long)]
    pub all: bool,
    /// Print passwords and other secrets instead of ******
    #[arg(long)]
    pub show_secrets: bool,
    #[command(flatten)]
    pub common: Common,
}

/// Prints the tree as YAML.
pub fn diagnose(diagnose: &Diagnose) -> Result<Exit, CliError> {
    let loaded = Loaded::read(&diagnose.common)?;
    let instances = if diagnose.all || diagnose.instances.unwrap_or(true) {
        loaded.look(&diagnose.names)?.members()
    } else {
        Vec::new()
    };
    let mut tree = Map::new();
    let now = jiff::Timestamp::now().strftime("%Y-%m-%d %H:%M:%S UTC");
    tree.insert("timestamp".into(), now.to_string().into());
    tree.insert("kitchen_version".into(), TEST_KITCHEN.into());
    tree.insert("banquet_version".into(), env!("CARGO_PKG_VERSION").into());
    if diagnose.all || diagnose.plugins {
        tree.insert("plugins".into(), plugins(&instances));
    }
    if diagnose.all || diagnose.loader {
        tree.insert("loader".into(), loader(&loaded));
    }
    let described = |it: &Arc<Instance>| (it.name.clone(), one(it, &loaded));
    tree.insert(
        "instances".into(),
        instances.iter().map(described).collect(),
    );
    let mut tree = Value::Object(tree);
    if !diagnose.show_secrets {
        // The files of `--loader` also have the settings of instances that were not named.
        for instance in &loaded.session.matrix().instances {
            loaded.session.learn_module_secrets(instance);
        }
        hide_secrets(
            &mut tree,
            loaded.session.configuration().secrets(),
            mask::secrets(),
        );
    }
    let yaml = yaml(&tree)?;
    streams::stdout().write_all(yaml.as_bytes())?;
    Ok(Exit::Success)
}

/// A document that a reader of YAML 1.1 reads as it was meant.
fn yaml(tree: &Value) -> Result<String, CliError> {
    let text = banquet_yaml::generated::to_string(tree)
        .map_err(|error| CliError::failed(Exit::Internal, "write YAML", error))?;
    Ok(format!("---\n{text}"))
}

fn one(instance: &Instance, loaded: &Loaded) -> Value {
    let session = &loaded.session;
    let state = match session.project().state_file(&instance.name).read() {
        Ok(mut state) => {
            state.sort_keys();
            state.into()
        }
        Err(error) => json!({"error": error.to_string()}),
    };
    let mut tree = json!({
        "platform": {
            "os_type": instance.platform_type.os,
            "shell_type": instance.platform_type.shell,
        },
        "state_file": state,
    });
    let mut effective = json!({});
    for kind in KINDS_BY_NAME {
        tree[kind.key()] = instance.diagnosed(kind, session.configuration()).into();
        effective[kind.key()] = session.effective_settings(instance, kind).into();
    }
    tree["transport_used"] = instance.transport.name.clone().into();
    tree["effective"] = effective;
    tree["lifecycle_hooks"] = instance.diagnosed_hooks(session.configuration()).into();
    tree
}

fn plugins(instances: &[Arc<Instance>]) -> Value {
    let mut tree = json!({});
    for kind in KINDS_BY_NAME {
        for instance in instances {
            let class = class_name(&instance.plugin(kind).name);
            tree[kind.key()][&class] = json!({
                "class": format!("Kitchen::{}::{class}", class_name(kind.key())),
                "version": env!("CARGO_PKG_VERSION"),
                "api_version": null,
            });
        }
    }
    tree
}

fn loader(loaded: &Loaded) -> Value {
    let config = loaded.session.configuration();
    let file = |path: Option<&Path>| {
        let path = path?;
        let (_, node) = config
            .raw
            .iter()
            .find(|(source, _)| source.path.as_path() == path)?;
        Some(json!({"filename": path, "raw_data": node.to_json()}))
    };
    let files = &config.files;
    let combined = config.merged();
    let combined = combined
        .iter()
        .map(|(key, entry)| (key.clone(), entry.node.to_json()));
    json!({
        "process_erb": true,
        "process_local": true,
        "process_global": true,
        "global_config": file(files.global.as_deref()),
        "project_config": file(Some(&files.project)),
        "local_config": file(files.local.as_deref()),
        "combined_config": {"filename": null, "raw_data": Value::Object(combined.collect())},
    })
}

/// Masks the `secrets`, what is in `found`, and the secrets that only `tree` has, such as those of states.
fn hide_secrets(tree: &mut Value, mut found: Gather, secrets: &Secrets) {
    // Names of instances are no names of keys.
    let instances = tree["instances"]
        .as_object()
        .into_iter()
        .flat_map(Map::values);
    for part in instances.chain(tree.get("loader")) {
        found.tree(part);
    }
    secrets.learn(found);
    secrets.mask_value(tree);
    hide_by_name(tree);
}

/// Masks the text below keys that are named like secrets, however short it is.
fn hide_by_name(tree: &mut Value) {
    match tree {
        Value::Object(map) => {
            for (key, value) in map {
                if value
                    .as_str()
                    .is_some_and(|text| !text.is_empty() && Secrets::is_secret(key, text))
                {
                    *value = "******".into();
                } else {
                    hide_by_name(value);
                }
            }
        }
        Value::Array(list) => list.iter_mut().for_each(hide_by_name),
        _ => {}
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_reads_as_another_type_is_quoted() {
        let tree = json!({"a": "yes", "b": "1_000", "c": "0755", "d": "~", "e": "1:30", "f": true,
            "g": "null", "h": "", "i": "12e3", "j": "2024-01-01", "on": 1});
        let text = yaml(&tree).expect("YAML");
        insta::assert_snapshot!(text);
    }

    #[test]
    fn secrets_are_masked_at_any_depth() {
        let tree = json!({"driver": {"password": "x1", "list": [{"api_token": "y1"}], "user": "z"},
            "transport": {"password": "plain1", "ssh_key": "~/.ssh/id", "token": ""},
            "url": "redis://u:pw12@h", "pin_token": 4711});
        let mut tree = json!({"instances": {"web": tree}});
        hide_secrets(&mut tree, Gather::default(), &Secrets::default());
        assert_eq!(
            tree["instances"]["web"],
            json!({"driver": {"password": "******", "list": [{"api_token": "******"}], "user": "z"},
                "transport": {"password": "******", "ssh_key": "~/.ssh/id", "token": ""},
                "url": "redis://u:******@h", "pin_token": "******"})
        );
    }
}
