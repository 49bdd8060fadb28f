//! The experiments of `--upgrade-from`.
//!
//! The plain upgrade shows what changes. From that, `order` finds the orders of a deployment, and `series` lists the
//! other stages, such as a `restart` of the replicas.

mod order;
mod restart;
pub(crate) mod series;
