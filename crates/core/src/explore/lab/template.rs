//! The kitchen files of experiments and reproducers.

use std::path::PathBuf;

use banquet_stack::compose::Project;
use banquet_system::files::remove_if_exists;
use banquet_system::private;
use serde_json::{Value, json};

use super::secrets::HiddenValues;
use crate::config::reproducer::{EXPERIMENT_FILE, FORMAT, FORMAT_KEY};
use crate::config::{self, Problem};
use crate::explore::model::{Block, DIRECTORY, Line, needs_memory_volumes, write_one_or_list};
use crate::matrix::{Cluster, list_setup};
use crate::{Session, SessionOptions};

/// The kitchen file of the running experiment. It is still there after a crash.
pub const UNFINISHED_FILE: &str = EXPERIMENT_FILE;
/// The same file without steps, for a Compose project. It stays, so that `gc` finds the images.
pub const PROJECT_FILE: &str = ".kitchen/explore/project.yml";
/// The results for `--resume`.
pub(crate) const LAST_FILE: &str = ".kitchen/explore/last.json";

/// The keys of steps whose values come from the user: commands and releases.
const COMMAND_KEYS: [&str; 5] = ["command", "write", "read", "release", "to"];

/// A kitchen file without its steps.
#[derive(Clone)]
pub(crate) struct Template {
    /// The keys of `based_on`, if the cluster is one of the user's file.
    based_on: Option<Vec<(&'static str, Value)>>,
    /// The key `compose`, if the cluster has services.
    compose: Option<Value>,
    /// The key `secrets` of a file that is not based on the user's.
    declared_secrets: Vec<String>,
    /// The words of the release at which the cluster starts. Empty if the file names none.
    pub release: Vec<String>,
    options: SessionOptions,
}

impl Template {
    fn copy_keys() -> Value {
        // The first two are defaults, but a reproducer must be safe with an older kitchen too.
        json!({"mounts": "private", "ports": "publish", "restart": "keep", "health": "direct"})
    }

