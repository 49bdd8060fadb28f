//! Values as Ruby writes them. Nothing in a text is code: no interpolation, no way out of quotes.

use banquet_sdk_tools::tool::ruby::Syntax;
pub use banquet_sdk_tools::tool::ruby::{is_word, quote as text};
use serde_json::{Map, Value};

/// A text like `:nfs` is a symbol, as in YAML that Ruby reads.
const SYNTAX: Syntax = Syntax {
    string: |value| match value.strip_prefix(':') {
        Some(symbol) if is_word(symbol) => value.to_owned(),
        _ => text(value),
    },
    key: |key| match key.strip_prefix(':').unwrap_or(key) {
        key if is_word(key) => format!("{key}:"),
        key => format!("{}:", text(key)),
    },
    braces: ["{", "}"],
};

/// A value as a Ruby expression.
pub fn literal(value: &Value) -> String {
    SYNTAX.literal(value)
}

/// The pairs of a map as arguments with names.
pub fn options(map: &Map<String, Value>) -> String {
    SYNTAX.pairs(map)
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn values() {
        for (value, ruby) in [
            (json!(null), "nil"),
            (json!(5), "5"),
            (json!(true), "true"),
            (json!(":nfs"), ":nfs"),
            (json!(":two words"), "\":two words\""),
            (json!(["a", 1]), "[\"a\", 1]"),
            (
                json!({"ip": "10.0.0.2", ":type": "dhcp", "a-b": {"c": 1}}),
                "{ip: \"10.0.0.2\", type: \"dhcp\", \"a-b\": {c: 1}}",
            ),
        ] {
            assert_eq!(literal(&value), ruby);
        }
    }
}
