//! Helpers for the terminal: streams, tables, signals, masking and the pseudo-terminal.

pub(crate) mod echo;
pub(crate) mod mask;
pub(crate) mod places;
#[cfg(unix)]
pub(crate) mod pty;
pub(crate) mod show;
pub(crate) mod signals;
pub(crate) mod streams;
pub(crate) mod table;
