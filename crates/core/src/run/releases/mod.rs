//! Moves members between releases of the user's project.
//!
//! The `table` finds the files of a release, and `members` knows who is at which. An `upgrade` lets the driver move
//! the `services`, and repeats the `converges` of the others. Or it follows the project's own `command`.
//! `updates` has what a plain converge or `recreate` needs
//! if it is used as an upgrade.

mod command;
mod converges;
pub(crate) mod members;
mod services;
pub(crate) mod table;
pub(crate) mod updates;
pub(crate) mod upgrade;
