//! Undoes the faults that an earlier run left in force, before a command reaches a machine.

use std::io;

use banquet_core::Session;
use banquet_core::matrix::Selection;
use banquet_core::state::{self, Lock};

use super::args::Common;
use super::error::CliError;
use super::exit::Exit;
use super::run::Run;
use super::terminal::mask;
use crate::report::Style;
use crate::report::formats::ci::Server;

/// Heals the clusters of `selection`, and shows that on standard error. The faults of a run that is
/// still going on, and those of `kitchen step`, are intended, and only reported.
/// Fails if a fault stays in force.
pub fn heal(session: &Session, common: &Common, selection: &Selection) -> Result<(), CliError> {
    let mut names = Vec::new();
    for found in session.faults_in_force(selection) {
        let name = found.subject;
        if let state::Found::Held(holder) = Lock::look(&session.project().kitchen(), &name)? {
            let holder = Some(holder);
            let held = state::Error::Held { name, holder };
            mask::note(&format!("-----> {held}; {}", found.message));
        } else if session.has_leftover_faults(&name) {
            names.push(name);
        } else {
            mask::note(&format!("-----> {name}: {}", found.message));
        }
    }
    if names.is_empty() {
        return Ok(());
    }
    let mut broken = Selection::default();
    broken.clusters.clone_from(&session.matrix().clusters);
    broken.clusters.retain(|it| names.contains(&it.name));
    let plan = session.plan_healing_leftovers(&broken)?;
    let mut run = Run::new(session, plan, common, 1);
    run.out = Box::new(io::stderr());
    run.report.style = Style::Lines;
    // This run is not a part of the build server's job.
    if run.report.ci.server != Server::None {
        run.report.ci.server = Server::Other;
    }
    run.report.ci.summary = None;
    // The logs of the earlier run are still useful.
    run.report.overwrite = false;
    let names = names.join(" ");
    let hint = format!("`kitchen heal {names}` tries again, `kitchen destroy {names}` removes it.");
    match run.execute(session)?.0 {
        Exit::Success => Ok(()),
        exit => Err(CliError::new(
            exit,
            "what an earlier run broke could not be undone",
            [hint],
        )),
    }
}
