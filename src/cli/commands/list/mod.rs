//! `kitchen list`: Test Kitchen's table of instances (lib/kitchen/command/list.rb), or the
//! clusters.

mod cells;

use std::io::{self, Write};
use std::time::Duration;

use banquet_core::Session;
use banquet_core::matrix::Selection;
use clap::Args;

use crate::cli::args::{Common, Names, duration};
use crate::cli::error::CliError;
use crate::cli::exit::Exit;
use crate::cli::exploration::Exploration;
use crate::cli::loaded::Loaded;
use crate::cli::partition::Split;
use crate::cli::runtime::runtime;
use crate::cli::terminal::{mask, streams, table};

#[derive(Args, Clone, Debug)]
pub struct List {
    #[command(flatten)]
    pub names: Names,
    /// Instances instead of clusters
    #[arg(long, value_name = "BOOL", num_args = 0..=1, require_equals = true, default_missing_value = "true", hide_possible_values = true)]
    pub instances: Option<bool>,
    #[command(flatten)]
    pub split: Split,
    /// Print only the names, one per line
    #[arg(short, long)]
    pub bare: bool,
    /// Print JSON, for programs
    #[arg(short, long)]
    pub json: bool,
    /// Also ask the drivers for the status of the machines
    #[arg(long)]
    pub live: bool,
    /// As `--live`, and check that the machines can be reached
    #[arg(long)]
    pub probe: bool,
    /// Longest time for a driver or a transport to answer, with --live and --probe
    #[arg(long, value_name = "DURATION", value_parser = duration, default_value = "2m")]
    pub timeout: Duration,
    /// Removed from Test Kitchen; says so.
    #[arg(short, long, hide = true)]
    pub debug: bool,
    #[command(flatten)]
    pub common: Common,
}

/// Prints what there is.
pub fn list(list: &List) -> Result<Exit, CliError> {
    if list.debug {
        return Err(CliError::invalid(
            "The --debug flag on the list subcommand is deprecated, please use `kitchen diagnose'.",
        ));
    }
    let exploration = Exploration::find(&list.common)?;
    let stand_in = exploration.as_ref().filter(|found| !found.has_own_file);
    let loaded = Loaded::read(stand_in.map_or(&list.common, |found| &found.common))?;
    let session = &loaded.session;
    let mut selection = select(&loaded, list)?;
    if let Some(exploration) = exploration.as_ref().filter(|found| found.is_unfinished) {
        add_exploration(exploration, list, &mut selection)?;
    }
    let mut out = io::BufWriter::new(mask::out_as(list.json));
    if list.bare {
        for name in selection.names() {
            writeln!(out, "{name}")?;
        }
        out.flush()?;
        return Ok(Exit::Success);
    }
    let listing = if list.live || list.probe {
        runtime()?.block_on(session.list_live(&selection, list.probe, list.timeout))
    } else {
        session.list(&selection)
    };
    if list.json {
        mask::print_json(&listing)?;
        return Ok(Exit::Success);
    }
    let colours = streams::colours(list.common.color);
    let rows = listing.clusters.iter().map(cells::of_cluster).collect();
    table::print_titled(&cells::CLUSTER_TITLES, rows, colours, &mut out)?;
    if !listing.clusters.is_empty() && !listing.instances.is_empty() {
        writeln!(out)?;
    }
    let rows = listing.instances.iter().map(cells::of_instance).collect();
    table::print_titled(&cells::INSTANCE_TITLES, rows, colours, &mut out)?;
    out.flush()?;
    for message in &listing.outdated {
        mask::note(&format!("-----> {message}"));
    }
    print_warnings(session, &selection);
    Ok(Exit::Success)
}

/// Adds the copies that only the file of the exploration knows.
fn add_exploration(
    exploration: &Exploration,
    list: &List,
    selection: &mut Selection,
) -> Result<(), CliError> {
    mask::note(if exploration.is_running {
        "-----> An exploration is running."
    } else {
        "-----> An exploration did not finish. `kitchen destroy` removes its machines."
    });
    if !list.names.are_all() || list.split.partition.is_some() {
        return Ok(());
    }
    let mut copies = exploration.select_all()?;
    if list.instances == Some(true) {
        copies = Selection {
            instances: copies.members(),
            clusters: Vec::new(),
        };
    }
    selection.add(copies);
    Ok(())
}

fn select(loaded: &Loaded, list: &List) -> Result<Selection, CliError> {
    let only = |instances| Selection {
        clusters: Vec::new(),
        instances,
    };
    let selected = || list.split.of(loaded.look(&list.names)?);
    match (list.instances, list.names.names.is_empty()) {
        (Some(true), true) => list
            .split
            .of(only(loaded.session.matrix().instances.clone())),
        (Some(true), false) => Ok(only(selected()?.members())),
        _ => selected(),
    }
}

/// Names the faults in force, and the machines that are no longer configured.
fn print_warnings(session: &Session, selection: &Selection) {
    for found in session.faults_in_force(selection) {
        let (cluster, message, advice) = (found.subject, found.message, found.advice);
        mask::note(&format!(
            "-----> {cluster} is not whole: {message}. {advice}"
        ));
    }
    let mut strays = session.strays();
    strays
        .clusters
        .retain(|stray| selection.names().all(|name| name != stray.name));
    if !strays.is_empty() {
        let names = strays.descriptions().join(", ");
        mask::note(&format!(
            "-----> Not in the configuration any more: {names}. `kitchen destroy` without a name and \
             `kitchen gc --yes` remove it."
        ));
    }
}
