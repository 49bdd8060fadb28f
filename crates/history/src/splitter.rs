//! Cuts lines into pieces with at most one operation each. In Jepsen's files an operation can span
//! several lines, share a line with others, and stand in a list.

use std::collections::VecDeque;
use std::mem::take;

use crate::line::Line;
use crate::syntax::{can_open_quote, is_separator, object_start, parse_map};

/// The search for the end of an object stops after so many bytes. No line may be longer either.
pub(crate) const LONGEST_OBJECT: usize = 64 << 20;

#[derive(Debug, Default)]
pub(crate) struct Splitter {
    /// The pieces that are complete, each with the number of its first line.
    pub pieces: VecDeque<(usize, String)>,
    /// Whether operations have followed an opening bracket that is not closed yet.
    pub is_in_list: bool,
    line_count: usize,
    has_open_bracket: bool,
    open: Option<Object>,
    /// The lines of the open object, which are shown unchanged if it is not an operation.
    held: String,
}

impl Splitter {
    pub fn push(&mut self, line: &str) {
        self.line_count += 1;
        if self.open.as_ref().is_some_and(|it| it.is_cut_off_by(line)) {
            self.finish();
        }
        if self.open.is_none()
            && !self.has_open_bracket
            && parse_map(line.trim()).is_some_and(|it| it.is_complete)
        {
            return self.pieces.push_back((self.line_count, line.into()));
        }
        let (mut objects, rest) = self.split(line);
        self.held += line;
        if objects.iter().any(|(_, text)| Line::parse(text).is_some()) {
            self.is_in_list = self.has_open_bracket;
            // `#_` is EDN's way to comment out a value.
            objects.retain(|(_, text)| !text.starts_with("#_"));
            self.pieces.extend(objects);
            self.pieces
                .extend((!rest.is_empty()).then(|| (self.line_count, rest.into())));
            self.held = self
                .open
                .as_ref()
                .map(|it| it.text.clone())
                .unwrap_or_default();
        } else if self.open.is_some() {
            self.held.push('\n');
        } else {
            // The bracket of a line such as `[main started` begins no list.
            self.has_open_bracket &= self.is_in_list || rest.is_empty() || rest.starts_with(';');
            self.pieces
                .push_back((self.line_count, take(&mut self.held)));
        }
    }

    /// Gives up the search for the end of the open object.
    pub fn finish(&mut self) {
        if let Some(object) = self.open.take() {
            self.pieces
                .push_back((object.first_line, take(&mut self.held).trim_end().into()));
        }
    }

    /// The objects that end in `line`, and the other text that follows them.
    fn split<'a>(&mut self, line: &'a str) -> (Vec<(usize, String)>, &'a str) {
        let (mut objects, mut rest) = (Vec::new(), line);
        loop {
            if self.open.is_none() {
                rest = self.skip_punctuation(rest);
                if object_start(rest).is_none() {
                    return (objects, rest);
                }
            }
            let object = self.open.get_or_insert_with(|| Object {
                first_line: self.line_count,
                column: line.len() - rest.len(),
                ..Object::default()
            });
            let Some(after) = object.extend(rest) else {
                return (objects, "");
            };
            objects.extend(self.open.take().map(|it| (it.first_line, it.text)));
            rest = after;
        }
    }

    fn skip_punctuation<'a>(&mut self, text: &'a str) -> &'a str {
        text.trim_start_matches(|character| {
            match character {
                '[' | '(' => self.has_open_bracket = true,
                ']' | ')' => (self.has_open_bracket, self.is_in_list) = (false, false),
                other => return is_separator(other) || other == '\u{FEFF}',
            }
            true
        })
    }
}

/// A map in braces, as far as it was read.
#[derive(Debug, Default)]
struct Object {
    /// On one line, and without comments.
    text: String,
    first_line: usize,
    column: usize,
    depth: usize,
    quote: Option<char>,
    /// Whether the first key is a keyword. Then `;` begins a comment, and `'` no text.
    is_edn: Option<bool>,
}

impl Object {
    /// Adds a line. If the object ends there, returns the rest.
    fn extend<'a>(&mut self, line: &'a str) -> Option<&'a str> {
        let line = if self.quote.is_some() {
            line
        } else {
            line.trim_start()
        };
        let (mut characters, mut end) = (line.char_indices(), line.len());
        while let Some((index, character)) = characters.next() {
            if self.depth > 0 && !character.is_whitespace() {
                self.is_edn.get_or_insert(matches!(character, ':' | ';'));
            }
            let is_edn = self.is_edn == Some(true);
            match character {
                '\\' => drop(characters.next()),
                _ if self.quote.is_some() => self.quote = self.quote.filter(|it| *it != character),
                '"' => self.quote = Some(character),
                '\'' if !is_edn && can_open_quote(&line[..index]) => self.quote = Some(character),
                ';' if is_edn => {
                    end = index;
                    break;
                }
                '{' => self.depth += 1,
                '}' if self.depth > 1 => self.depth -= 1,
                '}' => {
                    self.text += &line[..=index];
                    return Some(&line[index + 1..]);
                }
                _ => {}
            }
        }
        self.text += &line[..end];
        self.text += if self.quote.is_some() { "\\n" } else { " " };
        None
    }

    /// Whether `line` is the next operation. One that is indented further is a value in this object.
    fn is_cut_off_by(&self, line: &str) -> bool {
        let text = line.trim_start();
        let is_next = |it: Line<'_>| {
            if it.is_object {
                line.len() - text.len() <= self.column && it.process.is_some()
            } else {
                it.problem.is_none() && !(text.starts_with(':') && self.is_edn == Some(true))
            }
        };
        self.text.len() > LONGEST_OBJECT || Line::parse(text).is_some_and(is_next)
    }
}
