//! The operations of a register, and what a decision about them can find.

use std::collections::{BTreeMap, HashMap, HashSet};
use std::hash::{BuildHasher, RandomState};

use crate::history::{Operation, Outcome};

/// An operation, with numbers for its values. `nil` is 0.
#[derive(Clone, Copy)]
pub struct Access {
    /// The value before it; none for a `write`.
    pub needs: Option<usize>,
    pub(crate) leaves: usize,
    pub call: usize,
    pub end: usize,
    /// Random. The exclusive or of all marks stands for a set of operations.
    pub mark: u128,
}

/// The operations of one key.
pub struct Register {
    /// Those with `ok`, in the order of their start. All must find a place.
    pub certain: Vec<Access>,
    /// Those with `info`, in groups with the same effect. Of each group, the earliest are used first.
    pub possible: Vec<Vec<Access>>,
}

impl Register {
    pub fn of<'a>(all: &[&'a Operation]) -> Self {
        let (random, mut numbers) = (RandomState::new(), HashMap::from([("nil", 0)]));
        let mut number = |value: &'a str| {
            let next = numbers.len();
            *numbers.entry(value).or_insert(next)
        };
        let (mut certain, mut possible, mut needed) =
            (Vec::new(), BTreeMap::<_, Vec<_>>::new(), HashSet::new());
        for it in all.iter().filter(|it| it.outcome != Outcome::Fail) {
            let (needs, leaves) = (
                (it.name() != "write").then(|| number(it.value())),
                number(it.values().last().unwrap_or("nil")),
            );
            let mark = u128::from(random.hash_one((0, it.call))) << 64
                | u128::from(random.hash_one((1, it.call)));
            let access = Access {
                needs,
                leaves,
                call: it.call,
                end: it.end,
                mark,
            };
            needed.insert(needs);
            if it.outcome == Outcome::Ok {
                certain.push(access);
            } else if needs != Some(leaves) {
                possible.entry((needs, leaves)).or_default().push(access);
            }
        }
        // A value that nobody saw explains nothing.
        possible.retain(|(_, leaves), _| needed.contains(&Some(*leaves)));
        Self {
            certain,
            possible: possible.into_values().collect(),
        }
    }
}

pub enum Found {
    Order,
    /// No order explains the history up to this line.
    Nothing(usize),
    TooLarge,
}
