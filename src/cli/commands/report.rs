//! `kitchen report` and `kitchen runs`: runs that were recorded, shown again.

use std::io::{self, IsTerminal, Write};
use std::path::PathBuf;
use std::time::Duration;

use banquet_core::record::{Entry, Runs};
use banquet_core::run::Cause;
use banquet_core::verdict::progress::Progress;
use clap::Args;
use clap_complete::engine::ArgValueCompleter;
use serde_json::{Value, json};

use super::complete;
use crate::cli::error::{CliError, no_colour};
use crate::cli::exit::Exit;
use crate::cli::terminal::mask;
use crate::cli::terminal::show::program;
use crate::cli::terminal::streams;
use crate::cli::terminal::table;
use crate::cli::terminal::table::{Cell, GREEN, RED, WHITE};
use crate::report::verdict::{Ended, Verdict};
use crate::report::{Format, Replay, SHORT, minutes, put};

#[derive(Args, Clone, Debug)]
pub struct Report {
    /// The run: its id or the beginning of it, as in `kitchen runs` [default: the newest]
    #[arg(value_name = "RUN", add = ArgValueCompleter::new(complete::runs))]
    pub run: Option<String>,
    /// Format of the report
    #[arg(short, long, value_enum, default_value = "terminal")]
    pub format: Format,
    /// Write to FILE instead of standard output
    #[arg(short, long, value_name = "FILE")]
    pub output: Option<PathBuf>,
    /// The value of `-C`, which suggested commands repeat.
    #[arg(from_global)]
    pub directory: Option<PathBuf>,
}

#[derive(Args, Clone, Debug)]
pub struct List {
    /// Print JSON, for programs
    #[arg(short, long)]
    pub json: bool,
}

fn runs() -> Result<Runs, CliError> {
    let root = std::env::current_dir().map_err(|error| {
        let message = format!("find the working directory: {error}");
        CliError::new(Exit::Config, message, None::<String>)
    })?;
    Ok(Runs::new(&root.join(".kitchen")))
}

/// Shows a recorded run again.
pub fn report(report: &Report) -> Result<Exit, CliError> {
    let entry = runs()?.find(report.run.as_deref()).map_err(|error| {
        CliError::usage(error.to_string(), ["`kitchen runs` lists what there is."])
    })?;
    let mut replay = read(&entry).map_err(|message| {
        let hint = "If a newer version of the kitchen wrote this record, use that version.";
        CliError::new(Exit::Infrastructure, message, [hint])
    })?;
    replay.program = program(report.directory.as_deref());
    replay.link_from(report.format, report.output.as_deref());
    remark(&entry, &replay);
    let failed = |error: io::Error| match error.kind() {
        io::ErrorKind::BrokenPipe => CliError::from(error),
        _ => CliError::new(
            Exit::Infrastructure,
            format!("write the report of run {}: {error}", entry.run),
            None::<String>,
        ),
    };
    let text = replay.text(report.format).map_err(failed)?;
    match &report.output {
        Some(path) => put(path, text.as_bytes()).map_err(|error| {
            let message = format!("write the report to {}: {error}", path.display());
            CliError::new(Exit::Infrastructure, message, None::<String>)
        })?,
        None => match report.format {
            Format::Json => mask::json_out().write_all(text.as_bytes())?,
            _ => mask::out().write_all(text.as_bytes())?,
        },
    }
    Ok(Exit::Success)
}

/// The error is a message that names the file.
fn read(entry: &Entry) -> Result<Replay, String> {
    entry.check_format().map_err(|error| error.to_string())?;
    let events = entry.events();
    Replay::read(&events).map_err(|error| format!("read {}: {error}", events.display()))
}

/// What a reader of the report must know of the record.
fn remark(entry: &Entry, replay: &Replay) {
    let ending = &replay.ending;
    let count = ending.unreadable_lines();
    if count > 0 {
        streams::say(format_args!(
            "$$$$$$ This report is incomplete. Lines of the record that are damaged or of an unknown kind: {count}."
        ));
    }
    match (ending.finished, entry.is_open()) {
        (true, _) => {}
        (false, true) => streams::say("$$$$$$ This run goes on: it is shown up to now."),
        (false, false) => streams::say(
            "$$$$$$ This record is unfinished: the run was killed, or its disk was full. It is shown as far as it goes.",
        ),
    }
}

