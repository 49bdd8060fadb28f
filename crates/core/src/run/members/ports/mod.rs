//! How commands of the workstation reach ports of members: `{{peers.web.ports.8080}}` and
//! `KITCHEN_WEB_PORT_8080`.
//!
//! A step or hook opens an `access` before its command runs. That asks the dialer for routes,
//! and adds a `forward` to the job's `table` for each port without one. `serve` runs the forwards
//! beside the executor. `address` finds commands that use an unreachable address, and `plugins`
//! knows which provisioners and verifiers run on the workstation. `restarts` finds the commands that
//! need a forward in spite of a route. `host` forwards the host ports of services, and `usage` watches
//! tests for which it does not.

pub(crate) mod access;
mod address;
pub(crate) mod forward;
pub(crate) mod host;
pub(crate) mod plugins;
mod restarts;
pub(crate) mod serve;
pub(crate) mod table;
mod usage;
