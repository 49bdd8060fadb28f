//! Keeps the outline of a project in `.kitchen/compose`, so that commands such as `list` start no
//! process while its files and variables stay the same.

use std::path::Path;

use banquet_sdk::{Error, ErrorKind, Result};
use banquet_system::files::locate;
use banquet_system::private;
use banquet_system::tasks::block_on_own_thread;
use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};

use super::inputs::{Inputs, find_inputs};
use super::model::Model;
use super::outline::Outline;
use super::program::Program;
use super::project::Project;

/// An entry of another format is computed again.
const FORMAT: u32 = 11;

#[derive(Serialize, Deserialize)]
struct Entry {
    format: u32,
    inputs: String,
    outline: Outline,
}

/// The outline of `project`, whose paths are relative to `root`. Blocks while Compose runs.
pub fn read_outline(project: &Project, root: &Path) -> Result<Outline> {
    read_outline_of_release(project, root, root)
}

/// Like [`read_outline`]. The cache is that of `working_tree`, so nothing is written to `root`.
pub(super) fn read_outline_of_release(
    project: &Project,
    root: &Path,
    working_tree: &Path,
) -> Result<Outline> {
    for file in project.files.iter().chain(&project.env_file) {
        if !locate(file, root).exists() {
            let message = format!("the file {file} does not exist");
            let mut error = Error::new(ErrorKind::Config, message);
            if project.find_files(root).contains(file) {
                error = error.hint("COMPOSE_FILE names it, in your environment or in `.env`.");
            }
            return Err(error);
        }
    }
    let mut name = hash(&(&project.files, &project.profiles, &project.environment));
    if root != working_tree {
        name = hash(&(name, root.to_string_lossy()));
    }
    let path = working_tree.join(format!(".kitchen/compose/{}.json", &name[..16]));
    let inputs = hash_inputs(project, root, &|name| std::env::var(name).ok());
    let entry = std::fs::read(&path).ok();
    let entry = entry.and_then(|bytes| serde_json::from_slice::<Entry>(&bytes).ok());
    if let Some(entry) =
        entry.filter(|it| it.format == FORMAT && Some(&it.inputs) == inputs.as_ref())
    {
        return Ok(entry.outline);
    }
    let outline = ask_compose(project, root)?;
    if let Some(inputs) = inputs {
        let (format, outline) = (FORMAT, outline.clone());
        let entry = serde_json::json!(Entry {
            format,
            inputs,
            outline
        });
        // In a read-only project, Compose is asked each time.
        let _ = private::replace(&path, entry.to_string().as_bytes());
    }
    Ok(outline)
}

fn ask_compose(project: &Project, root: &Path) -> Result<Outline> {
    block_on_own_thread(async || {
        let (model, _) = Program::find().await?.resolve(project, root).await?;
        Outline::from_model(&Model::from_json(model)?)
    })?
}

/// The names in the `environment` of `project` that occur in none of its files.
pub fn unused_variables<'a>(project: &'a Project, root: &Path) -> Vec<&'a str> {
    let inputs = find_inputs(project, root, &|name| std::env::var(name).ok());
    if !inputs.is_complete {
        return Vec::new();
    }
    let is_used = |name: &str| {
        let mut words = inputs
            .contents
            .values()
            .flat_map(|it| it.split(|it: char| !it.is_alphanumeric() && it != '_'));
        ["COMPOSE_", "DOCKER_", "BUILDKIT_"]
            .iter()
            .any(|it| name.starts_with(it))
            || words.any(|it| it == name)
    };
    project
        .environment
        .keys()
        .map(String::as_str)
        .filter(|name| !is_used(name))
        .collect()
}

fn hash_inputs(
    project: &Project,
    root: &Path,
    variable: &dyn Fn(&str) -> Option<String>,
) -> Option<String> {
    let inputs = find_inputs(project, root, variable);
    inputs
        .is_complete
        .then(|| hash_found(project, root, &inputs, variable))
}

/// A digest of the files and variables that Compose is known to read for `project`.
pub fn hash_known_inputs(project: &Project, root: &Path) -> String {
    let variable = |name: &str| std::env::var(name).ok();
    let inputs = find_inputs(project, root, &variable);
    hash_found(project, root, &inputs, &variable)
}

fn hash_found(
    project: &Project,
    root: &Path,
    inputs: &Inputs,
    variable: &dyn Fn(&str) -> Option<String>,
) -> String {
    let names = &inputs.variable_names;
    let variables: Vec<_> = names.iter().map(|name| (name, variable(name))).collect();
    let contents: Vec<_> = inputs
        .contents
        .iter()
        .map(|(file, text)| (file.to_string_lossy(), text))
        .collect();
    hash(&(
        env!("CARGO_PKG_VERSION"),
        project,
        root.to_string_lossy(),
        contents,
        variables,
    ))
}

fn hash(value: &impl Serialize) -> String {
    hex::encode(Sha256::digest(
        serde_json::to_vec(value).unwrap_or_default(),
    ))
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    fn project() -> Project {
        Project {
            files: vec!["compose.yaml".into()],
            ..Project::default()
        }
    }

    #[test]
    fn every_file_that_compose_may_read_changes_the_hash() {
        let root = tempfile::tempdir().unwrap();
        let write = |name: &str, text: &str| {
            private::replace(&root.path().join(name), text.as_bytes()).unwrap();
            hash_inputs(&project(), root.path(), &|_| None).unwrap()
        };
        let mut hashes = BTreeSet::new();
        for (name, text) in [
            (
                "compose.yaml",
                "include:\n- my parts/db.yml\nenv_file: [web.env]",
            ),
            (".env", "A=1"),
            ("web.env", "B=1"),
            ("my parts/db.yml", "extends: {file: ../base.yaml}"),
            ("my parts/.env", "C=1"),
            ("base.yaml", "services: {}"),
        ] {
            assert!(hashes.insert(write(name, text)), "{name}");
        }
        assert!(hashes.contains(&write("unrelated.yml", "a: 1")));
    }

    #[test]
    fn only_variables_that_the_files_use_change_the_hash() {
        let root = tempfile::tempdir().unwrap();
        std::fs::write(root.path().join("compose.yaml"), "a: ${COUNT:-2} $TAG").unwrap();
        let with = |set: &str| {
            hash_inputs(&project(), root.path(), &|name| {
                (name == set).then(|| "3".into())
            })
        };
        assert_eq!(with("OTHER"), with(""));
        for name in ["COUNT", "TAG", "COMPOSE_PROFILES"] {
            assert_ne!(with(name), with(""), "{name}");
        }
    }
}
