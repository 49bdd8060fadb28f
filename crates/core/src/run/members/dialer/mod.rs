//! Reaches members for waits, heartbeats, workloads and forwarded ports.
//!
//! A driver may offer a direct route, a command prefix, a relay, or only the transport. Callers say
//! who asks whom, and the [`Dialer`] chooses. It looks the member up at each call.
//!
//! - `path` chooses how a request travels, from the answers in `driver`.
//! - `follow` says when a path is outdated, because a member has restarted or moved.
//! - `link` keeps the connection of a wait current, and `port` opens the streams of a forward.
//! - `route` finds out whether commands of the workstation need a forward.
//! - `target` parses URLs, and `published` rejects loopback ports that do not lead to the member.

mod driver;
mod error;
mod follow;
mod handle;
mod link;
mod path;
mod port;
mod published;
mod route;
mod route_cache;
mod target;

pub(crate) use error::DialError;
pub(crate) use follow::{AddressSnapshot, Destination};
pub(crate) use handle::Dialer;
pub(crate) use link::{Channel, HostKind, Link};
pub(crate) use path::RequestPath;
pub(crate) use route_cache::RouteCache;
pub(crate) use target::{Target, bracket_ipv6, parse_target, parse_url};
