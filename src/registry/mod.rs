//! The plugins of this build.

mod builtin;
mod optional;
#[cfg(test)]
mod tests;
mod unavailable;

pub use builtin::{builtin, of_project};
