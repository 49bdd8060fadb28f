//! `kitchen destroy`: removes machines, and with `--snapshots` their snapshots.

use banquet_core::plan::Command;
use clap::Args;

use crate::cli::args::Act;
use crate::cli::error::CliError;
use crate::cli::exit::Exit;
use crate::cli::loaded::{Loaded, note_newer_files};
use crate::cli::{run, snapshots};

#[derive(Args, Clone, Debug)]
pub struct Destroy {
    /// Remove their snapshots too
    #[arg(long)]
    snapshots: bool,
    #[command(flatten)]
    pub act: Act,
}

pub fn destroy(Destroy { snapshots, act }: &Destroy) -> Result<Exit, CliError> {
    // The parts depend on the machines that exist, so this comes first.
    let mut part = None;
    if *snapshots && act.pace.split.partition.is_some() {
        let selection =
            Loaded::quietly_for_removal(&act.common)?.choose_for(Command::Destroy, &act.names)?;
        part = Some(act.pace.split.of(selection)?);
    }
    let exit = run::perform(Command::Destroy, act)?;
    if *snapshots && exit == Exit::Success {
        let loaded = Loaded::quietly_for_removal(&act.common)?;
        let mut subjects = snapshots::subjects(&loaded, &act.names)?;
        if let Some(part) = part {
            subjects.retain(|subject| part.names().any(|name| name == subject));
        }
        for subject in subjects {
            let store = loaded.session.snapshots();
            note_newer_files(store.refusals(&subject));
            snapshots::remove(store, &subject, act.pace.wait, || store.of(&subject))?;
        }
    }
    Ok(exit)
}