/// Lists what was recorded, the newest first.
pub fn list(list: &List) -> Result<Exit, CliError> {
    let entries = runs()?.list();
    let mut out = io::BufWriter::new(if list.json {
        mask::json_out()
    } else {
        mask::out()
    });
    let mut rows = Vec::with_capacity(entries.len() + 1);
    let mut values = Vec::with_capacity(entries.len());
    for entry in &entries {
        let running = entry.is_open();
        let verdict = match entry.verdict() {
            Some(verdict) => Ok(verdict),
            None => read(entry).map(|replay| replay.verdict),
        };
        match verdict {
            Ok(verdict) if list.json => values.push(value(entry, &verdict, running)),
            Ok(verdict) => rows.push(row(entry, &verdict, running)),
            // One record must not hide the others.
            Err(error) => {
                streams::say(format_args!("$$$$$$ {error}"));
                values.push(unreadable_value(entry, &error, running));
                rows.push(unreadable_row(entry));
            }
        }
    }
    if list.json {
        writeln!(out, "{:#}", mask::json(Value::Array(values)))?;
    } else if rows.is_empty() {
        streams::say("No run has been recorded here.");
    } else {
        let titles = ["Run", "Began UTC", "Command", "What", "Took", "Result"];
        rows.insert(0, titles.map(|title| (title.to_owned(), GREEN)).to_vec());
        let colours = io::stdout().is_terminal() && !no_colour();
        table::print(&rows, colours, &mut out)?;
    }
    out.flush()?;
    Ok(Exit::Success)
}

/// Columns that names of subjects, and that the result, have at most.
const NAMES: usize = 24;
const RESULT: usize = 30;

fn row(entry: &Entry, verdict: &Verdict, running: bool) -> Vec<Cell> {
    let names: Vec<&str> = verdict.subjects.iter().map(|it| it.name.as_str()).collect();
    let what = match names.len() {
        0..=1 => names.join(""),
        many => format!("{} and {} more", names[0], many - 1),
    };
    let cut = |text: &str, most| console::truncate_str(text, most, "…").into_owned();
    let took = Duration::try_from_secs_f64(verdict.seconds).unwrap_or_default();
    let (result, colour) = match (running, verdict.result) {
        (true, _) => ("running".into(), WHITE),
        (_, Ended::Passed) if verdict.flaky() => ("passed, flaky".into(), GREEN),
        (_, Ended::Passed) => ("passed".into(), GREEN),
        (_, result) => (failed(verdict, result), RED),
    };
    vec![
        (entry.run.chars().take(SHORT).collect(), WHITE),
        (entry.at.strftime("%m-%d %H:%M").to_string(), WHITE),
        (command(verdict).into(), WHITE),
        (cut(&what, NAMES), WHITE),
        (minutes(took), WHITE),
        (cut(&result, RESULT), colour),
    ]
}

/// The result of a run whose record is damaged or has a newer format.
const UNREADABLE: &str = "unreadable";

fn unreadable_row(entry: &Entry) -> Vec<Cell> {
    let mut cells = vec![
        (entry.run.chars().take(SHORT).collect(), WHITE),
        (entry.at.strftime("%m-%d %H:%M").to_string(), WHITE),
    ];
    cells.resize(5, (String::new(), WHITE));
    cells.push((UNREADABLE.into(), RED));
    cells
}

/// It has all keys of [`value`].
fn unreadable_value(entry: &Entry, error: &str, running: bool) -> Value {
    let mut value = value(entry, &Verdict::of(&Progress::default()), running);
    value["result"] = UNREADABLE.into();
    value["error"] = error.into();
    value
}

/// `failed: 2 wait web`: with the step, else the action, that failed first; where there is none,
/// with the cause.
fn failed(verdict: &Verdict, result: Ended) -> String {
    match (verdict.failed().first(), verdict.cause) {
        (Some((_, part)), _) => format!("{}: {}", result.word(), part.headline()),
        (None, Some(cause)) if cause != Cause::Interrupted => {
            format!("{}: {}", result.word(), cause.word())
        }
        _ => result.word().into(),
    }
}

fn value(entry: &Entry, verdict: &Verdict, running: bool) -> Value {
    let subjects: Vec<Value> = verdict
        .subjects
        .iter()
        .map(|it| json!({"name": it.name, "result": it.result, "seconds": it.seconds}))
        .collect();
    let failed: Vec<Value> = verdict
        .failed()
        .iter()
        .map(|(subject, part)| {
            json!({"subject": subject.name, "step": part.step, "title": part.title, "instance": part.instance})
        })
        .collect();
    json!({
        "run": entry.run,
        "started": entry.at,
        "command": command(verdict),
        "running": running,
        "result": verdict.result,
        "cause": verdict.cause,
        "failed": failed,
        "flaky": verdict.flaky(),
        "seconds": verdict.seconds,
        "subjects": subjects,
        "record": entry.events(),
    })
}

fn command(verdict: &Verdict) -> &str {
    verdict.subjects.first().map_or("", |it| &it.command)
}
