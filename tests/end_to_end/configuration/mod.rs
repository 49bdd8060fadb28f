//! How kitchen files are read, and which are refused.

pub(crate) mod bad_input;
mod combinations;
pub(crate) mod corpus;
pub(crate) mod example;
pub(crate) mod facts;
pub(crate) mod foreseen;
pub(crate) mod missing;
pub(crate) mod provisioner_checks;
pub(crate) mod refused;
pub(crate) mod saved_on_windows;
pub(crate) mod values;
