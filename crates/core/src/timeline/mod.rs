//! The observations of a run, as plain data that can be read back. The verdict, `explore` and
//! the reports all use these types. Times are microseconds, and moments count from 1970, as in the file.

pub(crate) mod checks;
mod entry;
mod file;
mod graph;
pub mod growth;
pub mod members;
mod message_fault;
pub(crate) mod outline;
mod reader;
pub mod sequence;
mod service;
pub mod traffic;
pub(crate) mod units;
pub mod work;

pub use entry::{Entry, Observed};
pub use file::FILE_NAME;
pub(crate) use file::{Listener, Timeline, mask_entry};
pub(crate) use graph::{Graph, count_messages, list_links};
pub use reader::{Line, Reader, open};
pub use service::NamedOperation;
pub(crate) use service::{Availability, Period, Repetitions, Unsteady};
