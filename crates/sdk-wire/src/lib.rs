//! Plugins in other processes, as docs/reference/plugin-protocol.md has it: [`message`] is what is said.
//! The kitchen's side is here, the plugin's in [`serve`].

#![warn(missing_docs)]

mod client;
mod connection;
mod convert;
mod endpoint;
mod error;
mod limit;
mod line;
pub mod message;
mod schema;
pub mod serve;

pub use client::{Plugin, Processes};
pub use schema::schema;

/// Whether a line is a message of the protocol, of whatever kind; for tests that send anything.
pub fn is_message(line: &[u8]) -> bool {
    line::read(line).is_ok()
}
