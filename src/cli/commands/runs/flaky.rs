//! `kitchen runs --flaky`: lists the tests of the recorded runs.

use std::io::{self, Write};

use banquet_core::record::Entry;
use banquet_core::verdict::duration;
use banquet_sdk::wording::time;

use crate::cli::error::CliError;
use crate::cli::exit::Exit;
use crate::cli::records;
use crate::cli::terminal::table::{self, Cell, GREEN, RED};
use crate::cli::terminal::{mask, streams};
use crate::report::safe;
use crate::report::stored::history::{History, Stability, TestHistory};

const TITLES: [&str; 8] = [
    "Class", "Test", "Runs", "Failed", "Retried", "Rate", "Median", "History",
];

pub fn list(entries: &[Entry], is_json: bool) -> Result<Exit, CliError> {
    let mut history = History::default();
    for entry in entries {
        match records::verdict(entry) {
            Ok(verdict) => history.add(&verdict),
            Err(error) => streams::say(format_args!("$$$$$$ {error}")),
        }
    }
    let tests = history.into_tests();
    if is_json {
        mask::print_json(&tests)?;
    } else if tests.is_empty() {
        streams::say("No recorded run has a test.");
    } else {
        let mut out = io::BufWriter::new(mask::out());
        let rows = tests.iter().map(row).collect();
        table::print_titled(&TITLES, rows, streams::colours(None), &mut out)?;
        out.flush()?;
    }
    Ok(Exit::Success)
}

fn row(test: &TestHistory) -> Vec<Cell> {
    let mut cells = table::plain([
        safe(&test.class, false).into_owned(),
        safe(&test.name, false).into_owned(),
        test.runs.to_string(),
        test.failed.to_string(),
        test.retried.to_string(),
        format!("{:.0}%", test.failure_rate * 100.0),
        time(duration(test.median_seconds)),
    ]);
    cells.push(match test.stability {
        Stability::Flaky => ("flaky".into(), RED),
        Stability::Failing => ("failing".into(), RED),
        Stability::Stable => ("stable".into(), GREEN),
    });
    cells
}
