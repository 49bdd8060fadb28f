//! Answers the shell while a user types. It asks for every word, so that
//! names of instances, clusters and steps are completed as the project has them now.

use std::ffi::OsStr;
use std::path::{Path, PathBuf};

use banquet_core::config::LoadOptions;
use banquet_core::matrix::Matrix;
use banquet_core::record::Runs;
use banquet_core::{Environment, Session, SessionOptions};
use clap_complete::CompleteEnv;
use clap_complete::engine::CompletionCandidate;

/// The variable by which a shell asks.
pub const VARIABLE: &str = "KITCHEN_COMPLETE";

/// Answers a shell that asks what a word could be, and ends; does nothing where none asks.
pub fn answer(command: fn() -> clap::Command) {
    CompleteEnv::with_factory(command).var(VARIABLE).complete();
}

/// Names of clusters and instances that begin so.
pub fn names(current: &OsStr) -> Vec<CompletionCandidate> {
    let matrix = matrix().unwrap_or_default();
    let clusters = matrix.clusters.iter().map(|cluster| {
        let members = cluster.members.len();
        (cluster.name.clone(), format!("cluster of {members}"))
    });
    let instances = matrix.instances.iter().map(|instance| {
        let driver = &instance.driver.name;
        (instance.name.clone(), format!("instance, {driver}"))
    });
    candidates(current, clusters.chain(instances))
}

/// Numbers and names of the steps of all clusters that begin so.
pub fn steps(current: &OsStr) -> Vec<CompletionCandidate> {
    let matrix = matrix().unwrap_or_default();
    let mut found: Vec<(String, String)> = Vec::new();
    for cluster in &matrix.clusters {
        for (number, node) in (1..).zip(&cluster.steps) {
            let title = banquet_core::plan::title(node);
            let help = format!("{title} of {}", cluster.name);
            let named = node
                .options()
                .name
                .iter()
                .map(|name| (name.clone(), help.clone()));
            found.extend(named.chain([(number.to_string(), help.clone())]));
        }
    }
    let mut seen = std::collections::HashSet::new();
    found.retain(|(value, _)| seen.insert(value.clone()));
    candidates(current, found.into_iter())
}

/// Ids of recorded runs that begin so, the newest first.
pub fn runs(current: &OsStr) -> Vec<CompletionCandidate> {
    let entries = Runs::new(&directory().join(".kitchen")).list();
    let entries = entries.into_iter().map(|entry| {
        let began = entry.at.strftime("%Y-%m-%d %H:%M:%S UTC").to_string();
        (entry.run, began)
    });
    candidates(current, entries)
}

fn candidates(
    current: &OsStr,
    all: impl Iterator<Item = (String, String)>,
) -> Vec<CompletionCandidate> {
    let current = current.to_string_lossy();
    all.filter(|(value, _)| value.starts_with(&*current))
        .map(|(value, help)| CompletionCandidate::new(value).help(Some(help.into())))
        .collect()
}

/// What the configuration describes; none where it has errors: a shell is no place to report them.
fn matrix() -> Option<Matrix> {
    let root = std::path::absolute(directory()).ok()?;
    let opened = Session::open(SessionOptions {
        configuration: LoadOptions::new(root, Environment::current()),
        registry: crate::registry::builtin(),
        ..SessionOptions::default()
    });
    Some(opened.ok()?.matrix().clone())
}

/// The value of `-C` in the words so far, else the working directory.
fn directory() -> PathBuf {
    let mut words = std::env::args_os().skip_while(|word| word != "--").skip(1);
    while let Some(word) = words.next() {
        if (word == "-C" || word == "--directory")
            && let Some(directory) = words.next()
        {
            return directory.into();
        }
    }
    Path::new(".").into()
}
