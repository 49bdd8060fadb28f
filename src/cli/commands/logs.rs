//! `kitchen logs`: what `.kitchen/logs/<instance>.ndjson` reports, a line an event
//! (lib/kitchen/command/logs.rb), and then what the machines have logged themselves.

use std::collections::HashSet;
use std::fs::File;
use std::io::{self, BufRead, BufReader, IsTerminal, Read, Write};
use std::path::{Path, PathBuf};
use std::time::Duration;

use banquet_core::inspect;
use banquet_core::matrix::pattern::regex;
use banquet_core::matrix::{Instance, SelectError};
use banquet_core::record::growing::Growing;
use banquet_core::record::parts::{self, Joined, Part};
use banquet_system::files::with_extension;
use clap::Args;
use futures::StreamExt;
use serde::Deserialize;
use serde_json::Value;

use crate::cli::args::{Common, Names};
use crate::cli::error::CliError;
use crate::cli::exit::Exit;
use crate::cli::loaded::Loaded;
use crate::cli::runtime::runtime;
use crate::cli::terminal::mask;
use crate::report::safe;

/// From the least important on; what has no level counts as the last.
const LEVELS: [&str; 6] = ["debug", "info", "warn", "error", "fatal", "unknown"];

/// Where log files are, relative to the project.
const DIRECTORY: &str = ".kitchen/logs";

/// Pause between two looks at a file that is followed.
const LOOK: Duration = Duration::from_millis(200);

/// So many machines are asked for their logs at a time.
const ASKED_AT_ONCE: usize = 16;

#[derive(Args, Clone, Debug)]
pub struct Logs {
    /// Which; one instance, or all members of one cluster.
    #[command(flatten)]
    pub names: Names,
    /// Least important events: debug, info, warn, error, fatal
    #[arg(long, value_name = "LEVEL")]
    pub level: Option<String>,
    /// The session with this id [default: the instance's last]
    #[arg(long, value_name = "ID")]
    pub session_id: Option<String>,
    /// All sessions of all instances, also of those that the configuration no longer names
    #[arg(long)]
    pub all_sessions: bool,
    /// text: the messages; ndjson: the events as they were written
    #[arg(long, value_name = "FORMAT", default_value = "text")]
    pub format: String,
    /// Keep printing new output
    #[arg(short, long)]
    pub follow: bool,
    #[command(flatten)]
    pub common: Common,
}

/// Prints what was asked for.
pub fn logs(logs: &Logs) -> Result<Exit, CliError> {
    let wanted = Wanted::of(logs)?;
    let files = if logs.all_sessions {
        every(logs.names.names.first().map(String::as_str))?
    } else {
        chosen(logs)?
    };
    if logs.follow && files.len() > 1 {
        return Err(CliError::invalid(
            "Following multiple instance logs is not supported; choose one instance",
        ));
    }
    let mut out = mask::out_as(wanted.ndjson);
    for log in &files {
        let mut text = BufReader::new(log.open(logs.follow)?);
        let wanted = Wanted {
            session: log.session.clone(),
            prefix: (files.len() > 1 && !logs.all_sessions).then(|| format!("[{}] ", log.name)),
            ..wanted.clone()
        };
        let mut tail = Tail {
            unprinted: log.own.iter().flat_map(inspect::Log::texts).collect(),
            ..Tail::default()
        };
        tail.copy(&mut text, &wanted, &mut out)?;
        if logs.follow {
            loop {
                out.flush()?;
                std::thread::sleep(LOOK);
                tail.copy(&mut text, &wanted, &mut out)?;
            }
        }
        tail.print(&wanted, &mut out)?;
        for own in &log.own {
            let lines = own.texts().filter(|line| tail.unprinted.contains(line));
            for (index, line) in lines.enumerate() {
                if index == 0 {
                    let heading = format!("-----> The end of {} on {}", own.title, log.name);
                    writeln!(out, "{}", wanted.format_line(&heading))?;
                }
                writeln!(out, "{}", wanted.format_line(line))?;
            }
        }
    }
    out.flush()?;
    Ok(Exit::Success)
}

