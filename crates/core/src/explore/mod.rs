//! `kitchen explore`: chooses experiments, runs each as an ordinary test through a [`Session`](crate::Session), and
//! judges its timeline. docs/design/explore.md has the reasons.
//!
//! `run` leads through it. The `baseline` starts the first copy, does the `first_writes`, explains a `first_failure`, and
//! stops at calls to hosts `outside`. `copies` decides how many more take part, and the `dispatcher` then gives the jobs
//! of the search to them. `keys` reads the settings, and `resume` the last results, which count only for the same
//! `code`. `earlier` has the findings of earlier runs, and accepts them.
//!
//! Each of these folders uses only the later ones:
//!
//! - `search` chooses the next job from the results and the time.
//! - `findings` judges runs, and merges, accepts and explains their symptoms.
//! - `causes` has one file for each cause of a finding, and chooses the cures that tell them apart.
//! - `scripts` writes the steps of a test.
//! - `scenarios` has one file for each fault, and `rules` one for each rule.
//! - `lab` runs a job on a copy.
//! - `model` has the data.

mod baseline;
mod causes;
mod code;
mod copies;
mod dispatcher;
mod earlier;
mod findings;
mod first_failure;
mod first_writes;
mod keys;
mod lab;
mod model;
mod outside;
mod resume;
mod rules;
mod run;
mod scenarios;
mod scripts;
mod search;

pub use earlier::{Acceptance, accept};
pub use lab::journal::Options;
pub use lab::template::{PROJECT_FILE, UNFINISHED_FILE};
pub use lab::workspace::Workspace;
pub use model::{
    Advice, Concurrency, Delay, Diagnosis, Exploration, Finding, Order, Place, ServiceMap,
    Settings, Severity, Since, Status, Trial, Update, Upgrade, Way,
};
pub use run::explore;
pub use scenarios::{describe_fault, is_only_work, is_optional, list_faults};

use crate::state::{Found, Lock, Project};

/// The name of the lock that an exploration holds.
pub const LOCK: &str = crate::config::reproducer::EXPLORATION_LOCK;

/// Whether a process explores `project` now.
pub fn is_running(project: &Project) -> bool {
    matches!(Lock::look(&project.kitchen(), LOCK), Ok(Found::Held(_)))
}
