//! Linearizability in O(n log n) if no value is written twice, after Gibbons and Korach ("Testing
//! shared memories", 1997).
//!
//! Each read then names its write. A write, the reads of its value, the `cas` that replaces it, and
//! so on, form a chain that nothing can interrupt. So the history is linearizable if each chain
//! agrees with the order of its lines, and if no two chains must each come before the other.

use std::collections::HashMap;

use super::operations::{Access, Found, Register};

const NIL: usize = 0;

/// The operations that have taken effect, by the number of a value.
#[derive(Default)]
struct Uses {
    reads: HashMap<usize, Vec<Access>>,
    /// The `cas` that replaces the value.
    replacements: HashMap<usize, Access>,
    writes: Vec<Access>,
}

struct Chain {
    operations: Vec<Access>,
    first_end: usize,
    last_call: usize,
}

/// None if a value is written twice.
pub(super) fn decide(register: &Register) -> Option<Found> {
    let effective = effective_operations(register)?;
    let checked = chains(&effective).and_then(check_overlaps);
    Some(checked.map_or_else(Found::Nothing, |()| Found::Order))
}

/// Those with `ok`, and those with `info` whose value one of the others needs.
fn effective_operations(register: &Register) -> Option<Vec<Access>> {
    let mut writers = HashMap::new();
    let all = register
        .certain
        .iter()
        .chain(register.possible.iter().flatten());
    for writer in all.filter(|it| it.needs != Some(it.leaves)) {
        if writer.leaves == NIL || writers.insert(writer.leaves, *writer).is_some() {
            return None;
        }
    }
    let mut effective = register.certain.clone();
    for certain in &register.certain {
        let mut needed = certain.needs;
        while let Some(writer) = needed
            .and_then(|it| writers.remove(&it))
            .filter(|it| it.end == usize::MAX)
        {
            // It has no end. That of an operation which must follow it adds no constraint, and is a
            // line that a message can show.
            effective.push(Access {
                end: certain.end,
                ..writer
            });
            needed = writer.needs;
        }
    }
    Some(effective)
}

/// The error is the last line of an operation that has no place.
fn chains(operations: &[Access]) -> Result<Vec<Chain>, usize> {
    let mut uses = Uses::default();
    for operation in operations {
        match operation.needs {
            None => uses.writes.push(*operation),
            Some(value) if value == operation.leaves => {
                uses.reads.entry(value).or_default().push(*operation);
            }
            Some(value) => {
                if let Some(rival) = uses.replacements.insert(value, *operation) {
                    return Err(rival.end.max(operation.end));
                }
            }
        }
    }
    let beginning = Access {
        needs: None,
        leaves: NIL,
        call: 0,
        end: 0,
        mark: 0,
    };
    let writes = [beginning]
        .into_iter()
        .chain(std::mem::take(&mut uses.writes));
    let chains = writes
        .map(|write| uses.take_chain(write))
        .collect::<Result<_, _>>()?;
    // Each remaining operation needs a value that no chain of writes produces.
    let left = uses
        .reads
        .values()
        .flatten()
        .chain(uses.replacements.values());
    left.map(|it| it.end).min().map_or(Ok(chains), Err)
}

impl Uses {
    fn take_chain(&mut self, write: Access) -> Result<Chain, usize> {
        let mut chain = Chain {
            operations: Vec::new(),
            first_end: usize::MAX,
            last_call: 0,
        };
        let mut next = Some(write);
        while let Some(writer) = next {
            chain.append(&[writer])?;
            chain.append(&self.reads.remove(&writer.leaves).unwrap_or_default())?;
            next = self.replacements.remove(&writer.leaves);
        }
        Ok(chain)
    }
}

impl Chain {
    /// Adds operations that follow all earlier ones, in any order among themselves.
    fn append(&mut self, group: &[Access]) -> Result<(), usize> {
        if let Some(end) = group
            .iter()
            .map(|it| it.end)
            .min()
            .filter(|end| *end < self.last_call)
        {
            return Err(self.first_end_after(end));
        }
        for operation in group {
            self.first_end = self.first_end.min(operation.end);
            self.last_call = self.last_call.max(operation.call);
        }
        self.operations.extend(group);
        Ok(())
    }

    /// The first end among its operations that begin after `line`.
    fn first_end_after(&self, line: usize) -> usize {
        let later = self.operations.iter().filter(|it| it.call > line);
        later.map(|it| it.end).min().unwrap_or(line)
    }
}

/// A chain precedes another if one of its operations ends before one of the other's begins. Every
/// cycle of this relation contains one of two chains.
fn check_overlaps(mut chains: Vec<Chain>) -> Result<(), usize> {
    chains.sort_by_key(|it| it.first_end);
    // For each prefix of `chains`, the one whose last operation begins last.
    let mut latest: Vec<&Chain> = Vec::with_capacity(chains.len());
    for (index, chain) in chains.iter().enumerate() {
        let preceding = chains[..index].partition_point(|it| it.first_end < chain.last_call);
        if let Some(rival) = latest[..preceding]
            .last()
            .filter(|it| it.last_call > chain.first_end)
        {
            return Err(rival
                .first_end_after(chain.first_end)
                .max(chain.first_end_after(rival.first_end)));
        }
        latest.push(
            latest
                .last()
                .copied()
                .filter(|it| it.last_call > chain.last_call)
                .unwrap_or(chain),
        );
    }
    Ok(())
}
