//! Decides how many copies run for `--concurrency=auto`, from the measured load and memory, and notices an overload
//! during a run.

use std::time::Duration;

use tokio::time::Instant;

/// Docker has addresses for 31 networks, and a project can have several.
const MAX_COPIES: usize = 12;
/// The load is the mean over at least this time.
pub(crate) const SAMPLE_TIME: Duration = Duration::from_secs(4);
/// A copy is added if the processors would then be busy for at most this share of the time.
const TARGET_LOAD: f64 = 0.9;
/// A copy is removed after so many samples in a row with this load. Slow services would break rules.
const OVERLOAD: f64 = 0.97;
const OVERLOADED_SAMPLES: u32 = 5;
/// A new copy costs a setup, so none is added for this time after an overload.
const CALMING_TIME: Duration = Duration::from_secs(60);
/// The memory of a copy counts as at least this many bytes.
const LEAST_COPY_MEMORY: u64 = 128 << 20;
const RESERVED_MEMORY: u64 = 512 << 20;

/// The counters of the workstation at one moment.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Reading {
    busy_ticks: u64,
    all_ticks: u64,
    /// In bytes.
    available_memory: u64,
}

impl Reading {
    /// Returns `None` on systems other than Linux.
    pub fn take() -> Option<Self> {
        let stat = std::fs::read_to_string("/proc/stat").ok()?;
        let memory = std::fs::read_to_string("/proc/meminfo").ok()?;
        Self::parse(&stat, &memory)
    }

    fn parse(stat: &str, memory: &str) -> Option<Self> {
        // The columns are user, nice, system, idle, iowait, irq, softirq and steal.
        let columns = stat.lines().next()?.split_whitespace().skip(1).take(8);
        let ticks: Vec<u64> = columns.map(str::parse).collect::<Result<_, _>>().ok()?;
        let all_ticks: u64 = ticks.iter().sum();
        let (_, available) = memory.split_once("MemAvailable:")?;
        let kibibytes: u64 = available.split_whitespace().next()?.parse().ok()?;
        Some(Self {
            busy_ticks: all_ticks - ticks.get(3)? - ticks.get(4)?,
            all_ticks,
            available_memory: kibibytes << 10,
        })
    }

    /// The share of the time in which the processors were busy.
    fn load_since(&self, earlier: &Self) -> f64 {
        let busy = self.busy_ticks.saturating_sub(earlier.busy_ticks);
        let all = self.all_ticks.saturating_sub(earlier.all_ticks);
        busy as f64 / all.max(1) as f64
    }
}

/// The time for which the workstation was overloaded during one run.
#[derive(Default)]
pub(crate) struct LoadMeter {
    /// The counters follow the real clock, even if that of the run is simulated.
    last: Option<(Reading, std::time::Instant)>,
    overloaded: Duration,
    run_time: Duration,
}

impl LoadMeter {
    /// Call it when the run begins, after each [`SAMPLE_TIME`], and when it ends.
    pub fn sample(&mut self, run_time: Duration) {
        if let Some(reading) = Reading::take() {
            self.add_reading(reading, std::time::Instant::now(), run_time);
        }
    }

    fn add_reading(&mut self, reading: Reading, now: std::time::Instant, run_time: Duration) {
        if let Some((last, then)) = self.last.replace((reading, now))
            && reading.load_since(&last) >= OVERLOAD
        {
            self.overloaded += now - then;
        }
        self.run_time = run_time;
    }

    /// A caveat for a delay. A start keeps the processors busy by itself, so a short overload gets none.
    pub fn describe_overload(&self) -> Option<String> {
        (self.overloaded > self.run_time / 2).then(|| {
            format!(
                "The workstation was overloaded for {}s of the {}s of this test, which can explain the time. Run the reproducer again with less load.",
                self.overloaded.min(self.run_time).as_secs(),
                self.run_time.as_secs()
            )
        })
    }
}

pub(crate) struct Capacity {
    /// So many may be busy. Those that only wait do not count.
    pub copies: usize,
    /// The most that the memory allows.
    pub max_copies: usize,
    /// Whether the processors had no idle time in the last sample.
    pub is_saturated: bool,
    copy_memory: u64,
    last: Reading,
    overloaded_samples: u32,
    /// After an overload, no copy is added until then.
    calm_at: Instant,
}

