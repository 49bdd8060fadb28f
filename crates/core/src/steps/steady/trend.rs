//! Decides from the samples of one resource whether it grows in line with the work, and whether that is a leak.

use std::time::Duration;

use crate::timeline::growth::Resource;

/// The work is divided into so many parts. The first is left to the warm-up.
const PARTS: u64 = 5;
/// The lowest of so many last samples counts as the current value.
const LAST_SAMPLES: usize = 2;
/// Each part must have at least this share of the average growth.
const LEAST_SHARE: f64 = 1.0 / 3.0;
/// Pools and caches that fill with less work would look like leaks.
pub(super) const LEAST_WORK: u64 = 250;
const NEAR_LIMIT: f64 = 0.75;
/// Runtimes with a collector grow by tens of MiB before they settle.
const LEAKED_MEMORY: u64 = 64 << 20;
const LEAKED_HANDLES: u64 = 32;

#[derive(Clone, Copy)]
pub(super) struct Sample {
    pub at: Duration,
    pub work: u64,
    pub value: u64,
    /// It must grow as well. A JVM fills a heap that it has reserved long before, and a leak needs new memory.
    pub reserved: u64,
}

/// Growth in each part of the work.
#[derive(Clone, Copy)]
pub(super) struct Rise {
    pub first: Sample,
    pub last: Sample,
}

/// `samples` are in their order. Work in flight only adds to a value, so the lowest one of each part counts.
pub(super) fn find_rise(samples: &[Sample]) -> Option<Rise> {
    let begun = samples.first()?.work;
    let total = samples.last()?.work - begun;
    let mut parts = Vec::new();
    for number in 1..PARTS {
        let [start, end] = [number, number + 1].map(|own| {
            samples.partition_point(|sample| (sample.work - begun) * PARTS < own * total)
        });
        parts.push(&samples[start..end]);
    }
    parts.push(samples.last_chunk::<LAST_SAMPLES>()?);
    let find_floors = |select: fn(&Sample) -> u64| {
        let floors = parts
            .iter()
            .map(|part| part.iter().copied().min_by_key(select));
        floors
            .collect::<Option<Vec<Sample>>>()
            .filter(|floors| is_linear(floors, select))
    };
    find_floors(|sample| sample.reserved)?;
    let floors = find_floors(|sample| sample.value)?;
    Some(Rise {
        first: *floors.first()?,
        last: *floors.last()?,
    })
}

fn is_linear(floors: &[Sample], select: fn(&Sample) -> u64) -> bool {
    let slope = |from: &Sample, to: &Sample| {
        select(to).saturating_sub(select(from)) as f64
            / to.work.saturating_sub(from.work).max(1) as f64
    };
    let average = slope(&floors[0], &floors[floors.len() - 1]);
    average > 0.0
        && floors
            .windows(2)
            .all(|pair| slope(&pair[0], &pair[1]) >= average * LEAST_SHARE)
}

impl Rise {
    pub fn amount(self) -> u64 {
        self.last.value - self.first.value
    }

    /// The share that it has of the least growth that counts as a leak.
    pub fn weigh(self, resource: Resource, limit: Option<u64>) -> f64 {
        let least = match resource {
            Resource::Memory => LEAKED_MEMORY,
            _ => LEAKED_HANDLES,
        };
        self.amount() as f64 / least.min(limit.unwrap_or(u64::MAX) / 4).max(1) as f64
    }

    /// Whether no cache could have been meant to grow further.
    pub fn is_near(self, limit: Option<u64>) -> bool {
        limit.is_some_and(|limit| self.last.value as f64 >= NEAR_LIMIT * limit as f64)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Each function takes the work, which goes up to 1000.
    fn measure(value: impl Fn(u64) -> u64, reserved: impl Fn(u64) -> u64) -> Option<u64> {
        let samples = (0..=50).map(|number| Sample {
            at: Duration::from_secs(number),
            work: 20 * number,
            value: value(20 * number),
            reserved: reserved(20 * number),
        });
        find_rise(&samples.collect::<Vec<_>>()).map(Rise::amount)
    }

    fn rises(value: impl Fn(u64) -> u64) -> bool {
        measure(&value, &value).is_some()
    }

    #[test]
    fn leak_shows_through_the_work_in_flight() {
        assert_eq!(measure(|work| work, |work| work), Some(780));
        assert!(rises(|work| work / 10 + if work % 60 == 0 { 40 } else { 0 }));
    }

    #[test]
    fn cache_that_stops_is_no_leak() {
        assert!(!rises(|work| work.min(800)));
        assert!(!rises(|work| if work < 500 { 10 } else { 90 }));
        assert!(!rises(|_| 7));
    }

    #[test]
    fn collector_is_no_leak() {
        assert!(!rises(|work| 50 + work % 140));
        assert_eq!(measure(|work| work, |_| 5000), None);
    }

    #[test]
    fn samples_without_work_show_nothing() {
        let sample = |value| Sample {
            at: Duration::ZERO,
            work: 3,
            value,
            reserved: value,
        };
        assert!(find_rise(&[1, 2, 3, 4, 5, 6].map(sample)).is_none());
        assert!(find_rise(&[]).is_none());
    }
}