/// A log file, and the session that is asked for; none: all of them.
struct Log {
    name: String,
    path: PathBuf,
    /// What was written before and is compressed.
    earlier: Vec<PathBuf>,
    session: Option<String>,
    /// What its machine has logged until now.
    own: Vec<inspect::Log>,
}

impl Log {
    /// All that was written, and with `follow` what is written from now on.
    fn open(&self, follow: bool) -> Result<Box<dyn Read>, CliError> {
        let opened: io::Result<Box<dyn Read>> = if follow {
            Growing::open(&self.path).map(|file| Box::new(file) as _)
        } else {
            File::open(&self.path)
                .map(|file| Box::new(Joined::of(self.earlier.clone()).chain(file)) as _)
        };
        opened.map_err(|error| match error.kind() {
            io::ErrorKind::NotFound => {
                let message = format!("No structured log file found at {}", self.path.display());
                CliError::invalid(message)
            }
            _ => unreadable(&self.path, &error),
        })
    }
}

fn unreadable(path: &Path, error: &io::Error) -> CliError {
    let doing = format!("read {}", path.display());
    CliError::failed(Exit::Infrastructure, doing, error)
}

/// The files of the instance, or of the cluster's members, that the arguments choose.
fn chosen(logs: &Logs) -> Result<Vec<Log>, CliError> {
    let loaded = Loaded::read(&logs.common)?;
    let arguments = &logs.names.names;
    let selection = loaded.look(&Names::of(arguments.first()))?;
    if selection.names().count() > 1 {
        return Err(CliError::several(arguments, selection.names()));
    }
    let directory = loaded.session.project().kitchen().join("logs");
    let mut parts = parts::listed(&directory);
    let log = |instance: &std::sync::Arc<Instance>| {
        let file = format!("{}.ndjson", instance.name);
        let mut log = Log {
            name: instance.name.clone(),
            path: directory.join(&file),
            earlier: paths(parts.remove(&file)),
            session: None,
            own: Vec::new(),
        };
        log.session = Some(session(logs, &loaded, instance, &log)?);
        Ok(log)
    };
    let members = selection.members();
    let mut files: Vec<Log> = members.iter().map(log).collect::<Result<_, CliError>>()?;
    // The other options ask for events of the kitchen.
    if logs.format == "text" && !logs.follow && logs.level.is_none() && logs.session_id.is_none() {
        let own = runtime()?.block_on(read_machines(&loaded, &members));
        for (file, own) in files.iter_mut().zip(own) {
            file.own = own;
        }
    }
    Ok(files)
}

/// A machine that does not answer gives a warning.
async fn read_machines(
    loaded: &Loaded,
    members: &[std::sync::Arc<Instance>],
) -> Vec<Vec<inspect::Log>> {
    let readings = members.iter().map(|instance| async move {
        let Ok(machine) = loaded.session.machine(instance) else {
            return Vec::new();
        };
        machine.read_logs().await.unwrap_or_else(|error| {
            let reason = error.message;
            let _ = writeln!(mask::err(), "Only the stored log is shown of {reason}");
            Vec::new()
        })
    });
    let readings = futures::stream::iter(readings).buffered(ASKED_AT_ONCE);
    readings.collect().await
}

/// The session asked for, else the instance's own, else the last in its file.
fn session(
    logs: &Logs,
    loaded: &Loaded,
    instance: &Instance,
    log: &Log,
) -> Result<String, CliError> {
    if let Some(session) = &logs.session_id {
        return Ok(session.clone());
    }
    let state = loaded.session.project().state_file(&instance.name).read();
    let state = match state {
        Err(error) if error.is_newer_format() => return Err(error.into()),
        state => state.ok(),
    };
    let current = state.and_then(|state| {
        let session = state.get("instance_session_id")?.as_str()?;
        Some(session.to_owned())
    });
    current.or_else(|| last_session(log)).ok_or_else(|| {
        let message = format!(
            "Instance <{}> has no current session id; use --all-sessions",
            instance.name
        );
        CliError::invalid(message)
    })
}

