//! Plan to events. [`Session::start`](crate::Session::start) gives a handle on a run; nothing here knows who reads its events.
//!
//! The `dispatcher` starts an `executor` for each subject, which decides what is done next. What it
//! works with is a `job`: the `members`, the `ledger` of their faults and the `connection` to each.

mod actions;
pub(crate) mod api;
mod control;
mod engine;
mod events;
mod fault;
mod kitchen;
pub(crate) mod logs;
mod members;
mod monitor;
mod mutation;
mod mutex;
mod observers;
mod releases;
mod requests;
mod reuse;
pub(crate) mod search_cache;
mod services;

#[doc(inline)]
pub use crate::event::{
    Cause, Event, EventKind, Failure, HeartbeatSummary, NO_TEST, Outage, Outcome, Place, Planned,
    RunVerdict, Sample,
};
pub use crate::steps::checks::heartbeat::asker_main;
pub(crate) use actions::hook_settings::check as check_hook;
pub use control::{Approver, Control};
pub use engine::dispatcher::RunHandle;
pub(crate) use engine::dispatcher::start;
pub use engine::hold::prompt::{HeldFailure, Hold, HoldEnd, HoldPrompt, OpenPort};
pub use events::summary::{SubjectSummary, Summary};
pub(crate) use kitchen::Kitchen;
pub use kitchen::{Options, Stop};
pub use mutation::{CheckCoverage, MutatedRun};
pub use requests::protocol::{STEP_SOCKET_VARIABLE, request_step};
