//! Measures a container. `network` gets access to its network stack, and `ending` finds out why it
//! has ended.

mod container;
pub(crate) mod ending;
pub(crate) mod network;
