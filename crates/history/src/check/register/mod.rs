//! Linearizability of a register: the search of Wing and Gong, with the memory of visited states of Lowe
//! ("Testing for linearizability", 2017). Keys are checked apart, as by Horn and Kroening (2015).
//! If no value is written twice, `unique` decides without a search.

mod operations;
mod unique;

use std::cmp::Reverse;
use std::collections::{BTreeSet, HashMap, HashSet};

use super::verdict::Verdict;
use crate::history::{Operation, Outcome};
use operations::{Access, Found, Register};

/// The most states that a search remembers: about 200 MB.
const STATES: usize = 7_000_000;

/// An operation that comes next, by its index in the [`Register`].
#[derive(Clone, Copy)]
enum Move {
    Certain(usize),
    Possible(usize),
}

struct Search<'a> {
    register: &'a Register,
    /// Lets an operation with `info` take effect many times. There are far fewer states then, and a
    /// history that fails even so is certainly broken.
    is_generous: bool,
    waiting: BTreeSet<usize>,
    /// How many of each group of possible operations have a place.
    used: Vec<usize>,
    marks: u128,
    furthest: usize,
}

impl<'a> Search<'a> {
    fn new(register: &'a Register, is_generous: bool) -> Self {
        Self {
            register,
            is_generous,
            waiting: (0..register.certain.len()).collect(),
            used: vec![0; register.possible.len()],
            marks: 0,
            furthest: 0,
        }
    }

    /// Searches depth first, through at most [`STATES`] states.
    fn run(mut self, give_up: &dyn Fn() -> bool) -> Found {
        let (mut seen, mut path) = (HashSet::new(), Vec::new());
        let mut moves = self.moves(0, false);
        while !self.waiting.is_empty() {
            let Some(next) = moves.pop() else {
                let Some((last, others)) = path.pop() else {
                    return Found::Nothing(self.furthest);
                };
                self.take_back(last);
                moves = others;
                continue;
            };
            let (value, is_guess) = (self.make(next), matches!(next, Move::Possible(_)));
            if !seen.insert(self.marks ^ ((value as u128) << 1) ^ u128::from(is_guess)) {
                self.take_back(next);
            } else if seen.len() > STATES || (seen.len() % 1024 == 0 && give_up()) {
                return Found::TooLarge;
            } else {
                path.push((
                    next,
                    std::mem::replace(&mut moves, self.moves(value, is_guess)),
                ));
            }
        }
        Found::Order
    }

    /// What can come next, the most promising last. It is pointless to overwrite a guess.
    fn moves(&mut self, value: usize, is_guess: bool) -> Vec<Move> {
        let Register { certain, possible } = self.register;
        let fits = |it: &Access| it.needs.map_or(!is_guess, |needs| needs == value);
        let (mut horizon, mut next) = (usize::MAX, Vec::new());
        for (index, access) in self.waiting.iter().map(|index| (*index, &certain[*index])) {
            if access.call > horizon {
                break;
            }
            // What changes nothing can always come at once.
            if access.needs == Some(value) && access.leaves == value {
                return vec![Move::Certain(index)];
            }
            horizon = horizon.min(access.end);
            next.extend(fits(access).then_some(index));
        }
        self.furthest = self.furthest.max(horizon);
        // Of operations with the same effect, the one that ends first can always come first.
        next.sort_by_key(|index| {
            (
                certain[*index].needs,
                certain[*index].leaves,
                certain[*index].end,
            )
        });
        next.dedup_by_key(|index| (certain[*index].needs, certain[*index].leaves));
        next.sort_by_key(|index| Reverse(certain[*index].end));
        let helps = |group: &usize| {
            possible[*group]
                .get(self.used[*group])
                .is_some_and(|it| it.call < horizon && it.leaves != value && fits(it))
        };
        (0..possible.len())
            .filter(helps)
            .map(Move::Possible)
            .chain(next.into_iter().map(Move::Certain))
            .collect()
    }

