//! `kitchen destroy`: removes machines, and with `--snapshots` their snapshots.

use banquet_core::plan::Command;
use clap::Args;

use super::args::Act;
use super::error::CliError;
use super::exit::Exit;
use super::loaded::Loaded;
use super::{act, newer_files, snapshot};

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
