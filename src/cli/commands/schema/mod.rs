//! `kitchen schema`: what files may hold, as JSON Schema.

mod config;
#[cfg(test)]
mod tests;

use std::io::Write;

use banquet_core::record::Line;
use banquet_core::verdict::Verdict;
use clap::{Args, ValueEnum};
use schemars::{Schema, schema_for};

use crate::cli::error::CliError;
use crate::cli::exit::Exit;
use crate::cli::terminal::streams;

#[derive(Args, Clone, Debug)]
pub struct Print {
    /// What the schema describes
    #[arg(value_enum, default_value = "config")]
    pub what: What,
}

/// What there are schemas of.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum What {
    /// kitchen.yml, with the keys of all plugins
    Config,
    /// A line of the record of a run, `.kitchen/runs/RUN/events.ndjson`
    Record,
    /// What `kitchen report --format json` prints
    Report,
    /// Every message between the kitchen and a plugin in another process
    PluginProtocol,
}

/// Prints a schema.
pub fn schema(print: &Print) -> Result<Exit, CliError> {
    let text = match print.what {
        What::Config => {
            let registry = crate::registry::of_project(&std::env::current_dir()?);
            format!("{:#}\n", config::for_editors(&registry).to_value())
        }
        what => text(what),
    };
    streams::json().write_all(text.as_bytes())?;
    Ok(Exit::Success)
}

/// A schema as text.
pub fn text(what: What) -> String {
    format!("{:#}\n", of(what).to_value())
}

fn of(what: What) -> Schema {
    match what {
        What::Config => config::for_editors(&crate::registry::builtin()),
        What::Record => schema_for!(Line),
        What::Report => schema_for!(Verdict),
        What::PluginProtocol => banquet_sdk_wire::schema(),
    }
}
