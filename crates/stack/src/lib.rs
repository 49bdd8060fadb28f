//! The user's project, for the core and the driver `compose`. It is not meant for other plugins.
//!
//! `compose` reads a Compose project through Compose itself, and `release` finds earlier releases and
//! their code in git.

pub mod compose;
pub mod release;
