//! Whole processes, timed from outside, in turn with what they are compared to.

use std::fmt;
use std::io::Read;
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

use crate::memory::read_peak_kib;

/// Medians of two commands that ran in turn, and of their ratios pair by pair.
pub struct Pair {
    pub ours: Duration,
    /// The floor or the peer.
    pub theirs: Duration,
    /// Ours by theirs.
    pub ratio: f64,
}

impl Pair {
    /// Compares two times that are already measured.
    pub fn new(ours: Duration, theirs: Duration) -> Self {
        Self {
            ours,
            theirs,
            ratio: ours.div_duration_f64(theirs),
        }
    }
}

/// As [`pair`], with the mean times and their ratio: for times that are reported in large units.
pub fn sums(
    runs: usize,
    mut ours: impl FnMut() -> Duration,
    mut theirs: impl FnMut() -> Duration,
) -> Pair {
    let (mut of_ours, mut of_theirs) = (Duration::ZERO, Duration::ZERO);
    for _ in 0..runs {
        of_ours += ours();
        of_theirs += theirs();
    }
    let count = u32::try_from(runs).expect("a small number");
    Pair {
        ours: of_ours / count,
        theirs: of_theirs / count,
        ratio: of_ours.as_secs_f64() / of_theirs.as_secs_f64(),
    }
}

/// Runs `ours` and `theirs` in turn, `runs` times.
pub fn pair(
    runs: usize,
    mut ours: impl FnMut() -> Duration,
    mut theirs: impl FnMut() -> Duration,
) -> Pair {
    let pairs: Vec<(Duration, Duration)> = (0..runs).map(|_| (ours(), theirs())).collect();
    let ratios = pairs.iter().map(|(a, b)| a.as_secs_f64() / b.as_secs_f64());
    Pair {
        ours: median(pairs.iter().map(|pair| pair.0).collect()),
        theirs: median(pairs.iter().map(|pair| pair.1).collect()),
        ratio: median_f64(ratios.collect()),
    }
}

/// The time that `command` takes; what it prints is thrown away. It must succeed.
pub fn time(command: &mut Command) -> Duration {
    peak(command).0
}

/// The time that `command` takes and its largest resident size in KiB (0 where the system does
/// not report). It must succeed.
pub fn peak(command: &mut Command) -> (Duration, u64) {
    let started = Instant::now();
    let mut child = command
        .stdin(Stdio::null())
        .stdout(Stdio::null())
        .stderr(Stdio::null())
        .spawn()
        .unwrap_or_else(|error| panic!("{command:?}: {error}"));
    let id = child.id();
    let (stop, stopped) = std::sync::mpsc::channel::<()>();
    let watcher = std::thread::spawn(move || {
        let mut largest = 0;
        while stopped.recv_timeout(Duration::from_millis(5)).is_err() {
            largest = largest.max(read_peak_kib(id).unwrap_or(0));
        }
        largest
    });
    let status = child.wait().expect("the command was started");
    let took = started.elapsed();
    stop.send(()).expect("the watcher waits for this");
    let largest = watcher.join().expect("the watcher does not panic");
    assert!(status.success(), "{command:?} ended with {status}");
    (took, largest)
}

/// The time until `command` prints its first byte; then it is ended.
pub fn first_byte(command: &mut Command) -> Duration {
    let started = Instant::now();
    let mut child = command
        .stdin(Stdio::null())
        .stdout(Stdio::piped())
        .stderr(Stdio::null())
        .spawn()
        .unwrap_or_else(|error| panic!("{command:?}: {error}"));
    let mut out = child.stdout.take().expect("a pipe");
    out.read_exact(&mut [0]).expect("something is printed");
    let took = started.elapsed();
    // It may have ended by itself.
    let _ = child.kill();
    child.wait().expect("the command was started");
    took
}

/// The processor time that `command` takes in its own code, and that of what it waits for. It must
/// succeed.
pub fn user(command: &mut Command) -> Duration {
    let before = of_children().0;
    peak(command);
    of_children().0 - before
}

