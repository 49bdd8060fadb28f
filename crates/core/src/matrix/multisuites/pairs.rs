//! Chooses few combinations in which each value of a key meets each value of every other key.
//!
//! Keys and values are indexes. The search is greedy and uses no chance, so every machine gets the same rows.

/// So often the search may take back a value that has led to no allowed row.
const MAX_DEAD_ENDS: usize = 100_000;

/// It matches a row in which each of these keys has one of the marked values.
pub(super) type Rule = Vec<(usize, Vec<bool>)>;

/// The combinations to choose from.
#[derive(Debug, Default)]
pub(super) struct Space {
    /// The number of values of each key. There are at least two keys.
    pub sizes: Vec<usize>,
    /// If this is set, a row must match one of these rules.
    pub required: Option<Vec<Rule>>,
    pub forbidden: Vec<Rule>,
}

#[derive(Debug, PartialEq, Eq)]
pub(super) enum Overflow {
    Rows,
    DeadEnds,
}

/// Sorted rows that have each pair that an allowed row can have. There are at most `limit`.
pub(super) fn cover_pairs(space: &Space, limit: usize) -> Result<Vec<Vec<usize>>, Overflow> {
    let sizes = &space.sizes;
    let mut keys: Vec<usize> = (0..sizes.len()).collect();
    // The two largest keys need the most rows, and the others fit into those.
    keys.sort_by_key(|key| std::cmp::Reverse(sizes[*key]));
    if sizes[keys[0]].saturating_mul(sizes[keys[1]]) > limit {
        return Err(Overflow::Rows);
    }
    let mut search = Search::new(space, &keys);
    let mut rows = Vec::new();
    for (index, first) in keys.iter().enumerate() {
        for second in &keys[index + 1..] {
            for number in 0..sizes[*first] * sizes[*second] {
                let values = (number / sizes[*second], number % sizes[*second]);
                rows.extend(search.cover((*first, values.0), (*second, values.1))?);
                if rows.len() > limit {
                    return Err(Overflow::Rows);
                }
            }
        }
    }
    rows.sort_unstable();
    Ok(rows)
}

/// A key and its value.
type Cell = (usize, usize);

struct Search<'a> {
    space: &'a Space,
    /// The order in which keys get their values. Those in rules come first, so that dead ends show early.
    order: Vec<usize>,
    /// For each two keys, whether each pair of their values is in a row.
    covered: Vec<Vec<Vec<bool>>>,
    dead_ends: usize,
}

impl<'a> Search<'a> {
    fn new(space: &'a Space, keys: &[usize]) -> Self {
        let rules = || space.required.iter().flatten().chain(&space.forbidden);
        let mut order = keys.to_vec();
        order.sort_by_key(|key| !rules().flatten().any(|(ruled, _)| ruled == key));
        let tables = |(key, size): (usize, &usize)| {
            let earlier = space.sizes[..key].iter();
            earlier.map(|other| vec![false; size * other]).collect()
        };
        Self {
            space,
            order,
            covered: space.sizes.iter().enumerate().map(tables).collect(),
            dead_ends: 0,
        }
    }

    fn pair(&mut self, first: Cell, second: Cell) -> &mut bool {
        let (later, earlier) = (first.max(second), first.min(second));
        &mut self.covered[later.0][earlier.0][later.1 * self.space.sizes[earlier.0] + earlier.1]
    }

    /// A new row with both cells. `None` if an earlier row has them, or if no allowed row can.
    fn cover(&mut self, first: Cell, second: Cell) -> Result<Option<Vec<usize>>, Overflow> {
        if *self.pair(first, second) {
            return Ok(None);
        }
        let mut row = vec![None; self.space.sizes.len()];
        row[first.0] = Some(first.1);
        row[second.0] = Some(second.1);
        if !self.complete(&mut row, first.1 + second.1, second.1)? {
            return Ok(None);
        }
        let row: Vec<usize> = row.into_iter().flatten().collect();
        for later in 0..row.len() {
            for earlier in 0..later {
                *self.pair((later, row[later]), (earlier, row[earlier])) = true;
            }
        }
        Ok(Some(row))
    }

