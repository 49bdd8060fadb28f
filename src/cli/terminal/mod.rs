//! Helpers for the terminal: streams, tables, signals, masking and the pseudo-terminal.

pub(crate) mod keys;
pub(crate) mod mask;
pub(crate) mod places;
pub(crate) mod show;
pub(crate) mod streams;
pub(crate) mod table;
