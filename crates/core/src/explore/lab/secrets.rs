//! Keeps the secrets in the user's commands out of reproducers, which users commit.
//!
//! A template takes the place of each. It reads the variable that the value came from. For any other value it
//! reads a new variable, or else a private file that stays in `.kitchen`.

use banquet_sdk_tools::Gather;
use serde_json::json;

use crate::Session;

/// Shorter values are too likely to be a part of an ordinary word.
const LEAST_LENGTH: usize = 4;

pub(super) struct HiddenValue {
    /// The value as it stands in a quoted text of the file.
    quoted: String,
    variable: String,
    /// The path and content of the private file, if the variable is not the user's.
    pub file: Option<(String, String)>,
    /// Whether it is a whole command, in which the secret could not be found.
    is_command: bool,
}

impl HiddenValue {
    pub fn is_in(&self, text: &str) -> bool {
        text.contains(&self.quoted)
    }

    /// A comment for the reproducer.
    pub fn explain(&self) -> String {
        let variable = &self.variable;
        let subject = if self.is_command {
            "a whole command, which has a secret,"
        } else {
            "a secret"
        };
        match &self.file {
            Some((path, _)) => {
                format!("It needs {subject} in the variable {variable}, or else in {path}.")
            }
            None => format!("It needs the variable {variable}."),
        }
    }

    fn template(&self) -> String {
        let name = &self.variable;
        let variable = json!(name);
        let refusal = json!(format!("this test needs a secret: set the variable {name}"));
        let stored = self.file.as_ref().map(|(path, _)| {
            let path = json!(path);
            format!("(File.read({path}) if File.exist?({path})) || ")
        });
        let stored = stored.unwrap_or_default();
        let source = format!("(ENV[{variable}] || {stored}raise({refusal}))");
        // The value stands between double quotes. YAML has Ruby's escapes, except the one for `#`.
        format!("<%= {source}.inspect[1..-2].gsub('\\#', '#') %>")
    }
}

/// The secrets in `commands`, the longest first. `stem` begins the paths of private files, and `escape`
/// writes a text as it stands between quotes.
pub(super) fn find_secrets(
    session: &Session,
    commands: &[&str],
    stem: &str,
    escape: impl Fn(&str) -> String,
) -> Vec<HiddenValue> {
    let config = session.configuration();
    let variables = &config.environment.variables;
    let mut found = Gather::declaring(config.declared.clone());
    for (name, value) in variables {
        found.variable(name, value);
    }
    found.tree(&json!(commands));
    let mut values = found.into_values();
    values.extend(config.secrets().into_values());
    values.retain(|value| value.len() >= LEAST_LENGTH);
    values.sort_by_key(|value| (std::cmp::Reverse(value.len()), value.clone()));
    values.dedup();
    // The run may know a secret from a file, or in a quoted or encoded form.
    let has_other_secret = |command: &&str| {
        let rest = values
            .iter()
            .fold(command.to_string(), |text, value| text.replace(value, " "));
        session.secrets().mask(&rest) != rest
    };
    let (hidden, shown): (Vec<&str>, Vec<&str>) =
        commands.iter().copied().partition(has_other_secret);
    values.retain(|value| shown.iter().any(|command| command.contains(value)));
    values.splice(..0, hidden.into_iter().map(String::from));
    let mut count = 0;
    let hide = |value: String| {
        let own = variables.iter().find(|(_, known)| *known == value);
        count += usize::from(own.is_none());
        let quoted = escape(&value);
        HiddenValue {
            variable: own.map_or(format!("KITCHEN_SECRET_{count}"), |(name, _)| name.clone()),
            is_command: commands.contains(&value.as_str()),
            file: own
                .is_none()
                .then(|| (format!("{stem}.secret-{count}"), value)),
            quoted,
        }
    };
    values.into_iter().map(hide).collect()
}

/// Replaces the `secrets` in a quoted command.
pub(super) fn hide_secrets(text: &str, secrets: &[HiddenValue]) -> String {
    let Some((secret, others)) = secrets.split_first() else {
        return text.into();
    };
    let pieces = text.split(&secret.quoted);
    let pieces: Vec<String> = pieces.map(|piece| hide_secrets(piece, others)).collect();
    pieces.join(&secret.template())
}
