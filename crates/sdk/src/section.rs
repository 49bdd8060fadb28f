//! A plugin's part of the configuration: values that remember where they were written.

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::Arc;

use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};

use crate::coercion::Coercing;
use crate::{Error, LocalPath, Placement, Result, wording};

/// Where a value was written. Lines and columns count from 1.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Origin {
    /// Absolute path of the configuration file.
    pub file: Arc<PathBuf>,
    /// Line, from 1.
    pub line: usize,
    /// Column in characters, from 1.
    pub column: usize,
}

impl std::fmt::Display for Origin {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{}:{}:{}", self.file.display(), self.line, self.column)
    }
}

/// A plugin's settings, merged, with the origin of each value that a file gave.
#[derive(Clone, Debug, Default)]
pub struct Section {
    /// The merged settings, in the order of the configuration.
    pub values: Map<String, Value>,
    /// JSON pointer (`/image`, `/env/0`) to the place the value came from.
    pub origins: BTreeMap<String, Origin>,
}

impl Section {
    /// The settings as the plugin's own type. Numbers and booleans may be in quotes. An error names
    /// the key at fault.
    pub fn parse<T: DeserializeOwned>(&self) -> Result<T> {
        let values = Value::Object(self.values.clone());
        let mut pointer = String::new();
        T::deserialize(Coercing::new(values, &mut pointer))
            .map_err(|error| Error::config(pointer, wording::serde_error(&error.to_string())))
    }

    /// A copy without the keys that have no value: an empty `port:` means the default.
    #[must_use]
    pub fn written(&self) -> Self {
        let mut section = self.clone();
        section.values.retain(|_, value| !value.is_null());
        section
    }

    /// A copy with the entries of `over` put over these: maps merge deeply, all else is replaced.
    #[must_use]
    pub fn overlaid(&self, over: &Self) -> Self {
        let mut merged = self.clone();
        merge_maps(&mut merged.values, &over.values);
        merged
            .origins
            .extend(over.origins.iter().map(|(k, v)| (k.clone(), v.clone())));
        merged
    }

    /// The origin of `pointer` or of its nearest parent that has one.
    pub fn origin(&self, pointer: &str) -> Option<&Origin> {
        let mut at = pointer;
        loop {
            if let Some(origin) = self.origins.get(at) {
                return Some(origin);
            }
            at = &at[..at.rfind('/')?];
        }
    }
}

/// Deep merge as everywhere in the configuration: maps merge, all else is replaced by `over`.
fn merge_maps(base: &mut Map<String, Value>, over: &Map<String, Value>) {
    for (key, value) in over {
        match (base.get_mut(key), value) {
            (Some(Value::Object(below)), Value::Object(above)) => merge_maps(below, above),
            _ => {
                base.insert(key.clone(), value.clone());
            }
        }
    }
}

/// A setting that can be weaker than the default of its field: that of OpenSSH, of TLS, of a
/// container engine.
#[derive(Clone, Copy, Debug)]
pub struct WeakSetting {
    /// JSON pointer of the setting (`/verify_host_key`); `*` stands for each item of a
    /// list and each value of a map.
    pub at: &'static str,
    /// Whether the value that is written is a weak one.
    pub when: fn(&Value) -> bool,
    /// The risk, as a clause: "any machine that answers is believed".
    pub means: &'static str,
    /// What to do, a sentence.
    pub instead: &'static str,
}

