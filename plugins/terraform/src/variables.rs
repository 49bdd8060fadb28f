//! The values of a module's variables, and the arguments that pass them to the tool.

use std::path::Path;
use std::sync::LazyLock;

use banquet_sdk::lenient::List;
use banquet_sdk::{Context, Error, LocalPath, Result, Section};
use banquet_sdk_tools::text::unquoted;
use banquet_sdk_tools::{Secrets, files, private};
use regex::Regex;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};

use crate::NAME;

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
}

impl Layer {
    pub fn from_section(section: &Section) -> Result<Self> {
        let settings: VariableSettings = section.parse()?;
        let values = settings
            .variables
            .into_iter()
            .filter_map(|(name, value)| match value {
                Value::Null => None,
                Value::String(text) => Some((name, unescape(&text).into())),
                other => Some((name, other)),
            });
        Ok(Self {
            values: values.collect(),
            files: settings.variable_files.0,
        })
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
}

/// Arguments and environment variables for a call of the tool.
#[derive(Debug, Default)]
pub(crate) struct Arguments {
    pub words: Vec<String>,
    pub environment: Vec<(String, String)>,
}

impl Variables {
    /// The variables of the driver's context, outside of a converge. Only a converge replaces
    /// expressions, so values of the provisioner that have any are left out.
    pub fn configured(cx: &Context) -> Result<Self> {
        let mut provisioner = Layer::default();
        if cx.plugins.provisioner == NAME {
            provisioner = Layer::from_section(&cx.provisioner).unwrap_or_default();
            provisioner
                .values
                .retain(|_, value| !unquoted(value).contains("{{"));
        }
        let driver = Layer::from_section(&cx.section)?;
        Ok(Self {
            driver,
            provisioner,
        })
    }

    /// The values that are not in files.
    pub fn values(&self) -> Map<String, Value> {
        let mut values = self.driver.values.clone();
        values.extend(self.provisioner.values.clone());
        values
    }

    pub fn files(&self) -> impl Iterator<Item = &String> {
        self.driver.files.iter().chain(&self.provisioner.files)
    }

    /// Takes the credentials from `current`, because those of an earlier apply may have expired.
    pub fn renew_credentials(&mut self, current: &Self) {
        for (name, value) in current.values() {
            if Secrets::is_secret(&name, &unquoted(&value)) {
                let layers = [&mut self.driver, &mut self.provisioner];
                for old in layers.into_iter().filter_map(|it| it.values.get_mut(&name)) {
                    old.clone_from(&value);
                }
            }
        }
    }

