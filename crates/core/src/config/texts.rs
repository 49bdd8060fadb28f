//! The texts in the settings of a plugin.

use banquet_sdk::Section;
use serde_json::Value;

use super::node::escaped;

/// Calls `visit` with each text of `section`, at any depth, and with its JSON pointer.
pub(crate) fn for_each_text<'a>(section: &'a Section, visit: &mut dyn FnMut(&'a str, &str)) {
    for (key, value) in &section.values {
        walk(value, &format!("/{}", escaped(key)), visit);
    }
}

fn walk<'a>(value: &'a Value, pointer: &str, visit: &mut dyn FnMut(&'a str, &str)) {
    match value {
        Value::String(text) => visit(text, pointer),
        Value::Array(list) => {
            for (index, item) in list.iter().enumerate() {
                walk(item, &format!("{pointer}/{index}"), visit);
            }
        }
        Value::Object(map) => {
            for (key, item) in map {
                walk(item, &format!("{pointer}/{}", escaped(key)), visit);
            }
        }
        _ => {}
    }
}
