//! InSpec's configuration: the user's `config.json` with the verifier's settings over it. It goes
//! to standard input, so that no secret is an argument.

use std::fmt::Write;
use std::path::{Path, PathBuf};

use banquet_sdk::{Context, Error, Result};
use banquet_sdk_tools::tool::{Stage, read_json};
use serde_json::{Map, Value, json};

use crate::config::Config;

/// Options with a default on InSpec's command line. That default wins over the configuration, so
/// they must be arguments.
const ARGUMENT_ONLY: [&str; 9] = [
    "winrm_transport",
    "winrm_shell_type",
    "insecure",
    "diff",
    "sort_results_by",
    "filter_empty_profiles",
    "reporter_include_source",
    "auto_install_gems",
    "allow_unsigned_profiles",
];

/// Options of the user's file that kitchen-inspec always replaces.
const REPLACED: [&str; 2] = ["controls", "waiver_file"];

/// The content of a configuration file in the format 1.1 or 1.2.
#[derive(Debug, Default)]
pub(crate) struct Options {
    cli_options: Map<String, Value>,
    /// The other top-level entries, such as `reporter`, `credentials` and `plugins`.
    sections: Map<String, Value>,
}

impl Options {
    /// Reads the user's file, which InSpec ignores once it has `--config`.
    pub(crate) fn of_user(cx: &Context) -> Result<Self> {
        let directory = std::env::var_os("INSPEC_CONFIG_DIR")
            .map(PathBuf::from)
            .or_else(|| Some(std::env::home_dir()?.join(".inspec")));
        match directory.map(|directory| cx.root.join(directory).join("config.json")) {
            Some(path) if path.is_file() => Self::read(&path),
            _ => Ok(Self::default()),
        }
    }

    fn read(path: &Path) -> Result<Self> {
        let failed = |error: String| Error::machine(format!("read {}: {error}", path.display()));
        read_json(path).map(Self::from_file).map_err(failed)
    }

    fn from_file(mut sections: Map<String, Value>) -> Self {
        // A file without a version has nothing but options.
        let mut cli_options = match sections.remove("version") {
            None => std::mem::take(&mut sections),
            Some(_) => match sections.remove("cli_options") {
                Some(Value::Object(options)) => options,
                _ => Map::new(),
            },
        };
        cli_options.retain(|key, _| !REPLACED.contains(&key.as_str()));
        if let Some(reporters) = cli_options.remove("reporter") {
            sections.entry("reporter").or_insert(reporters);
        }
        Self {
            cli_options,
            sections,
        }
    }

    /// The reporters that the user's file names.
    pub(crate) fn reporters(&self) -> Option<&Map<String, Value>> {
        let reporters = self.sections.get("reporter")?.as_object();
        reporters.filter(|reporters| !reporters.is_empty())
    }

    /// Adds the options that reach the instance.
    pub(crate) fn add_target(&mut self, target: Map<String, Value>) {
        if target.get("backend") == Some(&json!("ssh")) {
            self.cli_options.remove("sudo");
        }
        self.cli_options.extend(target);
    }

    /// Adds the verifier's settings. The values of inputs go into a file of `stage`.
    pub(crate) fn add_settings(
        &mut self,
        cx: &Context,
        config: &Config,
        stage: &Stage,
    ) -> Result<()> {
        let absolute = |file: &String| cx.root.join(file).display().to_string();
        let files = config.input_files.0.iter().chain(&config.attrs.0);
        let mut inputs: Vec<String> = files.map(absolute).collect();
        let values = config.inputs();
        if !values.is_empty() {
            stage.write_secret("inputs.yml", to_yaml(&Value::Object(values)))?;
            inputs.push(stage.path().join("inputs.yml").display().to_string());
        }
        let waivers = config.waiver_files.0.iter().map(absolute).collect();
        let options = &mut self.cli_options;
        for (key, list) in [
            ("input_file", inputs),
            ("waiver_file", waivers),
            ("controls", config.controls.0.clone()),
        ] {
            if !list.is_empty() {
                options.insert(key.into(), json!(list));
            }
        }
        let backend_cache = config.backend_cache.unwrap_or(true);
        options.insert("backend_cache".into(), json!(backend_cache));
        if let Some(path) = &config.profiles_path {
            let path = cx.root.join(path).display().to_string();
            options.insert("profiles_path".into(), json!(path));
        }
        for (name, settings) in &config.plugin_config {
            self.add_plugin_settings(name, settings);
        }
        Ok(())
    }

