//! `kitchen snapshot` and `kitchen restore`.

use std::io::Write;
use std::path::PathBuf;

use banquet_core::matrix::snapshot_name;
use banquet_core::plan::{self, Command};
use banquet_core::snapshots::{Snapshot as Saved, Store};
use banquet_core::state::Lock;
use clap::{Args, Subcommand};
use indicatif::DecimalBytes;
use serde_json::{Value, json};

use super::act::perform;
use crate::cli::args::{Act, Common, Names, Pace};
use crate::cli::error::{CliError, plugin};
use crate::cli::exit::Exit;
use crate::cli::loaded::Loaded;
use crate::cli::runtime::runtime;
use crate::cli::terminal::{mask, table};
use crate::report::safe;

#[derive(Subcommand, Clone, Debug)]
pub enum Snapshot {
    /// Pause all members, save their disks as NAME, and resume them
    Create(Named),
    /// Show the snapshots, the newest first
    List {
        #[command(flatten)]
        names: Names,
        /// Print JSON, for programs
        #[arg(short, long)]
        json: bool,
        #[command(flatten)]
        common: Common,
    },
    /// Remove the snapshot NAME
    Rm(Named),
    /// Write a snapshot to an archive, for another workstation or job
    Save {
        /// Name of the snapshot
        name: String,
        /// The archive; it has all secrets that the disks have
        file: PathBuf,
        /// The cluster or instance, if several have a snapshot of this name
        #[arg(long, value_name = "CLUSTER")]
        of: Option<String>,
        #[command(flatten)]
        common: Common,
    },
    /// Add the snapshot in an archive to this project
    Load {
        /// An archive of `kitchen snapshot save` that you trust
        file: PathBuf,
        #[command(flatten)]
        common: Common,
    },
}

#[derive(Args, Clone, Debug)]
pub struct Named {
    /// The name of the snapshot, after that of a cluster or instance [default: all]
    #[arg(value_name = "[CLUSTER] NAME", required = true, num_args = 1..=2)]
    words: Vec<String>,
    /// Wait if another process works on the same cluster or instance
    #[arg(long)]
    wait: bool,
    #[command(flatten)]
    common: Common,
}

impl Named {
    fn split(&self) -> (Names, String) {
        let mut names = self.words.clone();
        let name = names.pop().unwrap_or_default();
        (Names { names }, name)
    }

    fn run(&self, command: Command, names: Names, snapshot: String) -> Result<Exit, CliError> {
        let act = Act {
            names,
            pace: Pace {
                wait: self.wait,
                ..Pace::default()
            },
            common: self.common.clone(),
        };
        perform(
            command,
            &act,
            &plan::Options {
                snapshot,
                ..plan::Options::default()
            },
            false,
        )
    }
}

pub fn snapshot(snapshot: &Snapshot) -> Result<Exit, CliError> {
    match snapshot {
        Snapshot::Create(named) => {
            let (names, name) = named.split();
            snapshot_name(&name).map_err(|help| {
                CliError::usage(
                    format!("{name:?} is no name of a snapshot: {help}"),
                    None::<String>,
                )
            })?;
            return named.run(Command::Snapshot, names, name);
        }
        Snapshot::List {
            names,
            json,
            common,
        } => list(&Loaded::read(common)?, names, *json)?,
        Snapshot::Rm(named) => {
            let (loaded, (names, name)) = (Loaded::read(&named.common)?, named.split());
            for subject in having(&loaded, &names, &name)? {
                remove(&loaded, &subject, named.wait, |store| {
                    store
                        .of(&subject)
                        .into_iter()
                        .filter(|it| it.name == name)
                        .collect()
                })?;
            }
        }
        Snapshot::Save {
            name,
            file,
            of,
            common,
        } => save(
            &Loaded::read(common)?,
            &Names {
                names: Vec::from_iter(of.clone()),
            },
            name,
            file,
        )?,
        Snapshot::Load { file, common } => {
            let loaded = Loaded::read(common)?;
            let Saved { name, subject, .. } = runtime()?
                .block_on(loaded.session.snapshots().import(file))
                .map_err(|it| plugin(&file.to_string_lossy(), &it))?;
            writeln!(
                mask::out(),
                "Loaded snapshot {name}: `kitchen restore {subject} {name}` brings it up."
            )?;
        }
    }
    Ok(Exit::Success)
}

