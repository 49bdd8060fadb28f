//! Produces the events and the summary of a run. The types of events are in [`crate::event`].

pub(crate) mod described;
pub(crate) mod local_secrets;
pub(crate) mod secrets;
mod shorten;
pub(crate) mod sink;
pub(crate) mod summary;