    fn add_plugin_settings(&mut self, name: &str, settings: &Value) {
        let plugins = self.sections.entry("plugins").or_insert_with(|| json!({}));
        // InSpec itself reports a `plugins` that is not a map.
        let Some(plugins) = plugins.as_object_mut() else {
            return;
        };
        match (plugins.entry(name).or_insert(Value::Null), settings) {
            (Value::Object(known), Value::Object(more)) => known.extend(more.clone()),
            (known, _) => *known = settings.clone(),
        }
    }

    /// The options that have an effect only as arguments.
    pub fn arguments(&self) -> Vec<String> {
        let argument = |key: &str| {
            let name = key.replace('_', "-");
            match self.cli_options.get(key)? {
                Value::Bool(true) => Some(format!("--{name}")),
                Value::Bool(false) => Some(format!("--no-{name}")),
                Value::String(text) => Some(format!("--{name}={text}")),
                _ => None,
            }
        };
        ARGUMENT_ONLY.into_iter().filter_map(argument).collect()
    }

    pub(crate) fn into_json(self) -> Value {
        let has_plugins = self.sections.contains_key("plugins");
        let mut file = self.sections;
        let version = if has_plugins { "1.2" } else { "1.1" };
        file.insert("version".into(), json!(version));
        file.insert("cli_options".into(), Value::Object(self.cli_options));
        Value::Object(file)
    }
}

/// JSON that Ruby's YAML 1.1 parser reads as the same value.
fn to_yaml(value: &Value) -> String {
    match value {
        Value::Object(map) => {
            let entry = |(key, value): (&String, _)| format!("{}: {}", quote(key), to_yaml(value));
            format!("{{{}}}", Vec::from_iter(map.iter().map(entry)).join(", "))
        }
        Value::Array(items) => {
            format!("[{}]", Vec::from_iter(items.iter().map(to_yaml)).join(", "))
        }
        Value::String(text) => quote(text),
        // A float needs a point, and its exponent needs a sign.
        Value::Number(number) => match number.to_string().split_once('e') {
            Some((digits, exponent)) => {
                let point = if digits.contains('.') { "" } else { ".0" };
                let is_signed = exponent.starts_with(['-', '+']);
                let sign = if is_signed { "" } else { "+" };
                format!("{digits}{point}e{sign}{exponent}")
            }
            None => number.to_string(),
        },
        other => other.to_string(),
    }
}

/// Also escapes the characters that YAML refuses or takes for a line break.
fn quote(text: &str) -> String {
    let mut quoted = String::new();
    for c in json!(text).to_string().chars() {
        if c.is_control() || matches!(c, '\u{2028}' | '\u{2029}' | '\u{fffe}' | '\u{ffff}') {
            let _ = write!(quoted, "\\u{:04x}", u32::from(c));
        } else {
            quoted.push(c);
        }
    }
    quoted
}

#[cfg(test)]
mod tests {
    use super::*;

    fn options(file: Value) -> Options {
        Options::from_file(serde_json::from_value(file).unwrap())
    }

    #[test]
    fn inputs_keep_their_types_in_yaml_1_1() {
        let inputs = json!({"a": [1e-7, 1.5e300, 0.5, 3], "b": {"c": "1e-7\u{85}", "d": null}});
        assert_eq!(
            to_yaml(&inputs),
            r#"{"a": [1.0e-7, 1.5e+300, 0.5, 3], "b": {"c": "1e-7\u0085", "d": null}}"#
        );
    }

    #[test]
    fn the_verifier_overrides_single_entries_of_the_users_file() {
        let mut options = options(json!({
            "version": "1.2", "credentials": {"ssh": {}},
            "cli_options": {"host": "other", "sudo": true, "controls": ["a"], "diff": false},
            "plugins": {"inspec-x": {"a": 1, "b": 1}},
        }));
        options.add_target(serde_json::from_value(json!({"backend": "ssh", "host": "h"})).unwrap());
        options.add_plugin_settings("inspec-x", &json!({"b": 2}));
        assert_eq!(options.arguments(), ["--no-diff"]);
        assert_eq!(
            options.into_json(),
            json!({
                "version": "1.2", "credentials": {"ssh": {}},
                "cli_options": {"backend": "ssh", "host": "h", "diff": false},
                "plugins": {"inspec-x": {"a": 1, "b": 2}},
            })
        );
    }

    #[test]
    fn a_file_without_a_version_has_options_and_reporters() {
        let options = options(json!({"insecure": true, "reporter": {"cli": null}}));
        assert_eq!(options.arguments(), ["--insecure"]);
        assert_eq!(
            options.into_json(),
            json!({"version": "1.1", "cli_options": {"insecure": true}, "reporter": {"cli": null}})
        );
    }
}
