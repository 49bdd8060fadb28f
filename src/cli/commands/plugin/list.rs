//! `kitchen plugin list`.

use std::io::{self, Write};
use std::path::{Path, PathBuf};

use banquet_core::matrix::Kind;
use banquet_core::registry::Registry;
use clap::Args;
use serde::Serialize;

use crate::cli::error::CliError;
use crate::cli::exit::Exit;
use crate::cli::loaded::working_directory;
use crate::cli::terminal::{mask, table};

#[derive(Args, Clone, Debug)]
pub struct List {
    /// Print JSON, for programs
    #[arg(long)]
    pub json: bool,
}

#[derive(Debug, Default, Serialize)]
struct Row {
    kind: &'static str,
    name: String,
    /// Where it is; none: built in.
    path: Option<PathBuf>,
    version: Option<String>,
    /// Version of the protocol that it speaks.
    protocol: Option<String>,
    /// Another one of the name is used in its place.
    shadowed: bool,
    /// Why it cannot be used.
    error: Option<String>,
}

/// Prints all plugins.
pub fn list(list: &List) -> Result<Exit, CliError> {
    let registry = crate::registry::of_project(&working_directory()?);
    let rows: Vec<Row> = Kind::ALL
        .into_iter()
        .flat_map(|kind| rows(&registry, kind))
        .collect();
    if list.json {
        mask::print_json(&rows)?;
    } else {
        print_table(&rows, &mut mask::out())?;
    }
    Ok(Exit::Success)
}

fn rows(registry: &Registry, kind: Kind) -> Vec<Row> {
    let builtin = registry.builtin_names(kind);
    let mut rows: Vec<Row> = builtin
        .iter()
        .map(|name| Row {
            kind: kind.key(),
            name: name.clone(),
            version: Some(env!("CARGO_PKG_VERSION").into()),
            ..Row::default()
        })
        .collect();
    for (name, paths) in registry.found(kind) {
        for (number, path) in paths.iter().enumerate() {
            let shadowed = number > 0 || builtin.contains(&name);
            rows.push(outside(registry, kind, &name, path, shadowed));
        }
    }
    rows.sort_by(|one, two| one.name.cmp(&two.name));
    rows
}

fn outside(registry: &Registry, kind: Kind, name: &str, path: &Path, shadowed: bool) -> Row {
    let mut row = Row {
        kind: kind.key(),
        name: name.into(),
        path: Some(path.into()),
        shadowed,
        ..Row::default()
    };
    // One that is not used is not started.
    if !shadowed && let Some(plugin) = registry.at(kind, name, path) {
        match plugin.hello() {
            Ok(hello) => {
                row.version = Some(hello.version.clone());
                row.protocol = Some(hello.protocol.clone());
            }
            Err(error) => row.error = Some(error.message),
        }
    }
    row
}

fn print_table(rows: &[Row], out: &mut impl Write) -> io::Result<()> {
    let titles = ["Kind", "Name", "Version", "Protocol", "Origin"];
    let mut lines = vec![table::plain(titles)];
    for row in rows {
        let origin = match &row.path {
            None => "built in".to_owned(),
            Some(path) => path.display().to_string(),
        };
        let remark = match (&row.error, row.shadowed) {
            (Some(_), _) => " (cannot be used, see below)",
            (None, true) => " (shadowed: not used)",
            (None, false) => "",
        };
        lines.push(table::plain([
            row.kind,
            &row.name,
            row.version.as_deref().unwrap_or("-"),
            row.protocol.as_deref().unwrap_or("-"),
            &(origin + remark),
        ]));
    }
    table::print(&lines, false, out)?;
    for row in rows {
        if let Some(error) = &row.error {
            writeln!(out, "\n{} {}: {error}", row.kind, row.name)?;
        }
    }
    Ok(())
}
