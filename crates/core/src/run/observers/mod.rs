//! Checks that watch members and collect evidence for the verdict: waits, heartbeats and workloads.

pub(crate) mod clock;
pub(crate) mod expected_failure;
pub(crate) mod heartbeat;
pub(crate) mod http;
pub(crate) mod line_watcher;
pub(crate) mod listeners;
pub(crate) mod log_marking;
pub(crate) mod log_marks;
pub(crate) mod misread_script;
pub(crate) mod mistake;
pub(crate) mod observe;
pub(crate) mod probe;
pub(crate) mod recorder;
pub(crate) mod wait;
pub(crate) mod workload;
