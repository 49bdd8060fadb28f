//! Fills the directory `suites` of the instance as Test Kitchen does (verifier/busser.rb), and names the
//! files that are not sent or not run.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use banquet_sdk::{CaseStatus, Connection, Context, Result, TestCase};
use banquet_sdk_tools::shell::login;
use banquet_sdk_tools::tool::busser::{self, HELPERS, name_left_out};
use banquet_sdk_tools::tool::lookup::is_hidden;
use banquet_sdk_tools::tool::on_machine::{Bench, base};
use banquet_sdk_tools::tool::{Stage, file_name, list_directory};
use banquet_system::files;

use crate::bash::{Variables, find_ending, run_script};

/// The tools that have a plugin for Busser. The others send their own files, or need none.
pub(crate) const TOOLS: [&str; 4] = ["bash", "bats", "rspec", "serverspec"];
const PREPARE: &str = "prepare.sh";
/// Nobody misses these on the instance.
const UNIMPORTANT: [&str; 5] = [".DS_Store", ".git", ".gitignore", ".gitkeep", ".keep"];

#[derive(Debug, Default)]
struct Selection {
    /// The source of each path below `suites`.
    sent: BTreeMap<PathBuf, PathBuf>,
    left_out: Vec<PathBuf>,
}

impl Selection {
    /// Adds a directory of `parent`. Test Kitchen's patterns match no hidden name, and follow no link
    /// to a directory.
    fn add_directory(&mut self, parent: &Path, directory: &Path, is_imitated: bool) -> Result<()> {
        let mut unmatched = Vec::new();
        let entries = files::walk(directory, |entry| {
            let is_linked_directory = entry.path_is_symlink() && entry.path().is_dir();
            let is_unmatched =
                is_imitated && (is_hidden(entry.file_name().as_ref()) || is_linked_directory);
            if is_unmatched {
                unmatched.push(entry.path().to_owned());
            }
            !is_unmatched && entry.path().exists()
        });
        for entry in entries {
            let path = entry?.into_path();
            self.sent
                .insert(path.strip_prefix(parent).unwrap_or(&path).into(), path);
        }
        self.left_out.extend(unmatched);
        Ok(())
    }
}

fn select_files(cx: &Context) -> Result<Selection> {
    let is_imitated = !login::has_multisuites(cx);
    let helpers = cx.test_dir.join(HELPERS);
    let mut selection = Selection::default();
    for parent in [&helpers, &cx.tests()] {
        for path in list_directory(parent).unwrap_or_default() {
            let is_wanted = *parent == helpers || TOOLS.iter().any(|tool| path.ends_with(tool));
            if !path.is_dir() || is_hidden(path.strip_prefix(parent).unwrap_or(&path)) {
                selection.left_out.push(path);
            } else if is_wanted {
                selection.add_directory(parent, &path, is_imitated)?;
            }
        }
    }
    selection
        .left_out
        .retain(|path| !UNIMPORTANT.iter().any(|name| path.ends_with(name)));
    selection.left_out.sort();
    Ok(selection)
}

pub(crate) async fn send(cx: &Context, connection: &dyn Connection) -> Result<()> {
    let selection = select_files(cx)?;
    name_left_out(cx, "not sent, by the rules of Busser", &selection.left_out).await;
    let stage = Stage::new(&cx.kitchen_dir)?;
    for (name, source) in &selection.sent {
        // The content of a plain directory has its own entries.
        stage.copy(source, name, &|_| source.is_symlink())?;
    }
    let base = base(cx)?;
    Bench::new(cx, connection, &base, &BTreeMap::new())
        .send_all(&stage.entries()?)
        .await
}

/// The files that are named like tests, but are not among `tests`.
pub(crate) fn list_idle_tests(cx: &Context, tests: &[PathBuf]) -> Result<Vec<PathBuf>> {
    let is_like_test = |path: &str| {
        path.ends_with(".bats") || path.ends_with("_spec.rb") || find_ending(path).is_some()
    };
    let mut idle: BTreeSet<PathBuf> = list_directory(&cx.tests())
        .unwrap_or_default()
        .into_iter()
        .filter(|path| is_like_test(&file_name(path)))
        .collect();
    for tool in TOOLS {
        let mut files = busser::merge_files(cx, tool)?;
        files.retain(|name, _| is_like_test(name));
        idle.extend(files.into_values());
    }
    for test in tests {
        idle.remove(test);
    }
    Ok(idle.into_iter().collect())
}

/// Runs the tool's `prepare.sh`, if it has one. Returns its case if it has failed.
pub(crate) async fn prepare(
    cx: &Context,
    connection: &dyn Connection,
    tool: &str,
) -> Result<Option<TestCase>> {
    if !busser::is_imitated(cx)
        || !TOOLS.contains(&tool)
        || !busser::merge_files(cx, tool)?.contains_key(PREPARE)
    {
        return Ok(None);
    }
    let base = base(cx)?;
    let bench = Bench::new(cx, connection, &base, &cx.config::<Variables>()?.env_vars);
    let name = format!("{tool}/{PREPARE}");
    cx.note(format!("running {name}")).await;
    let path = format!("{}/{name}", bench.suites());
    let mut case = run_script(
        &bench,
        name,
        &format!("as_root /bin/sh {}", shell_words::quote(&path)),
    )
    .await?;
    case.broken = true;
    Ok((case.status == CaseStatus::Failed).then_some(case))
}
