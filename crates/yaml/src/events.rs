//! The events of a text, with their places. The parser is a port of libyaml, which Ruby's Psych uses too.

use std::collections::HashMap;
use std::io::{BufReader, Chain, Read as _};

pub use libyaml_safer::ScalarStyle;
use libyaml_safer::{Encoding, EventData, Mark, Parser, Scanner, TokenData};

const STANDARD_TAG: &str = "tag:yaml.org,2002:";

/// A value, or the start or end of a list or map. Anchors are numbered from 1, and 0 means none.
#[derive(Debug)]
pub enum Event {
    Scalar(String, ScalarStyle, usize, Option<Tag>),
    SequenceStart(usize, Option<Tag>),
    SequenceEnd,
    MappingStart(usize, Option<Tag>),
    MappingEnd,
    Alias(usize),
}

#[derive(Debug)]
pub struct Tag(String);

impl Tag {
    /// The name after `!` or `!!`.
    pub fn suffix(&self) -> &str {
        let local = self.0.strip_prefix('!');
        local.or(self.standard_name()).unwrap_or(&self.0)
    }

    /// The name after `!!`.
    pub fn standard_name(&self) -> Option<&str> {
        self.0.strip_prefix(STANDARD_TAG)
    }
}

/// A range of the text in bytes. Its line and column count from 1.
#[derive(Clone, Copy, Debug)]
pub struct Place {
    pub offset: usize,
    pub len: usize,
    pub line: usize,
    pub column: usize,
}

impl Place {
    fn at(text: &str, offset: usize) -> Self {
        let before = &text[..text.floor_char_boundary(offset)];
        let line = before.rsplit('\n').next().unwrap_or_default();
        Self {
            offset: before.len(),
            len: 0,
            line: before.matches('\n').count() + 1,
            column: line.chars().count() + 1,
        }
    }
}

/// Where and why the parser stopped.
#[derive(Debug)]
pub struct SyntaxError {
    pub reason: &'static str,
    pub place: Place,
    /// The start of a quoted text that begins in an earlier line and ends in the line of the error.
    pub open_quote: Option<Place>,
    /// Offset of the end of the last quoted or block text before the error.
    pub verbatim_end: usize,
}

type Input<'a> = BufReader<Chain<&'a [u8], &'a [u8]>>;

/// libyaml-safer 0.3 panics if the input ends in the middle of a line of a block text.
fn with_last_line_break(text: &str) -> Input<'_> {
    let line_break: &[u8] = if text.ends_with('\n') { b"" } else { b"\n" };
    BufReader::new(text.as_bytes().chain(line_break))
}

/// libyaml-safer 0.3 panics at `[!tag, a]`. Only its scanner can tell a tag from a `!` in a text, so it
/// gets a copy with a space before each comma that may end a tag.
pub(crate) fn refuse_tag_before_comma(text: &str) -> Result<(), SyntaxError> {
    let mut copy = String::new();
    let mut copied = 0;
    let mut spaces = Vec::new();
    for (comma, _) in text.match_indices(',') {
        let word = text[..comma].rsplit([',', ' ', '\t', '\n']).next();
        let word = word.unwrap_or_default();
        if word.ends_with('>') || word.contains('!') && !word.contains("!<") {
            copy.push_str(&text[copied..comma]);
            spaces.push(copy.len());
            copy.push(' ');
            copied = comma;
        }
    }
    if spaces.is_empty() {
        return Ok(());
    }
    copy.push_str(&text[copied..]);
    let mut scanner = Scanner::new();
    scanner.set_encoding(Encoding::Utf8);
    scanner.set_input(with_last_line_break(&copy));
    let refusal = |reason, offset: usize| {
        let offset = offset - spaces.partition_point(|space| *space < offset);
        SyntaxError {
            reason,
            place: Place::at(text, offset),
            open_quote: None,
            verbatim_end: offset,
        }
    };
    let mut end = 0;
    for token in scanner {
        match token {
            Ok(token) => {
                end = token.end_mark.index as usize;
                if matches!(token.data, TokenData::Tag { .. }) && spaces.binary_search(&end).is_ok()
                {
                    return Err(refusal("a text that begins with `!` needs quotes", end));
                }
            }
            // The scanner reads ahead, so a tag may be among the tokens that an error discards.
            Err(error) => {
                let stop = error.problem_mark().unwrap_or_default().index as usize;
                if spaces.iter().any(|space| (end..stop).contains(space)) {
                    return Err(refusal(error.problem(), stop));
                }
                break;
            }
        }
    }
    Ok(())
}

pub struct Events<'a> {
    text: &'a str,
    parser: Parser<Input<'a>>,
    /// The line on which the current document begins. None after the last one.
    pub(crate) document_line: Option<usize>,
    /// The last quoted or block text.
    verbatim: Option<Place>,
    verbatim_end: usize,
    /// The number of the latest anchor of each name.
    anchors: HashMap<String, usize>,
    anchor_count: usize,
}

impl<'a> Events<'a> {
    pub(crate) fn new(text: &'a str) -> Self {
        let mut parser = Parser::new();
        parser.set_encoding(Encoding::Utf8);
        parser.set_input(with_last_line_break(text));
        Self {
            text,
            parser,
            document_line: Some(1),
            verbatim: None,
            verbatim_end: 0,
            anchors: HashMap::new(),
            anchor_count: 0,
        }
    }

