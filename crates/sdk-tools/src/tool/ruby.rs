//! Text and values in generated Ruby.

use serde_json::{Map, Value};

/// How a generated file writes JSON values as Ruby. Each kind of file has its own escaping.
#[derive(Clone, Copy, Debug)]
pub struct Syntax {
    /// Writes a string.
    pub string: fn(&str) -> String,
    /// Writes a key of a hash, with the `:` or `=>` after it.
    pub key: fn(&str) -> String,
    /// The text before and after the pairs of a hash.
    pub braces: [&'static str; 2],
}

impl Syntax {
    /// Writes `value` as an expression.
    pub fn literal(&self, value: &Value) -> String {
        match value {
            Value::Null => "nil".into(),
            Value::Bool(_) | Value::Number(_) => value.to_string(),
            Value::String(text) => (self.string)(text),
            Value::Array(items) => {
                let items: Vec<_> = items.iter().map(|item| self.literal(item)).collect();
                format!("[{}]", items.join(", "))
            }
            Value::Object(map) => self.braces.join(&self.pairs(map)),
        }
    }

    /// Writes the pairs of `map` without braces.
    pub fn pairs(&self, map: &Map<String, Value>) -> String {
        let pair =
            |(key, value): (&String, _)| format!("{} {}", (self.key)(key), self.literal(value));
        Vec::from_iter(map.iter().map(pair)).join(", ")
    }
}

/// `text` as a string literal in which nothing is interpolated.
pub fn quote(text: &str) -> String {
    let mut quoted = String::from("\"");
    for c in text.chars() {
        match c {
            '"' | '\\' | '#' => quoted.extend(['\\', c]),
            '\n' => quoted.push_str("\\n"),
            c if c.is_control() => quoted.push_str(&format!("\\u{{{:x}}}", u32::from(c))),
            c => quoted.push(c),
        }
    }
    quoted + "\""
}

/// Whether `text` can be the name of a method, or of a symbol without quotes.
pub fn is_word(text: &str) -> bool {
    let mut chars = text.chars();
    chars
        .next()
        .is_some_and(|c| c.is_ascii_alphabetic() || c == '_')
        && chars.all(|c| c.is_ascii_alphanumeric() || c == '_')
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_text_is_never_code() {
        assert_eq!(
            quote("a\"; `id` #{x} #$y #@z \\ \n\u{1}"),
            r##""a\"; `id` \#{x} \#$y \#@z \\ \n\u{1}""##
        );
    }
}
