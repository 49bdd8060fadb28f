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

/// What `wait` waits for. Its texts may hold expressions.
#[derive(Serialize)]
pub(crate) enum Condition {
    Machine(Probe),
    Service(Goal),
}

/// A condition that any machine can have.
#[derive(Serialize)]
pub(crate) enum Probe {
    /// The member accepts connections on this port.
    Port(u16),
    /// Its URL can be a path of the member: `/health`, `:8080/health`.
    Http(HttpCheck),
    /// This command exits with 0 on the member.
    Command(String),
    /// This file exists on the member.
    File(String),
    /// A line of this file on the member matches.
    Log { file: String, matches: String },
}

/// A condition that only a service can have.
#[derive(Serialize)]
pub(crate) enum Goal {
    Healthy,
    Ports,
    ExitCode(u8),
    /// A line of its output matches this regular expression.
    Output(String),
}

impl Condition {
    pub fn probe(&self) -> Option<&Probe> {
        match self {
            Self::Machine(probe) => Some(probe),
            Self::Service(_) => None,
        }
    }

    pub fn describe(&self) -> String {
        match self {
            Self::Machine(Probe::Port(port)) => format!("port {port}"),
            Self::Machine(Probe::Http(check)) => format!("http {}", check.url),
            Self::Machine(Probe::Command(command)) => format!("command `{command}`"),
            Self::Machine(Probe::File(file)) => format!("file {file}"),
            Self::Machine(Probe::Log { file, matches }) => {
                format!("a line of {file} that matches /{matches}/")
            }
            Self::Service(Goal::Healthy) => "until healthy".into(),
            Self::Service(Goal::Ports) => "ports".into(),
            Self::Service(Goal::ExitCode(code)) => format!("until it exits with {code}"),
            Self::Service(Goal::Output(matches)) => {
                format!("a line of its output that matches /{matches}/")
            }
        }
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
        "port" => fields.port(one).map(Probe::Port).map(Condition::Machine),
        "command" => fields
            .command(one)
            .map(Probe::Command)
            .map(Condition::Machine),
        "file" => fields.text(one).map(Probe::File).map(Condition::Machine),
        "http" => HttpCheck::read(fields)
            .map(Probe::Http)
            .map(Condition::Machine),
        "exit_code" => {
            // A wrong number has its own error.
            let code = fields.number(one).unwrap_or_default();
            Some(Condition::Service(Goal::ExitCode(code)))
        }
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
        "healthy" if fields.flag(one) => Some(Condition::Service(Goal::Healthy)),
        "ports" if fields.flag(one) => Some(Condition::Service(Goal::Ports)),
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
        return Some(Condition::Service(Goal::Output(fields.pattern("log")?)));
    }
    let mut inner = fields.inner("log")?;
    let file = inner.take("file").map(|_| inner.text("file"));
    let matches = inner.pattern("matches");
    inner.finish("`log`");
    Some(match file {
        Some(file) => Condition::Machine(Probe::Log {
            file: file?,
            matches: matches?,
        }),
        None => Condition::Service(Goal::Output(matches?)),
    })
}
