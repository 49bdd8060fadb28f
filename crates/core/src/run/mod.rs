//! Plan to events. [`start`] gives a handle on a run; nothing here knows who reads its events.
//!
//! The `dispatcher` starts an `executor` for each subject, which decides what is done next. What it
//! works with is a `job`: the `members`, the `ledger` of their faults and the `connection` to each.

mod action;
mod address_book;
mod attempts;
mod baselines;
mod batch;
mod block;
mod clock;
mod collect;
mod command;
mod connect;
mod connection;
mod context;
mod converge;
mod create;
mod described;
mod destroy;
mod dispatcher;

mod executor;
mod expected_failure;
mod expression;
mod failure;
mod fault;
mod files;
mod freshness;
mod gossip;
mod group;
mod heartbeat;
mod hooks;
mod http;
mod infrastructure;
mod job;
mod journal;
mod kitchen;
mod ledger;
mod listeners;
mod log_marking;
mod log_marks;
mod logged;
mod machines;
mod member;
mod members;
mod mistake;
mod no_machine;
mod node;
mod observe;
mod own;
mod peer_files;
mod ports;
mod probe;
mod proxy_bypass;
mod recorder;
mod reuse;
mod rollout;
mod runner;
mod running;
mod scope;
mod seat;

mod secrets;
mod service;
mod sink;
mod snapshot;
mod step;
mod summary;
mod verify;
mod wait;
mod work;
mod workload;
mod workstation;

pub use crate::event::{
    Cause, Event, EventKind, Failure, HeartbeatSummary, NO_TEST, Outage, Outcome, Place, Planned,
    RunVerdict, Sample,
};
pub use dispatcher::{RunHandle, start};
pub use heartbeat::asker_main;
pub use hooks::check as check_hook;
pub use kitchen::{Kitchen, Options, Stop};
pub use summary::{StepSummary, SubjectSummary, Summary};
