//! The effective settings of an instance's plugins: the configured values over the plugins' defaults.

use serde_json::{Map, Value};

use crate::Session;
use crate::matrix::{Instance, Kind};

/// The kinds of plugins in alphabetical order, as Test Kitchen reports them.
pub const KINDS_BY_NAME: [Kind; 4] = [
    Kind::Driver,
    Kind::Provisioner,
    Kind::Transport,
    Kind::Verifier,
];

impl Session {
    /// All settings of one plugin of `instance` and its `name`, sorted by key. A key without a
    /// default is null, and a default that is only described in words is `{"default": WORDS}`.
    pub fn effective_settings(&self, instance: &Instance, kind: Kind) -> Map<String, Value> {
        let plugin = instance.plugin(kind);
        let schema = self.registry().schema(kind, &plugin.name);
        let properties = schema.iter().filter_map(|it| it["properties"].as_object());
        let mut settings: Map<_, _> = properties
            .flatten()
            .map(|(key, property)| (key.clone(), default_of(property)))
            .collect();
        settings.extend(plugin.section.values.clone());
        settings.extend(plugin.section.platform_defaults().clone());
        settings.insert("name".into(), plugin.name.as_str().into());
        settings.sort_keys();
        settings
    }
}

/// The default in the schema, else the one in the description.
fn default_of(property: &Value) -> Value {
    match (&property["default"], split_description(property).1) {
        (Value::Null, Some(words)) if words != "required" => parse_default(&words),
        (value, _) => value.clone(),
    }
}

/// Splits the description of a JSON Schema property into its meaning and the default that it names:
/// `… [default: 1s].`, `…; default: 1s.`, or `` `a` (default) or `b` ``.
pub fn split_description(property: &Value) -> (String, Option<String>) {
    let description = property["description"].as_str().unwrap_or_default();
    let words = Vec::from_iter(description.split_whitespace()).join(" ");
    if let Some((before, after)) = words.split_once("` (default)")
        && let Some((_, value)) = before.rsplit_once('`')
    {
        return (format!("{before}`{after}"), Some(format!("`{value}`")));
    }
    for (start, end) in [(" [default: ", "]"), ("; default: ", "")] {
        let Some((meaning, rest)) = words.rsplit_once(start) else {
            continue;
        };
        let rest = rest.trim_end_matches('.');
        // Where more is said behind it, the default stays in its sentence.
        if let Some(default_value) = rest
            .strip_suffix(end)
            .filter(|default_value| !default_value.contains(". "))
        {
            let meaning = format!("{}.", meaning.trim_end_matches('.'));
            return (meaning, Some(default_value.to_owned()));
        }
    }
    (words, None)
}

/// A default as a description reports it: `` `5` `` or a plain word that YAML reads as one is a
/// value, all else is words.
fn parse_default(words: &str) -> Value {
    let quoted = words
        .strip_prefix('`')
        .and_then(|rest| rest.strip_suffix('`'));
    let value = match quoted.filter(|text| !text.contains('`')) {
        Some(text) => text,
        None if matches!(words, "true" | "false") || words.parse::<f64>().is_ok() => words,
        None => return serde_json::json!({"default": words}),
    };
    let parsed = banquet_yaml::generated::from_str(value);
    parsed.unwrap_or_else(|_| value.into())
}
