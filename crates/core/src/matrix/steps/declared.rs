//! Names that a file declares for its steps: `faults` at the top, and `roles` of a multisuite.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use super::Reader;
use super::form::Form;
use crate::config::file_keys::{MULTISUITE, TOP};
use crate::config::{Config, Map, Node, Problem, Problems};
use crate::matrix::model::own_fault::OwnFault;
use crate::matrix::values::fields::Fields;

/// Reads each entry of the map `key`, which must be a map with at least the keys `shape`.
fn entries<T>(
    outer: &mut Fields<'_, '_>,
    key: &'static str,
    shape: &str,
    read: impl Fn(&str, &mut Fields<'_, '_>) -> Option<T>,
) -> BTreeMap<String, T> {
    let all = outer.take(key).and_then(|node| {
        node.as_map()
            .or_else(|| outer.wrong(key, node, "a map of names"))
    });
    let mut found = BTreeMap::new();
    for (name, entry) in all.into_iter().flatten() {
        let one = entry.node.as_map().and_then(|map| {
            let mut keys = outer.other(map, outer.inner_keys(key));
            let one = read(name, &mut keys);
            keys.finish(&format!("`{name}`"));
            one
        });
        found.extend(
            one.or_else(|| outer.wrong(name, &entry.node, shape))
                .map(|one| (name.clone(), one)),
        );
    }
    found
}

impl Reader<'_> {
    /// The user's faults by their names.
    pub(crate) fn own_faults(
        config: &Config,
        problems: &mut Problems,
    ) -> BTreeMap<String, Arc<OwnFault>> {
        let written = config.tree.get("faults").and_then(|it| it.node.as_map());
        for (name, entry) in written.into_iter().flatten() {
            if Form::is_reserved(name) || name.contains(char::is_whitespace) {
                problems.push(
                    Problem::error(format!("a fault cannot have the name `{name}`"))
                        .at(&config.sources, entry.key, "here")
                        .help("Use one word that is no action."),
                );
            }
        }
        let mut top = Fields::new(&config.tree, TOP, &config.sources, problems);
        entries(
            &mut top,
            "faults",
            "`{set: COMMAND, undo: COMMAND}`",
            |name, keys| {
                let [set, undo, check, needs] =
                    ["set", "undo", "check", "needs"].map(|key| keys.command(key));
                let (local, timeout) = (
                    keys.flag("local"),
                    keys.span("timeout").unwrap_or(Duration::from_secs(60)),
                );
                Some(Arc::new(OwnFault {
                    name: name.into(),
                    set: set?,
                    undo: undo?,
                    check,
                    needs,
                    local,
                    timeout,
                }))
            },
        )
    }

    /// Learns the `roles` of `multisuite`.
    pub(crate) fn read_roles(&mut self, multisuite: &Map) {
        let written = multisuite
            .get("roles")
            .map(|it| &it.node)
            .and_then(Node::as_map);
        for (name, entry) in written.into_iter().flatten() {
            if self.suites.has(name) || ["all", "rest"].contains(&name.as_str()) {
                self.report::<()>(
                    format!("`{name}` already names suites"),
                    entry.key,
                    "give the role of the multisuite another name",
                );
            }
        }
        let mut fields = Fields::new(multisuite, MULTISUITE, self.sources, self.problems);
        self.roles = entries(&mut fields, "roles", "`{command: COMMAND}`", |_, keys| {
            keys.command("command")
        });
    }
}
