//! Reads the ends of the logs of one machine. A log that cannot be read is left out.

use std::time::Duration;

use banquet_sdk::monitor::Effort;
use banquet_sdk::{Connection, Context, Driver, Exec, State};
use banquet_system::Secrets;
use banquet_system::process::Collect;
use tokio::time::timeout;

use super::journal::{self, JournalLine};
use crate::matrix::{Collected, Instance};
use crate::news::mask_apparent_secrets;

/// The time limit for each log.
pub(crate) const LOG_LIMIT: Duration = Duration::from_secs(10);
const READ_LINES: usize = 2000;
const SEPARATOR: &str = "kitchen: the next log";

/// The end of one log, with its secrets masked.
pub struct Log {
    /// Such as "the journal", or the path of a file.
    pub title: String,
    /// Only the journal knows their ages.
    pub(crate) lines: Vec<JournalLine>,
}

impl Log {
    pub fn texts(&self) -> impl Iterator<Item = &str> {
        self.lines.iter().map(|line| line.text.as_str())
    }

    fn new(title: &str, mut lines: Vec<JournalLine>, secrets: &Secrets) -> Option<Self> {
        lines.retain(|line| !line.text.trim().is_empty());
        for line in &mut lines {
            line.text = mask_apparent_secrets(&secrets.mask(&line.text));
        }
        let title = secrets.mask(title).into_owned();
        (!lines.is_empty()).then_some(Self { title, lines })
    }
}

fn without_ages(texts: impl Iterator<Item = impl Into<String>>) -> Vec<JournalLine> {
    let line = |text: String| JournalLine { age: 0, text };
    texts.map(Into::into).map(line).collect()
}

/// The paths of `collect` that are logs. It can also name configuration and keys, whose secrets the
/// masker does not know.
pub(crate) fn list_log_files(instance: &Instance) -> impl Iterator<Item = String> {
    const WORDS: [&str; 7] = ["log", "logs", "out", "err", "output", "stdout", "stderr"];
    let is_log = |path: &str| {
        path.split(['/', '.', '-', '_'])
            .any(|word| WORDS.contains(&word))
    };
    let collections = instance.service.collect.iter();
    collections.filter_map(move |collection| match &collection.source {
        Collected::Path(path) if is_log(path) => Some(path.clone()),
        _ => None,
    })
}

/// `units` are those of which it must have lines, besides those of `collect`.
pub(crate) async fn read_journal(
    connection: &dyn Connection,
    instance: &Instance,
    mut units: Vec<String>,
    secrets: &Secrets,
) -> Option<Log> {
    for collection in &instance.service.collect {
        if let Collected::Unit(unit) = &collection.source {
            units.push(unit.clone());
        }
    }
    let output = ask(connection, journal::read_end(&units)).await;
    Log::new("the journal", journal::parse(&output), secrets)
}

/// With `searches`, it adds the logs that programs of the machine have written lately.
pub(crate) async fn read_files(
    connection: &dyn Connection,
    files: &[String],
    searches: bool,
    secrets: &Secrets,
) -> Vec<Log> {
    let exec = Exec::new(include_str!("files.sh"))
        .var("FILES", files.join("\n"))
        .var("SEARCH", if searches { "yes" } else { "" })
        .var("SEPARATOR", SEPARATOR)
        .var("COUNT", READ_LINES.to_string());
    let output = ask(connection, exec).await;
    let separator = format!("\n{SEPARATOR}\n");
    let texts = output.split(&separator).skip(1);
    texts
        .filter(|text| !text.contains('\0'))
        .filter_map(|text| {
            let (path, tail) = text.split_once('\n')?;
            Log::new(path, without_ages(tail.lines()), secrets)
        })
        .collect()
}

/// The output of a container, or the console of a virtual machine.
pub(crate) async fn read_output(
    driver: &dyn Driver,
    cx: &Context,
    state: &State,
    secrets: &Secrets,
) -> Option<Log> {
    let mut monitor = driver.monitoring()?.monitor(Effort::Low);
    let lines = timeout(LOG_LIMIT, monitor.last_lines(cx, state, READ_LINES)).await;
    Log::new("the output", without_ages(lines.ok()?.into_iter()), secrets)
}

async fn ask(connection: &dyn Connection, exec: Exec) -> String {
    let output = Collect::default();
    match timeout(LOG_LIMIT, connection.exec(&exec, &output)).await {
        Ok(Ok(status)) if status.success() => output.into_parts().0,
        _ => String::new(),
    }
}
