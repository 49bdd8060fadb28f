//! The rate of a workload over time.
//!
//! Fixed intervals would hold now one and now two operations of a steady client. So each interval
//! begins and ends at an operation.

/// An interval has at least this many operations, unless a pause ends it.
const MIN_OPERATIONS: u64 = 8;
/// A pause is this many times as long as nine of ten gaps between operations.
const PAUSE_FACTOR: f64 = 4.0;

/// The operations in one column of a plot. Times are seconds.
#[derive(Clone, Copy, Debug)]
pub struct Column {
    pub first: f64,
    pub count: u64,
}

#[derive(Debug)]
pub struct Interval {
    pub from: f64,
    pub to: f64,
    count: u64,
}

impl Interval {
    pub fn rate(&self) -> f64 {
        self.count as f64 / (self.to - self.from)
    }
}

/// The intervals of each period between pauses. Each lasts at least `resolution`.
pub fn busy_periods(columns: &[Column], resolution: f64) -> Vec<Vec<Interval>> {
    let mut gaps: Vec<f64> = columns
        .windows(2)
        .map(|it| it[1].first - it[0].first)
        .collect();
    gaps.sort_by(f64::total_cmp);
    let usual_gap = gaps.get(gaps.len().saturating_sub(1) * 9 / 10);
    let usual_gap = usual_gap.copied().unwrap_or_default();
    let pause = resolution.max(usual_gap * PAUSE_FACTOR);
    let periods = columns.chunk_by(|a, b| b.first - a.first <= pause);
    periods
        .map(|it| split_period(it, resolution, usual_gap))
        .collect()
}

fn split_period(columns: &[Column], resolution: f64, usual_gap: f64) -> Vec<Interval> {
    let mut intervals = Vec::new();
    let (mut from, mut count) = (columns[0].first, 0);
    for column in columns {
        let to = column.first;
        if count >= MIN_OPERATIONS && to - from >= resolution {
            intervals.push(Interval { from, to, count });
            (from, count) = (to, 0);
        }
        count += column.count;
    }
    // The rest is too short for a rate of its own.
    if let Some(previous) = intervals.pop() {
        (from, count) = (previous.from, count + previous.count);
    }
    let to = (columns[columns.len() - 1].first + usual_gap).max(from + resolution);
    intervals.push(Interval { from, to, count });
    intervals
}

#[cfg(test)]
mod tests {
    use super::*;

    fn steady(start: f64, every: f64) -> impl Iterator<Item = Column> {
        (0..100).map(move |it| Column {
            first: start + f64::from(it) * every,
            count: 1,
        })
    }

    #[test]
    fn steady_client_has_one_rate_at_any_resolution() {
        for resolution in [0.01, 0.07, 0.15, 1.23] {
            let periods = busy_periods(&Vec::from_iter(steady(2.0, 0.1)), resolution);
            assert_eq!(periods.len(), 1);
            assert!(
                periods[0].iter().all(|it| (it.rate() - 10.0).abs() < 0.01),
                "{periods:?}"
            );
        }
    }

    #[test]
    fn pause_and_slowdown_stay_visible() {
        let columns = Vec::from_iter(steady(0.0, 0.1).chain(steady(12.0, 0.2)));
        let periods = busy_periods(&columns, 0.3);
        let starts = periods.iter().map(|it| (it[0].from, it[0].rate().round()));
        assert_eq!(Vec::from_iter(starts), [(0.0, 10.0), (12.0, 5.0)]);
    }
}
