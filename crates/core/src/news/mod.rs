//! Chooses the lines of the members' logs that a failure or a finding quotes. It does no input or output.
//!
//! A run and an exploration each fill a `LogBook`. `News` compares it with the time in which all was
//! well, and `line` has what can be told from a single line.

mod book;
mod line;
mod quote;
#[cfg(test)]
mod tests;

pub(crate) use crate::record::mask_apparent_secrets;
pub(crate) use book::LogBook;
pub use line::choose_telling;
pub(crate) use line::{find_ids, shape};
pub(crate) use quote::{Circumstances, News, Shapes, list_outages, quote_line};
