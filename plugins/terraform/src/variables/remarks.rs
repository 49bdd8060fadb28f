//! Names the values of kitchen.yml that the module does not get.

use banquet_system::text::unquoted;

use super::snapshot::Snapshot;
use super::syntax::parse_value;
use super::{DRIVER_VALUES, PROVISIONER_VALUES, Variables};

impl Variables {
    /// Lines for the user. They quote no value, which could be a secret.
    pub fn describe_unused_values(&self) -> Vec<String> {
        let sources = self.list_sources();
        let find_winner = |name: &str| {
            sources
                .iter()
                .rfind(|source| source.assignments.contains_key(name))
        };
        let mut lines = Vec::new();
        for (name, expression) in self.driver.to_assignments(self.declarations()) {
            if let Some(winner) = find_winner(&name)
                && !is_same_value(&winner.assignments[&name], &expression)
            {
                // That is how a step makes an upgrade.
                let level = if winner.origin == PROVISIONER_VALUES {
                    ""
                } else {
                    "warning: "
                };
                lines.push(format!(
                    "{level}`{name}` of {DRIVER_VALUES} is overridden by {}",
                    winner.origin
                ));
            }
        }
        for name in self.values().keys() {
            if self.declarations().lacks(name) {
                lines.push(format!("warning: `{name}` in `variables` has no effect: the module's files do not declare it"));
            }
        }
        for name in self.driver.unset.union(&self.provisioner.unset) {
            let origin = match find_winner(name) {
                Some(winner) if winner.origin != PROVISIONER_VALUES => winner.origin,
                None if self.declarations().defaults().contains_key(name) => "the module's default",
                _ => continue,
            };
            lines.push(format!(
                "warning: `{name}` has no value in `variables`, so it comes from {origin}"
            ));
        }
        lines
    }

    /// The names of the variables and regions that have another value in `current`.
    pub fn list_differences(&self, current: &Self) -> Vec<String> {
        let [old, new] = [self, current].map(|variables| {
            let mut values = variables.declarations().defaults();
            values.extend(variables.resolve());
            values.extend(variables.snapshot.iter().flat_map(Snapshot::regions));
            values
        });
        old.keys()
            // The values of a step are never in the current settings.
            .filter(|name| !self.provisioner.values.contains_key(*name))
            .filter(|name| {
                new.get(*name)
                    .is_some_and(|value| !is_same_value(value, &old[*name]))
            })
            .cloned()
            .collect()
    }
}

/// The tool converts between `2` and `"2"`.
fn is_same_value(first: &str, second: &str) -> bool {
    let values = parse_value(first).zip(parse_value(second));
    first == second
        || values
            .is_some_and(|(first, second)| first == second || unquoted(&first) == unquoted(&second))
}
