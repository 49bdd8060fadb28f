//! Tests of rules. Each runs a `kitchen.yml` on simulated machines in paused time, asserts the rule,
//! and ends with a snapshot of what the user reads.
//!
//! `harness/shell.rs` lists the commands that the machines know. The paused clock does not wait for
//! processes, so commands on the workstation, such as `run`, are tested in `tests/end_to_end`.
#![cfg(unix)]

mod attempts;
mod availability;
mod blocks;
mod endings;
mod expected_failures;
mod explore;
mod failing_warnings;
mod faults;
mod harness;
mod health;
mod hold;
mod lifecycle;
mod limits;
mod members;
mod observers;
mod partial_runs;
mod power;
mod promises;
mod refusals;
mod reports;
mod stalls;
mod traffic;
mod warning_examples;
mod warnings;