    pub fn based_on(options: SessionOptions, project: &Session, cluster: &Cluster) -> Self {
        let config = project.configuration();
        let path = &config.files.project;
        let file = path.strip_prefix(&config.root).unwrap_or(path);
        let setup = list_setup(&cluster.steps);
        let has_services = cluster.members.iter().any(|own| own.is_compose_service());
        Self {
            release: Vec::new(),
            based_on: Some(vec![
                ("file", json!(file.to_string_lossy())),
                ("multisuite", json!(cluster.multisuite)),
                ("platform", json!(cluster.platform)),
                ("setup", json!(setup)),
            ]),
            compose: has_services.then(Self::copy_keys),
            declared_secrets: Vec::new(),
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
        let declared = project.map(|session| session.configuration().declared.clone());
        Ok(Self {
            based_on: None,
            compose: Some(keys),
            declared_secrets: declared.unwrap_or_default(),
            release: Vec::new(),
            options,
        })
    }

    /// All before the steps.
    fn render_head(&self, has_memory_volumes: bool, quote_command: QuoteCommand<'_>) -> String {
        let mut compose = self.compose.clone();
        if let Some(keys) = compose.as_mut().filter(|_| has_memory_volumes) {
            keys["volumes"] = json!("memory");
        }
        let compose = compose.map(|keys| format!("compose: {}\n", to_yaml(&keys)));
        let mut head = format!("{FORMAT_KEY}: {FORMAT}\n");
        if let Some(keys) = &self.based_on {
            head += "based_on:\n";
            for (key, value) in keys {
                head += &format!("  {key}: {}\n", to_yaml(value));
            }
            head.extend(compose.map(|line| format!("  {line}")));
        } else {
            head.extend(compose);
            if !self.declared_secrets.is_empty() {
                head += &format!("secrets: {}\n", to_yaml(&json!(self.declared_secrets)));
            }
            head += "multisuites:\n- name: exploration\n";
        }
        if !self.release.is_empty() {
            let release =
                to_yaml_of_key("release", &write_one_or_list(&self.release), quote_command);
            head += &format!("  release: {release}\n");
        }
        head + "  steps:\n"
    }

    fn render(&self, steps: &[Line], has_memory_volumes: bool) -> String {
        let mut text = self.render_head(has_memory_volumes, &quote) + &render_lines(steps, &quote);
        if !steps.iter().any(Line::is_used) {
            text += "  - sleep 1ms\n";
        }
        text
    }

    /// Opens the project with a kitchen file that has these steps.
    pub fn open(&self, steps: &[Line], has_memory_volumes: bool) -> Result<Session, config::Error> {
        self.open_text(&self.render(steps, has_memory_volumes))
    }

    /// Opens the project with a copy of a reproducer, so that `destroy` finds its machines after a crash.
    pub fn open_file(&self, path: &str) -> Result<Session, config::Error> {
        let text = std::fs::read_to_string(self.options.configuration.root.join(path));
        self.open_text(&text.map_err(|error| Problem::error(error.to_string()))?)
    }

    fn open_text(&self, text: &str) -> Result<Session, config::Error> {
        self.write(UNFINISHED_FILE, text)
            .map_err(|error| Problem::error(error.to_string()))?;
        let mut options = self.options.clone();
        options.configuration.project = Some(PathBuf::from(UNFINISHED_FILE));
        options.configuration.strict = false;
        Session::open(options)
    }

    /// Call it before the first machine is made.
    pub fn begin(&self) -> std::io::Result<()> {
        if self.based_on.is_some() {
            return remove_if_exists(&self.options.configuration.root.join(PROJECT_FILE)).map(drop);
        }
        let comment = "# Not a test. With this file, `list`, `destroy` and `gc` find the machines of an exploration.\n";
        self.write(
            PROJECT_FILE,
            &format!("{comment}{}", self.render(&[], false)),
        )
    }

    /// Call it when the exploration has no machines.
    pub fn finish(&self) {
        // If it stays, `destroy` only has more to look at.
        let _ = std::fs::remove_file(self.options.configuration.root.join(UNFINISHED_FILE));
    }

    /// Writes a file that has comments, and none of the secrets that `session` knows.
    pub fn write_reproducer(
        &self,
        path: &str,
        title: &str,
        steps: &[Line],
        session: &Session,
    ) -> std::io::Result<()> {
        let mut commands: Vec<&str> = self.release.iter().map(String::as_str).collect();
        for line in steps {
            list_commands(&line.step, false, &mut commands);
        }
        let stem = path.trim_end_matches(".yml");
        let hidden = HiddenValues::find(session, &commands, stem);
        let quote_command = |command: &str| match hidden.replace(command, escape) {
            Some(template) => format!("\"{template}\""),
            None => quote(command),
        };
        let mut text = comment("", &session.secrets().mask(title));
        for secret in &hidden.values {
            text += &comment("", &secret.explain());
            if let Some((file, value)) = secret.file() {
                self.write(file, value)?;
            }
        }
        text += &self.render_head(needs_memory_volumes(steps), &quote_command);
        for row in render_lines(steps, &quote_command).split_inclusive('\n') {
            if row.trim_start().starts_with('#') {
                text += &session.secrets().mask(row);
            } else {
                text += row;
            }
        }
        self.write(path, &text)
    }

    pub fn write(&self, path: &str, text: &str) -> std::io::Result<()> {
        let root = &self.options.configuration.root;
        let path = root.join(path);
        private::directory(&root.join(DIRECTORY))
            .and_then(|()| private::replace_volatile(&path, text.as_bytes()))
            .map_err(|error| crate::state::Error::name_written(&path, error))
    }
}

/// The steps beside writers become the `steps` of their block.
fn render_lines(steps: &[Line], quote_command: QuoteCommand<'_>) -> String {
    let mut text = String::new();
    let mut indent = "";
    for line in steps.iter().filter(|line| line.is_used()) {
        if line.block == Block::Ends {
            indent = "";
            continue;
        }
        let own = comment("  ", &line.comment) + &step_to_lines(&line.step, quote_command);
        text.extend(own.lines().flat_map(|row| [indent, row, "\n"]));
        if line.block == Block::Begins {
            text += "    steps:\n";
            indent = "  ";
        }
    }
    text
}

fn comment(indent: &str, text: &str) -> String {
    let lines = text.lines().filter(|line| !line.is_empty());
    let safe = lines.map(|line| line.replace("<%", "< %").replace(char::is_control, " "));
    safe.map(|line| format!("{indent}# {line}\n")).collect()
}

/// Adds the user's commands in `value`, each once.
fn list_commands<'a>(value: &'a Value, is_command: bool, commands: &mut Vec<&'a str>) {
    match value {
        Value::String(text) if is_command && !commands.contains(&&**text) => commands.push(text),
        Value::Array(items) => items
            .iter()
            .for_each(|item| list_commands(item, is_command, commands)),
        Value::Object(entries) => {
            for (key, inner) in entries {
                list_commands(
                    inner,
                    is_command || COMMAND_KEYS.contains(&&**key),
                    commands,
                );
            }
        }
        _ => {}
    }
}

/// Writes a command of the user.
type QuoteCommand<'a> = &'a dyn Fn(&str) -> String;

/// A block `during` with several steps gets a line for each.
fn step_to_lines(step: &Value, quote_command: QuoteCommand<'_>) -> String {
    let background = &step["during"];
    match step["steps"].as_array() {
        Some(steps) if steps.len() > 1 && !background.is_null() => {
            let head = to_yaml_of_key("during", background, quote_command);
            let mut text = format!("  - during: {head}\n    steps:\n");
            for inner in steps {
                text += &format!("    - {}\n", step_to_yaml(inner, quote_command));
            }
            text
        }
        _ => format!("  - {}\n", step_to_yaml(step, quote_command)),
    }
}

/// A step with one key needs no braces.
fn step_to_yaml(step: &Value, quote_command: QuoteCommand<'_>) -> String {
    let entries = step.as_object().into_iter().flatten();
    let entries: Vec<_> = entries.filter(|(_, value)| !value.is_null()).collect();
    match entries[..] {
        [(key, line)] if key == "step" => to_yaml(line),
        [(key, value)] => format!("{key}: {}", to_yaml_of_key(key, value, quote_command)),
        _ => to_yaml_of_key("", step, quote_command),
    }
}

fn to_yaml(value: &Value) -> String {
    to_yaml_of_key("", value, &quote)
}

/// One line of YAML, without the entries that are null.
fn to_yaml_of_key(key: &str, value: &Value, quote_command: QuoteCommand<'_>) -> String {
    let write = |key: &str, inner| to_yaml_of_key(key, inner, quote_command);
    match value {
        Value::String(command) if COMMAND_KEYS.contains(&key) => quote_command(command),
        Value::String(text) => quote(text),
        Value::Array(items) => {
            let items: Vec<String> = items.iter().map(|item| write(key, item)).collect();
            format!("[{}]", items.join(", "))
        }
        Value::Object(entries) => {
            let used = entries.iter().filter(|(_, inner)| !inner.is_null());
            // The keys below `read` are names, and all of their values are commands.
            let is_named = COMMAND_KEYS.contains(&key);
            let pairs = used.map(|(name, inner)| {
                let value = write(if is_named { key } else { name }, inner);
                format!("{}: {value}", quote(name))
            });
            format!("{{{}}}", Vec::from_iter(pairs).join(", "))
        }
        other => other.to_string(),
    }
}

/// `text` as it stands between double quotes.
fn escape(text: &str) -> String {
    let quoted = json!(text).to_string();
    quoted[1..quoted.len() - 1]
        .replace("<%", "\\x3c%")
        .replace("%>", "%\\x3e")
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
        format!("\"{}\"", escape(text))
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
