//! The keys for the commands `write` and `read`, and for the rules about their work.

use std::time::Duration;

use crate::config::file_keys::{LIMIT_OR_OFF, READS};
use crate::step::*;

const HELP: &str = "write them like `{write: ./order, read: ./list-orders}`";
pub(crate) const ID_VARIABLE: &str = "KITCHEN_ID";
pub(crate) const REPAIR_TIME: Duration = Duration::from_secs(30);

pub(crate) const WRITE: Key = key! {
    /// A command that does one piece of work, and exits with 0 if that was acknowledged. It gets a new id in
    /// `KITCHEN_ID`, and as its last argument unless it names that variable.
    write: Text
};
pub(crate) const READ: Key = key! {
    /// A command that prints the id of each effect of `write` on a line, or several such commands: a list, or a map by their names.
    read: READS
};
pub(crate) const KEEPS: Key = key! {
    /// Time for which acknowledged work may be missing once no backlog shrinks, or `false` to allow its loss.
    keeps: LIMIT_OR_OFF, default "30s"
};
pub(crate) const ONCE: Key = key! {
    /// Time in which a second effect can still appear or be undone, or `false` to allow it.
    once: LIMIT_OR_OFF, default "1s"
};
pub(crate) const AGREES: Key = key! {
    /// Time for which several `read` commands may differ, or `false` to allow that.
    agrees: LIMIT_OR_OFF, default "that of `keeps`"
};
pub(crate) const RECOVERS: Key = key! {
    /// Time in which new work must get through again.
    recovers: DURATION, default "2m"
};
pub(crate) const LIMIT: Key = key! {
    /// A `write` or `read` that takes longer is ended, and counts as failed.
    limit: DURATION, default "60s"
};

#[derive(Clone, PartialEq, Serialize)]
pub(crate) struct Contract {
    pub write: String,
    pub reads: Vec<String>,
    /// One for each of the reads, or none.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub read_names: Vec<String>,
    pub limit: Duration,
}

/// `None` switches a rule off.
#[derive(Clone, Copy, PartialEq, Serialize)]
pub(crate) struct Rules {
    pub keeps: Option<Duration>,
    pub once: Option<Duration>,
    pub agrees: Option<Duration>,
    pub recovers: Duration,
}

impl Contract {
    /// Returns `None` if the step has neither command.
    pub fn read(fields: &mut Fields<'_, '_>) -> Result<Option<Self>, Incomplete> {
        let write = fields.command("write");
        let (read_names, reads) = fields.named_commands("read");
        match write {
            None if reads.is_empty() => Ok(None),
            Some(write) if !reads.is_empty() => {
                let limit = fields.span("limit").unwrap_or(Duration::from_secs(60));
                Ok(Some(Self {
                    write,
                    reads,
                    read_names,
                    limit,
                }))
            }
            Some(_) => Err(incomplete("`write` without the key `read`", HELP)),
            None => Err(incomplete("`read` without the key `write`", HELP)),
        }
    }

    pub fn explain_absence() -> Incomplete {
        incomplete("it needs both `write` and `read`", HELP)
    }

    pub fn to_command(&self) -> UserCommand<'_> {
        UserCommand {
            further_lines: self.reads.iter().map(String::as_str).collect(),
            ..UserCommand::new(&self.write)
        }
    }

    /// For `kitchen plan`.
    pub fn describe(&self, step: &Step) -> String {
        let from = step.suite.as_deref().unwrap_or("the workstation");
        format!(
            "`{}` from {from}, checked by `{}`",
            self.write,
            self.reads.join("` and `")
        )
    }

    /// `curl URL/$KITCHEN_ID` would take a further argument for another URL.
    pub fn takes_argument(&self) -> bool {
        !self.write.contains(ID_VARIABLE) || self.write.contains("$1")
    }
}

impl Rules {
    pub fn read(fields: &mut Fields<'_, '_>) -> Self {
        let keeps = read_rule(fields, "keeps", REPAIR_TIME);
        Self {
            keeps,
            once: read_rule(fields, "once", Duration::from_secs(1)),
            agrees: read_rule(fields, "agrees", keeps.unwrap_or(REPAIR_TIME)),
            recovers: fields.span("recovers").unwrap_or(Duration::from_secs(120)),
        }
    }
}

fn read_rule(
    fields: &mut Fields<'_, '_>,
    key: &'static str,
    default: Duration,
) -> Option<Duration> {
    match fields.take(key) {
        Some(node) if node.to_json().is_boolean() => fields.flag(key).then_some(default),
        _ => Some(fields.span(key).unwrap_or(default)),
    }
}
