//! Reads single values, and warns of those that YAML reads differently than people do.

pub(super) mod acceptance;
pub(crate) mod fields;
pub(super) mod misread;
pub(super) mod notation;
#[cfg(test)]
mod values_tests;
