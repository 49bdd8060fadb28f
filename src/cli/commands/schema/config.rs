//! The schema of kitchen.yml: its own keys, and those of every plugin of this build.

use banquet_core::matrix::{self, Kind};
use banquet_core::registry::Registry;
use banquet_sdk::PluginInfo;
use schemars::Schema;
use schemars::transform::{RecursiveTransform, Transform};
use serde_json::{Map, Value, json};

const DESCRIPTION: &str = "A project of clusters and machines to test. <https://kitchen.ci> describes \
    the keys that are Test Kitchen's; multisuites are Banquet's.";

const QUOTED_NUMBER: &str = r"[-+]?[0-9.][0-9.,_]*([eE][-+]?[0-9]+)?";
const QUOTED_BOOLEAN: &str =
    "[Tt][Rr][Uu][Ee]|[Ff][Aa][Ll][Ss][Ee]|[Yy][Ee][Ss]|[Nn][Oo]|[Oo][Nn]|[Oo][Ff][Ff]";

/// As [`schema`], but numbers and booleans may also be in quotes, as the kitchen accepts them.
pub fn for_editors(registry: &Registry) -> Schema {
    let mut schema = schema(registry);
    RecursiveTransform(allow_quotes).transform(&mut schema);
    schema
}

fn allow_quotes(schema: &mut Schema) {
    let mut types = match schema.get("type") {
        Some(Value::Array(types)) => types.clone(),
        Some(one) => vec![one.clone()],
        None => return,
    };
    let patterns = types.iter().filter_map(|name| match name.as_str()? {
        "integer" | "number" => Some(QUOTED_NUMBER),
        "boolean" => Some(QUOTED_BOOLEAN),
        _ => None,
    });
    let pattern = patterns.collect::<Vec<_>>().join("|");
    if !pattern.is_empty() && !types.contains(&json!("string")) {
        types.push("string".into());
        schema.insert("type".into(), types.into());
        schema.insert("pattern".into(), format!(r"^\s*({pattern})\s*$").into());
    }
}

/// The whole schema.
fn schema(registry: &Registry) -> Schema {
    let mut schema = Schema::from(matrix::schema::of_file());
    schema.insert("title".into(), "kitchen.yml".into());
    schema.insert("description".into(), DESCRIPTION.into());
    let mut definitions = match schema.remove("$defs") {
        Some(Value::Object(definitions)) => definitions,
        _ => Map::new(),
    };
    for kind in Kind::ALL {
        let names = registry.names(kind);
        definitions.insert(kind.key().into(), section(kind, &names));
        for name in &names {
            if let Some(info) = registry.info(kind, name) {
                plugin(kind, name, &info, &mut definitions);
            }
        }
    }
    for name in ["Platform", "Suite", "Multisuite"] {
        if let Some(Value::Object(map)) = definitions.get_mut(name) {
            closed(map);
        }
    }
    closed(schema.ensure_object());
    schema.insert("$defs".into(), Value::Object(definitions));
    schema
}

/// Refuses keys that nothing reads, so that an editor marks them; those that begin as here hold
/// anchors.
fn closed(map: &mut Map<String, Value>) {
    map.insert("patternProperties".into(), json!({"^(x-|_|\\.)": true}));
    map.insert("additionalProperties".into(), false.into());
}

/// A plugin's name, or a map with the keys of the plugin that it names; without a name those of
/// all, since another level names it.
fn section(kind: Kind, names: &[String]) -> Value {
    let reference = |name: &String| json!({"$ref": format!("#/$defs/{}", place(kind, name))});
    let named = names.iter().map(|name| {
        json!({
            "if": {"properties": {"name": {"const": name}}, "required": ["name"]},
            "then": reference(name),
        })
    });
    let unnamed = json!({
        "if": {"not": {"required": ["name"]}},
        "then": {"anyOf": names.iter().map(reference).chain([json!({})]).collect::<Vec<_>>()},
    });
    let words = format!(
        "Name of the {}; plugins beside this program may add to these.",
        kind.key()
    );
    let name = json!({
        "description": words,
        "anyOf": [{"enum": names}, {"type": "string"}],
    });
    json!({
        "anyOf": [
            name,
            {
                "type": ["object", "null"],
                "properties": {"name": name},
                "allOf": named.chain([unnamed]).collect::<Vec<_>>(),
            },
        ],
    })
}

fn place(kind: Kind, name: &str) -> String {
    format!("{}-{name}", kind.key())
}

/// Puts the schema of a plugin and all that it refers to among the definitions, under names of
/// their own.
fn plugin(kind: Kind, name: &str, info: &PluginInfo, into: &mut Map<String, Value>) {
    let (place, mut schema) = (place(kind, name), info.schema());
    let rename_reference = |schema: &mut Schema| {
        if let Some(Value::String(target)) = schema.get_mut("$ref") {
            *target = target.replacen("#/$defs/", &format!("#/$defs/{place}-"), 1);
        }
    };
    RecursiveTransform(rename_reference).transform(&mut schema);
    let Value::Object(mut map) = schema.to_value() else {
        return;
    };
    map.remove("$schema");
    if !info.summary.is_empty() {
        map.insert("description".into(), info.summary.as_ref().into());
    }
    if let Some(Value::Object(own)) = map.remove("$defs") {
        for (name, definition) in own {
            into.insert(format!("{place}-{name}"), definition);
        }
    }
    into.insert(place, Value::Object(map));
}
