//! The kitchen files of experiments and reproducers.

use std::path::PathBuf;

use banquet_sdk_tools::compose::Project;
use banquet_sdk_tools::private;
use serde_json::{Value, json};

use crate::config::{self, Problem};
use crate::matrix::{Cluster, Step};
use crate::{Session, SessionOptions};

/// The directory of the reproducers, relative to the project.
pub(super) const DIRECTORY: &str = ".kitchen/explore";
/// The file of the running experiment. After a crash, `kitchen destroy` can read it.
pub(super) const CURRENT_FILE: &str = ".kitchen/explore/kitchen.yml";
/// The results for `--resume`.
pub(super) const LAST_FILE: &str = ".kitchen/explore/last.json";

/// A kitchen file without its steps.
pub(super) struct Template {
    head: String,
    /// The number of the user's own steps that run first.
    pub inherited: usize,
    options: SessionOptions,
}

impl Template {
    fn copy_keys() -> Value {
        json!({"mounts": "private", "ports": "publish", "restart": "keep", "health": "direct"})
    }

    pub fn based_on(options: SessionOptions, project: &Session, cluster: &Cluster) -> Self {
        let config = project.configuration();
        let file = config
            .files
            .project
            .strip_prefix(&config.root)
            .unwrap_or(&config.files.project);
        let inherited = cluster
            .steps
            .iter()
            .take_while(|it| !it.has(&Step::disturbs))
            .count();
        let [file, multisuite, platform] = [
            &*file.to_string_lossy(),
            &cluster.multisuite,
            &cluster.platform,
        ]
        .map(quote);
        let mut head = format!(
            "based_on:\n  file: {file}\n  multisuite: {multisuite}\n  platform: {platform}\n  after: {inherited}  # so many of its steps run first\n"
        );
        if cluster.members.iter().any(|it| it.is_compose_service()) {
            head += &format!("  compose: {}\n", to_yaml(&Self::copy_keys()));
        }
        Self {
            head,
            inherited,
            options,
        }
    }

    pub fn of_compose(options: SessionOptions, project: Option<&Session>) -> Result<Self, Problem> {
        let (mut keys, files) = (Self::copy_keys(), &options.configuration);
        let list = |name: &str, separator: char| {
            let value = files.environment.variable(name).filter(|it| !it.is_empty());
            json!(value.map(|it| Vec::from_iter(it.split(separator).map(String::from))))
        };
        let variables = files.environment.variables.clone();
        let found = Project {
            environment: variables.into_iter().collect(),
            ..Project::default()
        }
        .find_files(&files.root);
        // A reproducer must not depend on a variable of the shell.
        keys["files"] = json!(files.environment.variable("COMPOSE_FILE").and(Some(&found)));
        keys["profiles"] = list("COMPOSE_PROFILES", ',');
        if found.is_empty() {
            return Err(Problem::error("there is no cluster to explore")
                .help("Run it beside a compose.yaml, or beside a kitchen.yml that has `multisuites` or `compose`."));
        }
        let mut head = format!("compose: {}\n", to_yaml(&keys));
        if let Some(secrets) = project
            .map(|it| &it.configuration().declared)
            .filter(|it| !it.is_empty())
        {
            head += &format!("secrets: {}\n", to_yaml(&json!(secrets)));
        }
        head += "multisuites:\n- name: exploration\n";
        Ok(Self {
            head,
            inherited: 0,
            options,
        })
    }

    /// Each step comes with its comment.
    pub fn render<'a>(
        &self,
        title: &str,
        steps: impl IntoIterator<Item = (&'a str, &'a Value)>,
    ) -> String {
        let comment = |indent: &str, text: &str| {
            let lines = text
                .lines()
                .map(|it| it.replace("<%", "< %").replace(char::is_control, " "));
            String::from_iter(lines.map(|line| format!("{indent}# {line}\n")))
        };
        let mut text = format!("{}{}  steps:\n", comment("", title), self.head);
        for (remark, step) in steps {
            text += &format!("{}  - {}\n", comment("  ", remark), step_to_yaml(step));
        }
        text
    }

    /// Opens the project with `text` as its kitchen file.
    pub fn open(&self, text: &str) -> Result<Session, config::Error> {
        self.write(CURRENT_FILE, text)
            .map_err(|it| Problem::error(format!("write {CURRENT_FILE}: {it}")))?;
        let mut options = self.options.clone();
        (options.configuration.project, options.configuration.strict) =
            (Some(PathBuf::from(CURRENT_FILE)), false);
        Session::open(options)
    }

    pub fn write(&self, path: &str, text: &str) -> std::io::Result<()> {
        let root = &self.options.configuration.root;
        private::directory(&root.join(DIRECTORY))?;
        private::replace_volatile(&root.join(path), text.as_bytes())
    }
}

/// A step with one key needs no braces.
fn step_to_yaml(step: &Value) -> String {
    match Vec::from_iter(
        step.as_object()
            .into_iter()
            .flatten()
            .filter(|it| !it.1.is_null()),
    )[..]
    {
        [(key, line)] if key == "step" => to_yaml(line),
        [(key, value)] => format!("{key}: {}", to_yaml(value)),
        _ => to_yaml(step),
    }
}

/// One line of YAML, without the entries that are null.
fn to_yaml(value: &Value) -> String {
    match value {
        Value::String(text) => quote(text),
        Value::Array(items) => {
            format!("[{}]", Vec::from_iter(items.iter().map(to_yaml)).join(", "))
        }
        Value::Object(entries) => {
            let entries = entries
                .iter()
                .filter(|it| !it.1.is_null())
                .map(|(key, value)| format!("{key}: {}", to_yaml(value)));
            format!("{{{}}}", Vec::from_iter(entries).join(", "))
        }
        other => other.to_string(),
    }
}

/// Quotes `text` unless YAML is sure to read it unchanged. It never becomes a template.
fn quote(text: &str) -> String {
    let is_plain = text.starts_with(|it: char| it.is_ascii_alphanumeric() || "./".contains(it))
        && !text.ends_with(' ')
        && text
            .chars()
            .all(|it| it.is_ascii_alphanumeric() || " ./_-|>".contains(it))
        && banquet_yaml::psych::resolve(text).is_ok_and(|it| it == text);
    if is_plain {
        text.into()
    } else {
        json!(text)
            .to_string()
            .replace("<%", "\\x3c%")
            .replace("%>", "%\\x3e")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn any_text_survives_a_kitchen_file() {
        for text in [
            "./a b",
            "no",
            "1.10",
            "a, b}",
            "<%= 1 %> %%>",
            "a # b\n\"c\": '\\",
            " é ",
            "2026-01-01",
        ] {
            let config = crate::matrix::tests::load(&format!(
                "explore: {}",
                to_yaml(&json!({"check": text}))
            ))
            .unwrap();
            assert_eq!(config.tree["explore"].node.to_json()["check"], text);
        }
    }
}
