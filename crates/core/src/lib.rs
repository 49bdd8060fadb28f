//! The kitchen as a library: text becomes a [`config`], a configuration becomes a [`matrix`], a
//! matrix and a command become a [`plan`], a plan [`run`]s and becomes events, events become a
//! [`record`]. What must outlive the process is [`state`]; [`leftovers`] finds what outlived it
//! without being meant to. A [`Session`] leads through all of it, and [`inspect`] answers
//! questions about it outside of a run.

pub mod config;
pub mod event;
// Shared with the command line. Other programs use `kitchen explore --format json`.
#[doc(hidden)]
pub mod explore;
pub mod expression;
// Shared with the command line, and not meant for other programs.
#[doc(hidden)]
pub mod hashing;
pub mod inspect;
pub mod leftovers;
pub mod matrix;
pub mod plan;
pub mod record;
pub mod registry;
pub mod reuse;
pub mod run;
mod session;
pub mod snapshots;
pub mod state;
mod step;
mod steps;
// Shared with the reports. Other programs read the file.
#[doc(hidden)]
pub mod timeline;
pub mod verdict;

pub use banquet_erb::Environment;
pub use session::{Session, SessionOptions};
pub use steps::blocks::chaos::shrink::Suspect;
