//! One module for each step, with its keys, help, parser, requirements, execution and tests. The
//! `mod.rs` of each folder has one line for each of them. CONTRIBUTING.md shows how to add one.

pub(crate) mod blocks;
pub(crate) mod checks;
pub(crate) mod faults;
pub(crate) mod lifecycle;
mod steady;
pub(crate) mod table;
pub(crate) mod taps;
#[cfg(test)]
pub(crate) mod tests;
pub(crate) mod work;
