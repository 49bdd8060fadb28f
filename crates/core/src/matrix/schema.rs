//! JSON Schemas, made from the declarations of keys. `kitchen schema` and `kitchen help` use them.

use serde_json::{Map, Value, json};

use super::steps::form::{Effect, Form};
use super::steps::{OPTION_KEYS, STEP_KEY};
use crate::config::key::{Key, Type};
use crate::config::{Keys, Report};

/// The schema of kitchen.yml. The caller adds `driver`, `transport`, `provisioner` and `verifier`
/// to `$defs`, because they depend on the plugins.
pub fn of_file() -> Map<String, Value> {
    let mut defs = Definitions::default();
    let mut file = defs.object(&Keys::Top.declared());
    for (name, level) in [
        ("Platform", Keys::Platform),
        ("Suite", Keys::Suite),
        ("Multisuite", Keys::Multisuite),
    ] {
        let schema = defs.object(&level.declared());
        defs.0.insert(name.into(), schema);
    }

    let block_keys = Form::all().flat_map(|form| form.block_keys).copied();
    let common = [STEP_KEY].into_iter().chain(block_keys);
    let common: Vec<Key> = common.chain(OPTION_KEYS.iter().copied()).collect();
    let mut step = defs.object(&common);
    defs.add_keys_of_actions(&mut step, Form::is_line);
    defs.0.insert("Step".into(), step);

    // The keys of a fault can stand beside `faults` of `chaos`.
    let mut chaos = defs.0["Chaos"].take();
    defs.add_keys_of_actions(&mut chaos, |it| it.is_line() && it.effect == Effect::Breaks);
    defs.0.insert("Chaos".into(), chaos);

    let mut report = schemars::schema_for!(Report);
    file["$schema"] = report.remove("$schema").unwrap_or_default();
    defs.0.insert("Report".into(), report.to_value());
    file["$defs"] = defs.0.into();
    file.as_object().cloned().unwrap_or_default()
}

/// The schema of the options that every step and block has.
pub fn of_options() -> Value {
    standalone(OPTION_KEYS)
}

/// The schema of the keys of an action, or of the map below the key of a block.
pub fn of_form(form: &Form) -> Value {
    match form.block_keys.first() {
        Some(key) => standalone(key.value.inner_keys()),
        None => standalone(form.declared_keys),
    }
}

fn standalone(keys: &[Key]) -> Value {
    let mut defs = Definitions::default();
    let mut schema = defs.object(keys);
    schema["$defs"] = defs.0.into();
    schema
}

/// The content of `$defs`.
#[derive(Default)]
struct Definitions(Map<String, Value>);

impl Definitions {
    fn object(&mut self, keys: &[Key]) -> Value {
        let mut schema = json!({"type": "object", "properties": {}});
        for key in keys {
            schema["properties"][key.name] = self.property(key);
        }
        let required = keys.iter().filter(|key| key.is_required);
        let required: Vec<&str> = required.map(|key| key.name).collect();
        if !required.is_empty() {
            schema["required"] = required.into();
        }
        schema
    }

    /// Adds the keys of the selected actions that `schema` does not have yet. If actions declare the
    /// same name, it accepts the values of all of them, and its description has a line for each.
    fn add_keys_of_actions(&mut self, schema: &mut Value, is_selected: fn(&Form) -> bool) {
        let mut uses: Vec<(&Key, Vec<&str>)> = Vec::new();
        for form in Form::all().filter(|form| is_selected(form)) {
            for key in form.declared_keys {
                match uses.iter_mut().find(|(known, _)| *known == key) {
                    Some((_, actions)) => actions.push(form.word),
                    None => uses.push((key, vec![form.word])),
                }
            }
        }
        uses.retain(|(key, _)| schema["properties"].get(key.name).is_none());
        for (key, actions) in uses {
            let property = &mut schema["properties"][key.name];
            let line = format!("{}: {}", actions.join(", "), description(key));
            let mut types = property["anyOf"].as_array().cloned().unwrap_or_default();
            for value in [self.value(key.value), self.value(Type::Null)] {
                if !types.contains(&value) {
                    types.push(value);
                }
            }
            let earlier = property["description"].as_str();
            let lines = earlier.map_or_else(|| line.clone(), |it| format!("{it}\n{line}"));
            *property = json!({"description": lines, "anyOf": types});
        }
    }

    fn property(&mut self, key: &Key) -> Value {
        let mut schema = self.value(key.value);
        if !key.is_required {
            schema = json!({"anyOf": [schema, self.value(Type::Null)]});
        }
        schema["description"] = description(key).into();
        schema
    }

    fn value(&mut self, value: Type) -> Value {
        match value {
            Type::Any => json!({}),
            Type::Null => json!({"type": "null"}),
            Type::Text => json!({"type": "string"}),
            Type::Flag => json!({"type": "boolean"}),
            Type::Number => json!({"type": "number"}),
            Type::Integer => json!({"type": "integer"}),
            Type::Count => json!({"type": "integer", "minimum": 0}),
            Type::U16 => json!({"type": "integer", "minimum": 0, "maximum": u16::MAX}),
            Type::Word(word) => json!({"type": "string", "const": word}),
            Type::List(item) => json!({"type": "array", "items": self.value(*item)}),
            Type::Map(item) => json!({"type": "object", "additionalProperties": self.value(*item)}),
            Type::PatternMap(pattern, item) => json!({
                "type": "object",
                "patternProperties": {pattern: self.value(*item)},
                "additionalProperties": false,
            }),
            Type::OpenObject(keys) => self.object(keys),
            Type::Object(keys) => {
                let mut schema = self.object(keys);
                schema["additionalProperties"] = false.into();
                schema
            }
            Type::Either(types) => {
                json!({"anyOf": types.iter().map(|it| self.value(*it)).collect::<Value>()})
            }
            Type::Titled(title, inner) => {
                let mut schema = self.value(*inner);
                schema["title"] = title.into();
                schema
            }
            Type::Named(name, inner) => {
                let schema = self.value(*inner);
                self.0.insert(name.into(), schema);
                self.value(Type::Ref(name))
            }
            Type::Ref(name) => json!({"$ref": format!("#/$defs/{name}")}),
        }
    }
}

/// The description with the default at its end, as in the schemas of plugins.
fn description(key: &Key) -> String {
    let sentence = key.description.trim_end_matches('.');
    match key.default {
        Some(default) => format!("{sentence} [default: {default}]."),
        None => key.description.into(),
    }
}
