//! Real databases, queues and balancers under faults.
#![cfg(target_os = "linux")]

mod failovers;
mod known_failures;