/// As [`user`], with the time that the system spends for it.
pub fn processor(command: &mut Command) -> Duration {
    let before = of_children();
    peak(command);
    let after = of_children();
    after.0 + after.1 - before.0 - before.1
}

/// The processor time that the running process `id` has taken so far, with that of the system for it.
pub fn processor_of(id: u32) -> Duration {
    let (user, system) = read_times(&id.to_string(), 11);
    user + system
}

/// The processor time of all that this process started and that has ended, in its own code and in
/// that of the system: `cutime` and `cstime` of proc(5).
fn of_children() -> (Duration, Duration) {
    read_times("self", 13)
}

/// Two times in hundredths of a second, which follow the name of the program after `skipped` fields.
fn read_times(process: &str, skipped: usize) -> (Duration, Duration) {
    let stat = std::fs::read_to_string(format!("/proc/{process}/stat")).expect("Linux");
    // The name of the program may have blanks in it.
    let (_, behind) = stat.rsplit_once(')').expect("a name");
    let mut ticks = behind.split_whitespace().skip(skipped).map(|it| {
        let ticks: u64 = it.parse().expect("a number");
        Duration::from_millis(ticks * 10)
    });
    let mut next = || ticks.next().expect("a field");
    (next(), next())
}

/// The middle of `values`.
pub fn median(mut values: Vec<Duration>) -> Duration {
    values.sort();
    values[values.len() / 2]
}

fn median_f64(mut values: Vec<f64>) -> f64 {
    values.sort_by(f64::total_cmp);
    values[values.len() / 2]
}

/// Rows of Markdown.
#[derive(Default)]
pub struct Table {
    rows: Vec<[String; 5]>,
    /// Promises that are not kept.
    pub broken: Vec<String>,
}

impl Table {
    /// A figure with what it is compared to.
    pub fn compared(&mut self, what: &str, pair: &Pair, other: &str) {
        let theirs = format!("{} ({other})", millis(pair.theirs));
        self.push(
            what,
            &millis(pair.ours),
            &theirs,
            &format!("{:.2}", pair.ratio),
        );
    }

    /// A figure whose ratio may be at most `limit`.
    pub fn ratio(&mut self, what: &str, pair: &Pair, other: &str, limit: f64) {
        self.compared(what, pair, other);
        self.promise(limit, "", pair.ratio);
    }

    /// A time for which no other tool does the same. Its limit is in starts of an empty process, which are
    /// measured now, so that the limit also fits a slower machine.
    pub fn timed(&mut self, what: &str, took: Duration, limit: f64) {
        let start = median((0..201).map(|_| time(&mut Command::new("true"))).collect());
        self.ratio(what, &Pair::new(took, start), "an empty process", limit);
    }

    /// A figure by itself.
    pub fn plain(&mut self, what: &str, figure: &str) {
        self.push(what, figure, "", "");
    }

    /// What the last row is to have at most, and what it has.
    pub fn promise(&mut self, most: f64, unit: &str, seen: f64) {
        let Some(row) = self.rows.last_mut() else {
            return;
        };
        row[4] = format!("{most} {unit}").trim_end().to_owned();
        if seen > most || seen.is_nan() {
            let broken = format!("{}: {seen:.2}, but the limit is {}", row[0], row[4]);
            println!("OVER THE LIMIT: {broken}");
            self.broken.push(broken);
        }
    }

    fn push(&mut self, what: &str, ours: &str, theirs: &str, ratio: &str) {
        println!("{what}: {ours} {theirs} {ratio}");
        let row = [what, ours, theirs, ratio, ""];
        self.rows.push(row.map(str::to_owned));
    }
}

/// Milliseconds, for people.
pub fn millis(duration: Duration) -> String {
    format!("{:.1} ms", duration.as_secs_f64() * 1000.0)
}

impl fmt::Display for Table {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(
            f,
            "\n| what | Banquet | beside it | ratio | limit |\n| --- | --- | --- | --- | --- |"
        )?;
        for row in &self.rows {
            writeln!(f, "| {} |", row.join(" | "))?;
        }
        Ok(())
    }
}
