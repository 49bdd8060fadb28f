//! The parsers of durations, sizes, percentages, ports, signals, numbers and booleans. Steps, flags
//! and plugins all use these, so a spelling that works in one place works in the others.
//! [`lenient`](crate::lenient) has the types that call them for a plugin's settings.

mod duration;
mod error;
mod number;
mod signal;
mod size;
#[cfg(test)]
mod tests;

pub use duration::parse_duration;
pub use error::ParseError;
pub use number::{parse_boolean, parse_integer, parse_number, parse_percentage, parse_port};
pub use signal::parse_signal;
pub use size::{SizeBase, parse_rate, parse_size};
