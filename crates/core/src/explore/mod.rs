//! `kitchen explore`: chooses experiments, runs each as an ordinary test through a [`Session`](crate::Session), and
//! judges its timeline. docs/design/explore.md has the reasons.
//!
//! `run` leads through it. The `baseline` starts the `stack`, and `topology` learns its map. The `explorer` then gives
//! the `experiments` of all `scenarios` to the `copies` in the `lab`. The `rules` judge each run, `findings` confirms
//! and merges their breaches, and `coverage` completes the `results`, for which `symptoms` has the words. With an old
//! release, `upgrade` takes the place of the explorer, and adds advice on the `deployment`.

mod baseline;
mod code;
mod copies;
mod coverage;
mod deployment;
mod experiments;
mod explorer;
mod findings;
mod hash;
mod lab;
mod results;
mod resume;
mod rules;
mod run;
mod scenarios;
mod settings;
mod shared;
mod stack;
mod symptoms;
mod topology;
mod upgrade;

pub use deployment::{Advice, Way};
pub use lab::template::{PROJECT_FILE, UNFINISHED_FILE};
pub use results::{Delay, Exploration, Finding, Order, ServiceMap, Severity, Trial, Upgrade};
pub use run::explore;
pub use scenarios::{describe_fault, list_faults, needs_work};
pub use settings::{Concurrency, Settings};
pub use shared::{Options, Update};
pub use stack::Stack;

use crate::state::{Found, Lock, Project};

/// The name of the lock that an exploration holds.
pub const LOCK: &str = crate::config::reproducer::EXPLORATION_LOCK;

/// Whether a process explores `project` now.
pub fn is_running(project: &Project) -> bool {
    matches!(Lock::look(&project.kitchen(), LOCK), Ok(Found::Held(_)))
}
