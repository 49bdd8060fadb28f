//! The table of the members that stand in for each other. `sweep` and `explore` both read it.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::config::Node;

/// The suites of each service that has several, by its name.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(transparent)]
pub(crate) struct Replicas(pub BTreeMap<String, Vec<String>>);

impl Replicas {
    /// The form of the table in a kitchen file.
    pub const FORM: &str = "a map such as `{web: [blue, green]}`";

    pub fn read(node: &Node) -> Option<Self> {
        serde_json::from_value(node.to_json()).ok()
    }

    /// Takes `web1` and `web2` for replicas of `web`.
    pub fn from_names<'a>(suites: impl IntoIterator<Item = &'a str>) -> Self {
        let mut groups: BTreeMap<String, Vec<String>> = BTreeMap::new();
        for suite in suites {
            let group = groups.entry(stem(suite).into()).or_default();
            group.push(suite.into());
        }
        groups.retain(|_, group| group.len() > 1);
        Self(groups)
    }

    /// A member without replicas is a service of its own name.
    pub fn name_service<'a>(&'a self, suite: &'a str) -> &'a str {
        let mut groups = self.0.iter();
        let group = groups.find(|(_, suites)| suites.iter().any(|own| own == suite));
        group.map_or(suite, |(name, _)| name)
    }
}

/// `web` of `web2`, `web-2` and `web_b`.
pub(crate) fn stem(suite: &str) -> &str {
    match suite.rsplit_once(['-', '_']) {
        Some((stem, letter)) if letter.len() == 1 => stem,
        _ => suite
            .trim_end_matches(|letter: char| letter.is_ascii_digit())
            .trim_end_matches(['-', '_']),
    }
}