impl Capacity {
    /// The readings are from before the first copy started, and from now.
    pub fn new(empty: Reading, with_one: Reading) -> Self {
        let free = with_one.available_memory;
        let used = empty.available_memory.saturating_sub(free);
        // A copy grows while it works.
        let copy_memory = used.max(LEAST_COPY_MEMORY) * 3 / 2;
        let spare = free.saturating_sub(RESERVED_MEMORY);
        let max_copies = MAX_COPIES.min(1 + (spare / copy_memory) as usize);
        Self {
            copies: max_copies.min(2),
            max_copies,
            is_saturated: false,
            copy_memory,
            last: with_one,
            overloaded_samples: 0,
            calm_at: Instant::now(),
        }
    }

    /// Adds or removes at most one copy.
    pub fn update(&mut self, reading: Reading) {
        let load = reading.load_since(&self.last);
        self.last = reading;
        self.overloaded_samples += 1;
        self.is_saturated = load >= OVERLOAD;
        if !self.is_saturated {
            self.overloaded_samples = 0;
        }
        if self.overloaded_samples >= OVERLOADED_SAMPLES {
            self.copies = self.copies.saturating_sub(1).max(1);
            self.overloaded_samples = 0;
            self.calm_at = Instant::now() + CALMING_TIME;
            return;
        }
        // Other programs may cause the load, so this can overestimate the next copy.
        let next_load = load + (load / self.copies as f64).min(TARGET_LOAD / 3.0);
        if next_load <= TARGET_LOAD
            && reading.available_memory >= RESERVED_MEMORY + self.copy_memory
            && Instant::now() >= self.calm_at
        {
            self.copies = self.max_copies.min(self.copies + 1);
        }
    }
}

/// The number of copies where nothing can be measured.
pub(crate) fn guess_copies() -> usize {
    let processors = std::thread::available_parallelism().map_or(1, usize::from);
    (processors / 2).clamp(1, 4)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The copies after 30 samples, if each copy takes `percent` of the processors and one GiB.
    fn settle(percent: u64, other_percent: u64, gibibytes: u64) -> usize {
        let mut reading = Reading {
            busy_ticks: 0,
            all_ticks: 0,
            available_memory: gibibytes << 30,
        };
        let empty = reading;
        reading.available_memory -= 1 << 30;
        let mut capacity = Capacity::new(empty, reading);
        for _ in 0..30 {
            reading.busy_ticks += (other_percent + percent * capacity.copies as u64).min(100);
            reading.all_ticks += 100;
            capacity.update(reading);
        }
        capacity.copies
    }

    #[test]
    fn copies_follow_the_load_and_the_memory() {
        assert_eq!(settle(20, 0, 64), 4);
        assert_eq!(settle(20, 100, 64), 1);
        assert_eq!(settle(1, 0, 64), MAX_COPIES);
        assert_eq!(settle(1, 0, 5), 3);
    }

    /// The caveat of a run whose samples have these loads.
    fn describe_run(percents: &[u64]) -> Option<String> {
        let mut reading = Reading::parse("cpu  0 0 0 0 0", "MemAvailable: 1 kB").unwrap();
        let began = std::time::Instant::now();
        let mut run_time = Duration::ZERO;
        let mut meter = LoadMeter::default();
        meter.add_reading(reading, began, run_time);
        for percent in percents {
            reading.busy_ticks += percent;
            reading.all_ticks += 100;
            run_time += SAMPLE_TIME;
            meter.add_reading(reading, began + run_time, run_time);
        }
        meter.describe_overload()
    }

    #[test]
    fn only_an_overload_for_most_of_a_run_is_a_caveat() {
        let caveat = describe_run(&[100, 98, 60, 100]).unwrap();
        assert!(caveat.contains("overloaded for 12s of the 16s"), "{caveat}");
        assert_eq!(describe_run(&[100, 20, 20, 20]), None);
        assert_eq!(describe_run(&[90, 90, 90, 90]), None);
        assert_eq!(describe_run(&[]), None);
    }

    #[test]
    fn lasting_overload_removes_a_copy() {
        let mut reading =
            Reading::parse("cpu  1 0 1 8 0 0 0 0 0 0", "MemAvailable: 99000000 kB").unwrap();
        let mut capacity = Capacity::new(reading, reading);
        capacity.copies = 3;
        for _ in 0..OVERLOADED_SAMPLES {
            assert_eq!(capacity.copies, 3);
            reading.busy_ticks += 100;
            reading.all_ticks += 100;
            capacity.update(reading);
        }
        assert_eq!(capacity.copies, 2);
    }
}
