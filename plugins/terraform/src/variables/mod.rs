//! The values of a module's variables. This file has those of kitchen.yml, and their precedence.
//!
//! A `snapshot` has all other values, with the module's `declarations`. `arguments` passes both to the
//! tool in its `syntax`, `remarks` names the values that lose, and `renewal` prepares a `destroy`.

mod arguments;
mod declarations;
mod remarks;
mod renewal;
mod snapshot;
mod syntax;
#[cfg(test)]
mod tests;

use std::collections::BTreeSet;
use std::path::Path;
use std::sync::LazyLock;

use banquet_sdk::lenient::List;
use banquet_sdk::{Context, Error, LocalPath, Result, Section};
use banquet_system::text::unquoted;
use regex::Regex;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};

use crate::NAME;
pub(crate) use arguments::backend_arguments;
use declarations::Declarations;
use snapshot::{Snapshot, VariableFile};
use syntax::Assignments;
pub(crate) use syntax::parse_value;

const DRIVER_VALUES: &str = "the driver's `variables`";
const PROVISIONER_VALUES: &str = "the provisioner's `variables`";

/// The keys that the driver and the provisioner both have.
#[derive(Debug, Default, Deserialize, JsonSchema)]
#[serde(default)]
pub(crate) struct VariableSettings {
    /// Values of the module's variables. They can be lists and maps.
    variables: Map<String, Value>,
    /// Files with values of variables.
    variable_files: List<String>,
}

impl VariableSettings {
    pub fn paths() -> [LocalPath; 1] {
        [LocalPath::file("/variable_files/*")]
    }
}

/// The variables of one plugin.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub(crate) struct Layer {
    values: Map<String, Value>,
    files: Vec<String>,
    /// The names whose value is null, or is not known before the converge.
    #[serde(default)]
    unset: BTreeSet<String>,
}

impl Layer {
    pub fn from_section(section: &Section) -> Result<Self> {
        let settings: VariableSettings = section.parse()?;
        let mut layer = Self {
            values: settings.variables,
            files: settings.variable_files.0,
            unset: BTreeSet::new(),
        };
        layer.unset_values(Value::is_null);
        for value in layer.values.values_mut() {
            if let Value::String(text) = value {
                *text = unescape(text);
            }
        }
        Ok(layer)
    }

    fn unset_values(&mut self, is_missing: fn(&Value) -> bool) {
        let missing = self.values.iter().filter(|(_, value)| is_missing(value));
        self.unset.extend(missing.map(|(name, _)| name.clone()));
        self.values.retain(|_, value| !is_missing(value));
    }

    /// A number or a flag counts as its text, as in kitchen-terraform.
    fn to_assignments(&self, declarations: &Declarations) -> Assignments {
        let mut assignments = Assignments::new();
        for (name, value) in &self.values {
            let expression = match value {
                Value::Array(_) | Value::Object(_) => syntax::format_value(value),
                scalar => declarations.text_to_expression(name, &unquoted(scalar)),
            };
            assignments.insert(name.clone(), expression);
        }
        assignments
    }

    /// Warnings about `$NAME` in values, which the shell of kitchen-terraform would replace.
    pub fn warnings(&self) -> Vec<Error> {
        static REFERENCE: LazyLock<Regex> =
            LazyLock::new(|| Regex::new(r"\$\{?([A-Za-z_]\w*)").expect("a valid pattern"));
        let warning = |(key, value): (&String, &Value)| {
            let mut names = REFERENCE
                .captures_iter(value.as_str()?)
                .map(|it| it[1].to_owned());
            let name = names.find(|name| std::env::var_os(name).is_some())?;
            let message = format!("`${name}` stays text; kitchen-terraform would put in its value");
            let hint = format!("For the value, write `<%= ENV['{name}'] %>`.");
            Some(Error::config(format!("/variables/{key}"), message).hint(hint))
        };
        self.values.iter().filter_map(warning).collect()
    }
}

