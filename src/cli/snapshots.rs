//! Selects and removes snapshots, for `snapshot`, `restore`, `destroy` and `gc`.

use banquet_core::plan::{self, Command};
use banquet_core::snapshots::{Snapshot, Store};
use banquet_core::state::{self, Lock};
use clap::Args;

use super::args::{Act, Common, Names, Pace};
use super::error::{CliError, plugin};
use super::exit::Exit;
use super::loaded::Loaded;
use super::run::perform_with;
use super::runtime::runtime;
use super::terminal::mask;
use crate::report::safe;

#[derive(Args, Clone, Debug)]
pub struct Named {
    /// The name of the snapshot, after that of a cluster or instance [default: all]
    #[arg(value_name = "[CLUSTER] NAME", required = true, num_args = 1..=2)]
    words: Vec<String>,
    /// Wait if another process works on the same cluster or instance
    #[arg(long)]
    pub wait: bool,
    #[command(flatten)]
    pub common: Common,
}

impl Named {
    /// The selected cluster or instance, and the name of the snapshot.
    pub fn split(&self) -> (Names, String) {
        let mut names = self.words.clone();
        let name = names.pop().unwrap_or_default();
        (Names { names }, name)
    }

    pub fn run(&self, command: Command, names: Names, snapshot: String) -> Result<Exit, CliError> {
        let act = Act {
            names,
            pace: Pace {
                wait: self.wait,
                ..Pace::default()
            },
            common: self.common.clone(),
        };
        let options = plan::Options {
            snapshot,
            ..plan::Options::default()
        };
        perform_with(command, &act, &options, false)
    }
}

/// Those of the clusters and instances with snapshots that `names` mean.
pub fn subjects(loaded: &Loaded, names: &Names) -> Result<Vec<String>, CliError> {
    let mut all = loaded.session.snapshots().subjects();
    if names.are_all() {
        return Ok(all);
    }
    // The configuration may not have them any more.
    if names.names.iter().all(|name| all.contains(name)) {
        return Ok(names.names.clone());
    }
    let chosen = loaded.look(names)?;
    all.retain(|name| chosen.names().any(|it| it == name));
    Ok(all)
}

/// The same, as far as they have the snapshot `name`. At least one must.
pub fn having(loaded: &Loaded, names: &Names, name: &str) -> Result<Vec<String>, CliError> {
    let (store, chosen) = (loaded.session.snapshots(), subjects(loaded, names)?);
    let mut all = chosen.clone();
    all.retain(|subject| store.named(subject, name).is_ok());
    if all.is_empty() {
        for subject in &chosen {
            if let Some(refusal) = store.refusals(subject).first() {
                return Err(plugin(subject, refusal));
            }
        }
        return Err(CliError::usage(
            format!("there is no snapshot {name}"),
            ["`kitchen snapshot list` shows those that there are."],
        ));
    }
    Ok(all)
}

/// Removes snapshots of `subject`. `choose` is called once the lock is held.
pub fn remove<I: IntoIterator<Item = Snapshot>>(
    store: Store<'_>,
    subject: &str,
    wait: bool,
    choose: impl FnOnce() -> I,
) -> Result<(), CliError> {
    let (kitchen, runtime) = (store.project.kitchen(), runtime()?);
    let lock = if wait {
        let note = async |why: &state::Error| mask::note(&format!("       Waiting: {why}"));
        runtime.block_on(Lock::wait(&kitchen, subject, "snapshot", None, note))?
    } else {
        Lock::take(&kitchen, subject, "snapshot", None)?
    };
    let removed: banquet_sdk::Result<()> = choose().into_iter().try_for_each(|snapshot| {
        runtime.block_on(store.remove(&snapshot))?;
        let name = safe(&snapshot.name, false);
        mask::note(&format!("       Removed snapshot {name} of {subject}."));
        Ok(())
    });
    // The next run must still learn of a crash before.
    lock.give_back();
    removed.map_err(|error| plugin(subject, &error))
}
