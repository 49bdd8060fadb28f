//! The single messages between members, for the steps `sweep`, `answer` and `workload`.
//!
//! The `network` has the taps that report them. `http` reads requests and writes wrong answers, and `lockstep` lets
//! requests pass together.

pub(crate) mod http;
pub(crate) mod lockstep;
pub(crate) mod network;
