//! `kitchen accept`: stores the findings of the last exploration as known ones.

use std::io::Write;

use banquet_core::explore::{self, Acceptance};
use clap::Args;

use super::explore::lock_project;
use crate::cli::error::CliError;
use crate::cli::exit::Exit;
use crate::cli::loaded::working_directory;
use crate::cli::terminal::mask;
use crate::report::safe;

pub const EXAMPLES: &str = "\
Examples:
  kitchen accept                                all findings of the last exploration
  kitchen accept recovers/web/old-address/app   only that one";

#[derive(Args, Clone, Debug)]
pub struct Accept {
    /// The ids of the findings [default: all]
    #[arg(value_name = "ID")]
    ids: Vec<String>,
}

pub fn accept(args: &Accept) -> Result<Exit, CliError> {
    let _lock = lock_project()?;
    let Acceptance { added, removed } = explore::accept(&working_directory()?, &args.ids)?;
    let mut out = mask::out();
    for (verb, findings) in [("Accepted", &added), ("Gone, and removed", &removed)] {
        for finding in findings {
            let stem = safe(finding.reproducer.trim_end_matches(".yml"), false);
            writeln!(out, "{verb}: {}", safe(&finding.message, false))?;
            if !finding.id.is_empty() {
                writeln!(out, "  Id: {}", safe(&finding.id, false))?;
            }
            writeln!(out, "  {stem}.json\n  {stem}.yml")?;
        }
    }
    if added.is_empty() && removed.is_empty() {
        writeln!(
            out,
            "The last exploration has no finding that is left to accept."
        )?;
    } else {
        writeln!(
            out,
            "Commit the directory kitchen-findings, so that other checkouts know that too."
        )?;
    }
    Ok(Exit::Success)
}
