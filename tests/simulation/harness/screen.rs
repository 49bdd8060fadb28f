//! Keeps what the reporter prints, in full for assertions and abridged for snapshots.

use std::io::{self, Write};
use std::path::Path;
use std::sync::{Arc, LazyLock, Mutex};

use banquet_core::run::{Event, EventKind, Outcome};
use kitchen::report::{Out, Report};
use miette::{Diagnostic, GraphicalReportHandler, GraphicalTheme};
use regex::Regex;

#[derive(Default)]
pub struct Text {
    pub all: String,
    pub errors: String,
    /// Without the lines of [routine](is_routine) events.
    pub abridged: String,
}

#[derive(Clone, Default)]
pub struct Screen {
    text: Arc<Mutex<Text>>,
    is_stderr: bool,
}

impl Screen {
    pub fn stdout(&self) -> Out {
        Box::new(self.clone())
    }

    pub fn stderr(&self) -> Out {
        Box::new(Self {
            is_stderr: true,
            ..self.clone()
        })
    }

    /// Passes `event` to a `report` that writes to this screen.
    pub fn show_event(&self, report: &mut Report, event: &Event) {
        let length = self.text.lock().unwrap().abridged.len();
        report.event(event);
        report.flush();
        if is_routine(&event.kind) {
            self.text.lock().unwrap().abridged.truncate(length);
        }
    }

    pub fn show_problem(&self, problem: &dyn Diagnostic) {
        let mut text = String::new();
        GraphicalReportHandler::new_themed(GraphicalTheme::unicode_nocolor())
            .with_wrap_lines(false)
            .render_report(&mut text, problem)
            .unwrap();
        self.stderr().write_all(text.as_bytes()).unwrap();
    }

    pub fn take(&self) -> Text {
        std::mem::take(&mut self.text.lock().unwrap())
    }
}

impl Write for Screen {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        let (mut text, new) = (self.text.lock().unwrap(), String::from_utf8_lossy(bytes));
        text.all.push_str(&new);
        text.abridged.push_str(&new);
        if self.is_stderr {
            text.errors.push_str(&new);
        }
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

/// Whether the event's lines are in every run, or only repeat the transcript's list of calls.
fn is_routine(event: &EventKind) -> bool {
    match event {
        EventKind::RunStarted { .. }
        | EventKind::SubjectStarted { .. }
        | EventKind::ActionStarted { .. } => true,
        EventKind::ActionFinished { outcome, .. } | EventKind::SubjectFinished { outcome, .. } => {
            matches!(outcome, Outcome::Passed)
        }
        EventKind::Printed { text, .. } => text.starts_with("[Dummy]"),
        _ => false,
    }
}

/// Replaces the project's directory, ids of runs and dates, and removes the summary's routine lines.
pub fn normalize(text: &str, project: &Path) -> String {
    static ROUTINE: LazyLock<Regex> = LazyLock::new(|| {
        let row = "^ +(destroy|create)( [a-z0-9]+)? +passed";
        Regex::new(&format!("{row}|^ +Slowest: |Test Kitchen is finished")).unwrap()
    });
    static RUN_ID: LazyLock<Regex> =
        LazyLock::new(|| Regex::new("[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}").unwrap());
    static DATE: LazyLock<Regex> =
        LazyLock::new(|| Regex::new("[0-9-]{10}[T ][0-9:]{8}(Z| UTC)").unwrap());
    let text = text.replace(&*project.to_string_lossy(), "PROJECT");
    let text = RUN_ID.replace_all(&text, "RUN");
    let text = DATE.replace_all(&text, "DATE");
    let lines = text.lines().filter(|it| !ROUTINE.is_match(it));
    lines.flat_map(|it| [it.trim_end(), "\n"]).collect()
}
