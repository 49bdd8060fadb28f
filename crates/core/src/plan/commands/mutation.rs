//! The changes with which `kitchen test --mutate` looks for checks that cannot fail.

use serde::Serialize;

/// One change to a test. A good test fails with it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(tag = "change", rename_all = "snake_case")]
pub enum Mutation {
    /// A converge is left out. `step` is empty for an instance outside of clusters.
    SkipConverge { suite: String, step: Vec<usize> },
    /// A member is switched off before the numbered step `before_step`.
    SwitchOff { suite: String, before_step: usize },
}
