//! The keys that `exec` and `run` share.

use std::collections::BTreeMap;

use crate::step::*;

pub(super) const ENVIRONMENT: Key = key! {
    /// Variables of the command.
    environment: Map(&SCALAR)
};

pub(super) fn read_command(word: &str, fields: &mut Fields<'_, '_>) -> Result<String, Incomplete> {
    fields.command("command").ok_or_else(|| {
        let suite = if word == "run" { "" } else { " SUITE" };
        incomplete(
            format!("`{word}` without a `command`"),
            format!("write `- step: {word}{suite}` and `command: …` below it"),
        )
    })
}

pub(super) fn read_environment(fields: &mut Fields<'_, '_>) -> BTreeMap<String, String> {
    let Some(node) = fields.take("environment") else {
        return Default::default();
    };
    let Some(map) = node.as_map() else {
        let _: Option<()> = fields.wrong("environment", node, "a map of variables");
        return Default::default();
    };
    map.iter()
        .filter_map(|(name, entry)| Some((name.clone(), fields.variable(name, &entry.node)?)))
        .collect()
}
