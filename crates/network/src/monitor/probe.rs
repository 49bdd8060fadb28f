//! Installs the counters in one network stack, and takes its readings.

use std::collections::BTreeSet;
use std::io;
use std::net::Ipv4Addr;
use std::time::{SystemTime, UNIX_EPOCH};

use banquet_sdk::monitor::{Flow, Reading, Traffic};

use super::stack::Stack;
use super::table::{Kind, Table};
use super::{addresses, counters, sockets};
use crate::netlink::{NETFILTER, check_replies};

/// Measures one network stack. Every call may be cancelled.
pub struct Probe {
    stack: Box<dyn Stack>,
    table: Table,
    queries: Vec<Vec<u8>>,
    installation: Option<Installation>,
    /// Why the kernel has refused the table. A refusal is slow, so there is no second attempt.
    refusal: Option<String>,
}

struct Installation {
    handle: u64,
    epoch: u64,
    /// The connections that were open already.
    flows: BTreeSet<Flow>,
}

impl Probe {
    pub fn new(stack: impl Stack + 'static) -> Self {
        Self::with_table(Box::new(stack), Table::new(None))
    }

    /// Counts only the packets that are sent to `destination`. A stack can have one for each address.
    pub fn towards(stack: impl Stack + 'static, destination: Ipv4Addr) -> Self {
        Self::with_table(Box::new(stack), Table::new(Some(destination)))
    }

    fn with_table(stack: Box<dyn Stack>, table: Table) -> Self {
        Self {
            stack,
            queries: table.query_counters(),
            table,
            installation: None,
            refusal: None,
        }
    }

    /// Sets the traffic and the listeners of `reading`, and adds to its addresses.
    pub async fn measure(&mut self, reading: &mut Reading) {
        reading.traffic = self.count().await;
        let stack = &*self.stack;
        let (listeners, mut addresses) =
            tokio::join!(sockets::list_listeners(stack), addresses::list(stack));
        reading.listeners = listeners.ok();
        addresses.retain(|address| !reading.addresses.contains(address));
        reading.addresses.extend(addresses);
    }

    /// Unlike the other calls, it installs nothing.
    pub async fn list_listeners(&self) -> std::io::Result<banquet_sdk::monitor::Listeners> {
        sockets::list_listeners(&*self.stack).await
    }

    /// Reads the counters. If they are missing, installs them and begins a new epoch.
    pub async fn count(&mut self) -> Result<Traffic, String> {
        if let Some(reason) = &self.refusal {
            return Err(reason.clone());
        }
        self.read_or_install()
            .await
            .map_err(|error| error.to_string())
    }

    /// Removes the counters, unless the stack has ended.
    pub async fn close(self) {
        if self.refusal.is_none() {
            let _ = self
                .stack
                .netlink(NETFILTER, vec![self.table.remove()])
                .await;
        }
    }

    async fn read_or_install(&mut self) -> io::Result<Traffic> {
        if let Some(installation) = &self.installation {
            let replies = self.stack.netlink(NETFILTER, self.queries.clone()).await?;
            if counters::parse_handle(&replies) == Some(installation.handle) {
                check_replies(&replies)?;
                return Ok(installation.complete(counters::parse_traffic(&replies)?));
            }
        }
        let installation = self.install().await?;
        Ok(self
            .installation
            .insert(installation)
            .complete(Traffic::default()))
    }

    async fn install(&mut self) -> io::Result<Installation> {
        // Fails early for a stack without netlink, which comes here at every reading.
        self.stack.netlink(NETFILTER, Vec::new()).await?;
        let replies = self
            .stack
            .netlink(NETFILTER, vec![self.table.install()])
            .await?;
        if let Err(error) = check_replies(&replies) {
            let reason = format!("the kernel refused the nftables counters: {error}");
            return Err(io::Error::other(self.refusal.insert(reason).clone()));
        }
        let replies = self
            .stack
            .netlink(NETFILTER, vec![self.table.query_handle()])
            .await?;
        let removed = || io::Error::other("its firewall has removed the counters");
        let handle = counters::parse_handle(&replies).ok_or_else(removed)?;
        let mut flows = BTreeSet::new();
        if self.table.counts_everything() {
            let open = sockets::list_flows(&*self.stack).await?;
            flows.extend(open.into_iter().take(Kind::Connects.capacity()));
        }
        // The time also differs from the epochs of the machine's earlier stacks.
        let now = SystemTime::now().duration_since(UNIX_EPOCH);
        let epoch = now.unwrap_or_default().as_micros() as u64;
        Ok(Installation {
            handle,
            epoch,
            flows,
        })
    }
}

impl Installation {
    fn complete(&self, mut traffic: Traffic) -> Traffic {
        traffic.epoch = self.epoch;
        traffic.counts_loopback = true;
        traffic.is_truncated |= self.flows.len() == Kind::Connects.capacity();
        for flow in &self.flows {
            traffic.flows.entry(*flow).or_default();
        }
        traffic
    }
}
