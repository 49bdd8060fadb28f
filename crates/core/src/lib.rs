//! The kitchen as a library. A [`Session`] reads a [`config`], builds its [`matrix`], makes a [`plan`], and
//! [`run`]s it with the plugins of a [`registry`]. docs/guides/library.md shows the items that stay as they are.

pub mod config;
mod expression;
pub mod matrix;
pub mod plan;
pub mod registry;
pub mod run;
mod session;
mod step;
mod steps;

// These are public only for the command line.
#[doc(hidden)]
pub mod event;
#[doc(hidden)]
pub mod explore;
#[doc(hidden)]
pub mod hashing;
#[doc(hidden)]
pub mod inspect;
#[doc(hidden)]
pub mod leftovers;
#[doc(hidden)]
pub mod news;
#[doc(hidden)]
pub mod record;
#[doc(hidden)]
pub mod reuse;
#[doc(hidden)]
pub mod snapshots;
#[doc(hidden)]
pub mod state;
#[doc(hidden)]
pub mod timeline;
#[doc(hidden)]
pub mod verdict;

pub use banquet_erb::Environment;
pub use session::{Session, SessionOptions};
#[doc(hidden)]
pub use steps::blocks::chaos::shrink::Suspect;
