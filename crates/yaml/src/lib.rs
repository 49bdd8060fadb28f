//! The only crate that uses a YAML parser. It is for the built-in crates, and has no stable API.
//!
//! Every file that users write passes `limits::check`, and is then read from its `events`.
//! `from_str` does both, and types the scalars by a `Dialect`. The core reads the events of
//! `kitchen.yml` itself, because its tree has positions and warnings.

pub mod characters;
mod deserializer;
mod dialect;
mod error;
pub mod events;
pub mod generated;
pub mod limits;
#[cfg(test)]
mod tests;
mod tree;

pub use deserializer::{Verbatim, from_str, parse_boolean};
pub use dialect::{Dialect, psych};
