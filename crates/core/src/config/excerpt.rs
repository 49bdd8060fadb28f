//! The lines of a file that are shown with a problem. Their size, and the time to find them, do not
//! depend on the size of the file or of a line.

use std::ops::Range;

use miette::{LabeledSpan, MietteError, MietteSpanContents, SourceCode, SourceSpan, SpanContents};

use super::source::Place;

/// Longest line that is shown, in bytes. A longer one is left out and not cut, because the part of
/// a secret that a cut leaves would not be masked.
const LINE_BYTES: usize = 500;

/// Most lines that one label, or several labels in one frame, may cover.
const LABELLED_LINES: usize = 20;

/// Longest key that is shown of a line that is left out, in bytes.
const KEY_BYTES: usize = 100;

const OMISSION: &str = "…";

/// The labels of `places`, shortened to the text that [`read`] shows.
pub(super) fn labels(places: &[(Place, String)]) -> Vec<LabeledSpan> {
    let label = |(place, label): &(Place, String)| {
        let text = place.source.text.as_bytes();
        let (start, len) = (place.span.start as usize, place.span.len as usize);
        let len = match short_line(text, start) {
            Some(_) if short_lines(text, start..start + len).is_some() => len,
            Some(line) => text[start..line.end].trim_ascii_end().len(),
            None => key(place).map_or(0, str::len),
        };
        LabeledSpan::new((!label.is_empty()).then(|| label.clone()), start, len)
    };
    places.iter().map(label).collect()
}

/// The text around `span`, which begins at one of `places`, with one line before and after it if
/// these are asked for.
pub(super) fn read<'a>(
    places: &'a [(Place, String)],
    span: &SourceSpan,
    before: usize,
    after: usize,
) -> Result<Box<dyn SpanContents<'a> + 'a>, MietteError> {
    let start = span.offset();
    let mut places = places.iter().map(|(place, _)| place);
    let place = places
        .find(|place| place.span.start as usize == start)
        .ok_or(MietteError::OutOfBounds)?;
    let text = place.source.text.as_bytes();
    let mut line = (place.span.line as usize).saturating_sub(1);
    let Some(mut window) = short_lines(text, start..start + span.len()) else {
        let key = key(place);
        if span.len() != key.map_or(0, str::len) || short_line(text, start).is_some() {
            // Tells miette to give each of two labels its own frame.
            return Err(MietteError::OutOfBounds);
        }
        let column = (place.span.column as usize).saturating_sub(1);
        let data = key.unwrap_or(OMISSION).as_bytes();
        return Ok(contents(place, data, start, (line, column), 0));
    };
    let column = String::from_utf8_lossy(&text[window.start..start])
        .chars()
        .count();
    if before > 0
        && line > 0
        && window.start > 0
        && let Some(previous) = short_line(text, window.start - 1)
    {
        window.start = previous.start;
        line -= 1;
    }
    if let Some(next) = short_line(text, window.end) {
        window.end = next.end;
    }
    let inner = (start - window.start, span.len()).into();
    let shown = text[window.clone()].read_span(&inner, before, after)?;
    let offset = window.start + shown.span().offset();
    // As for a plain text, miette counts the lines from the start of the file.
    let line_count = line + shown.line_count();
    Ok(contents(
        place,
        shown.data(),
        offset,
        (line, column),
        line_count,
    ))
}

/// The line that has the byte `offset`, with its line break, unless it is too long to show.
fn short_line(text: &[u8], offset: usize) -> Option<Range<usize>> {
    let (head, tail) = text.split_at_checked(offset)?;
    let length = |bytes: &mut dyn Iterator<Item = &u8>| {
        let bytes = bytes.take(LINE_BYTES + 1);
        bytes.take_while(|byte| **byte != b'\n').count()
    };
    let (before, after) = (length(&mut head.iter().rev()), length(&mut tail.iter()));
    (before + after <= LINE_BYTES).then(|| offset - before..text.len().min(offset + after + 1))
}

/// The whole lines of `range`, unless they are too long or too many to show.
fn short_lines(text: &[u8], range: Range<usize>) -> Option<Range<usize>> {
    let mut lines = short_line(text, range.start)?;
    for _ in 0..LABELLED_LINES {
        if lines.end >= range.end {
            return Some(lines);
        }
        lines.end = short_line(text, lines.end)?.end;
    }
    None
}

/// The text at `place` if it is a short key.
fn key(place: &Place) -> Option<&str> {
    let rest = place.source.text.get(place.span.start as usize..)?;
    let (key, rest) = rest.split_at_checked(place.span.len as usize)?;
    (key.len() <= KEY_BYTES && rest.starts_with(':') && !key.contains('\n')).then_some(key)
}

fn contents<'a>(
    place: &Place,
    data: &'a [u8],
    offset: usize,
    (line, column): (usize, usize),
    line_count: usize,
) -> Box<dyn SpanContents<'a> + 'a> {
    let (name, span) = (place.source.shown.clone(), (offset, data.len()).into());
    let contents = MietteSpanContents::new_named(name, data, span, line, column, line_count);
    Box::new(contents.with_language("YAML"))
}
