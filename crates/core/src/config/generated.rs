//! Values of the tree that no file has.

use serde_json::Value as Json;

use crate::config::node::{Entry, Map, Node, Value};
use crate::config::source::Span;

/// Sets `key` to a value that no file has. Messages about it point to `span`.
pub(super) fn insert(map: &mut Map, key: &str, value: &Json, span: Span) {
    let node = generated(value, span);
    map.insert(key.to_owned(), Entry { key: span, node });
}

pub(super) fn generated(value: &Json, span: Span) -> Node {
    let value = match value {
        Json::Array(list) => Value::List(list.iter().map(|it| generated(it, span)).collect()),
        Json::Object(entries) => {
            let mut map = Map::new();
            for (key, value) in entries {
                insert(&mut map, key, value, span);
            }
            Value::Map(map)
        }
        scalar => Value::Scalar(scalar.clone()),
    };
    Node { value, span }
}

/// Appends `names` to the list or the single name at `key`.
pub(super) fn extend_list(map: &mut Map, key: &str, names: &[&str], span: Span) {
    let mut list = map
        .get(key)
        .map(|entry| entry.node.one_or_many().to_vec())
        .unwrap_or_default();
    list.extend(names.iter().map(|name| generated(&Json::from(*name), span)));
    let node = Node {
        value: Value::List(list),
        span,
    };
    map.insert(key.into(), Entry { key: span, node });
}
