//! Steps that a running test requests with `kitchen step`.
//!
//! While a `run` step or a verifier on the workstation runs, `serve` listens at a private socket.
//! `execute` runs each request as a child of that step, and `protocol` has the messages and the
//! client.

mod execute;
pub(crate) mod protocol;
pub(crate) mod serve;