    /// Later arguments win. As in kitchen-terraform, the driver's files win over its values. The
    /// provisioner's values win over everything, so that a step can change any variable.
    pub fn to_arguments(&self, cx: &Context, directory: &Path) -> Result<Arguments> {
        let mut arguments = Arguments::default();
        arguments.add_values(
            cx,
            &self.driver.values,
            &directory.join("driver.tfvars.json"),
        )?;
        for file in self.files() {
            let file = files::locate(file, &cx.root);
            arguments
                .words
                .push(format!("-var-file={}", file.display()));
        }
        let file = directory.join("provisioner.tfvars.json");
        arguments.add_values(cx, &self.provisioner.values, &file)?;
        Ok(arguments)
    }
}

impl Arguments {
    /// The tool converts the text of `-var` to the variable's type. Lists, maps and secrets go into
    /// the private `file` instead, because other users can read arguments.
    fn add_values(&mut self, cx: &Context, values: &Map<String, Value>, file: &Path) -> Result<()> {
        let mut in_file = Map::new();
        for (name, value) in values {
            let text = unquoted(value);
            if value.is_array() || value.is_object() {
                in_file.insert(name.clone(), value.clone());
            } else if !has_secret(cx, &text) {
                self.words.push(format!("-var={name}={text}"));
            } else if text.trim_start().starts_with(['[', '{']) {
                // It may be a list or a map in the tool's language, which a file would take for text.
                self.environment.push((format!("TF_VAR_{name}"), text));
            } else {
                in_file.insert(name.clone(), value.clone());
            }
        }
        self.words.extend(write_file("-var-file", in_file, file)?);
        Ok(())
    }
}

/// The arguments of `init` for the settings of the backend.
pub(crate) fn backend_arguments(
    cx: &Context,
    backend: &Map<String, Value>,
    directory: &Path,
) -> Result<Vec<String>> {
    let (mut words, mut in_file) = (Vec::new(), Map::new());
    for (name, value) in backend {
        let text = unquoted(value);
        if has_secret(cx, &text) {
            in_file.insert(name.clone(), value.clone());
        } else {
            words.push(format!("-backend-config={name}={text}"));
        }
    }
    let file = directory.join("backend.json");
    words.extend(write_file("-backend-config", in_file, &file)?);
    Ok(words)
}

fn has_secret(cx: &Context, text: &str) -> bool {
    cx.secrets.mask(text) != text
}

/// Returns the argument that names the file; none if there are no values.
fn write_file(flag: &str, values: Map<String, Value>, file: &Path) -> Result<Option<String>> {
    if values.is_empty() {
        return Ok(None);
    }
    private::write(file, Value::Object(values).to_string().as_bytes())
        .map_err(|error| Error::from(error).while_doing(format!("write {}", file.display())))?;
    Ok(Some(format!("{flag}={}", file.display())))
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

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use banquet_sdk::Identity;
    use serde_json::json;

    use super::*;

    fn layer(values: &Value, files: &[&str]) -> Layer {
        let mut section = Section::default();
        section.values.insert("variables".into(), values.clone());
        section.values.insert("variable_files".into(), json!(files));
        Layer::from_section(&section).unwrap()
    }

    #[test]
    fn only_texts_with_escaped_quotes_are_unescaped() {
        assert_eq!(unescape(r#"[\"a\", \"b\\\\c\"]"#), r#"["a", "b\\c"]"#);
        for text in [r"A\ B", r"C:\\share", r#"{"a": "say \"b\""}"#, "$(id) `id`"] {
            assert_eq!(unescape(text), text);
        }
    }

    #[test]
    fn arguments_keep_the_order_of_precedence_and_have_no_secret() {
        let root = tempfile::tempdir().unwrap();
        let mut cx = Context::for_tests(Identity::for_tests(), "/p".into(), Section::default());
        cx.secrets = Arc::new(Secrets::new(["hunter22".to_owned()]));
        let values = json!({
            "size": 2, "unset": null, "zones": ["a"], "password": "hunter22", "all": "[\"hunter22\"]",
        });
        let variables = Variables {
            driver: layer(&values, &["a.tfvars"]),
            provisioner: layer(&json!({"size": "3"}), &[]),
        };
        let arguments = variables.to_arguments(&cx, root.path()).unwrap();
        let file = root.path().join("driver.tfvars.json");
        let expected = [
            "-var=size=2".to_owned(),
            format!("-var-file={}", file.display()),
            format!("-var-file={}", Path::new("/p").join("a.tfvars").display()),
            "-var=size=3".to_owned(),
        ];
        assert_eq!(arguments.words, expected);
        assert_eq!(
            arguments.environment,
            [("TF_VAR_all".into(), "[\"hunter22\"]".into())]
        );
        let written = std::fs::read_to_string(file).unwrap();
        assert_eq!(written, r#"{"zones":["a"],"password":"hunter22"}"#);
    }

    #[test]
    fn only_credentials_are_renewed() {
        let variables = |values| Variables {
            driver: layer(&values, &[]),
            ..Variables::default()
        };
        let mut applied = variables(json!({"region": "west", "api_token": "old-token"}));
        applied.renew_credentials(&variables(
            json!({"region": "east", "api_token": "new-token"}),
        ));
        assert_eq!(
            applied,
            variables(json!({"region": "west", "api_token": "new-token"}))
        );
    }

    #[test]
    fn a_variable_of_the_environment_is_a_warning() {
        let values = json!({"a": "${PATH}/x", "hash": "$2a$10$NoSuchVariable"});
        let keys: Vec<_> = layer(&values, &[])
            .warnings()
            .into_iter()
            .map(|it| it.key)
            .collect();
        assert_eq!(keys, [Some("/variables/a".into())]);
    }
}
