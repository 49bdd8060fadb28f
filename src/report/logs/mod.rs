//! Log files in `.kitchen/logs`, in the form of Test Kitchen's (Ruby's Logger): one an instance,
//! one a cluster, and `kitchen.log` with the headlines and troubles of the whole run. Those of
//! instances and of the run have an `.ndjson` beside them ([`Structured`]). `log_files` writes
//! them, and `plain_log` makes such a log from a record.

mod log_files;
pub mod plain_log;
mod structured;

use std::fmt::Write;
use std::io;
use std::path::Path;

use banquet_core::hashing::{FastMap, FastSet};
use banquet_core::record::late_secrets::mask_log;
use banquet_core::run::{Event, EventKind};
use banquet_system::Secrets;
use jiff::{SignedDuration, Timestamp};

use super::lines::line::{Kind, Level, Line};
use super::lines::text::safe;
use log_files::LogFiles;
use structured::Structured;

/// Lines of output that are so near to each other are one event of an `.ndjson` file, up to so many
/// bytes: what stands around a line is many times as long as the line.
const NEAR: SignedDuration = SignedDuration::from_millis(100);
const JOINED: usize = 32 << 10;

/// The log files of a run. Logs of instances that it does not touch stay as they are.
#[derive(Debug)]
pub struct Logs {
    files: LogFiles,
    level: Level,
    instances: FastSet<String>,
    structured: Structured,
    /// Output that waits to be joined by more, by the name of its log.
    output: FastMap<String, (Timestamp, Line)>,
    clock: Clock,
    /// The process id as it follows the time: ` #4711`.
    pid: String,
    /// A buffer that saves an allocation for each line.
    file_name: String,
}

impl Logs {
    /// Log files in `dir`, which is made; of what is full and compressed, `room` bytes stay. With
    /// `overwrite` each begins anew.
    pub fn new(dir: &Path, overwrite: bool, level: Level, room: u64) -> io::Result<Self> {
        Ok(Self {
            files: LogFiles::new(dir, overwrite, room)?,
            level,
            instances: FastSet::default(),
            structured: Structured::default(),
            output: FastMap::default(),
            clock: Clock::default(),
            pid: format!(" #{}", std::process::id()),
            file_name: String::new(),
        })
    }

    /// Notes the ids that the lines of later events belong to.
    pub fn event(&mut self, event: &Event) -> io::Result<()> {
        if let EventKind::Attempted { place, .. } = &event.kind {
            let name = place.instance.as_ref().unwrap_or(&place.subject);
            self.put_output(name)?;
            self.begin_instance(name)?;
        }
        self.structured.event(event);
        Ok(())
    }

    /// Begins the log of a subject. What a member of it has logged stays, until something is done to it.
    pub fn begin(&mut self, subject: &str, members: &[String]) -> io::Result<()> {
        for name in members {
            self.instances.insert(name.clone());
            if name == subject || !self.files.has(&format!("{name}.log")) {
                self.begin_instance(name)?;
            }
        }
        self.files.begin(&format!("{subject}.log"))
    }

    fn begin_instance(&mut self, name: &str) -> io::Result<()> {
        self.files.begin(&format!("{name}.ndjson"))?;
        self.files.begin(&format!("{name}.log"))
    }

    /// Writes a line to all files that it belongs to.
    pub fn write(&mut self, at: Timestamp, line: &Line) -> io::Result<()> {
        if line.level < self.level {
            return Ok(());
        }
        if line.kind == Kind::Banner || line.level >= Level::Warn || line.subject.is_empty() {
            self.put("kitchen", at, line)?;
        }
        if let Some(instance) = &line.instance {
            self.put(instance, at, line)?;
        }
        if !line.subject.is_empty() && line.instance.as_ref() != Some(&line.subject) {
            self.put(&line.subject, at, line)?;
        }
        Ok(())
    }

    /// Hands all that was written to the operating system.
    pub fn flush(&mut self) -> io::Result<()> {
        for (name, (at, line)) in std::mem::take(&mut self.output) {
            self.put_structured(&name, at, &line, &line.text)?;
        }
        self.files.flush()
    }

    /// Masks all that was written with `secrets`. Nothing may be written afterwards.
    pub fn mask_again(&mut self, secrets: &Secrets) -> io::Result<()> {
        self.flush()?;
        self.files
            .paths()
            .try_for_each(|path| mask_log(&path, secrets))
    }