/// What a plugin is called and which keys it knows. Cheap to make: the schema is made when asked for.
#[derive(Clone)]
pub struct PluginInfo {
    /// The name in the configuration (`docker`).
    pub name: Cow<'static, str>,
    /// One line for `kitchen help` and the docs.
    pub summary: Cow<'static, str>,
    schema: Arc<dyn Fn() -> schemars::Schema + Send + Sync>,
    /// Reads a section as each of the plugin's types.
    fits: Vec<fn(&Section) -> Result<()>>,
    /// Settings that protect less than what is usual; `kitchen doctor` reports those in use.
    pub weaker: &'static [WeakSetting],
    /// JSON pointers of settings that name files with private keys (`/ssh_key`).
    pub private_keys: &'static [&'static str],
    /// Settings that name something of the workstation, which must be there before a machine is made.
    pub paths: Vec<LocalPath>,
    /// Pairs of settings of which one replaces the other.
    pub alternatives: &'static [Alternative],
    /// Where it runs the user's code with these settings.
    pub placement: fn(&Section) -> Placement,
    /// For a driver: the networks of a machine with these settings, beginning with the one that has its
    /// address. The empty name is the network of the cluster. `None` if the settings do not tell.
    pub networks: fn(&Section) -> Option<Vec<&str>>,
    /// Whether it only pretends to work, so that its addresses and results are made up.
    pub is_simulated: bool,
}

/// Two settings of which the plugin uses only `winner` if both are set. A step that sets `loser`
/// does not inherit `winner`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Alternative {
    /// The key that takes precedence.
    pub winner: &'static str,
    /// The key that it replaces.
    pub loser: &'static str,
    /// Whether `loser` has no use at all beside `winner`. Then a step that sets `winner` does not
    /// inherit `loser` either.
    pub is_exclusive: bool,
}

impl Alternative {
    /// Two keys that exclude each other.
    pub const fn exclusive(winner: &'static str, loser: &'static str) -> Self {
        Self {
            winner,
            loser,
            is_exclusive: true,
        }
    }

    /// `winner` replaces the effect of `loser`, which may still have another use.
    pub const fn overriding(winner: &'static str, loser: &'static str) -> Self {
        Self {
            winner,
            loser,
            is_exclusive: false,
        }
    }
}

/// So many wrong settings of one section are reported.
const MOST_WRONG: usize = 20;

impl PluginInfo {
    /// Information of a plugin whose settings are a `T`.
    pub fn of<T: schemars::JsonSchema + DeserializeOwned>(
        name: &'static str,
        summary: &'static str,
    ) -> Self {
        Self {
            schema: Arc::new(|| schemars::schema_for!(T)),
            fits: vec![|section| section.parse::<T>().map(drop)],
            ..Self::of_schema(name, summary, None)
        }
    }

    /// Declares the settings that can protect less than usual.
    #[must_use]
    pub fn weaker(self, weaker: &'static [WeakSetting]) -> Self {
        Self { weaker, ..self }
    }

    /// Declares where it runs the user's code.
    #[must_use]
    pub fn placement(self, placement: fn(&Section) -> Placement) -> Self {
        Self { placement, ..self }
    }

    /// Declares how the settings of a driver choose networks.
    #[must_use]
    pub fn networks(self, networks: fn(&Section) -> Option<Vec<&str>>) -> Self {
        Self { networks, ..self }
    }

    /// Declares that it only pretends to work.
    #[must_use]
    pub fn simulated(self) -> Self {
        Self {
            is_simulated: true,
            ..self
        }
    }

    /// Declares the settings that replace each other.
    #[must_use]
    pub fn alternatives(self, alternatives: &'static [Alternative]) -> Self {
        Self {
            alternatives,
            ..self
        }
    }

