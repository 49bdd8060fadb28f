//! `kitchen runs`: lists the recorded runs.

mod flaky;

use std::io::{self, Write};

use banquet_core::plan::and_more;
use banquet_core::record::{Entry, Provenance};
use banquet_core::run::Cause;
use banquet_core::verdict::progress::Progress;
use banquet_core::verdict::{Ended, Verdict, duration};
use clap::Args;
use serde_json::{Value, json};

use crate::cli::error::CliError;
use crate::cli::exit::Exit;
use crate::cli::records;
use crate::cli::terminal::table::{self, Cell, GREEN, RED, WHITE};
use crate::cli::terminal::{mask, streams};
use crate::report::{SHORT, minutes, pass_label};

#[derive(Args, Clone, Debug)]
pub struct Runs {
    /// Print JSON, for programs
    #[arg(short, long)]
    pub json: bool,
    /// List the tests and steps instead, with their failure rate and duration over these runs
    #[arg(long)]
    pub flaky: bool,
}

/// Lists what was recorded, the newest first.
pub fn runs(list: &Runs) -> Result<Exit, CliError> {
    let entries = records::open()?.list();
    if list.flaky {
        return flaky::list(&entries, list.json);
    }
    let (mut rows, mut values) = (Vec::new(), Vec::new());
    for entry in &entries {
        let running = entry.is_open();
        match records::verdict(entry) {
            Ok(verdict) if list.json => values.push(value(entry, &verdict, running)),
            Ok(verdict) => rows.push(row(entry, &verdict, running)),
            // One record must not hide the others.
            Err(error) => {
                streams::say(format_args!("$$$$$$ {error}"));
                values.push(unreadable_value(entry, &error, running));
                rows.push(cells(entry, [""; 3], (UNREADABLE.into(), RED)));
            }
        }
    }
    if list.json {
        mask::print_json(&values)?;
    } else if rows.is_empty() {
        streams::say("No run has been recorded here.");
    } else {
        let titles = ["Run", "Began UTC", "Command", "What", "Took", "Result"];
        let mut out = io::BufWriter::new(mask::out());
        table::print_titled(&titles, rows, streams::colours(None), &mut out)?;
        out.flush()?;
    }
    Ok(Exit::Success)
}

/// Columns that names of subjects, and that the result, have at most.
const NAMES: usize = 24;
const RESULT: usize = 30;

fn row(entry: &Entry, verdict: &Verdict, running: bool) -> Vec<Cell> {
    let mut names = crate::report::exploration::subject_names(verdict);
    let what = names.next().unwrap_or_default() + &and_more(names.count());
    let cut = |text: &str, most| console::truncate_str(text, most, "…").into_owned();
    let took = duration(verdict.seconds);
    let (result, colour) = match (running, verdict.result) {
        (true, _) => ("running".into(), WHITE),
        (_, Ended::Passed) => {
            let (text, is_weak) = (
                pass_label(verdict.warning_count(), verdict.flaky()),
                verdict.warning_count() > 0,
            );
            (text.into(), if is_weak { WHITE } else { GREEN })
        }
        (_, result) => (failed(verdict, result), RED),
    };
    let tested = Provenance::read(&entry.events());
    let mode = tested
        .as_ref()
        .and_then(Provenance::mode)
        .map(|it| format!(", {it}"));
    let command = command(verdict, tested.as_ref()).to_owned() + &mode.unwrap_or_default();
    let details = [&*command, &cut(&what, NAMES), &minutes(took)];
    cells(entry, details, (cut(&result, RESULT), colour))
}

fn cells(entry: &Entry, details: [&str; 3], result: Cell) -> Vec<Cell> {
    let id = entry.run.chars().take(SHORT).collect();
    let mut cells = table::plain([id, entry.at.strftime("%m-%d %H:%M").to_string()]);
    cells.extend(table::plain(details));
    cells.push(result);
    cells
}

/// The result of a run whose record is damaged or has a newer format.
const UNREADABLE: &str = "unreadable";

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
    let tested = Provenance::read(&entry.events());
    json!({
        "run": entry.run,
        "started": entry.at,
        "command": command(verdict, tested.as_ref()),
        "running": running,
        "result": verdict.result,
        "cause": verdict.cause,
        "failed": failed,
        "flaky": verdict.flaky(),
        "weak": verdict.result == Ended::Passed && verdict.warning_count() > 0,
        "warnings": verdict.warning_count(),
        "gate": tested.as_ref().map(|it| it.gate),
        "tested": tested,
        "seconds": verdict.seconds,
        "subjects": subjects,
        "record": entry.events(),
    })
}

fn command<'a>(verdict: &'a Verdict, tested: Option<&'a Provenance>) -> &'a str {
    let command = verdict.subjects.first().map(|it| &it.command);
    command
        .or(tested.map(|it| &it.command))
        .map_or("", String::as_str)
}
