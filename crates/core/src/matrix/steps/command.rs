//! `exec`, `run` and `fetch`.

use std::collections::BTreeMap;

use super::super::fields::Fields;
use super::super::step::{Action, Expect};
use super::options::{Incomplete, incomplete};
use crate::config::Value;

pub(super) fn exec(_: &str, fields: &mut Fields<'_, '_>) -> Result<Action, Incomplete> {
    Ok(Action::Exec {
        command: command("exec", fields)?,
        environment: environment(fields),
        expect: expect(fields),
    })
}

/// `run`, after which `rest` is written.
pub(super) fn run(rest: &str, fields: &mut Fields<'_, '_>) -> Result<Action, Incomplete> {
    if !rest.is_empty() {
        return Err(incomplete(
            format!("`run` acts on the workstation, and `{rest}` is no option of it"),
            "write `- step: run` and `command: …` below it",
        ));
    }
    Ok(Action::Run {
        command: command("run", fields)?,
        cwd: fields.text("cwd"),
        environment: environment(fields),
    })
}

pub(super) fn fetch(_: &str, fields: &mut Fields<'_, '_>) -> Result<Action, Incomplete> {
    let paths = fields.texts("path").filter(|it| !it.is_empty());
    paths.map(Action::Fetch).ok_or_else(|| {
        incomplete(
            "`fetch` without a `path`",
            "write `path: /var/log` below it",
        )
    })
}

fn command(word: &str, fields: &mut Fields<'_, '_>) -> Result<String, Incomplete> {
    fields.command("command").ok_or_else(|| {
        let suite = if word == "run" { "" } else { " SUITE" };
        incomplete(
            format!("`{word}` without a `command`"),
            format!("write `- step: {word}{suite}` and `command: …` below it"),
        )
    })
}

fn expect(fields: &mut Fields<'_, '_>) -> Expect {
    let mut expect = Expect::default();
    match fields.take("expect").map(|node| &node.value) {
        None => {}
        Some(Value::Scalar(_)) => expect.exit_code = fields.number("expect").unwrap_or_default(),
        Some(_) => {
            if let Some(mut inner) = fields.inner("expect") {
                expect.exit_code = inner.number("exit_code").unwrap_or_default();
                expect.contains = inner.text("contains");
                expect.matches = inner.pattern("matches");
                inner.finish("`expect`");
            }
        }
    }
    expect
}

fn environment(fields: &mut Fields<'_, '_>) -> BTreeMap<String, String> {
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
