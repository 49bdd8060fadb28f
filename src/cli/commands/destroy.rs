//! `kitchen destroy`: removes machines, and with `--snapshots` their snapshots.

use banquet_core::plan::Command;
use clap::Args;

use super::{act, snapshot};
use crate::cli::args::Act;
use crate::cli::error::CliError;
use crate::cli::exit::Exit;
use crate::cli::loaded::Loaded;
use crate::cli::newer_files;

#[derive(Args, Clone, Debug)]
pub struct Destroy {
    /// Remove their snapshots too
    #[arg(long)]
    snapshots: bool,
    #[command(flatten)]
    pub act: Act,
}

pub fn destroy(Destroy { snapshots, act }: &Destroy) -> Result<Exit, CliError> {
    let exit = act::act(Command::Destroy, act)?;
    if *snapshots && exit == Exit::Success {
        let loaded = Loaded::quietly_for_removal(&act.common)?;
        for subject in snapshot::subjects(&loaded, &act.names)? {
            newer_files::note_snapshots(&loaded.session, &subject);
            snapshot::remove(&loaded, &subject, act.pace.wait, |store| store.of(&subject))?;
        }
    }
    Ok(exit)
}
