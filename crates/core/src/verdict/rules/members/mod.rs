//! A member and its workers must stay up, unless a step or a fault takes them down.
//!
//! `interventions` knows what was acting on a member, `tracks` follows its changes, and `reactions` knows
//! when it lacked something. `incidents` and `units` give each change a `ruling`, and `review` turns those
//! into warnings, notes and failures.

mod incidents;
mod interventions;
mod reactions;
mod review;
mod ruling;
pub(super) mod tracks;
mod units;

pub(crate) use incidents::is_cause_of_failure;
pub(super) use review::review_members;
pub(crate) use review::{attribute_failure, awaited_recoveries};

pub(crate) use units::list_unit_failures;
