//! A resource of which a member has used more and more under steady work.

use std::fmt;
use std::time::Duration;

use banquet_sdk::wording::time;
use serde::{Deserialize, Serialize};

const KIB: f64 = 1024.0;

/// The earlier ones explain the later ones: a connection is also an open file, and a thread needs memory.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Resource {
    Connections,
    Files,
    Threads,
    Memory,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Growth {
    /// A suite.
    pub member: String,
    pub resource: Resource,
    /// The suite or address at the other end of the connections.
    pub peer: Option<String>,
    /// Memory is in bytes.
    pub first: u64,
    pub last: u64,
    /// The work between them, which is counted in `unit`.
    pub work: u64,
    /// Such as "write".
    pub unit: String,
    pub seconds: f64,
    pub limit: Option<u64>,
    pub verdict: Verdict,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Verdict {
    /// The memory of a member that stores data.
    Data,
    /// A cache or pool that is still filling would look the same.
    Small,
    Leak,
    /// A leak after which the work has failed.
    Exhausted,
}

impl Resource {
    /// Such as "3 open files".
    fn describe_amount(self, amount: f64) -> String {
        match self {
            Self::Connections => format!("{amount:.0} connections"),
            Self::Files => format!("{amount:.0} open files"),
            Self::Threads => format!("{amount:.0} threads"),
            Self::Memory if amount < 10.0 * KIB * KIB => format!("{:.0} KiB", amount / KIB),
            Self::Memory => format!("{:.0} MiB", amount / KIB / KIB),
        }
    }
}

impl Growth {
    pub fn is_leak(&self) -> bool {
        matches!(self.verdict, Verdict::Leak | Verdict::Exhausted)
    }

    /// A clause, such as "api holds 4 more connections to db after each 100 writes".
    pub fn describe_rate(&self) -> String {
        let Self { member, unit, .. } = self;
        let each = self.last.saturating_sub(self.first) as f64 / self.work.max(1) as f64;
        let is_enough = |count: &f64| (each * count).round() >= 2.0;
        let count = [100.0, 1000.0]
            .into_iter()
            .find(is_enough)
            .unwrap_or(10_000.0);
        let amount = self.resource.describe_amount(each * count);
        let amount = match self.resource {
            Resource::Memory => format!("{amount} more memory"),
            _ => amount.replacen(' ', " more ", 1),
        };
        let peer = self.peer.as_ref().map(|peer| format!(" to {peer}"));
        let peer = peer.unwrap_or_default();
        format!("{member} holds {amount}{peer} after each {count} {unit}s")
    }

    /// A sentence about the measurement, and one about the limit.
    pub fn describe_course(&self) -> String {
        let describe = |amount: u64| self.resource.describe_amount(amount as f64);
        let (first, last) = (describe(self.first), describe(self.last));
        let Self { work, unit, .. } = self;
        let outlook = match self.limit {
            _ if self.verdict == Verdict::Exhausted => " Then the work has failed.".into(),
            None => String::new(),
            Some(limit) => {
                let share = limit.saturating_sub(self.last) as f64
                    / self.last.saturating_sub(self.first).max(1) as f64;
                let left = time(Duration::from_secs((share * self.seconds).ceil() as u64));
                let bound = match self.resource {
                    Resource::Connections => ", unless its server has a lower one",
                    _ => "",
                };
                format!(
                    " At this pace it reaches its limit of {} in {left}{bound}.",
                    describe(limit)
                )
            }
        };
        format!("It went from {first} to {last} in {work} {unit}s.{outlook}")
    }
}

impl fmt::Display for Growth {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let remark = match self.verdict {
            Verdict::Data => " That is no leak, because it stores data.",
            Verdict::Small => {
                " That is too little to tell a leak from a cache that is still filling."
            }
            Verdict::Leak | Verdict::Exhausted => "",
        };
        write!(
            formatter,
            "{}. {}{remark}",
            self.describe_rate(),
            self.describe_course()
        )
    }
}
