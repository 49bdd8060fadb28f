//! What tells one bug from another, from run to run. An entry of `accept` has the same form.

use std::fmt;

use serde::Deserialize;
use serde_json::json;

/// In an entry of `accept`, a key that is left out fits anything.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(default)]
pub(crate) struct Identity {
    pub rule: String,
    pub suspect: Option<String>,
    pub cause: Option<String>,
    pub peer: Option<String>,
    /// The names of the reads that show the damage.
    pub read: Vec<String>,
    /// A member or service that was hit or broke.
    pub member: Option<String>,
    pub fault: Option<String>,
}

impl Identity {
    /// Reads entries as a finding prints them.
    pub fn parse_list(text: &str) -> Option<Vec<Self>> {
        banquet_yaml::generated::from_str(&format!("[{text}]")).ok()
    }

    /// Whether it says anything about the diagnosis.
    pub fn needs_diagnosis(&self) -> bool {
        self.suspect.is_some() || self.cause.is_some() || self.peer.is_some()
    }

    /// Such as `recovers/web/old-address/app`. Related rules have the same `family`.
    pub fn write_id(&self, family: &str) -> String {
        let diagnosis = [&self.suspect, &self.cause, &self.peer];
        let trigger = [&self.fault, &self.member];
        let mut parts = vec![family];
        parts.extend(diagnosis.into_iter().flatten().map(String::as_str));
        parts.extend(trigger.into_iter().flatten().map(String::as_str));
        parts.extend(self.read.iter().map(|name| name.trim_start_matches("./")));
        parts.join("/")
    }
}

/// One line of YAML.
impl fmt::Display for Identity {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let reads: Vec<String> = self.read.iter().map(|name| quote(name)).collect();
        let reads = (!reads.is_empty()).then(|| format!("[{}]", reads.join(", ")));
        let keys = [
            ("suspect", self.suspect.as_deref().map(quote)),
            ("cause", self.cause.clone()),
            ("peer", self.peer.as_deref().map(quote)),
            ("read", reads),
            ("member", self.member.as_deref().map(quote)),
            ("fault", self.fault.clone()),
        ];
        write!(formatter, "{{rule: {}", self.rule)?;
        for (key, value) in keys {
            if let Some(value) = value {
                write!(formatter, ", {key}: {value}")?;
            }
        }
        formatter.write_str("}")
    }
}

/// Whether `text` is a name or a path that needs no quotes in YAML.
pub(crate) fn is_plain_name(text: &str) -> bool {
    let mut letters = text.chars();
    text.starts_with(|first: char| first.is_alphabetic() || first == '.')
        && letters.all(|letter| letter.is_alphanumeric() || "-_./+".contains(letter))
        && banquet_yaml::psych::resolve(text).is_ok_and(|value| value == text)
}

fn quote(name: &str) -> String {
    if is_plain_name(name) {
        name.into()
    } else {
        json!(name).to_string()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn any_name_survives_as_an_entry() {
        for name in ["web", "no", "8080", "a, b}", "./read", "paid orders"] {
            let identity = Identity {
                rule: "once".into(),
                suspect: Some(name.into()),
                read: vec![name.into()],
                ..Identity::default()
            };
            let text = format!("{identity}, {identity}");
            assert_eq!(Identity::parse_list(&text), Some(vec![identity; 2]));
        }
    }
}
