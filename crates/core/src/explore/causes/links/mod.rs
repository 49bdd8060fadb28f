//! Causes in the way that a client uses its server.

pub(super) mod cached_error;
pub(super) mod exhausted_pool;
pub(super) mod late_reply;
pub(super) mod long_backoff;
pub(super) mod lost_session;
pub(super) mod no_failover;
pub(super) mod no_reconnection;
pub(super) mod no_timeout;
pub(super) mod old_address;
