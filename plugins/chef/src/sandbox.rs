//! What is put together on the workstation before it goes to the instance
//! (provisioner/chef/common_sandbox.rb).

use std::path::{Path, PathBuf};

use banquet_sdk::{Context, Result};
use banquet_sdk_tools::tool::Stage;
use banquet_sdk_tools::tool::lookup::{is_visible, shown};
use banquet_system::scratch::Scratch;
use serde_json::{Map, Value, json};
use walkdir::WalkDir;

use crate::cookbooks::{self, Resolver, Source};
use crate::data_paths::data_paths;
use crate::flavour::{Flavour, Kind};
use crate::nodes::{Node, policy, policy_name};
use crate::settings::Settings;
use crate::{config_rb, install, licence};

/// A key that is valid and opens nothing: the client wants one to register with itself.
const VALIDATION_KEY: &str = include_str!("validation.pem");

/// The secret of encrypted data bags.
const SECRET: &str = "encrypted_data_bag_secret";

/// What of the sandbox is gone from the instance's directory once it is gone here.
pub const MANAGED: [&str; 12] = [
    "apply",
    "clients",
    "cookbook_artifacts",
    "cookbooks",
    "data",
    "data_bags",
    "encrypted_data_bag_secret",
    "environments",
    "policies",
    "policy_groups",
    "roles",
    "Policyfile.lock.json",
];

/// Names of files in the sandbox that are for the kitchen's own code.
pub const INSTALL: &str = "kitchen-install.sh";
pub const LIST: &str = "kitchen-files";

/// One converge's sandbox to be.
pub struct Plan<'a> {
    pub cx: &'a Context,
    pub settings: Settings,
    pub flavour: Flavour,
    /// `root_path` of the instance.
    pub root: &'a str,
    /// The other members.
    pub nodes: &'a [Node],
}

impl Plan<'_> {
    /// Puts everything together that goes to the instance.
    pub async fn build(&self) -> Result<Stage> {
        let (cx, settings, flavour) = (self.cx, &self.settings, &self.flavour);
        let source = Source::of(cx, settings, flavour)?;
        if source == Source::Nothing && flavour.kind != Kind::Apply {
            cx.note("no Policyfile, Berksfile, cookbooks or metadata.rb: there are no recipes")
                .await;
        }
        // The tools copy cookbooks whole, and the project often is one.
        let stage = Stage::outside(&cx.kitchen_dir)?;
        let vendor = Scratch::outside(&cx.kitchen_dir)?;
        let vendored = vendor.path().join("cookbooks");
        let is_cinc = flavour.is_cinc(settings);
        let resolver = Resolver {
            cx,
            settings,
            is_cinc,
        };
        resolver.run(&source, stage.path(), &vendored).await?;
        if flavour.kind != Kind::Apply {
            // Made by the connection's user, who could not write into them if the client made them.
            for name in ["cache", "cookbooks", "nodes"] {
                stage.directory(name)?;
            }
            cookbooks::collect(&cx.root, settings, &source, &vendored, &stage)?;
        }
        self.copy(&stage).await?;
        self.write(&stage, &source)?;
        if let Some(script) = install::script(settings, flavour, self.root) {
            // It may contain a licence key.
            stage.write_secret(INSTALL, script)?;
        }
        stage.write(LIST, managed(stage.path())?.join("\n") + "\n")?;
        Ok(stage)
    }

    /// Copies directories and files of data; one that is configured and not there is reported.
    async fn copy(&self, stage: &Stage) -> Result<()> {
        let (cx, settings) = (self.cx, &self.settings);
        let is_apply = self.flavour.kind == Kind::Apply;
        let all = [
            ("apply", &settings.apply_path),
            ("data", &settings.data_path),
            ("data_bags", &settings.data_bags_path),
            ("environments", &settings.environments_path),
            ("nodes", &settings.nodes_path),
            ("roles", &settings.roles_path),
            ("clients", &settings.clients_path),
            (SECRET, &settings.encrypted_data_bag_secret_key_path),
        ];
        for (to, configured) in all {
            if (to == "apply") != is_apply {
                continue;
            }
            let (name, is_there): (_, fn(&Path) -> bool) = match to {
                SECRET => ("encrypted_data_bag_secret_key", Path::is_file),
                _ => (to, Path::is_dir),
            };
            for from in data_paths(cx, &configured.0, name, is_there) {
                if !is_there(&from) {
                    cx.note(format!("{name}_path: there is no {}", from.display()))
                        .await;
                    continue;
                }
                // As Test Kitchen lists directories (util.rb).
                let keep = |path: &Path| !shown(path, &from).starts_with('.');
                stage.copy(&from, to, &keep)?;
            }
        }
        Ok(())
    }

    /// The files that are written rather than copied.
    fn write(&self, stage: &Stage, source: &Source) -> Result<()> {
        let Some((name, own)) = self.flavour.config_file(&self.settings) else {
            return Ok(());
        };
        let node = config_rb::node_name(own, &self.cx.identity.instance);
        let mut own = own.clone();
        // A `sudo_command` may drop the environment.
        if let Some(acceptance) = licence::acceptance(&self.settings, &self.flavour) {
            own.entry("chef_license").or_insert(acceptance.into());
        }
        stage.write(name, config_rb::text(&self.settings, &own, self.root, node))?;
        let dna = dna(&self.settings, source)?;
        stage.write("dna.json", Value::Object(dna).to_string())?;
        stage.write("validation.pem", VALIDATION_KEY)?;
        for other in self.nodes.iter().filter(|other| other.name != node) {
            let json = other.json.to_string();
            stage.write(format!("nodes/{}.json", other.name), json)?;
        }
        Ok(())
    }
}

