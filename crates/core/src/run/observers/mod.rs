//! Collects the evidence of checks and faults for the verdict.

pub(crate) mod clock;
pub(crate) mod expected_failure;
pub(crate) mod idle_systemd;
pub(crate) mod line_watcher;
pub(crate) mod log_marking;
pub(crate) mod log_marks;
pub(crate) mod misread_script;
pub(crate) mod mistake;
pub(crate) mod observe;
pub(crate) mod pipefail;
pub(crate) mod probe;
mod properties;
pub(crate) mod recorder;
pub(crate) mod stalls;
