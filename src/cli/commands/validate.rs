//! `kitchen validate`: everything that is wrong with a configuration, at once.

use std::io::{BufWriter, Write};

use banquet_core::config::Severity;
use banquet_core::inspect::Validation;
use banquet_core::verdict::text::count_of;
use clap::Args;

use crate::cli::args::Common;
use crate::cli::error::{CliError, render};
use crate::cli::exit::Exit;
use crate::cli::loaded;
use crate::cli::terminal::{mask, streams};

#[derive(Args, Clone, Debug)]
pub struct Validate {
    /// Print JSON, for programs
    #[arg(short, long)]
    pub json: bool,
    #[command(flatten)]
    pub common: Common,
}

/// Prints all problems; the exit code says whether there are errors, with `--strict` whether
/// there are any problems.
pub fn validate(validate: &Validate) -> Result<Exit, CliError> {
    let validation = Validation::check(&loaded::options(&validate.common)?);
    if validate.json {
        mask::print_json(&validation)?;
    } else {
        let mut out = BufWriter::new(mask::out());
        let (colours, columns) = (streams::colours(validate.common.color), streams::columns());
        for problem in &validation.problems {
            writeln!(out, "{}", render(problem, colours, columns))?;
        }
        writeln!(out, "{}", summary(&validation))?;
        out.flush()?;
    }
    Ok(if validation.is_valid() {
        Exit::Success
    } else {
        Exit::Config
    })
}

/// `2 errors, 1 warning.`, or the size of a configuration without problems.
fn summary(validation: &Validation) -> String {
    let errors = validation.count(Severity::Error);
    let warnings = validation.count(Severity::Warning);
    let Some(matrix) = validation
        .matrix
        .as_ref()
        .filter(|_| errors + warnings == 0)
    else {
        let (errors, warnings) = (count_of(errors, "error"), count_of(warnings, "warning"));
        return format!("{errors}, {warnings}.");
    };
    let clusters = match matrix.clusters.len() {
        0 => String::new(),
        many => format!(", {}", count_of(many, "cluster")),
    };
    let instances = count_of(matrix.instances.len(), "instance");
    format!("The configuration is valid: {instances}{clusters}.")
}
