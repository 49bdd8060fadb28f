//! `kitchen destroy`: removes machines, and with `--snapshots` their snapshots.

use banquet_core::matrix::Selection;
use banquet_core::plan::Command;
use clap::Args;

use crate::cli::args::Act;
use crate::cli::error::CliError;
use crate::cli::exit::Exit;
use crate::cli::exploration::Exploration;
use crate::cli::loaded::{Loaded, note_newer_files};
use crate::cli::terminal::mask;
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
    if let Some(exploration) = Exploration::find(&act.common)?
        && let Some(exit) = destroy_exploration(&exploration, act)?
    {
        return Ok(exit);
    }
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

/// Returns an exit code if the command ends with this.
fn destroy_exploration(exploration: &Exploration, act: &Act) -> Result<Option<Exit>, CliError> {
    if exploration.is_running {
        let message = "an exploration is running, and removes its machines when it ends";
        if !exploration.has_own_file {
            return Err(CliError::new(
                Exit::Infrastructure,
                message,
                ["Interrupt it with ctrl-C."],
            ));
        }
        mask::note(&format!("-----> Left out: {message}."));
        return Ok(None);
    }
    let is_named = |selection: Selection| {
        let members = selection.members();
        let mut known = selection
            .names()
            .chain(members.iter().map(|member| member.name.as_str()));
        known.any(|known| act.names.names.iter().any(|name| name == known))
    };
    if exploration.has_own_file && !act.names.are_all() && !is_named(exploration.select_all()?) {
        return Ok(None);
    }
    let exit = exploration.destroy(act)?;
    let goes_on = exit == Exit::Success && exploration.has_own_file && act.names.are_all();
    Ok((!goes_on).then_some(exit))
}
