//! What a job has seen of the logs of its members.

use std::collections::{HashMap, VecDeque};
use std::hash::{BuildHasher, RandomState};
use std::sync::{Mutex, MutexGuard, OnceLock};

use tokio::time::Instant;

use super::machine::Log;
use crate::news::LogBook;
use crate::run::mutex::locked;

/// The most lines of one machine that wait for the record.
const UNSENT_LINES: usize = 4000;

#[derive(Default)]
pub(crate) struct LogTable {
    book: Mutex<LogBook>,
    /// When all machines were read for the first failure. Steps that fail together share that work.
    pub(super) examined_at: tokio::sync::Mutex<Option<Instant>>,
    /// The number of faults and upgrades that there had been when the machines were last read between two steps.
    pub(super) known_faults: Mutex<Option<usize>>,
    /// The keys of all checks as text.
    pub(super) checks: OnceLock<String>,
    /// By their suites.
    machines: Mutex<HashMap<String, Machine>>,
    hasher: RandomState,
}

#[derive(Default)]
struct Machine {
    /// For each log: how often its last reading had each line, by the line's hash.
    last_readings: HashMap<String, HashMap<u64, usize>>,
    unsent: VecDeque<UnsentLine>,
}

pub(super) struct UnsentLine {
    pub at: u64,
    /// That of its log.
    pub title: String,
    pub text: String,
}

impl LogTable {
    pub fn book(&self) -> MutexGuard<'_, LogBook> {
        locked(&self.book)
    }

    /// Adds the lines that the last reading of `log` did not have.
    pub(super) fn add_reading(&self, suite: &str, log: Log, read_at: u64) {
        let mut machines = locked(&self.machines);
        let machine = machines.entry(suite.into()).or_default();
        let earlier = machine.last_readings.remove(&log.title).unwrap_or_default();
        let mut counts = HashMap::new();
        for line in log.lines {
            let hash = self.hasher.hash_one(&line.text);
            let count = counts.entry(hash).or_default();
            *count += 1;
            if earlier.get(&hash).is_some_and(|known| *count <= *known) {
                continue;
            }
            let at = read_at.saturating_sub(line.age);
            self.book().add_line(suite, at, &line.text);
            if machine.unsent.len() == UNSENT_LINES {
                machine.unsent.pop_front();
            }
            machine.unsent.push_back(UnsentLine {
                at,
                title: log.title.clone(),
                text: line.text,
            });
        }
        machine.last_readings.insert(log.title, counts);
    }

    pub(super) fn take_unsent(&self, suite: &str) -> VecDeque<UnsentLine> {
        let mut machines = locked(&self.machines);
        let machine = machines.get_mut(suite);
        machine.map_or_else(VecDeque::new, |machine| std::mem::take(&mut machine.unsent))
    }
}
