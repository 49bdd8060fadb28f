//! How times, texts and results are written on the page.

use std::fmt;
use std::fmt::{Display, Formatter, Write};
use std::time::Duration;

use banquet_core::verdict::{Ended, Verdict};
use jiff::Timestamp;

use super::escaped::escaped;
use crate::report::text::{elapsed, minutes, safe};

/// The clock of the page: it begins with the run.
#[derive(Clone, Copy, Debug)]
pub(super) struct Clock {
    start: Timestamp,
    /// Length of the run, more than none.
    pub(super) seconds: f64,
}

impl Clock {
    pub(super) fn of(verdict: &Verdict) -> Self {
        let start = verdict.started.unwrap_or_default();
        Self {
            start,
            seconds: verdict.seconds.max(0.001),
        }
    }

    /// Seconds since the beginning.
    pub(super) fn seconds(self, at: Timestamp) -> f64 {
        at.duration_since(self.start).as_secs_f64().max(0.0)
    }

    /// Hundredths of the run until so many seconds.
    pub(super) fn percent(self, seconds: f64) -> f64 {
        (seconds / self.seconds * 100.0).clamp(0.0, 100.0)
    }
}

/// Text that cannot become markup.
pub(super) struct Safe<'a>(pub &'a str);

impl Display for Safe<'_> {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        for (index, line) in self.0.split('\n').enumerate() {
            if index > 0 {
                f.write_char('\n')?;
            }
            f.write_str(&escaped(&safe(line, false)))?;
        }
        Ok(())
    }
}

/// How something ended, as the name of a style and as a word.
pub(super) struct Class(pub Ended, pub bool);

impl Display for Class {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        f.write_str(match (self.0, self.1) {
            (Ended::Passed, true) => "flaky",
            (Ended::NotRun, _) => "notrun",
            (Ended::Partly, _) => "partly",
            (result, _) => result.word(),
        })
    }
}

/// `850 ms`, `12.3 s`, `4m07s`.
pub(super) fn took(seconds: f64) -> String {
    let whole = Duration::try_from_secs_f64(seconds).unwrap_or_default();
    match seconds {
        ..1.0 => format!("{:.0} ms", seconds * 1000.0),
        ..100.0 => format!("{seconds:.1} s"),
        _ => elapsed(whole),
    }
}

/// A moment of the run: `+12.345 s`, `+4m07.10s`.
pub(super) fn moment(seconds: f64) -> String {
    let whole = Duration::try_from_secs_f64(seconds).unwrap_or_default();
    match seconds {
        ..60.0 => format!("+{seconds:.3} s"),
        _ => format!("+{}", minutes(whole)),
    }
}
