//! The meaning of a scalar without quotes, which differs between the tools that read YAML.

mod kubectl;
mod openstack;
pub mod psych;

use serde_json::Value;

/// In all dialects, a map's own keys win over those of a merge key (`<<`).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Dialect {
    /// Every scalar but null is the text that was written. For files that only the kitchen reads.
    Literal,
    /// The scalars of Ruby's Psych, as in `kitchen.yml`. Dates stay text.
    Psych,
    /// As openstacksdk: the numbers of PyYAML, turned back into text. A key may be repeated.
    Openstack,
    /// The scalars of kubectl.
    Kubectl,
}

impl Dialect {
    /// The boolean that `text` is only because it is the value of `key`.
    pub(crate) fn resolve_flag(self, key: &str, text: &str) -> Option<bool> {
        openstack::resolve_flag(key, text).filter(|_| self == Self::Openstack)
    }

    pub(crate) fn resolve_scalar(self, text: &str) -> Value {
        match self {
            _ if matches!(text, "" | "~" | "null" | "Null" | "NULL") => Value::Null,
            Self::Literal => text.into(),
            Self::Psych => psych::resolve(text).unwrap_or_else(|_| text.into()),
            Self::Openstack => openstack::resolve(text),
            Self::Kubectl => kubectl::resolve(text),
        }
    }
}
