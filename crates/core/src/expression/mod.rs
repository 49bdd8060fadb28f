//! Expressions in the user's values: `{{peers.db.address}}`. `split` separates ours from the double
//! braces of other tools, [`Names`] says what can be named at a place, [`read_setting`] checks a
//! text against it and makes the template that a run renders. Pure data; called by the plan and the run.

mod names;
mod place;
mod reach;
mod read;
mod split;
mod tag;
mod wrong;

pub(crate) use names::OUTPUTS;
pub(crate) use names::ROOTS;
pub use names::{Names, parse_port};
pub use place::exact;
pub use reach::{Endpoint, Owner, host_and_port};
pub(crate) use read::{SHOW_OUTPUT, read_step};
pub use read::{Template, read_setting};
pub use split::peers;
pub use wrong::Wrong;

#[cfg(test)]
mod tests;
