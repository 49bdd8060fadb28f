//! Templates of files that are loaded: sources in, sources and problems out.

use std::sync::Arc;

use banquet_erb::{Environment, ErbError, render};

use super::problem::Problem;
use super::source::{Source, Span};

/// `file` with its templates carried out.
pub fn load(file: &Arc<Source>, environment: &Environment) -> Result<Arc<Source>, Problem> {
    if !file.text.contains("<%") {
        return Ok(file.clone());
    }
    let rendered = render(&file.text, &file.path, || environment.clone())
        .map_err(|error| problem(file, error))?;
    Ok(Arc::new(Source {
        path: file.path.clone(),
        shown: file.shown.clone(),
        text: without_byte_order_marks(&rendered.text),
        lines: rendered.lines,
        printed: rendered.printed,
    }))
}

/// `<%= File.read('common.yml') %>` inserts the mark of that file at the start of a line.
fn without_byte_order_marks(text: &str) -> String {
    text.trim_start_matches('\u{FEFF}')
        .replace("\n\u{FEFF}", "\n")
}

fn problem(file: &Arc<Source>, error: ErbError) -> Problem {
    let span = Span::at_byte(&file.text, error.place.start, error.place.len());
    let mut problem = Problem::error(error.message);
    problem.help = error.help;
    problem.in_source(file.clone(), span, "this template")
}
