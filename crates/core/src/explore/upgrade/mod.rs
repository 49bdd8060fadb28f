//! `--upgrade-from`: tests the move from an `old_release` to the working tree, in place of the faults.
//!
//! The `runner` begins with the plain upgrade, which shows what changes. From that, `order` finds the orders of a
//! deployment, and `series` lists the other experiments, such as a `restart` of the replicas. Each is a `stage` that
//! tests one of the `promises`. The `schedule` gives them to the copies. The `judge` reads each run, a `confirmation`
//! repeats a failure on new machines, and `conclusion` sums up. The `advice` says how to deploy, and with which
//! `commands`.

mod advice;
mod commands;
pub(super) mod conclusion;
mod confirmation;
mod judge;
pub(super) mod old_release;
mod order;
pub(super) mod promises;
mod restart;
pub(super) mod runner;
mod schedule;
mod series;
mod stage;
