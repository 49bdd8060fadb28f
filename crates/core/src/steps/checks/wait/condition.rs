//! Reads and describes the condition of a `wait`.

use crate::step::*;
use crate::steps::checks::http::HttpCheck;

pub(super) const CONDITIONS: &[&str] = &[
    "port",
    "http",
    "command",
    "file",
    "log",
    "healthy",
    "ports",
    "exit_code",
];

/// What `wait` waits for.
#[derive(Serialize)]
pub(crate) enum Condition {
    /// The member accepts connections on this port.
    Port(u16),
    /// Its URL can be a path of the member: `/health`, `:8080/health`.
    Http(HttpCheck),
    /// This command exits with 0 on the member; may hold expressions. Empty: the health check of a
    /// service.
    Command(String),
    /// This file exists on the member; may hold expressions.
    File(String),
    /// A line of this file on the member matches.
    Log {
        /// Path on the member; may hold expressions. Empty: the output of a service.
        file: String,
        matches: String,
    },
}

impl Condition {
    /// Whether it asks for the health or the output of a service.
    pub fn is_of_service(&self) -> bool {
        matches!(self, Self::Command(text) | Self::Log { file: text, .. } if text.is_empty())
    }
}

/// Refines the condition for the health of a service.
#[derive(Clone, Copy, PartialEq, Serialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Goal {
    Healthy,
    Ports,
    ExitCode(u8),
}

pub(super) fn describe_condition(condition: &Condition, goal: Goal) -> String {
    match condition {
        Condition::Port(port) => format!("port {port}"),
        Condition::Http(check) => format!("http {}", check.url),
        Condition::Command(command) if command.is_empty() => match goal {
            Goal::Healthy => "until healthy".into(),
            Goal::Ports => "ports".into(),
            Goal::ExitCode(code) => format!("until it exits with {code}"),
        },
        Condition::Log { file, matches } if file.is_empty() => {
            format!("a line of its output that matches /{matches}/")
        }
        Condition::Command(command) => format!("command `{command}`"),
        Condition::File(file) => format!("file {file}"),
        Condition::Log { file, matches } => format!("a line of {file} that matches /{matches}/"),
    }
}

pub(super) fn read_goal(fields: &mut Fields<'_, '_>) -> Goal {
    match fields.number("exit_code") {
        Some(code) => Goal::ExitCode(code),
        None if fields.flag("ports") => Goal::Ports,
        None => Goal::Healthy,
    }
}

pub(super) fn read_condition(
    suite: &str,
    fields: &mut Fields<'_, '_>,
) -> Result<Condition, Incomplete> {
    let given: Vec<_> = CONDITIONS
        .iter()
        .copied()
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
            "give one of `port`, `http`, `command`, `file`, `log`, `healthy`, `ports`, `exit_code`; several conditions are several steps",
        ));
    };
    let condition = match *one {
        "port" => fields.port("port").map(Condition::Port),
        "command" => fields.command("command").map(Condition::Command),
        "file" => fields.text("file").map(Condition::File),
        "http" => HttpCheck::read(fields).map(Condition::Http),
        "exit_code" => Some(Condition::Command(String::new())),
        "ports"
            if fields.take(one).is_some_and(|node| {
                node.as_list().is_some() || node.to_json().as_u64() > Some(1)
            }) =>
        {
            return Err(incomplete(
                "`ports` takes no numbers",
                "write `port: NUMBER`, with one step for each port",
            ));
        }
        "healthy" | "ports" if fields.flag(one) => Some(Condition::Command(String::new())),
        "healthy" | "ports" => {
            return Err(incomplete(
                format!("`{one}` must be true"),
                "to check that a service is down, add `expect_failure: true`",
            ));
        }
        _ => read_log(fields),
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

fn read_log(fields: &mut Fields<'_, '_>) -> Option<Condition> {
    if fields.take("log")?.as_map().is_none() {
        return Some(Condition::Log {
            file: String::new(),
            matches: fields.pattern("log")?,
        });
    }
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
