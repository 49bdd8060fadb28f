//! Notices a command that gets past the redirection of its host ports, for example through a browser or a build
//! daemon that was running before. The kernel does not say who has made a connection that is over, so this looks at
//! when connections appear.

use banquet_network::sockets::list_connections;

use super::host::{NO_PORTS_HINT, STOP_HINT};
use super::table::{Connections, HostPorts};
use super::usage::count_wrapper_calls;
use crate::event::{Cause, Failure};
use crate::run::engine::job::Job;

pub(super) struct EscapeWatch {
    connections: Connections,
    /// Whether the ports had new clients before the command began. Those are the user's own.
    has_other_clients: bool,
    wrapper_calls: u64,
}

impl EscapeWatch {
    pub fn begin(job: &Job<'_>) -> Option<Self> {
        let Some(HostPorts::Redirected {
            servers,
            connections: first,
        }) = job.ports.host.get()
        else {
            return None;
        };
        if servers.is_empty() {
            return None;
        }
        let connections = list_connections(&servers.keys().copied().collect());
        Some(Self {
            has_other_clients: !connections.is_subset(first),
            connections,
            wrapper_calls: count_wrapper_calls(job),
        })
    }

    /// Beside other clients, only a command that has not reached the copy at all is suspected.
    pub fn finish(&self, job: &Job<'_>, has_used_forward: bool) -> Result<(), Failure> {
        let Some(HostPorts::Redirected { servers, .. }) = job.ports.host.get() else {
            return Ok(());
        };
        let has_reached_copy = has_used_forward || count_wrapper_calls(job) > self.wrapper_calls;
        if self.has_other_clients && has_reached_copy {
            return Ok(());
        }
        let connections = list_connections(&servers.keys().copied().collect());
        let Some((port, _)) = connections.difference(&self.connections).next() else {
            return Ok(());
        };
        let message = format!(
            "{} got a connection at host port {port} while the command ran, so the command may have tested that in place of the copy",
            servers[port]
        );
        Err(Failure::new(Cause::Infrastructure, message)
            .hint("The redirection does not reach programs that were running before, such as a browser or a build daemon.")
            .hint(STOP_HINT)
            .hint(NO_PORTS_HINT))
    }
}
