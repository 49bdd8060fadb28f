//! `wait` and its conditions.

use std::time::Duration;

use super::super::fields::{Fields, Incomplete, incomplete};
use super::super::step::{Action, Condition};
use crate::config::key::{Key, key, key_names, keys};
use crate::matrix::action::form::{Effect, Form, TRANSPORT};
use crate::matrix::kind::Kind;

pub(super) const HTTP_STATUS: Key = key! {
    /// The status of the answer.
    status: U16, default "any below 400"
};

pub(super) const HTTP_BODY: Key = key! {
    /// A regular expression that the answer's body matches.
    body: Text
};

pub(super) const WAIT: Form = Form {
    meaning: "Waits until one of `port`, `http`, `command`, `file`, `log` and `healthy` holds; \
              without one, until the suite is `ready`. Every other key \
              is a setting of the transport for this step.",
    declared_keys: keys! {
        /// Until this port accepts connections.
        port: U16;
        /// Until this URL answers.
        http: Either(&[Text, Object(keys! {
            /// The URL, or the member's part of one: `/health` (port 80), `:8080/health`.
            url: Text, required;
            HTTP_STATUS; HTTP_BODY;
        })]);
        /// Until this shell command exits with 0.
        command: Text;
        /// Until this file exists.
        file: Text;
        /// Until a line of a file matches.
        log: Object(keys! {
            /// The file on the member.
            file: Text, default "the output of a Compose service since its last start";
            /// A regular expression that a line of it matches.
            matches: Text, required;
        });
        /// Until a Compose service passes its health check, or has completed if it is a one-shot.
        healthy: Flag;
        /// Pause between two checks.
        interval: DURATION, default "500ms";
        TRANSPORT;
    },
    example: "- step: wait db\n  port: 5432\n  timeout: 30s\n- step: wait web1\n  http: {url: \":8080/health\", status: 200, body: ^ok}\n- step: wait db\n  log: {file: /var/log/db.log, matches: ready to accept}",
    needs: Some("port: 80"),
    plugins: &[Kind::Transport],
    effect: Effect::Checks,
    group: "wait",
    is_read_only: true,
    ..Form::new("wait MEMBERS")
};

pub(super) fn wait(suite: &str, fields: &mut Fields<'_, '_>) -> Result<Action, Incomplete> {
    Ok(Action::Wait {
        condition: condition(suite, fields)?,
        interval: fields
            .span("interval")
            .unwrap_or(Duration::from_millis(500)),
    })
}

pub(super) const CONDITIONS: [&str; 6] = key_names(WAIT.declared_keys);

fn condition(suite: &str, fields: &mut Fields<'_, '_>) -> Result<Condition, Incomplete> {
    let given: Vec<_> = CONDITIONS
        .into_iter()
        .filter(|key| fields.take(key).is_some())
        .collect();
    let [one] = given.as_slice() else {
        let message = if given.is_empty() {
            format!("`wait {suite}` needs a condition")
        } else {
            format!(
                "`wait {suite}` has several conditions: {}",
                given.join(", ")
            )
        };
        return Err(incomplete(
            message,
            "give one of `port`, `http`, `command`, `file`, `log`, `healthy`; several conditions are several steps",
        ));
    };
    let condition = match *one {
        "port" => fields.port("port").map(Condition::Port),
        "command" => fields.command("command").map(Condition::Command),
        "file" => fields.text("file").map(Condition::File),
        "http" => http(fields),
        "healthy" if fields.flag("healthy") => Some(Condition::Command(String::new())),
        "healthy" => {
            return Err(incomplete(
                "`healthy` must be true".to_owned(),
                "to check that a service is down, add `expect_failure: true`",
            ));
        }
        _ => log(fields),
    };
    let needed = if *one == "log" {
        "`matches`, and `file` unless the member is a Compose service"
    } else {
        "`url`"
    };
    condition.ok_or_else(|| {
        incomplete(
            format!("`{one}` is incomplete"),
            format!("write `{one}: {{…}}` with {needed}"),
        )
    })
}

fn http(fields: &mut Fields<'_, '_>) -> Option<Condition> {
    if fields.take("http")?.as_map().is_none() {
        return Some(Condition::Http {
            url: fields.text("http")?,
            status: None,
            body: None,
        });
    }
    let mut inner = fields.inner("http")?;
    let url = inner.text("url");
    let status = inner.number("status");
    let body = inner.pattern("body");
    inner.finish("`http`");
    Some(Condition::Http {
        url: url?,
        status,
        body,
    })
}

fn log(fields: &mut Fields<'_, '_>) -> Option<Condition> {
    let mut inner = fields.inner("log")?;
    let file = match inner.take("file") {
        Some(_) => inner.text("file"),
        None => Some(String::new()),
    };
    let matches = inner.pattern("matches");
    inner.finish("`log`");
    Some(Condition::Log {
        file: file?,
        matches: matches?,
    })
}
