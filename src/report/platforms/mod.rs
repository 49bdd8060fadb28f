//! Results by platform, for the terminal and for HTML: the `grid` of a multisuite with `platforms`,
//! and the platform that all failures have in `common`.

mod common;
mod grid;

pub use common::describe_common_platform;
pub use grid::{Grid, Row};
