//! A configuration that was read, and what the kitchen itself takes from it.

use std::path::PathBuf;
use std::sync::Arc;

use banquet_erb::Environment;

use super::files::Files;
use super::layers;
use super::node::{Map, Node};
use super::problem::Problem;
use super::report::Report;
use super::source::{Source, Sources};

/// A configuration, merged from its files.
#[derive(Clone, Debug)]
pub struct Config {
    /// Absolute path of the project's directory (`kitchen_root`).
    pub root: PathBuf,
    /// Which files were read.
    pub files: Files,
    pub sources: Sources,
    /// What is odd but does not stop anything.
    pub warnings: Vec<Problem>,
    /// Absolute path of the directory with the tests.
    pub test_base_path: PathBuf,
    /// `debug`, `info`, `warn`, `error` or `fatal`.
    pub log_level: String,
    /// Whether warnings are errors.
    pub strict: bool,
    /// What is written of runs.
    pub report: Report,
    /// Names of keys and variables whose values are never shown.
    pub declared: Vec<String>,
    /// The merged tree, old forms moved.
    pub tree: Map,
    /// Each file's tree as written, in the order of `sources`.
    pub raw: Vec<(Arc<Source>, Node)>,
    /// What it was read in.
    pub environment: Arc<Environment>,
}

impl Config {
    /// The values of `key` at the top, in the platforms and in the suites.
    pub(crate) fn sections<'a>(&'a self, key: &'a str) -> impl Iterator<Item = &'a Node> {
        super::tree::levels(&self.tree).filter_map(move |level| Some(&level.get(key)?.node))
    }

    /// The tree of all files before old forms were moved.
    pub fn merged(&self) -> Map {
        // What could be loaded can be merged.
        layers::of_all(&self.raw, &self.sources).unwrap_or_default()
    }
}
