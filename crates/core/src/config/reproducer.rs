//! The key `reproducer_format`, with which `kitchen explore` marks the tests that it writes, and the names by
//! which other commands know an exploration.

use super::layers::Layers;
use super::problem::{Problem, Problems};

pub(crate) const FORMAT_KEY: &str = "reproducer_format";
pub(crate) const FORMAT: u64 = 1;
/// The file of the running experiment, relative to the project. It stays if the exploration is killed.
pub(crate) const EXPERIMENT_FILE: &str = ".kitchen/explore/kitchen.yml";
/// The name of the lock that an exploration holds.
pub(crate) const EXPLORATION_LOCK: &str = "explore";

/// Refuses a reproducer whose steps may mean something else to this version.
pub(super) fn check_format(layers: &Layers, problems: &mut Problems) {
    for node in layers
        .raw
        .iter()
        .filter_map(|(_, tree)| tree.get(FORMAT_KEY))
    {
        let found = node.to_json();
        if found.as_u64().is_none_or(|format| format > FORMAT) {
            let message = format!(
                "this reproducer has format {found}, and this kitchen reads up to {FORMAT}"
            );
            problems.push(
                Problem::error(message)
                    .at(&layers.sources, node.span, "here")
                    .help("Run it with the version of the kitchen that wrote it, or a later one."),
            );
        }
    }
}
