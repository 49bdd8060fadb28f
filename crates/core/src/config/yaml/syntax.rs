//! Names the cause of a syntax error or a passed limit, and reports text that follows the first document.

use std::sync::Arc;

use banquet_yaml::characters::is_invisible;
use banquet_yaml::events::{Place, SyntaxError};
use banquet_yaml::limits::{Failure, Limit};

use super::typography::{self, DOUBLE_QUOTES, Lookalike, SINGLE_QUOTES, USE_STRAIGHT_QUOTES};
use crate::config::problem::{Problem, SPACE_AFTER_COLON, Severity, lacks_space};
use crate::config::source::{Source, Span, small};

pub(super) const QUOTE_EXPRESSION: &str = "If a value begins with `{{`, put all of it in quotes.";

pub(super) fn to_span(source: &Source, file: u16, place: Place) -> Span {
    Span {
        file,
        start: small(place.offset),
        len: small(place.len),
        line: small(source.line(place.line)),
        column: small(place.column),
    }
}

pub(super) fn explain_failure(source: &Arc<Source>, file: u16, failure: Failure) -> Problem {
    match failure {
        Failure::Syntax(error) => explain(source, file, &error),
        Failure::Limit {
            limit,
            place,
            has_aliases,
        } => explain_limit(source, to_span(source, file, place), limit, has_aliases),
    }
}

fn explain_limit(source: &Arc<Source>, span: Span, limit: Limit, has_aliases: bool) -> Problem {
    if limit == Limit::Depth {
        let problem = Problem::error(format!("more than {limit}"));
        return problem.in_source(source.clone(), span, "too deep");
    }
    let problem = if has_aliases {
        Problem::error(format!("aliases make this file grow to more than {limit}"))
            .help("Use fewer aliases, or let them stand for smaller values.")
    } else {
        Problem::error(format!("{} has more than {limit}", source.shown))
            .help("Put large data into a file of its own.")
    };
    problem.in_source(source.clone(), span, "the limit is passed here")
}

pub(super) fn explain(source: &Arc<Source>, file: u16, error: &SyntaxError) -> Problem {
    let span = to_span(source, file, error.place);
    if let Some(problem) = pasted_character(source, span, error.verbatim_end) {
        return problem;
    }
    let message = format!("{} is not YAML: {}", source.shown, error.reason);
    let mut problem = Problem::error(message).in_source(source.clone(), span, "here");
    let mut nearby = nearby_lines(&source.text, span).to_vec();
    if let Some(quote) = error.open_quote {
        let quote = to_span(source, file, quote);
        problem = problem.in_source(
            source.clone(),
            quote,
            "this quote is not closed in its line",
        );
        nearby.extend(nearby_lines(&source.text, quote));
    }
    problem.help(advice(error.reason, &nearby))
}

/// The line of `span`, and the one before it.
fn nearby_lines(text: &str, span: Span) -> [&str; 2] {
    let mut lines = text[..line_end(text, span)].rsplit('\n');
    [(); 2].map(|()| lines.next().unwrap_or_default())
}

fn line_end(text: &str, span: Span) -> usize {
    let start = span.start as usize;
    text[start..].find('\n').map_or(text.len(), |at| start + at)
}

fn advice(reason: &str, nearby: &[&str]) -> &'static str {
    let has_tab = |line: &&str| line.trim_start_matches([' ', '-']).starts_with('\t');
    let has_typographic_quote = |line: &&str| {
        let code = line.split('#').next().unwrap_or_default();
        let mut words = code.split_ascii_whitespace();
        code.contains(DOUBLE_QUOTES)
            || words.any(|it| it.starts_with(SINGLE_QUOTES) || it.ends_with(SINGLE_QUOTES))
    };
    let has_bare_expression = |line: &&str| line.contains(": {{") || line.contains("- {{");
    if reason.contains("escape") || reason.contains("hexdecimal") {
        "In double quotes, a backslash begins an escape. Use single quotes, or write it twice."
    } else if reason.contains("alphabetic or numeric") {
        "The name of an anchor or alias can have only letters, digits, `-` and `_`. A text that begins \
         with `&` or `*` needs quotes."
    } else if nearby.iter().any(has_tab) {
        "YAML is indented with spaces: replace the tabs."
    } else if nearby.iter().any(has_typographic_quote) {
        USE_STRAIGHT_QUOTES
    } else if nearby.iter().any(has_bare_expression) {
        QUOTE_EXPRESSION
    } else if nearby.first().is_some_and(|line| lacks_space(line)) {
        SPACE_AFTER_COLON
    } else {
        "The text before this place may be the cause: look for a missing quote, colon or \
         bracket, or a wrong indentation."
    }
}

