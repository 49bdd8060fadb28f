//! `secrets`: keys and variables whose values are never shown, beside those whose names suggest a secret.

use std::sync::Arc;

use banquet_system::Gather;
use serde_json::Value;

use super::loaded::Config;
use super::source::Sources;
use super::{Node, Problem, Problems, Source};

const KEY: &str = "secrets";

/// The names that all files declare together: one file cannot take back what another one hides.
pub(super) fn read(
    files: &[(Arc<Source>, Node)],
    sources: &Sources,
    problems: &mut Problems,
) -> Vec<String> {
    let mut names: Vec<String> = Vec::new();
    for node in files.iter().filter_map(|(_, node)| node.get(KEY)) {
        for item in node.one_or_many().iter().filter(|item| !item.is_null()) {
            match item.as_str() {
                Some(name) if names.iter().any(|known| known == name) => {}
                Some(name) => names.push(name.to_owned()),
                None => {
                    let message = format!(
                        "`{KEY}` takes names of keys and variables, and this is {}",
                        item.described()
                    );
                    problems.push(
                        Problem::error(message)
                            .at(sources, item.span, "no name")
                            .help("Write the name, not the value: `secrets: [DB_PASS]`."),
                    );
                }
            }
        }
    }
    names
}

impl Config {
    /// All that must not be shown: the values of keys and variables of the workstation that are
    /// named like secrets or declared as such, passwords in addresses and command lines.
    pub fn secrets(&self) -> Gather {
        let mut gather = Gather::declaring(self.declared.iter().cloned());
        // The names in the list are no secrets themselves.
        let entries = self.tree.iter().filter(|(key, _)| *key != KEY);
        let entries = entries.map(|(key, entry)| (key.clone(), entry.node.to_json()));
        gather.tree(&Value::Object(entries.collect()));
        for (name, value) in &self.environment.variables {
            gather.variable(name, value);
        }
        gather
    }
}
