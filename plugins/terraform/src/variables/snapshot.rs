//! A copy of all values that reach a module from outside of kitchen.yml. The record keeps that of the
//! last apply, because files and the environment may change before the `destroy`.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use banquet_sdk_tools::tool::lookup;
use banquet_system::{files, process};
use serde::{Deserialize, Serialize};

use super::declarations::Declarations;
use super::syntax::{self, Assignments};
use crate::sources;

pub(super) const VARIABLE_PREFIX: &str = "TF_VAR_";
/// The tool inserts the words of these before the arguments of an apply.
const ARGUMENT_VARIABLES: [&str; 2] = ["TF_CLI_ARGS", "TF_CLI_ARGS_apply"];
/// Providers read variables such as `AWS_REGION` and `OS_REGION_NAME` themselves.
const REGION_ENDINGS: [&str; 2] = ["_REGION", "_REGION_NAME"];

/// The fields are in the order of their precedence, the lowest first.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub(crate) struct Snapshot {
    pub declarations: Declarations,
    pub environment: BTreeMap<String, String>,
    /// `terraform.tfvars` and `*.auto.tfvars`.
    pub automatic_files: Vec<VariableFile>,
    /// The `-var` and `-var-file` of [`ARGUMENT_VARIABLES`].
    pub inserted_files: Vec<VariableFile>,
    /// The `variable_files` of the driver and the provisioner.
    pub named_files: Vec<VariableFile>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(crate) struct VariableFile {
    /// Relative to the project, which may move.
    pub name: String,
    /// None if it cannot be read. The tool reports that, unless its wrapper creates the file.
    pub content: Option<String>,
}

impl VariableFile {
    pub fn read(path: &Path, root: &Path) -> Self {
        // Reading a pipe would take its content from the tool.
        let bytes = if path.is_file() {
            std::fs::read(path).ok()
        } else {
            None
        };
        Self {
            name: lookup::shown(path, root),
            content: bytes.map(|bytes| String::from_utf8_lossy(&bytes).into()),
        }
    }

    pub fn path(&self, root: &Path) -> PathBuf {
        root.join(&self.name)
    }

    pub fn parse(&self) -> Option<Assignments> {
        syntax::parse_file(&self.name, self.content.as_ref()?)
    }
}

impl Snapshot {
    pub fn take<'a>(root: &Path, module: &Path, named: impl Iterator<Item = &'a String>) -> Self {
        let declarations = Declarations::read(module);
        let environment = process::variables()
            .filter(|(key, _)| match key.strip_prefix(VARIABLE_PREFIX) {
                Some(name) => {
                    !declarations.lacks(name) && !declarations.has_flag(name, "ephemeral")
                }
                None => REGION_ENDINGS.iter().any(|ending| key.ends_with(ending)),
            })
            .collect();
        let read = |path: PathBuf| VariableFile::read(&path, root);
        Self {
            environment,
            automatic_files: sources::variable_files(module)
                .into_iter()
                .map(read)
                .collect(),
            inserted_files: read_inserted_arguments(root, module, &declarations),
            named_files: named.map(|name| read(files::locate(name, root))).collect(),
            declarations,
        }
    }

    /// The values of `TF_VAR_NAME`.
    pub fn environment_values(&self) -> Assignments {
        self.environment
            .iter()
            .filter_map(|(key, text)| {
                let name = key.strip_prefix(VARIABLE_PREFIX)?;
                Some((
                    name.into(),
                    self.declarations.text_to_expression(name, text),
                ))
            })
            .collect()
    }

    /// The variables of the environment that choose the region of a provider.
    pub fn regions(&self) -> Assignments {
        self.environment
            .iter()
            .filter(|(key, _)| !key.starts_with(VARIABLE_PREFIX))
            .map(|(key, text)| (key.clone(), syntax::quote(text)))
            .collect()
    }

    /// The files that the tool reads without an argument of the kitchen.
    pub fn implicit_files(&self) -> impl Iterator<Item = &VariableFile> {
        self.automatic_files.iter().chain(&self.inserted_files)
    }

    /// The defaults and values of the environment that the tool would no longer use, because `today`
    /// has another default or a file that sets the variable. Others are not repeated in an argument,
    /// which would override the values that a wrapper supplies.
    pub fn find_displaced_values(&self, today: &Self) -> Assignments {
        let new_files: Vec<Option<Assignments>> = today
            .implicit_files()
            .filter(|file| !self.implicit_files().any(|known| known == *file))
            .map(VariableFile::parse)
            .collect();
        let old_defaults = self.declarations.defaults();
        let new_defaults = today.declarations.defaults();
        let mut values = old_defaults.clone();
        values.extend(self.environment_values());
        values.retain(|name, _| {
            let may_be_set = new_files
                .iter()
                .any(|file| file.as_ref().is_none_or(|file| file.contains_key(name)));
            !today.declarations.lacks(name)
                && (may_be_set || old_defaults.get(name) != new_defaults.get(name))
        });
        values
    }
}

fn read_inserted_arguments(
    root: &Path,
    module: &Path,
    declarations: &Declarations,
) -> Vec<VariableFile> {
    let mut inserted = Vec::new();
    // The words of `TF_CLI_ARGS` end up last, and win.
    for variable in ARGUMENT_VARIABLES.into_iter().rev() {
        let line = std::env::var(variable).unwrap_or_default();
        let mut words = shell_words::split(&line).unwrap_or_default().into_iter();
        while let Some(word) = words.next() {
            let word = word.trim_start_matches('-');
            let (option, value) = match word.split_once('=') {
                Some((option, value)) => (option, value.to_owned()),
                None if word.starts_with("var") => (word, words.next().unwrap_or_default()),
                None => continue,
            };
            match (option, value.split_once('=')) {
                ("var-file", _) => inserted.push(VariableFile::read(&module.join(&value), root)),
                ("var", Some((name, text))) if declarations.contains(name) => {
                    let expression = declarations.text_to_expression(name, text);
                    inserted.push(VariableFile {
                        name: variable.into(),
                        content: Some(syntax::format_file(&[(name.into(), expression)].into())),
                    });
                }
                _ => {}
            }
        }
    }
    inserted
}
