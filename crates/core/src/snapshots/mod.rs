//! Snapshots at rest: what `.kitchen/snapshots` knows, its limits, and archives. The run saves and
//! restores machines. Whoever changes the snapshots of a subject holds its lock.

mod archive;
mod manifest;
mod retention;
mod store;

pub use manifest::Snapshot;
pub(crate) use manifest::{Knowledge, SavedMember};
pub use store::Store;