/// The parts of a log, in order.
fn paths(parts: Option<Vec<Part>>) -> Vec<PathBuf> {
    let parts = parts.into_iter().flatten();
    parts.map(|part| part.path).collect()
}

/// The session of the last event that has one; the files are searched from the newest on.
fn last_session(log: &Log) -> Option<String> {
    #[derive(Deserialize)]
    struct Event {
        instance_session_id: Option<String>,
    }
    let newest = log.earlier.iter().chain([&log.path]).rev();
    newest
        .filter_map(|path| parts::open(path).ok())
        .find_map(|file| {
            let lines = BufReader::new(file).split(b'\n').map_while(Result::ok);
            let events = lines.filter_map(|line| serde_json::from_slice::<Event>(&line).ok());
            events.filter_map(|event| event.instance_session_id).last()
        })
}

/// The files of all instances that there ever were, or of those that match.
fn every(argument: Option<&str>) -> Result<Vec<Log>, CliError> {
    let mut parts = parts::listed(Path::new(DIRECTORY));
    let log = |path: PathBuf| {
        let name = path.file_stem().unwrap_or_default().to_string_lossy();
        Log {
            earlier: paths(parts.remove(&format!("{name}.ndjson"))),
            name: name.into_owned(),
            path,
            session: None,
            own: Vec::new(),
        }
    };
    let mut paths = with_extension(Path::new(DIRECTORY), "ndjson").unwrap_or_default();
    paths.sort();
    let mut logs: Vec<Log> = paths.into_iter().map(log).collect();
    logs.retain(|log| log.name != "kitchen");
    if let Some(argument) = argument.filter(|argument| *argument != "all") {
        if logs.iter().any(|log| log.name == argument) {
            logs.retain(|log| log.name == argument);
        } else {
            let found = regex(argument, "").map_err(SelectError::BadPattern)?;
            logs.retain(|log| found.is_match(&log.name).unwrap_or(false));
        }
    }
    if logs.is_empty() {
        Err(CliError::invalid(format!(
            "No structured log files found in {DIRECTORY}"
        )))
    } else {
        Ok(logs)
    }
}

/// Which events are printed, and how.
#[derive(Clone, Debug, Default)]
struct Wanted {
    level: Option<String>,
    session: Option<String>,
    ndjson: bool,
    terminal: bool,
    prefix: Option<String>,
}

impl Wanted {
    fn of(logs: &Logs) -> Result<Self, CliError> {
        if !["text", "ndjson"].contains(&logs.format.as_str()) {
            let message = format!("Invalid logs format `{}'; use ndjson or text", logs.format);
            return Err(CliError::invalid(message));
        }
        if let Some(level) = logs
            .level
            .as_deref()
            .filter(|level| !LEVELS.contains(level))
        {
            return Err(CliError::invalid(format!(
                "Invalid log level `{level}'; use debug, info, warn, error, or fatal"
            )));
        }
        Ok(Self {
            level: logs.level.clone(),
            ndjson: logs.format == "ndjson",
            terminal: io::stdout().is_terminal(),
            ..Self::default()
        })
    }

    /// The line as it is printed; none where it is no event or not wanted.
    fn shown(&self, line: &[u8], unprinted: &mut HashSet<&str>) -> Option<String> {
        let event: Value = serde_json::from_slice(line).ok()?;
        let text = |key: &str| event.get(key).and_then(Value::as_str);
        event.as_object()?;
        let session = self.session.as_deref();
        if session.is_some() && text("instance_session_id") != session {
            return None;
        }
        let rank = |level: Option<&str>| {
            let known = LEVELS.iter().position(|it| Some(*it) == level);
            known.unwrap_or(LEVELS.len() - 1)
        };
        if self.level.is_some() && rank(text("level")) < rank(self.level.as_deref()) {
            return None;
        }
        if self.ndjson {
            return Some(event.to_string());
        }
        let message = match event.get("message") {
            Some(Value::String(message)) => message.clone(),
            None | Some(Value::Null) => String::new(),
            Some(other) => other.to_string(),
        };
        // Output that came at once is one event.
        let lines = message.split('\n').map(|line| {
            unprinted.remove(line);
            self.format_line(line)
        });
        Some(lines.collect::<Vec<_>>().join("\n"))
    }

