//! Quoting for the YAML that `kitchen migrate` prints.

/// Text as YAML: plain where that can only be text.
pub fn scalar(text: &str) -> String {
    let word = |letter: char| letter.is_ascii_alphanumeric() || " ._-/".contains(letter);
    let reserved = ["yes", "no", "on", "off", "true", "false", "null", "y", "n"];
    let plain = text.starts_with(|first: char| first.is_ascii_alphabetic())
        && text.chars().all(word)
        && !text.ends_with(' ')
        && !reserved.contains(&text.to_lowercase().as_str());
    if plain {
        text.into()
    } else {
        serde_json::Value::from(text).to_string()
    }
}
