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
    let exit = run::perform(Command::Destroy, act)?;
    if *snapshots && exit == Exit::Success {
        let loaded = Loaded::quietly_for_removal(&act.common)?;
        for subject in snapshots::subjects(&loaded, &act.names)? {
            let store = loaded.session.snapshots();
            note_newer_files(store.refusals(&subject));
            snapshots::remove(store, &subject, act.pace.wait, || store.of(&subject))?;
        }
    }
    Ok(exit)
}
