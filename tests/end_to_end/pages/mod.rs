//! The documentation matches the program.

mod links;
pub(crate) mod manual;
pub(crate) mod plugins;
mod readme;
