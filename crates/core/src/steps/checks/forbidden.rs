//! `not_contains` and `not_matches` of `expect`. The end of an output cannot show that a text is
//! absent, so all of it is searched, through a window of bounded size.

use banquet_system::process::MAX_LINE;
use regex::Regex;

use super::http::pattern_of_step;
use crate::step::*;

/// The longest match that is certain to be found, in bytes.
const OVERLAP: usize = 1 << 20;

/// What the standard output must not have. Both may hold expressions.
#[derive(Default, PartialEq, Serialize)]
pub(crate) struct Forbidden {
    pub not_contains: Option<String>,
    pub not_matches: Option<String>,
}

impl Forbidden {
    pub fn texts(&self) -> impl Iterator<Item = &String> {
        self.not_contains.iter().chain(&self.not_matches)
    }

    pub(super) fn start_search(&self, cx: StepContext<'_>) -> Result<Search, Failure> {
        let mut search = Search::default();
        if let Some(text) = &self.not_contains {
            let text = cx.expand(text)?;
            let pattern = pattern_of_step(&regex::escape(&text), cx.step)?;
            search
                .patterns
                .push((pattern, format!("contains {text:?}")));
        }
        if let Some(text) = &self.not_matches {
            let text = cx.expand(text)?;
            let pattern = pattern_of_step(&text, cx.step)?;
            search.patterns.push((pattern, format!("matches {text:?}")));
        }
        Ok(search)
    }
}

#[derive(Default)]
pub(super) struct Search {
    /// Each with its [`Found::description`].
    patterns: Vec<(Regex, String)>,
    window: String,
    /// The window is searched from here. The character before it gives anchors their context.
    start: usize,
    found: Option<Found>,
}

pub(super) struct Found {
    /// Continues the sentence "standard output …".
    pub description: String,
    /// The line in which the match begins.
    pub line: String,
}

impl Search {
    pub fn add_line(&mut self, line: &str) {
        self.add_text(line);
        // UTF-16 without a byte order mark has a NUL beside each letter.
        if line.contains('\0') && line.contains(|letter| letter != '\0') {
            self.add_text(line.replace('\0', "").trim_end_matches('\r'));
        }
    }

    fn add_text(&mut self, line: &str) {
        if self.patterns.is_empty() || self.found.is_some() {
            return;
        }
        self.window.push_str(line);
        // A longer line comes in pieces, which end before the character that crosses the limit.
        let is_piece = line.len() + size_of::<char>() > MAX_LINE;
        if !is_piece {
            self.window.push('\n');
        }
        if self.window.len() > 2 * OVERLAP {
            let end = self.window.floor_char_boundary(self.window.len() - OVERLAP);
            self.found = self.find_before(end);
            let context = self.window.floor_char_boundary(end - 1);
            self.window.drain(..context);
            self.start = end - context;
        }
    }

    pub fn finish(&mut self) -> Option<Found> {
        // No empty line follows the last line end, but an empty output counts as one.
        self.found
            .take()
            .or_else(|| self.find_before(self.window.len().max(1)))
    }

    /// A match that begins before `end`.
    fn find_before(&self, end: usize) -> Option<Found> {
        self.patterns.iter().find_map(|(pattern, description)| {
            let at = pattern.find_at(&self.window, self.start)?.start();
            let line_start = self.window[..at].rfind('\n').map_or(0, |it| it + 1);
            (at < end).then(|| Found {
                description: description.clone(),
                line: self.window[line_start..]
                    .lines()
                    .next()
                    .unwrap_or_default()
                    .into(),
            })
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn is_found<'a>(pattern: &str, lines: impl IntoIterator<Item = &'a str>) -> bool {
        let mut search = Search::default();
        search
            .patterns
            .push((probe::pattern(pattern).unwrap(), String::new()));
        for line in lines {
            search.add_line(line);
            assert!(search.window.len() <= 2 * OVERLAP);
        }
        search.finish().is_some()
    }

    #[test]
    fn whole_long_output_is_searched() {
        let filler = format!("-{}-", "é".repeat(500));
        let long = || std::iter::repeat_n(filler.as_str(), 2500);
        assert!(is_found("ERROR", ["ERROR"].into_iter().chain(long())));
        assert!(is_found("a\nb", long().chain(["a", "b"])));
        assert!(!is_found(r"\Aé", long()));
    }

    #[test]
    fn pieces_of_a_long_line_are_joined() {
        let piece = "x".repeat(MAX_LINE - 2) + "ER";
        assert!(is_found("ERROR", [piece.as_str(), "ROR"]));
        assert!(!is_found("ERROR", ["ER", "ROR"]));
    }

    #[test]
    fn utf16_without_a_mark_hides_nothing() {
        assert!(is_found("^ERROR$", ["E\0R\0R\0O\0R\0\r\0", "\0"]));
        assert!(!is_found("^$", ["a\0", "\0"]));
    }

    #[test]
    fn last_line_end_begins_no_empty_line() {
        assert!(!is_found("^$", ["a"]));
        assert!(is_found("^$", ["a", ""]));
        assert!(is_found("^$", []));
    }
}