/// What of the stage is sent: `chef-cli export` leaves a `.chef` that is of no use there.
pub fn entries(stage: &Stage) -> Result<Vec<PathBuf>> {
    let mut entries = stage.entries()?;
    entries.retain(|path| path.file_name().is_none_or(is_visible));
    Ok(entries)
}

/// Every file and directory below what is managed, by its path.
fn managed(stage: &Path) -> Result<Vec<String>> {
    let mut found: Vec<String> = Vec::new();
    let walk = |top| {
        WalkDir::new(stage.join(top))
            .follow_links(true)
            .contents_first(true)
    };
    for entry in MANAGED.into_iter().flat_map(walk) {
        let entry = match entry.map_err(std::io::Error::from) {
            Err(error) if error.kind() == std::io::ErrorKind::NotFound => continue,
            entry => entry?,
        };
        let name = shown(entry.path(), stage).replace(std::path::MAIN_SEPARATOR, "/");
        let has_content = found
            .last()
            .is_some_and(|it| Path::new(it).starts_with(&name));
        // An empty data bag is a data bag, but an empty directory is not a cookbook.
        if has_content || !entry.file_type().is_dir() || !name.starts_with("cookbooks/") {
            found.push(name);
        }
    }
    Ok(found)
}

/// What the client reads as the node's attributes and run list.
fn dna(settings: &Settings, source: &Source) -> Result<Map<String, Value>> {
    let mut dna = settings.attributes.clone();
    match policy_name(source)? {
        Some(name) => dna.extend(policy(settings, &name)),
        None => drop(dna.insert("run_list".into(), json!(settings.run_list()))),
    }
    Ok(dna)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn managed_paths_include_empty_data_bags_but_not_empty_cookbooks() {
        let root = tempfile::tempdir().unwrap();
        let stage = Stage::new(&root.path().join(".kitchen")).unwrap();
        for file in ["cookbooks/web2/metadata.rb", SECRET, "client.rb"] {
            stage.write(file, "").unwrap();
        }
        for directory in ["cookbooks/web/files", "data_bags/users"] {
            stage.directory(directory).unwrap();
        }
        let expected = [
            "cookbooks/web2/metadata.rb",
            "cookbooks/web2",
            "cookbooks",
            "data_bags/users",
            "data_bags",
            SECRET,
        ];
        assert_eq!(managed(stage.path()).unwrap(), expected);
    }
}
