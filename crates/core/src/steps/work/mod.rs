//! The commands `write` and `read`, which the steps `workload`, `probe` and `sweep` share.
//!
//! `contract` has their keys. The `client` runs them, and keeps each piece of work in the `book`, with the `listing`
//! of each read. A `settlement` decides from the book whether to wait, or whether work is damaged. In a search,
//! the `memory` takes the book when the step ends, and the search judges its damage.

pub(crate) mod book;
pub(crate) mod client;
pub(crate) mod contract;
pub(crate) mod error;
mod listing;
pub(crate) mod memory;
mod settlement;
