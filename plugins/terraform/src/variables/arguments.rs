//! Turns variables into arguments of the tool. Values go into private files, because other users can
//! read arguments. A later argument wins, so the order here is the precedence.

use std::path::Path;

use banquet_sdk::{Context, Error, Result};
use banquet_sdk_tools::tool::file_name;
use banquet_system::private;
use banquet_system::text::unquoted;
use serde_json::{Map, Value};

use super::declarations::Declarations;
use super::snapshot::{Snapshot, VARIABLE_PREFIX, VariableFile};
use super::syntax::{self, Assignments};
use super::{Layer, Variables};

/// Arguments and environment variables for a call of the tool.
#[derive(Debug, Default)]
pub(crate) struct Arguments {
    pub words: Vec<String>,
    /// A variable without a value is removed.
    pub environment: Vec<(String, Option<String>)>,
}

/// Writes the files of one call into `directory`.
struct Writer<'a> {
    cx: &'a Context,
    directory: &'a Path,
    declarations: &'a Declarations,
    arguments: Arguments,
}

impl Variables {
    /// The arguments that give the module these values, although the tool finds those of `today`.
    /// `offered` has the variables `kitchen_*`, of which the module declares only those that it needs.
    pub fn to_arguments(
        &self,
        cx: &Context,
        today: &Snapshot,
        offered: &Map<String, Value>,
        directory: &Path,
    ) -> Result<Arguments> {
        let snapshot = self.snapshot.as_ref().unwrap_or(today);
        let mut writer = Writer {
            cx,
            directory,
            declarations: &today.declarations,
            arguments: Arguments::default(),
        };
        writer.restore_environment(snapshot, today);
        let displaced = snapshot.find_displaced_values(today);
        if !displaced.is_empty() || !snapshot.implicit_files().eq(today.implicit_files()) {
            writer.add_assignments("defaults.tfvars", &displaced)?;
            writer.add_files(&snapshot.automatic_files)?;
        }
        writer.add_files(&snapshot.inserted_files)?;
        writer.add_offered(offered)?;
        writer.add_layer("driver.tfvars", &self.driver)?;
        writer.add_files(&snapshot.named_files)?;
        writer.add_layer("provisioner.tfvars", &self.provisioner)?;
        // Even an empty file is passed: the supervisor knows the tool by its last argument.
        writer.write_file(
            "kitchen-renewed.tfvars",
            &syntax::format_file(&self.renewed),
        )?;
        Ok(writer.arguments)
    }
}

impl Writer<'_> {
    fn restore_environment(&mut self, snapshot: &Snapshot, today: &Snapshot) {
        for name in today.environment.keys().chain(snapshot.environment.keys()) {
            let value = snapshot.environment.get(name).cloned();
            self.arguments.environment.push((name.clone(), value));
        }
    }

    /// The environment reaches the declarations that a wrapper adds, but loses to `terraform.tfvars`.
    fn add_offered(&mut self, offered: &Map<String, Value>) -> Result<()> {
        let mut declared = Assignments::new();
        for (name, value) in offered {
            let text = match value {
                Value::String(text) => text.clone(),
                // JSON, for a module that declares a string and decodes it.
                list => list
                    .to_string()
                    .replace('$', "\\u0024")
                    .replace('%', "\\u0025"),
            };
            if self.declarations.contains(name) {
                declared.insert(
                    name.clone(),
                    self.declarations.text_to_expression(name, &text),
                );
            }
            self.arguments
                .environment
                .push((format!("{VARIABLE_PREFIX}{name}"), Some(text)));
        }
        self.add_assignments("kitchen.tfvars", &declared)
    }

    /// A plain text for a variable without a known declaration becomes `-var`, at the same place in
    /// the order. Only then does the tool refuse a misspelt name, and convert the text itself.
    fn add_layer(&mut self, file: &str, layer: &Layer) -> Result<()> {
        let mut assignments = layer.to_assignments(self.declarations);
        for (name, value) in &layer.values {
            let text = unquoted(value);
            let is_plain = !value.is_array() && !value.is_object() && !has_secret(self.cx, &text);
            if is_plain && !self.declarations.contains(name) {
                assignments.remove(name);
                self.arguments.words.push(format!("-var={name}={text}"));
            }
        }
        self.add_assignments(file, &assignments)
    }

    fn add_assignments(&mut self, file: &str, assignments: &Assignments) -> Result<()> {
        if assignments.is_empty() {
            return Ok(());
        }
        self.write_file(file, &syntax::format_file(assignments))
    }

    /// An unchanged file is passed itself, so that the tool's errors name it.
    fn add_files(&mut self, files: &[VariableFile]) -> Result<()> {
        for file in files {
            let path = file.path(&self.cx.root);
            match &file.content {
                Some(content)
                    if VariableFile::read(&path, &self.cx.root).content != file.content =>
                {
                    let copy = format!(
                        "applied-{}-{}",
                        self.arguments.words.len(),
                        file_name(&path)
                    );
                    self.write_file(&copy, content)?;
                }
                _ => self.add_path(&path),
            }
        }
        Ok(())
    }

    fn write_file(&mut self, name: &str, content: &str) -> Result<()> {
        let path = self.directory.join(name);
        write_privately(&path, content)?;
        self.add_path(&path);
        Ok(())
    }

    fn add_path(&mut self, path: &Path) {
        self.arguments
            .words
            .push(format!("-var-file={}", path.display()));
    }
}

/// The arguments of `init` for the settings of the backend.
pub(crate) fn backend_arguments(
    cx: &Context,
    backend: &Map<String, Value>,
    directory: &Path,
) -> Result<Vec<String>> {
    let mut words = Vec::new();
    let mut secret_settings = Map::new();
    for (name, value) in backend {
        let text = unquoted(value);
        if has_secret(cx, &text) {
            secret_settings.insert(name.clone(), value.clone());
        } else {
            words.push(format!("-backend-config={name}={text}"));
        }
    }
    if !secret_settings.is_empty() {
        let path = directory.join("backend.json");
        write_privately(&path, &Value::Object(secret_settings).to_string())?;
        words.push(format!("-backend-config={}", path.display()));
    }
    Ok(words)
}

pub(super) fn has_secret(cx: &Context, text: &str) -> bool {
    cx.secrets.mask(text) != text
}

fn write_privately(path: &Path, content: &str) -> Result<()> {
    private::write(path, content.as_bytes())
        .map_err(|error| Error::from(error).while_doing(format!("write {}", path.display())))
}
