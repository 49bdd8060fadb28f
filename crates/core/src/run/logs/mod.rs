//! The logs of members that are machines, and the lines that a failure quotes of all members.
//!
//! `machine` reads the `journal` and the log files through a connection, also for `kitchen logs`. `reading`
//! decides when a job does that, and keeps the lines in its `table`. `quoting` asks `crate::news` for the lines
//! that explain a failure. The output of services comes from `run/services`.

pub(crate) mod journal;
pub(crate) mod machine;
pub(crate) mod quoting;
pub(crate) mod reading;
pub(crate) mod table;