    /// The next value, or start or end of a list or map. None at the end of the document.
    pub fn next_step(&mut self) -> Result<Option<(Event, Place)>, SyntaxError> {
        let parsed = self.parser.parse().map_err(|error| self.explain(&error))?;
        let end = parsed.end_mark.index as usize;
        let mut place = self.place(parsed.start_mark, end);
        let event = match parsed.data {
            EventData::StreamStart { .. } | EventData::DocumentStart { .. } => {
                self.document_line = Some(place.line);
                return self.next_step();
            }
            EventData::StreamEnd => {
                self.document_line = None;
                return Ok(None);
            }
            EventData::DocumentEnd { .. } => return Ok(None),
            EventData::Alias { anchor } => match self.anchors.get(&anchor) {
                Some(number) => Event::Alias(*number),
                None => return Err(self.error("found an unknown anchor", place.offset)),
            },
            EventData::Scalar {
                anchor,
                tag,
                mut value,
                style,
                ..
            } => {
                let is_block = matches!(style, ScalarStyle::Literal | ScalarStyle::Folded);
                if is_block && end > self.text.len() && self.has_added_line_break(&value) {
                    value.pop();
                }
                // An omitted value has no text that a message could show, so it stands at its colon.
                if value.is_empty() && place.len == 0 && self.text[..place.offset].ends_with(':') {
                    place.offset -= 1;
                    place.column = place.column.saturating_sub(1);
                }
                if style != ScalarStyle::Plain {
                    self.verbatim = Some(place);
                    self.verbatim_end = end;
                }
                Event::Scalar(value, style, self.define(anchor), tag.map(Tag))
            }
            EventData::SequenceStart { anchor, tag, .. } => {
                Event::SequenceStart(self.define(anchor), tag.map(Tag))
            }
            EventData::MappingStart { anchor, tag, .. } => {
                Event::MappingStart(self.define(anchor), tag.map(Tag))
            }
            EventData::SequenceEnd => Event::SequenceEnd,
            EventData::MappingEnd => Event::MappingEnd,
        };
        Ok(Some((event, place)))
    }

    /// Leaves out the anchor, the tag and the header of a block text, which libyaml counts as a part
    /// of their value.
    fn place(&self, start: Mark, end: usize) -> Place {
        let end = end.min(self.text.len());
        let whole = self.text.get(start.index as usize..end).unwrap_or_default();
        let mut rest = whole;
        while rest.starts_with(['&', '!']) {
            let after = rest.trim_start_matches(|letter: char| !letter.is_ascii_whitespace());
            rest = after.trim_ascii_start();
        }
        if rest.starts_with(['|', '>']) {
            rest = rest
                .split_once('\n')
                .unwrap_or_default()
                .1
                .trim_ascii_start();
        }
        let mut place = Place {
            offset: end - rest.len(),
            len: rest.trim_ascii_end().len(),
            line: start.line as usize + 1,
            column: start.column as usize + 1,
        };
        for character in whole[..whole.len() - rest.len()].chars() {
            place.column += 1;
            if character == '\n' {
                place.line += 1;
                place.column = 1;
            }
        }
        place
    }

    /// Whether a block text at the end of the input ends with the line break that was added there.
    fn has_added_line_break(&self, value: &str) -> bool {
        let last_line = self.text.rsplit('\n').next().unwrap_or_default();
        value.ends_with("\n\n") || value.ends_with('\n') && !last_line.trim().is_empty()
    }

    /// Returns the number of a new anchor, or 0 if there is none.
    fn define(&mut self, anchor: Option<String>) -> usize {
        anchor.map_or(0, |name| {
            self.anchor_count += 1;
            self.anchors.insert(name, self.anchor_count);
            self.anchor_count
        })
    }

    fn explain(&self, error: &libyaml_safer::Error) -> SyntaxError {
        const COLON: &str = "in brackets, a text that begins or ends with `:` needs quotes";
        let Some(mark) = error.problem_mark() else {
            let is_refused = |letter: char| letter.is_control() && !letter.is_whitespace();
            return self.error(error.problem(), self.text.find(is_refused).unwrap_or(0));
        };
        let offset = mark.index as usize;
        // Some errors are noticed far behind their cause, which is then the context.
        let context = error.context_mark().unwrap_or(mark).index as usize;
        let is_at_colon = self.text.as_bytes().get(offset) == Some(&b':');
        match error.problem() {
            "found unexpected end of stream" => self.error("a quote is not closed", context),
            reason @ "could not find expected ':'" => self.error(reason, context),
            "found unexpected ':'" | "did not find expected node content" if is_at_colon => {
                self.error(COLON, offset)
            }
            _ if offset >= self.text.len()
                && error.context().is_some_and(|text| text.contains("flow")) =>
            {
                self.error(
                    "a bracket is not closed",
                    context.min(self.text.trim_ascii_end().len()),
                )
            }
            reason => self.error(reason, offset),
        }
    }

    fn error(&self, reason: &'static str, offset: usize) -> SyntaxError {
        let place = Place::at(self.text, offset);
        let open_quote = self.verbatim.filter(|verbatim| {
            self.text[verbatim.offset..].starts_with(['"', '\''])
                && verbatim.line < place.line
                && Place::at(self.text, self.verbatim_end).line == place.line
        });
        SyntaxError {
            reason,
            place,
            open_quote: open_quote.map(|quote| Place { len: 1, ..quote }),
            verbatim_end: self.verbatim_end,
        }
    }
}