    fn put(&mut self, name: &str, at: Timestamp, line: &Line) -> io::Result<()> {
        let (before_time, severity) = match line.level {
            Level::Debug => ("D, [", "] DEBUG -- "),
            Level::Info => ("I, [", "]  INFO -- "),
            Level::Warn => ("W, [", "]  WARN -- "),
            Level::Error => ("E, [", "] ERROR -- "),
            Level::Fatal => ("F, [", "] FATAL -- "),
        };
        let program = if name == "kitchen" { "Kitchen" } else { name };
        let head = [
            before_time,
            self.clock.stamp(at),
            &self.pid,
            severity,
            program,
        ];
        let mark: &[&str] = match &line.instance {
            _ if line.kind == Kind::Banner => &[": -----> "],
            Some(instance) if instance != name => &[": [", instance, "] "],
            _ => &[": "],
        };
        let text = safe(&line.text, false);
        name.clone_into(&mut self.file_name);
        self.file_name.push_str(".log");
        self.files.add(&self.file_name, |file| {
            for parts in [&head[..], mark, &[&text]] {
                for part in parts {
                    file.extend_from_slice(part.as_bytes());
                }
            }
            file.push(b'\n');
        })?;
        if name != "kitchen" && !self.instances.contains(name) {
            return Ok(());
        }
        self.join(name, at, line, &text)
    }

    /// Puts a line behind output that came just before it, else on its own. `text` is its safe text.
    fn join(&mut self, name: &str, at: Timestamp, line: &Line, text: &str) -> io::Result<()> {
        if line.kind == Kind::Output
            && let Some((since, output)) = self.output.get_mut(name)
            && (output.level, &output.instance) == (line.level, &line.instance)
            && at.duration_since(*since) < NEAR
            && output.text.len() + text.len() < JOINED
        {
            output.text.push('\n');
            output.text.push_str(text);
            return Ok(());
        }
        self.put_output(name)?;
        match line.kind {
            Kind::Output => {
                let mut line = line.clone();
                text.clone_into(&mut line.text);
                self.output.insert(name.to_owned(), (at, line));
                Ok(())
            }
            _ => self.put_structured(name, at, line, text),
        }
    }

    /// What waits for the log `name` waits no longer.
    fn put_output(&mut self, name: &str) -> io::Result<()> {
        match self.output.remove(name) {
            Some((at, line)) => self.put_structured(name, at, &line, &line.text),
            None => Ok(()),
        }
    }

    fn put_structured(
        &mut self,
        name: &str,
        at: Timestamp,
        line: &Line,
        text: &str,
    ) -> io::Result<()> {
        let instance = (name != "kitchen").then_some(name);
        let at = [self.clock.stamp(at), "Z"].concat();
        self.files.add(&[name, ".ndjson"].concat(), |file| {
            self.structured.write(file, instance, &at, (line, text));
        })
    }
}

/// Formats times; most are in the same second as the one before.
#[derive(Debug, Default)]
struct Clock {
    at: Timestamp,
    stamp: String,
}

impl Clock {
    /// The moment with its microseconds: `2026-01-31T22:13:20.000500`.
    fn stamp(&mut self, at: Timestamp) -> &str {
        if self.stamp.is_empty() || at.as_second() != self.at.as_second() {
            self.stamp = at.strftime("%Y-%m-%dT%H:%M:%S.%6f").to_string();
        } else if at != self.at {
            // Before 1970 a part of a second is below zero; no run was then.
            let micros = at.subsec_microsecond().unsigned_abs();
            self.stamp.truncate(self.stamp.len() - 6);
            // A string accepts everything.
            let _ = write!(self.stamp, "{micros:06}");
        }
        self.at = at;
        &self.stamp
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::report::lines::line::{banner, word};
    use banquet_core::run::Place;

    #[test]
    fn times_within_one_second_keep_their_microseconds() {
        let mut clock = Clock::default();
        for (micros, expected) in [
            (0, "1970-01-01T00:00:00.000000"),
            (70_901, "1970-01-01T00:00:00.070901"),
            (70_901, "1970-01-01T00:00:00.070901"),
            (1_000_002, "1970-01-01T00:00:01.000002"),
        ] {
            assert_eq!(
                clock.stamp(Timestamp::from_microsecond(micros).unwrap()),
                expected
            );
        }
    }

    #[test]
    fn instances_and_the_run_have_structured_logs_and_clusters_have_none() {
        let dir = tempfile::tempdir().expect("a directory");
        let mut logs = Logs::new(dir.path(), true, Level::Info, u64::MAX).expect("logs");
        let members = ["web1-a".to_owned(), "web2-a".to_owned()];
        let place = Place {
            subject: "web-a".into(),
            instance: Some("web1-a".into()),
            step: Vec::new(),
        };
        let lines = [
            banner(&place, "Creating <web1-a>..."),
            word(Level::Info, &place, "working"),
            word(Level::Debug, &place, "not logged"),
        ];
        logs.begin("web-a", &members).expect("files");
        for line in &lines {
            logs.write(Timestamp::UNIX_EPOCH, line).expect("a line");
        }
        logs.flush().expect("written");
        let count = |name: &str| {
            let text = std::fs::read_to_string(dir.path().join(name)).ok()?;
            Some(text.lines().count())
        };
        assert_eq!(count("web1-a.ndjson"), Some(2));
        assert_eq!(count("web2-a.ndjson"), Some(0));
        assert_eq!(count("kitchen.ndjson"), Some(1));
        assert_eq!(count("web-a.log"), Some(2));
        assert_eq!(count("web-a.ndjson"), None);
    }
}