    /// Gives each open key the value that adds the most pairs. Among equal values, the next key
    /// prefers `preferred`, and each further one the value `stride` later. With a prime number of
    /// values, that gives Latin squares, which need the fewest rows.
    fn complete(
        &mut self,
        row: &mut [Option<usize>],
        preferred: usize,
        stride: usize,
    ) -> Result<bool, Overflow> {
        if !self.may_be_allowed(row) {
            return Ok(false);
        }
        let Some(key) = self.order.iter().copied().find(|key| row[*key].is_none()) else {
            return Ok(true);
        };
        let size = self.space.sizes[key];
        let mut values: Vec<usize> = (0..size).map(|step| (preferred + step) % size).collect();
        values.sort_by_cached_key(|value| self.count_covered(row, (key, *value)));
        for value in values {
            row[key] = Some(value);
            if self.complete(row, preferred + stride, stride)? {
                return Ok(true);
            }
        }
        row[key] = None;
        self.dead_ends += 1;
        if self.dead_ends > MAX_DEAD_ENDS {
            return Err(Overflow::DeadEnds);
        }
        Ok(false)
    }

    fn count_covered(&mut self, row: &[Option<usize>], cell: Cell) -> usize {
        let cells = row.iter().enumerate();
        let cells = cells.filter_map(|(key, value)| Some((key, (*value)?)));
        cells.filter(|other| *self.pair(*other, cell)).count()
    }

    fn may_be_allowed(&self, row: &[Option<usize>]) -> bool {
        let matches = |rule: &Rule| {
            let mut parts = rule.iter();
            parts.all(|(key, marked)| row[*key].is_some_and(|value| marked[value]))
        };
        let may_match = |rule: &Rule| {
            let mut parts = rule.iter();
            parts.all(|(key, marked)| {
                row[*key].map_or_else(|| marked.contains(&true), |value| marked[value])
            })
        };
        let required = self.space.required.as_ref();
        required.is_none_or(|rules| rules.iter().any(may_match))
            && !self.space.forbidden.iter().any(matches)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn count_rows(sizes: &[usize], limit: usize) -> Result<usize, Overflow> {
        let space = Space {
            sizes: sizes.to_vec(),
            ..Space::default()
        };
        cover_pairs(&space, limit).map(|rows| rows.len())
    }

    #[test]
    fn rows_are_few() {
        for (sizes, most) in [
            (&[5, 5, 5, 5][..], 25),
            (&[3, 3, 3, 3], 9),
            (&[2, 7, 3], 21),
            (&[4, 4, 4, 4], 22),
            (&[6, 6, 6, 6], 50),
            (&[2; 10], 12),
        ] {
            let count = count_rows(sizes, 1000).unwrap();
            assert!(count <= most, "{sizes:?}: {count}");
        }
    }

    #[test]
    fn rows_have_a_limit() {
        assert_eq!(count_rows(&[2, 1000, 1000], 10_000), Err(Overflow::Rows));
        assert_eq!(count_rows(&[2; 10], 4), Err(Overflow::Rows));
    }

    /// Twelve keys cannot all differ with eleven values, and only a search through all rows shows that.
    #[test]
    fn hopeless_search_ends() {
        let mut space = Space {
            sizes: vec![11; 12],
            ..Space::default()
        };
        for value in 0..11 {
            let marked: Vec<bool> = (0..11).map(|other| other == value).collect();
            for later in 0..12 {
                let rule = |earlier| vec![(earlier, marked.clone()), (later, marked.clone())];
                space.forbidden.extend((0..later).map(rule));
            }
        }
        assert_eq!(cover_pairs(&space, 1000), Err(Overflow::DeadEnds));
    }
}