    fn format_line(&self, line: &str) -> String {
        let prefix = self.prefix.as_deref().unwrap_or_default();
        if self.terminal {
            format!("{prefix}{}", safe(line, true))
        } else {
            format!("{prefix}{line}")
        }
    }
}

#[derive(Debug, Default)]
struct Tail<'a> {
    /// The beginning of a line whose end has not been written yet.
    line: Vec<u8>,
    /// The lines of the machine's own logs that no event has had.
    unprinted: HashSet<&'a str>,
}

impl Tail<'_> {
    /// Prints what has been written since the last look.
    fn copy(
        &mut self,
        file: &mut impl BufRead,
        wanted: &Wanted,
        out: &mut impl Write,
    ) -> Result<(), CliError> {
        loop {
            let read = file.read_until(b'\n', &mut self.line);
            if read.map_err(|error| unreadable(Path::new(DIRECTORY), &error))? == 0 {
                return Ok(());
            }
            if self.line.ends_with(b"\n") {
                self.print(wanted, out)?;
            }
        }
    }

    /// Prints the line so far, if it is a whole event, and forgets it.
    fn print(&mut self, wanted: &Wanted, out: &mut impl Write) -> io::Result<()> {
        let line = wanted.shown(&self.line, &mut self.unprinted);
        self.line.clear();
        line.map_or(Ok(()), |line| writeln!(out, "{line}"))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const EVENTS: &str = r#"{"instance":"a","instance_session_id":"1","level":"info","message":"one"}
{"instance":"a","instance_session_id":"2","level":"debug","message":"two"}
not JSON
5
{"instance_session_id":"2","level":"error","message":"three","sequence":3}
{"message":"no level, no session"}
{"level":"info","message":"cut"#;

    fn shown(wanted: &Wanted) -> Vec<String> {
        let mut out = Vec::new();
        let mut tail = Tail::default();
        let copied = tail.copy(&mut EVENTS.as_bytes(), wanted, &mut out);
        assert!(copied.is_ok() && tail.print(wanted, &mut out).is_ok());
        let out = String::from_utf8(out).expect("text");
        out.lines().map(str::to_owned).collect()
    }

    #[test]
    fn events_are_chosen_by_session_and_level() {
        let wanted = |session: Option<&str>, level: Option<&str>| Wanted {
            session: session.map(Into::into),
            level: level.map(Into::into),
            ..Wanted::default()
        };
        let all = ["one", "two", "three", "no level, no session"];
        assert_eq!(shown(&wanted(None, None)), all);
        assert_eq!(shown(&wanted(Some("2"), None)), ["two", "three"]);
        assert_eq!(shown(&wanted(Some("2"), Some("warn"))), ["three"]);
        assert_eq!(
            shown(&wanted(None, Some("fatal"))),
            ["no level, no session"]
        );
    }

    #[test]
    fn ndjson_is_as_it_was_written() {
        let wanted = Wanted {
            ndjson: true,
            session: Some("1".into()),
            ..Wanted::default()
        };
        assert_eq!(shown(&wanted), [EVENTS.lines().next().expect("a line")]);
    }

    #[test]
    fn a_whole_last_line_needs_no_end() {
        let (mut tail, mut out) = (Tail::default(), Vec::new());
        let copied = tail.copy(
            &mut &b"{\"message\":\"last\"}"[..],
            &Wanted::default(),
            &mut out,
        );
        assert!(copied.is_ok() && tail.print(&Wanted::default(), &mut out).is_ok());
        assert_eq!(out, b"last\n");
    }

    #[test]
    fn a_line_is_printed_when_its_end_is_there() {
        let (mut tail, mut out) = (Tail::default(), Vec::new());
        for part in ["{\"message\":\"wh", "ole\"}\n{\"mess"] {
            let done = tail.copy(&mut part.as_bytes(), &Wanted::default(), &mut out);
            assert!(done.is_ok());
        }
        assert_eq!(out, b"whole\n");
    }
}
