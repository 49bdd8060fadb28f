//! `kitchen serve`. The `listener` accepts connections, the `guard` checks each request, and the
//! `router` passes it to `api`, `page` or `webhook`. Each `project` has a queue, whose `worker` starts
//! the command `kitchen` for every run. All that is shown of a run is read from its record.
//! `sites` are other servers whose projects appear here, and a `lease` chooses among replicas.

mod api;
mod connections;
mod error;
mod guard;
mod headers;
mod hosts;
mod lease;
mod lifecycle;
mod links;
mod listener;
mod metrics;
pub mod model;
mod options;
mod page;
mod project;
mod router;
mod server;
mod settings;
mod sites;
mod sse;
mod threads;
mod tokens;
mod webhook;
mod worker;

pub use error::StartError;
pub use lifecycle::run;
pub use options::{Options, PublicUrl};
