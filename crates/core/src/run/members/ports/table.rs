//! The routes and forwards of one job.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::io;
use std::net::SocketAddr;
use std::sync::{Arc, LazyLock, Mutex};

use banquet_sdk::Environment;
use regex::{Captures, Regex};
use tokio::sync::{Notify, OnceCell};

use super::forward::Forward;
use crate::plan::{MemberPort, port_variable};
use crate::run::members::dialer::RouteCache;
use crate::run::mutex::locked;

#[derive(Default)]
pub(crate) struct PortTable {
    pub routes: RouteCache,
    /// Whether a file of the project calls `kitchen step`.
    pub(super) project_requests_steps: OnceCell<bool>,
    forwards: Mutex<HashMap<MemberPort, Arc<Forward>>>,
    unserved: Mutex<Vec<(MemberPort, Arc<Forward>)>>,
    added: Notify,
}

impl PortTable {
    /// The forward of `port`. It keeps its local port until the job ends.
    pub(super) fn forward(&self, port: &MemberPort) -> io::Result<Arc<Forward>> {
        let mut forwards = locked(&self.forwards);
        if let Some(forward) = forwards.get(port) {
            return Ok(forward.clone());
        }
        let forward = Arc::new(Forward::bind()?);
        forwards.insert(port.clone(), forward.clone());
        locked(&self.unserved).push((port.clone(), forward.clone()));
        self.added.notify_one();
        Ok(forward)
    }

    pub(super) fn all_forwards(&self) -> Vec<Arc<Forward>> {
        locked(&self.forwards).values().cloned().collect()
    }

    pub(super) fn forward_count(&self) -> usize {
        locked(&self.forwards).len()
    }

    /// Waits for forwards that nobody serves yet.
    pub(super) async fn take_unserved(&self) -> Vec<(MemberPort, Arc<Forward>)> {
        self.added.notified().await;
        std::mem::take(&mut *locked(&self.unserved))
    }
}

/// The local addresses that replace ports of members for one command of the workstation.
#[derive(Debug, Default)]
pub(crate) struct Forwarded {
    pub addresses: BTreeMap<MemberPort, SocketAddr>,
    /// Whether only variables have them, because members use the values of expressions.
    pub is_for_variables_only: bool,
}

impl Forwarded {
    pub fn set_variables(&self, environment: &mut Environment) {
        for ((suite, port), address) in &self.addresses {
            environment.insert(port_variable(suite, *port), address.to_string());
        }
    }

    /// Replaces each [`placeholder`] by its forwarded port, or else by its direct value.
    pub fn fill_placeholders(&self, line: &str) -> String {
        let value = |found: &Captures<'_>| {
            let local = placeholder_port(found).and_then(|port| self.addresses.get(&port));
            local.map_or_else(|| found[2].to_owned(), ToString::to_string)
        };
        PLACEHOLDER.replace_all(line, value).into_owned()
    }
}

static PLACEHOLDER: LazyLock<Regex> = LazyLock::new(|| {
    Regex::new(r"\{\{forward \[([^\]]+)\] ([^ }]+:([0-9]+))\}\}").expect("a valid pattern")
});

/// Stands for a port in a command that is stored. A later run has other local ports.
pub(in crate::run) fn placeholder(suite: &str, direct: &str) -> String {
    format!("{{{{forward [{suite}] {direct}}}}}")
}

pub(in crate::run) fn placeholder_ports(line: &str) -> BTreeSet<MemberPort> {
    let found = PLACEHOLDER.captures_iter(line);
    found.filter_map(|it| placeholder_port(&it)).collect()
}

fn placeholder_port(found: &Captures<'_>) -> Option<MemberPort> {
    Some((found[1].to_owned(), found[3].parse().ok()?))
}
