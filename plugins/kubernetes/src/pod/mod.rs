//! One pod: what its status means, and commands, files and ports in it.

mod connection;
mod exec;
mod handle;
mod phase;

pub use connection::ToPod;
pub use exec::{OFF, PAUSED};
pub use handle::Pod;
pub use phase::{Phase, is_on_lost_node, is_prepared};