    /// Declares the settings that name files with private keys.
    #[must_use]
    pub fn private_keys(self, private_keys: &'static [&'static str]) -> Self {
        Self {
            private_keys,
            ..self
        }
    }

    /// Declares the settings that name paths of the workstation.
    #[must_use]
    pub fn paths(mut self, paths: impl IntoIterator<Item = LocalPath>) -> Self {
        self.paths.extend(paths);
        self
    }

    /// Sets the default of `key`, if it differs from that of a type that several plugins share.
    #[must_use]
    pub fn default_of(self, key: &'static str, value: impl Into<Value>) -> Self {
        let value = value.into();
        self.edit_schema(move |schema| {
            if let Some(property) = schema
                .get_mut("properties")
                .and_then(|all| all.get_mut(key))
            {
                property["default"] = value.clone();
            }
        })
    }

    /// Information of a plugin that reports its schema itself; none: it reports no keys.
    pub fn of_schema(name: &str, summary: &str, schema: Option<Value>) -> Self {
        let schema = schema
            .and_then(|schema| schemars::Schema::try_from(schema).ok())
            .unwrap_or_default();
        Self {
            name: name.to_owned().into(),
            summary: summary.to_owned().into(),
            schema: Arc::new(move || schema.clone()),
            fits: Vec::new(),
            weaker: &[],
            private_keys: &[],
            paths: Vec::new(),
            alternatives: &[],
            placement: |_| Placement::Member,
            networks: |_| None,
            is_simulated: false,
        }
    }

    /// Adds the keys of a `T`: several plugins have them, or the kitchen itself reads them.
    #[must_use]
    pub fn with<T: schemars::JsonSchema + DeserializeOwned>(mut self) -> Self {
        self.fits.push(|section| section.parse::<T>().map(drop));
        self.edit_schema(|schema| {
            let more = schemars::schema_for!(T);
            for part in ["properties", "$defs"] {
                let Some(more) = more.get(part).and_then(Value::as_object) else {
                    continue;
                };
                let all = schema.entry(part).or_insert_with(|| Map::new().into());
                if let Some(all) = all.as_object_mut() {
                    all.extend(more.clone());
                }
            }
        })
    }

    /// Removes keys that belong to other plugins with the same type of settings.
    #[must_use]
    pub fn without(self, keys: Vec<&'static str>) -> Self {
        self.edit_schema(move |schema| {
            if let Some(Value::Object(properties)) = schema.get_mut("properties") {
                properties.retain(|key, _| !keys.contains(&key.as_str()));
            }
        })
    }

    fn edit_schema(self, edit: impl Fn(&mut Map<String, Value>) + Send + Sync + 'static) -> Self {
        let own = self.schema;
        let schema = Arc::new(move || {
            let mut schema = own();
            edit(schema.ensure_object());
            schema
        });
        Self { schema, ..self }
    }

    /// The settings of `section` that are not what the plugin's types have, each as an error that
    /// names its key. An empty `key:` is as good as none.
    pub fn type_errors(&self, section: &Section) -> Vec<Error> {
        let mut found: Vec<Error> = Vec::new();
        let mut section = Cow::Borrowed(section);
        if section.values.values().any(Value::is_null) {
            section.to_mut().values.retain(|_, value| !value.is_null());
        }
        for fits in &self.fits {
            let Err(mut error) = fits(&section) else {
                continue;
            };
            let mut rest = Section::clone(&section);
            loop {
                let key = error.key.clone().unwrap_or_default();
                if !found.iter().any(|other| other.key == error.key) {
                    found.push(error);
                }
                // The first one hides the others.
                let first = key.split('/').nth(1).unwrap_or_default();
                let first = first.replace("~1", "/").replace("~0", "~");
                if found.len() >= MOST_WRONG || rest.values.shift_remove(&first).is_none() {
                    break;
                }
                match fits(&rest) {
                    Ok(()) => break,
                    Err(next) => error = next,
                }
            }
        }
        found
    }

    /// JSON Schema of the plugin's section, made from its configuration type.
    pub fn schema(&self) -> schemars::Schema {
        (self.schema)()
    }

    /// The names of the keys that the plugin knows.
    pub fn keys(&self) -> Vec<String> {
        self.schema()
            .get("properties")
            .and_then(Value::as_object)
            .map(|properties| properties.keys().cloned().collect())
            .unwrap_or_default()
    }
}

impl std::fmt::Debug for PluginInfo {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("PluginInfo")
            .field("name", &self.name)
            .finish_non_exhaustive()
    }
}
