//! Reads and writes values in the tool's language. An expression is kept as its source text, so that
//! the tool reads it exactly as its author wrote it.

use std::collections::BTreeMap;
use std::fmt::Write;

use hcl::edit::Span;
use hcl::edit::parser::{parse_body, parse_expr};
use hcl::edit::structure::Body;
use serde_json::Value;

/// Expressions by the name of their variable.
pub(crate) type Assignments = BTreeMap<String, String>;

pub(super) fn format_value(value: &Value) -> String {
    match value {
        Value::String(text) => quote(text),
        Value::Array(items) => {
            let items: Vec<String> = items.iter().map(format_value).collect();
            format!("[{}]", items.join(", "))
        }
        Value::Object(map) => {
            let entries: Vec<String> = map
                .iter()
                .map(|(key, item)| format!("{} = {}", quote(key), format_value(item)))
                .collect();
            format!("{{{}}}", entries.join(", "))
        }
        Value::Null | Value::Bool(_) | Value::Number(_) => value.to_string(),
    }
}

/// `$` and `%` could begin a template. Their own escapes, such as `$${`, depend on the characters
/// around them, so they are written as code points.
pub(super) fn quote(text: &str) -> String {
    let mut quoted = String::from('"');
    for character in text.chars() {
        if character.is_control() || "\"\\$%".contains(character) {
            let _ = write!(quoted, "\\u{:04x}", u32::from(character));
        } else {
            quoted.push(character);
        }
    }
    quoted + "\""
}

/// Leaves out names that no module can declare, because they would be read as code.
pub(super) fn format_file(assignments: &Assignments) -> String {
    let mut text = String::new();
    for (name, expression) in assignments {
        if hcl::Identifier::new(name).is_ok() {
            let _ = writeln!(text, "{name} = {expression}");
        }
    }
    text
}

/// Whether `text` is exactly one expression, so that it cannot add an assignment to a file.
pub(super) fn is_expression(text: &str) -> bool {
    parse_body(&format!("value = {text}\n")).is_ok_and(|body| body.len() == 1)
}

/// The value of an expression. Parts that need an evaluation are returned as their source text.
pub(crate) fn parse_value(expression: &str) -> Option<Value> {
    let parsed = hcl::Expression::from(parse_expr(expression).ok()?);
    serde_json::to_value(hcl::Value::from(parsed)).ok()
}

/// The assignments in a file of variables, or none if it has a syntax error.
pub(super) fn parse_file(name: &str, source: &str) -> Option<Assignments> {
    let source = source.trim_start_matches('\u{FEFF}');
    if name.ends_with(".json") {
        return list_properties(&serde_json::from_str(source).ok()?);
    }
    Some(list_attributes(&parse_body(source).ok()?, source))
}

pub(super) fn list_properties(object: &Value) -> Option<Assignments> {
    let properties = object.as_object()?.iter();
    Some(
        properties
            .map(|(name, value)| (name.clone(), format_value(value)))
            .collect(),
    )
}

/// `source` is the text from which `body` was parsed.
pub(super) fn list_attributes(body: &Body, source: &str) -> Assignments {
    body.attributes()
        .filter_map(|attribute| {
            let expression = source.get(attribute.value.span()?)?;
            Some((attribute.key.as_str().into(), expression.trim().into()))
        })
        .collect()
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn expressions_keep_their_source_text() {
        for expression in [
            "\"$${a}\"",
            "<<END\n  text\nEND",
            "[\n1, # one\n]",
            "2 * 1024 + 1",
            "true ? -1 : 2",
            "[1][0]",
        ] {
            let source = format!("\u{FEFF}# comment\r\nvalue = {expression}\nother = 1 # comment");
            let assignments = parse_file("a.tfvars", &source).unwrap();
            assert_eq!(assignments["value"], expression);
            assert_eq!(assignments["other"], "1");
        }
    }

    #[test]
    fn a_written_value_is_read_back() {
        let value = json!({"for": ["$${a} %{b} ${c}", "\"\\\n", -1.5, null, true]});
        assert_eq!(parse_value(&format_value(&value)), Some(value));
    }

    #[test]
    fn a_second_assignment_is_not_an_expression() {
        assert!(is_expression("[1] # comment"));
        assert!(!is_expression("[1]\nstage = \"production\""));
    }
}