/// Looks for a Markdown fence or an invisible character between the last quoted or block text and
/// the end of the line of the error, and for a lookalike of `-` or `:` in the last two lines.
fn pasted_character(source: &Arc<Source>, error: Span, verbatim_end: usize) -> Option<Problem> {
    let text = &source.text[..line_end(&source.text, error)];
    let span = |offset, len| span_at(source, error.file, offset, len);
    let invisible = |offset, character: char, place| {
        let span = span(offset, character.len_utf8());
        typography::invisible_error(source, span, character, place)
    };
    for (start, line) in lines_from(text, 0) {
        // A block text ends after the indentation of the next line.
        let content = start + line.len() - line.trim_ascii_start().len();
        if content < verbatim_end {
            continue;
        }
        if is_fence(line) {
            return Some(fence_error(source, span(content, 3)));
        }
        if let Some((offset, character, place)) = typography::misplaced_in_line(line) {
            return Some(invisible(start + offset, character, place));
        }
        // Further up it may be a part of a valid text.
        if let Some(found) = Lookalike::find(line)
            && text[start..].lines().nth(2).is_none()
        {
            let span = span(start + found.offset, found.character.len_utf8());
            let mut problem = found.warning().in_source(source.clone(), span, "here");
            problem.severity = Severity::Error;
            return Some(problem);
        }
    }
    // After a closing quote or bracket, or after the `|` of a block text.
    let start = error.start as usize;
    let rest = text[start..].trim_start_matches(['|', '>', '+', '-', ' ']);
    let character = rest.chars().next().filter(|it| is_invisible(*it))?;
    Some(invisible(
        text.len() - rest.len(),
        character,
        "after a value",
    ))
}

/// The error for a fence in a document that is a single text, as one that begins with `~~~` is.
pub(super) fn fence_in_text(source: &Arc<Source>, text: Span) -> Option<Problem> {
    let written = &source.text[..text.start as usize + text.len as usize];
    let (start, _) = lines_from(written, text.start as usize).find(|(_, line)| is_fence(line))?;
    Some(fence_error(source, span_at(source, text.file, start, 3)))
}

fn fence_error(source: &Arc<Source>, span: Span) -> Problem {
    Problem::error(format!("{} has a Markdown fence", source.shown))
        .in_source(source.clone(), span, "not YAML")
        .help("Remove the lines that open and close the code block.")
}

fn is_fence(line: &str) -> bool {
    let line = line.trim_ascii_start();
    line.starts_with("```") || line.starts_with("~~~")
}

/// The warning about text after `end`, the end of the first document. Comments and the markers of
/// empty documents lose nothing.
pub(super) fn unread_rest(source: &Arc<Source>, file: u16, end: Option<usize>) -> Option<Problem> {
    let mut marker = None;
    for (start, line) in lines_from(&source.text, end?) {
        let after_marker = line
            .strip_prefix("---")
            .or_else(|| line.strip_prefix("..."));
        if after_marker.is_some() {
            marker = marker.or(Some(start));
        }
        let rest = after_marker.unwrap_or(line).trim_start();
        if rest.is_empty() || rest.starts_with('#') {
            continue;
        }
        let shown = &source.shown;
        let (message, span, help) = match marker {
            Some(marker) => (
                format!("{shown} has a second YAML document, which is not read"),
                span_at(source, file, marker, 3),
                "Remove this line to make one document of both, or remove all that follows it.",
            ),
            None => (
                format!("the rest of {shown} is not read"),
                span_at(source, file, start + line.len() - rest.len(), 0),
                "Give all keys at the top the same indentation, and check the brackets.",
            ),
        };
        let problem = Problem::warning(message).help(help);
        return Some(problem.in_source(source.clone(), span, "the first document ends here"));
    }
    None
}

/// The lines of `text` from the byte `start`, each with its offset.
fn lines_from(text: &str, start: usize) -> impl Iterator<Item = (usize, &str)> {
    let lines = text[start..].split_inclusive('\n');
    lines.scan(start, |next, line| {
        let start = *next;
        *next += line.len();
        Some((start, line))
    })
}

fn span_at(source: &Source, file: u16, offset: usize, len: usize) -> Span {
    let span = Span::at_byte(&source.text, offset, len);
    Span {
        file,
        line: small(source.line(span.line as usize)),
        ..span
    }
}
