//! The rules by which a pass needs evidence (docs/reference/verdict.md). All functions here are pure.
//!
//! [`Session::plan`](crate::Session::plan) calls `review_plan` for what the file alone shows. The run
//! writes a timeline, and calls `decide` when all steps have passed. Their results become events, from
//! which every report and the exit code are made.

mod availability;
mod chance;
mod contact;
mod decision;
pub(crate) mod evidence;
mod expected_failure;
mod facts;
mod faults;
pub(crate) mod heartbeat;
mod local_tests;
pub(crate) mod members;
pub(crate) mod mutation;
pub(crate) mod plan;
mod promises;
mod silences;
mod span_index;
mod spans;
pub(crate) mod stalls;
pub(crate) mod statistics;
pub(crate) mod steadiness;
mod steady;
pub(crate) mod traffic;
pub(crate) mod trouble;
pub(crate) mod workload;

pub(crate) use decision::decide;

pub use crate::timeline::checks::{Fact, FailureOutput, Timing, Viewpoint};
pub use crate::timeline::traffic::FaultClass;
