//! Decides what runs next, from the results so far and the time. It touches no machine, file or clock.
//!
//! The `state` has the results and what each `copy` has been through. `choice` gives the next job to a copy, mostly the
//! first experiment of the `schedule` or of the `stages` of an upgrade, and `trials` takes its result. `audit` follows
//! damaged writes until their time is up. `suspicions` opens an `inquiry` for each broken rule, whose `variants` the
//! `confirmation` tries on new machines. An `examination` tries cures on damage that lasts, and `replay` runs the
//! reproducers of earlier runs.

mod audit;
mod choice;
mod confirmation;
pub(super) mod copy;
mod examination;
mod inquiry;
mod replay;
mod schedule;
mod stages;
pub(super) mod state;
mod suspicions;
#[cfg(test)]
mod tests;
mod trials;
mod variants;
