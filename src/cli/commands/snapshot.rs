//! `kitchen snapshot`: creates, lists, removes, exports and imports snapshots. `kitchen restore`
//! brings a cluster or an instance back to one.

use std::io::Write;
use std::path::{Path, PathBuf};

use banquet_core::matrix::snapshot_name;
use banquet_core::plan::Command;
use banquet_core::snapshots::Snapshot as Saved;
use banquet_core::state::Lock;
use clap::Subcommand;
use indicatif::DecimalBytes;
use serde_json::{Value, json};

use crate::cli::args::{Common, Names};
use crate::cli::error::{CliError, plugin};
use crate::cli::exit::Exit;
use crate::cli::loaded::{Loaded, note_newer_files};
use crate::cli::runtime::runtime;
use crate::cli::snapshots::{Named, having, remove, subjects};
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

pub fn snapshot(snapshot: &Snapshot) -> Result<Exit, CliError> {
    match snapshot {
        Snapshot::Create(named) => return create(named),
        Snapshot::List {
            names,
            json,
            common,
        } => list(&Loaded::read(common)?, names, *json)?,
        Snapshot::Rm(named) => rm(named)?,
        Snapshot::Save {
            name,
            file,
            of,
            common,
        } => save(&Loaded::read(common)?, &Names::of(of), name, file)?,
        Snapshot::Load { file, common } => load(&Loaded::read(common)?, file)?,
    }
    Ok(Exit::Success)
}

pub fn restore(named: &Named) -> Result<Exit, CliError> {
    let (names, name) = named.split();
    let names = having(&Loaded::quietly(&named.common)?, &names, &name)?;
    named.run(Command::Restore, Names { names }, name)
}

fn create(named: &Named) -> Result<Exit, CliError> {
    let (names, name) = named.split();
    snapshot_name(&name)
        .map_err(|help| CliError::invalid(format!("{name:?} is no name of a snapshot: {help}")))?;
    named.run(Command::Snapshot, names, name)
}

fn rm(named: &Named) -> Result<(), CliError> {
    let (loaded, (names, name)) = (Loaded::read(&named.common)?, named.split());
    let store = loaded.session.snapshots();
    for subject in having(&loaded, &names, &name)? {
        let chosen = || store.of(&subject).into_iter().filter(|it| it.name == name);
        remove(store, &subject, named.wait, chosen)?;
    }
    Ok(())
}

fn load(loaded: &Loaded, file: &Path) -> Result<(), CliError> {
    let Saved { name, subject, .. } = runtime()?
        .block_on(loaded.session.snapshots().import(file))
        .map_err(|it| plugin(&file.to_string_lossy(), &it))?;
    let hint = format!("`kitchen restore {subject} {name}` brings it up.");
    Ok(writeln!(mask::out(), "Loaded snapshot {name}: {hint}")?)
}

fn save(loaded: &Loaded, names: &Names, name: &str, file: &Path) -> Result<(), CliError> {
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
        .inspect(|it| note_newer_files(loaded.session.snapshots().refusals(it)))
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
        return Ok(mask::print_json(&Value::from_iter(all))?);
    }
    let mut rows = vec![table::plain(["Snapshot", "Of", "Members", "Size", "Saved"])];
    rows.extend(all.map(|it| {
        table::plain([
            safe(&it.name, false).into_owned(),
            safe(&it.subject, false).into_owned(),
            it.members.len().to_string(),
            DecimalBytes(it.bytes).to_string(),
            format!("{:.0}", it.saved),
        ])
    }));
    Ok(table::print(&rows, false, &mut mask::out())?)
}
