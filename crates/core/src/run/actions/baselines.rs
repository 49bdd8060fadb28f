//! What the attempts of a converge with `idempotent` have changed. A later attempt must not hide it.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::sync::Mutex;

use crate::run::mutex::locked;

/// The facts of each path of a machine.
pub(crate) type FileFacts = BTreeMap<String, BTreeSet<String>>;

#[derive(Default)]
pub(crate) struct Baselines(Mutex<State>);

#[derive(Default)]
struct State {
    /// For steps whose converge has failed: the files before the first attempt.
    files: HashMap<Vec<usize>, FileFacts>,
    /// The steps that are known to have changed something.
    changed: Vec<Vec<usize>>,
}

impl Baselines {
    pub fn keep_files(&self, step: &[usize], files: FileFacts) {
        locked(&self.0).files.insert(step.to_vec(), files);
    }

    pub fn take_files(&self, step: &[usize]) -> Option<FileFacts> {
        locked(&self.0).files.remove(step)
    }

    pub fn mark_changed(&self, step: &[usize]) {
        locked(&self.0).changed.push(step.to_vec());
    }

    /// The number of times that `step`, or a step in it, has changed something.
    pub fn count_changes(&self, step: &[usize]) -> usize {
        locked(&self.0)
            .changed
            .iter()
            .filter(|it| it.starts_with(step))
            .count()
    }

    /// The failure of `step` was expected or allowed, so it does not keep a block around it from a retry.
    pub fn forgive(&self, step: &[usize]) {
        locked(&self.0).changed.retain(|it| !it.starts_with(step));
    }
}