    /// Returns the value after the move.
    fn make(&mut self, next: Move) -> usize {
        let access = match next {
            Move::Certain(index) => {
                self.waiting.remove(&index);
                self.register.certain[index]
            }
            Move::Possible(group) if self.is_generous => {
                return self.register.possible[group][0].leaves;
            }
            Move::Possible(group) => {
                self.used[group] += 1;
                self.register.possible[group][self.used[group] - 1]
            }
        };
        self.marks ^= access.mark;
        access.leaves
    }

    fn take_back(&mut self, last: Move) {
        self.marks ^= match last {
            Move::Certain(index) => {
                self.waiting.insert(index);
                self.register.certain[index].mark
            }
            Move::Possible(_) if self.is_generous => 0,
            Move::Possible(group) => {
                self.used[group] -= 1;
                self.register.possible[group][self.used[group]].mark
            }
        };
    }
}

fn search(register: &mut Register, give_up: &dyn Fn() -> bool) -> Found {
    // Most histories need no guess at all.
    let possible = std::mem::take(&mut register.possible);
    let found = Search::new(register, false).run(give_up);
    if matches!(found, Found::Order) || possible.is_empty() {
        return found;
    }
    register.possible = possible;
    match Search::new(register, true).run(give_up) {
        Found::Order => Search::new(register, false).run(give_up),
        other => other,
    }
}

pub(super) fn check(all: &[&Operation], give_up: &dyn Fn() -> bool) -> Verdict {
    if let Some(read) = find_unwritten_value(all) {
        let why = format!(
            "not linearizable: {} was read, but nobody wrote it",
            read.value()
        );
        return Verdict::broken(why, witnesses(all, read.end));
    }
    let mut register = Register::of(all);
    let found = unique::decide(&register).unwrap_or_else(|| search(&mut register, give_up));
    let saw_a_write = register
        .certain
        .iter()
        .any(|it| it.needs.is_some_and(|value| value != 0));
    match found {
        Found::Order => Verdict::Holds(if saw_a_write {
            register.certain.len()
        } else {
            0
        }),
        Found::Nothing(line) => Verdict::broken(
            "not linearizable: no order explains these operations".into(),
            witnesses(all, line),
        ),
        Found::TooLarge => Verdict::Undecided(
            "the search needs too much time or memory: write each value only once, or use more keys or fewer processes".into(),
        ),
    }
}

/// A `read` or `cas` that saw a value before any write of it had begun. This takes linear time, so it
/// decides histories that are too large for the search.
fn find_unwritten_value<'a>(all: &[&'a Operation]) -> Option<&'a Operation> {
    let mut first_write = HashMap::from([("nil", 0)]);
    for write in all
        .iter()
        .filter(|it| it.name() != "read" && it.outcome != Outcome::Fail)
    {
        first_write
            .entry(write.values().last().unwrap_or("nil"))
            .or_insert(write.call);
    }
    let mut readers = all
        .iter()
        .copied()
        .filter(|it| it.is_ok("read") || it.is_ok("cas"));
    readers.find(|it| {
        first_write
            .get(it.value())
            .is_none_or(|call| *call > it.end)
    })
}

/// The operation that ends in `line`, the last write and the last operation before it, and the writes beside it.
fn witnesses<'a>(all: &[&'a Operation], line: usize) -> Vec<&'a Operation> {
    let all = || {
        all.iter()
            .copied()
            .rev()
            .filter(|it| it.outcome != Outcome::Fail)
    };
    let Some(wrong) = all().find(|it| it.end == line) else {
        return Vec::new();
    };
    let writes = || all().filter(|it| it.name() != "read");
    let is_before = |it: &&Operation| it.end < wrong.call;
    let beside = writes().filter(|it| it.call < line && !is_before(it));
    [wrong]
        .into_iter()
        .chain(writes().find(is_before))
        .chain(all().find(is_before))
        .chain(beside)
        .collect()
}
