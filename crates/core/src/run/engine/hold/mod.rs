//! `kitchen test --hold`: keeps the cluster as it is at the first failure of a run.
//!
//! The failure travels up through its blocks as always, so it has the same result. But it closes the
//! `gate` of its job, at which everything waits that would begin a step, or set or undo a fault.
//! Meanwhile `wait` runs beside the executor, tells the caller's `prompt`, and opens the gate again.

pub(crate) mod gate;
pub(crate) mod prompt;
pub(crate) mod wait;