/// All variables of an apply.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub(crate) struct Variables {
    pub driver: Layer,
    pub provisioner: Layer,
    /// None before a call, and in a record of format 1.
    pub snapshot: Option<Snapshot>,
    /// The values that have replaced those of the apply.
    #[serde(default)]
    renewed: Assignments,
}

/// The values from one place.
pub(crate) struct Source<'a> {
    /// The place, for messages.
    origin: &'a str,
    pub assignments: Assignments,
}

impl<'a> Source<'a> {
    fn new(origin: &'a str, assignments: Assignments) -> Self {
        Self {
            origin,
            assignments,
        }
    }

    fn from_file(file: &'a VariableFile) -> Self {
        Self::new(&file.name, file.parse().unwrap_or_default())
    }
}

impl Variables {
    pub fn new(driver: Layer, provisioner: Layer) -> Self {
        Self {
            driver,
            provisioner,
            ..Self::default()
        }
    }

    /// The variables of the driver's context, outside of a converge. Only a converge replaces
    /// expressions, so values of the provisioner that have any are left out.
    pub fn configured(cx: &Context) -> Result<Self> {
        let mut provisioner = Layer::default();
        if cx.plugins.provisioner == NAME {
            provisioner = Layer::from_section(&cx.provisioner).unwrap_or_default();
            provisioner.unset_values(|value| unquoted(value).contains("{{"));
        }
        Ok(Self::new(Layer::from_section(&cx.section)?, provisioner))
    }

    /// The values that are not in files.
    pub fn values(&self) -> Map<String, Value> {
        let mut values = self.driver.values.clone();
        values.extend(self.provisioner.values.clone());
        values
    }

    /// Reads today's files and environment. `module` is a directory.
    pub fn take_snapshot(&self, root: &Path, module: &Path) -> Snapshot {
        Snapshot::take(
            root,
            module,
            self.driver.files.iter().chain(&self.provisioner.files),
        )
    }

    /// The same settings, with today's files and environment.
    pub fn with_snapshot(mut self, root: &Path, module: &Path) -> Self {
        self.snapshot = Some(self.take_snapshot(root, module));
        self.renewed.clear();
        self
    }

    pub fn declarations(&self) -> &Declarations {
        self.snapshot
            .as_ref()
            .map_or(&declarations::UNKNOWN, |snapshot| &snapshot.declarations)
    }

    /// Later sources win. As in kitchen-terraform, the driver's files win over its values. The
    /// provisioner's values win over both, so that a step can change any variable.
    pub fn list_sources(&self) -> Vec<Source<'_>> {
        let Some(snapshot) = &self.snapshot else {
            return Vec::new();
        };
        let mut sources = vec![Source::new(
            "the environment",
            snapshot.environment_values(),
        )];
        sources.extend(snapshot.implicit_files().map(Source::from_file));
        sources.push(Source::new(
            DRIVER_VALUES,
            self.driver.to_assignments(&snapshot.declarations),
        ));
        sources.extend(snapshot.named_files.iter().map(Source::from_file));
        sources.push(Source::new(
            PROVISIONER_VALUES,
            self.provisioner.to_assignments(&snapshot.declarations),
        ));
        sources.push(Source::new("its renewal", self.renewed.clone()));
        sources
    }

    /// The value of each variable that does not have its default.
    fn resolve(&self) -> Assignments {
        self.list_sources()
            .into_iter()
            .flat_map(|source| source.assignments)
            .collect()
    }
}

/// kitchen-terraform puts values between a shell's double quotes, so its users write `[\"a\"]`. This
/// removes that escaping from a text in which every quote has it, and leaves other texts unchanged.
pub(crate) fn unescape(text: &str) -> String {
    let (mut plain, mut has_quote) = (String::new(), false);
    let mut characters = text.chars().peekable();
    while let Some(character) = characters.next() {
        if character == '"' {
            return text.into();
        }
        let escaped = characters.next_if(|it| character == '\\' && "\"\\$`".contains(*it));
        has_quote |= escaped == Some('"');
        plain.push(escaped.unwrap_or(character));
    }
    if has_quote { plain } else { text.into() }
}