pub fn restore(named: &Named) -> Result<Exit, CliError> {
    let (names, name) = named.split();
    let names = having(&Loaded::quietly(&named.common)?, &names, &name)?;
    named.run(Command::Restore, Names { names }, name)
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
    all.retain(|name| {
        chosen.clusters.iter().any(|it| it.name == *name)
            || chosen.instances.iter().any(|it| it.name == *name)
    });
    Ok(all)
}

/// The same, as far as they have the snapshot `name`. At least one must.
fn having(loaded: &Loaded, names: &Names, name: &str) -> Result<Vec<String>, CliError> {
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

/// Removes the snapshots of `subject` that `which` chooses once the lock is held.
pub fn remove(
    loaded: &Loaded,
    subject: &str,
    waits: bool,
    which: impl Fn(Store<'_>) -> Vec<Saved>,
) -> Result<(), CliError> {
    let (store, runtime) = (loaded.session.snapshots(), runtime()?);
    let kitchen = store.project.kitchen();
    let lock = if waits {
        runtime.block_on(Lock::wait(
            &kitchen,
            subject,
            "snapshot",
            None,
            async |why| mask::note(&format!("       Waiting: {why}")),
        ))?
    } else {
        Lock::take(&kitchen, subject, "snapshot", None)?
    };
    let removed = which(store).iter().try_for_each(|it| {
        runtime
            .block_on(store.remove(it))
            .map_err(|it| plugin(subject, &it))?;
        mask::note(&format!(
            "       Removed snapshot {} of {subject}.",
            safe(&it.name, false)
        ));
        Ok(())
    });
    // The next run must still learn of a crash before.
    lock.give_back();
    removed
}

fn save(
    loaded: &Loaded,
    names: &Names,
    name: &str,
    file: &std::path::Path,
) -> Result<(), CliError> {
    let (store, subjects) = (loaded.session.snapshots(), having(loaded, names, name)?);
    let [subject] = &subjects[..] else {
        return Err(CliError::usage(
            format!("{} all have a snapshot {name}", subjects.join(", ")),
            ["Choose one with `--of`."],
        ));
    };
    let lock = Lock::take(&store.project.kitchen(), subject, "snapshot", None)?;
    let saved =
        runtime()?.block_on(async { store.export(&store.named(subject, name)?, file).await });
    lock.give_back();
    saved.map_err(|it| plugin(&file.to_string_lossy(), &it))?;
    Ok(writeln!(
        mask::out(),
        "Saved snapshot {name} of {subject} to {}.",
        file.display()
    )?)
}

fn list(loaded: &Loaded, names: &Names, json: bool) -> Result<(), CliError> {
    let all = subjects(loaded, names)?
        .into_iter()
        .inspect(|it| crate::cli::newer_files::note_snapshots(&loaded.session, it))
        .flat_map(|it| loaded.session.snapshots().of(&it))
        .filter(Saved::is_complete);
    if json {
        let members = |it: &Saved| Value::from_iter(it.members.iter().map(|it| &*it.peer.instance));
        let all = all.map(|it| {
            json!({
                "name": it.name,
                "of": it.subject,
                "saved": it.saved,
                "bytes": it.bytes,
                "members": members(&it),
            })
        });
        return Ok(writeln!(
            mask::json_out(),
            "{:#}",
            mask::json(all.collect())
        )?);
    }
    let rows = all.map(|it| {
        [
            it.name,
            it.subject,
            it.members.len().to_string(),
            DecimalBytes(it.bytes).to_string(),
            format!("{:.0}", it.saved),
        ]
    });
    let rows = [["Snapshot", "Of", "Members", "Size", "Saved"].map(String::from)]
        .into_iter()
        .chain(rows);
    let rows: Vec<_> = rows
        .map(|row| {
            row.map(|text| (safe(&text, false).to_string(), table::WHITE))
                .into()
        })
        .collect();
    Ok(table::print(&rows, false, &mut mask::out())?)
}
