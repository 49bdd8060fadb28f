//! The record of a run: `.kitchen/runs/<run>/events.ndjson`, every event a line of JSON behind a
//! header. Written while the run goes on, read again for every kind of report. What a line may
//! hold is described in docs/reference/record.md.

mod apparent_secrets;
pub(crate) mod collected;
mod follower;
pub mod growing;
mod inbox;
mod joined;
pub mod late_secrets;
mod legacy;
mod masked;
pub mod parts;
mod printed;
mod provenance;
mod reader;
mod store;
mod writer;

#[cfg(test)]
mod tests;

use banquet_sdk::names::RunId;
use jiff::Timestamp;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::state::Format;

pub(crate) use apparent_secrets::mask_apparent_secrets;
pub use follower::Follower;
pub use inbox::{Inbox, StopRequest};
pub use masked::MaskedCopy;
pub use printed::line;
pub use provenance::Provenance;
pub use reader::{Ending, check_format, read};
pub use store::{Entry, Keep, Runs};
pub use writer::Writer;

/// Version of the form of a record. It changes when an old reader would misunderstand a new
/// record; new kinds of events and new fields do not change it.
pub const VERSION: u32 = Format::RECORD.version;

/// Name of the record in its run's directory.
pub const EVENTS: &str = "events.ndjson";

/// Name of the verdict beside it: made from the record, so that it need not be read to list runs.
pub(crate) const VERDICT: &str = "verdict.json";

/// The first line of a record.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct Header {
    /// [`VERSION`] of the program that wrote it.
    pub record: u32,
    /// Id of the run.
    pub run: RunId,
    /// When the run began.
    pub at: Timestamp,
    /// Version of the program that wrote it.
    pub version: String,
    /// Records of earlier releases lack it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub tested: Option<Provenance>,
}

/// One line of a record, for its JSON Schema.
#[derive(JsonSchema)]
#[serde(untagged)]
#[allow(dead_code, reason = "only its schema is used")]
pub enum Line {
    /// The first line.
    Header(Header),
    /// Any other line. Kinds of events that are not listed here are to be passed over.
    Event(crate::event::Event),
}
