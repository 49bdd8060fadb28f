//! Turns multisuites into clusters.

mod absences;
pub(super) mod based_on;
pub(super) mod cluster_builder;
pub(super) mod clusters;
pub(super) mod copies;
#[cfg(test)]
mod copies_tests;
pub(super) mod extends;
mod membership;
#[cfg(test)]
mod membership_tests;
pub(super) mod multisuite;
mod pairs;
mod platforms;
#[cfg(test)]
mod platforms_tests;
pub(super) mod step_count;
