//! The checks. Each key is checked by itself.

mod collections;
mod counter;
mod pairs;
mod register;
mod set;
mod values;
mod verdict;

use std::borrow::Cow;
use std::collections::{BTreeMap, HashSet};

use crate::history::{History, Operation};
use values::Shape;
pub use verdict::Verdict;

/// What a store promises.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Check {
    /// The last `read` has each value that was acknowledged or read before, and no `read` has a value
    /// that nobody added.
    Set,
    /// Each `read` is between the sum of the certain `add`s and the sum of the possible ones.
    Counter,
    /// Each acknowledged `enqueue` is dequeued at least once, and nothing else is.
    Queue,
    /// `read`, `write` and `cas` are linearizable. A register begins as `nil`.
    Register,
}

impl Check {
    /// The check with this name in lower case.
    pub fn named(name: &str) -> Option<Self> {
        [Self::Set, Self::Counter, Self::Queue, Self::Register]
            .into_iter()
            .find(|it| it.name() == name)
    }

    pub fn name(self) -> &'static str {
        match self {
            Self::Set => "set",
            Self::Counter => "counter",
            Self::Queue => "queue",
            Self::Register => "register",
        }
    }

    /// Its operations, as a person writes them.
    fn usage(self) -> &'static str {
        match self {
            Self::Set => "`add KEY VALUE` and `read KEY VALUE…`",
            Self::Counter => "`add KEY NUMBER` and `read KEY NUMBER`",
            Self::Queue => "`enqueue KEY VALUE` and `dequeue KEY VALUE`",
            Self::Register => "`read KEY VALUE`, `write KEY VALUE` and `cas KEY OLD NEW`",
        }
    }

    fn knows(self, operation: &Operation) -> bool {
        match (self, operation.name(), operation.values().count()) {
            (Self::Counter, "read", 0 | 1)
                if operation.value() == "nil" || !operation.is_ok("read") =>
            {
                true
            }
            (Self::Counter, "add" | "read", 1) => operation.value().parse::<i64>().is_ok(),
            (Self::Set, "read", _)
            | (Self::Set, "add", 1)
            | (Self::Queue, "drain", _)
            | (Self::Queue, "enqueue", 1)
            | (Self::Queue, "dequeue", 0 | 1)
            | (Self::Register, "read", 0 | 1)
            | (Self::Register, "write", 1)
            | (Self::Register, "cas", 2) => true,
            _ => false,
        }
    }

    /// Whether each key was read at `moment` or later. Of registers one is enough: clients leave old
    /// keys behind, to keep the search small.
    pub fn reads_since(self, history: &History, moment: u64) -> bool {
        let Ok(operations) = pairs::split_keys(&history.operations) else {
            return false;
        };
        let reads = operations.iter().filter(|it| {
            it.times.0 >= moment
                && ["read", "cas", "dequeue", "drain"]
                    .iter()
                    .any(|name| it.is_ok(name))
        });
        let keys: HashSet<_> = reads.map(Operation::key).collect();
        !keys.is_empty()
            && (self == Self::Register || operations.iter().all(|it| keys.contains(it.key())))
    }

    /// For a set that [holds](Verdict::Holds): describes the reads that lacked a known value, which a
    /// later read had again.
    pub fn describe_stale_reads(self, history: &History) -> Option<String> {
        if self != Self::Set {
            return None;
        }
        let respelled = self.respell(history).ok()?;
        let keys = group_by_key(&respelled);
        keys.iter().find_map(|(key, operations)| {
            let stale = set::stale_values(operations);
            let more = if stale.len() > 10 { " …" } else { "" };
            let first = stale[..stale.len().min(10)].join(" ");
            (!stale.is_empty()).then(|| format!("key {key}: some reads lacked values that were acknowledged or read before: {first}{more}"))
        })
    }

    /// The operations, with their keys and values in plain spelling.
    ///
    /// # Errors
    /// A sentence about an operation that this check cannot read.
    pub(crate) fn respell(self, history: &History) -> Result<Cow<'_, [Operation]>, String> {
        history.find_unread_operation().map_or(Ok(()), Err)?;
        let shape = match self {
            Self::Set => Shape::Elements,
            Self::Counter => Shape::Number,
            Self::Queue | Self::Register => Shape::Single,
        };
        let unreadable = |operation: &Operation| {
            if crate::syntax::is_nested_too_deeply(operation.printed_values()) {
                let limit = crate::syntax::MAX_DEPTH;
                return format!("brackets are nested more than {limit} deep in `{operation}`");
            }
            format!("it knows {}, but not `{operation}`", self.usage())
        };
        let (mut all, mut changed) = (pairs::split_keys(&history.operations)?, Vec::new());
        for operations in group_by_key(&all).values() {
            changed.extend(values::respell(shape, operations).map_err(unreadable)?);
        }
        for operation in changed {
            let index = all.partition_point(|it| it.call < operation.call);
            all.to_mut()[index] = operation;
        }
        match all.iter().find(|it| !self.knows(it)) {
            Some(operation) => Err(unreadable(operation)),
            None => Ok(all),
        }
    }

    /// Checks `history`. A long search asks `give_up` from time to time.
    pub fn run(self, history: &History, give_up: &dyn Fn() -> bool) -> Verdict {
        let respelled = match self.respell(history) {
            Ok(respelled) => respelled,
            Err(why) => return Verdict::Undecided(why),
        };
        let keys = group_by_key(&respelled);
        let (mut checked, mut doubt) = (0, None);
        for (key, operations) in keys {
            let verdict = match self {
                Self::Set => set::check(&operations),
                Self::Counter => counter::check(&operations),
                Self::Queue => collections::queue(&operations),
                Self::Register => register::check(&operations, give_up),
            };
            match verdict {
                Verdict::Holds(count) => checked += count,
                Verdict::Broken(why, witnesses) => {
                    return Verdict::Broken(format!("key {key}: {why}"), witnesses);
                }
                Verdict::Undecided(why) => {
                    doubt = doubt.or_else(|| Some(format!("key {key}: {why}")));
                }
            }
        }
        match (doubt, checked) {
            (Some(why), _) => Verdict::Undecided(why),
            (None, 0) => Verdict::Undecided("no key was both written and read with `ok`".into()),
            (None, _) => Verdict::Holds(checked),
        }
    }
}

fn group_by_key(operations: &[Operation]) -> BTreeMap<&str, Vec<&Operation>> {
    let mut keys: BTreeMap<_, Vec<_>> = BTreeMap::new();
    for operation in operations {
        keys.entry(operation.key()).or_default().push(operation);
    }
    keys
}
