//! `exec` and `run`.

use std::collections::BTreeMap;

use super::super::fields::{Fields, Incomplete, incomplete};
use super::super::step::{Action, Expect};
use crate::config::Value;
use crate::config::key::{Key, key, keys};
use crate::matrix::action::form::{Effect, Form, TRANSPORT};
use crate::matrix::kind::Kind;

const ENVIRONMENT: Key = key! {
    /// Variables of the command.
    environment: Map(&SCALAR)
};

pub(super) const EXEC: Form = Form {
    meaning: "Runs a command on the member. Every other key is a setting of the \
              transport for this step.",
    declared_keys: keys! {
        /// The command, for a shell of the member.
        command: Text;
        ENVIRONMENT;
        /// The expected result. A number is an exit code.
        expect: Either(&[Integer, Object(keys! {
            /// The exit code.
            exit_code: Integer, default "0";
            /// Text in the standard output.
            contains: TEXT_OR_NUMBER;
            /// A regular expression that matches the standard output.
            matches: Text;
        })]), default "0";
        TRANSPORT;
    },
    example: "- step: exec web1\n  command: uptime\n  expect: {exit_code: 0, matches: 'load average: \\d'}",
    needs: Some("command: COMMAND"),
    plugins: &[Kind::Transport],
    effect: Effect::Checks,
    group: "exec",
    ..Form::new("exec MEMBERS")
};

pub(super) const RUN: Form = Form {
    meaning: "Runs a command on the workstation, which reaches the members. It must exit with 0.",
    declared_keys: keys! {
        /// The command, for a shell.
        command: Text;
        /// Directory of the command, relative to the project.
        cwd: Text, default "the project";
        ENVIRONMENT;
    },
    example: "- step: run\n  command: curl --fail http://{{peers.web1.address}}:8080/",
    needs: Some("command: COMMAND"),
    effect: Effect::Checks,
    group: "exec",
    ..Form::new("run")
};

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
            "write `- step: run` and `command: …` below it. For a command on a member, write `- step: exec SUITE`",
        ));
    }
    Ok(Action::Run {
        command: command("run", fields)?,
        cwd: fields.text("cwd"),
        environment: environment(fields),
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
