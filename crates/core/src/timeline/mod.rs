//! What a run has observed, as plain data. The verdict reads it, and so do reports from its file.

mod entry;
mod file;
pub(crate) mod members;
mod service;
pub(crate) mod traffic;

pub(crate) use entry::{Entry, Observed};
pub(crate) use file::{Listener, Timeline};
pub(crate) use service::{Availability, NamedOperation, Period, Repetitions, Unsteady};
