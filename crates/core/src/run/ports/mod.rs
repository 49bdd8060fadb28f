//! How commands of the workstation reach ports of members: `{{peers.web.ports.8080}}` and
//! `KITCHEN_WEB_PORT_8080`.
//!
//! A step or hook opens an `access` before its command runs. That finds the `route` to each member,
//! and adds a `forward` to the job's `table` for each port without one. `serve` runs the forwards
//! beside the executor. `address` finds commands that use an unreachable address, and `plugins`
//! knows which provisioners and verifiers run on the workstation.

pub(super) mod access;
mod address;
pub(super) mod forward;
pub(super) mod plugins;
pub(super) mod published;
mod route;
pub(super) mod serve;
pub(super) mod table;
