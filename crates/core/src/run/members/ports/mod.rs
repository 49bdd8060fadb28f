//! How commands of the workstation reach ports of members: `{{peers.web.ports.8080}}` and
//! `KITCHEN_WEB_PORT_8080`.
//!
//! A step or hook opens an `access` before its command runs. That asks the dialer for routes,
//! and adds a `forward` to the job's `table` for each port without one. `serve` runs the forwards
//! beside the executor. `address` finds commands that use an unreachable address, and `plugins`
//! knows which provisioners and verifiers run on the workstation. `restarts` finds the commands that
//! need a forward in spite of a route. `host` leads the host ports of services to the cluster if that has
//! `local_commands`. `escape` watches commands for which it can only redirect them, and `usage` those for which it
//! does nothing. `opening` opens all ports for a person.

pub(crate) mod access;
mod address;
mod escape;
pub(crate) mod forward;
pub(crate) mod host;
mod local_commands;
pub(crate) mod opening;
pub(crate) mod plugins;
mod restarts;
pub(crate) mod serve;
pub(crate) mod table;
mod usage;
