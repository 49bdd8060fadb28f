//! Keeps a cluster from writing to the user's data.
//!
//! All copies are in one volume of the cluster, each below its original path. So services that share
//! a path, or a part of it, also share its copy, and the copies go with the cluster's other volumes.
//!
//! `policy` decides what is copied, and `sharing` describes the rest. `copies` makes the copies with
//! `transfer`, and `rewrite` leads the mounts to them.

pub mod copies;
pub mod policy;
pub mod rewrite;
pub mod sharing;
mod transfer;
