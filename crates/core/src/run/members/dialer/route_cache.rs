//! Remembers routes, because measuring one can take seconds.

use std::collections::HashMap;
use std::sync::{Arc, Mutex};

use banquet_sdk::Peer;
use tokio::sync::OnceCell;

use crate::run::mutex::locked;

/// How the workstation gets to the address of a member.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Route {
    Direct,
    /// Only commands behind the driver's `local_prefix` reach it. They do not see the kitchen's loopback.
    Prefixed,
    Missing,
    Unknown,
}

#[derive(Default)]
pub(super) struct CachedRoute {
    pub route: OnceCell<Route>,
    /// For an unknown route: whether anything answered at the address.
    pub answers: OnceCell<bool>,
}

/// A suite and its address. A member that has moved may have another route.
type Key = (String, Option<String>);

#[derive(Default)]
pub(crate) struct RouteCache(Mutex<HashMap<Key, Arc<CachedRoute>>>);

impl RouteCache {
    pub(super) fn entry(&self, member: Peer) -> Arc<CachedRoute> {
        let key = (member.suite, member.address);
        locked(&self.0).entry(key).or_default().clone()
    }
}
