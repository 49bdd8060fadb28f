//! The events of a text, with their places, from one of two parsers.

use std::borrow::Cow;
use std::collections::HashMap;
use std::io::{BufReader, Chain, Read as _};

use granit_parser::{ErrorKind, Options, StrInput, StructureStyle};
pub use granit_parser::{Event, ScalarStyle, Tag};
use libyaml_safer::{Encoding, EventData, Mark};

/// A range of the text in bytes. Its line and column count from 1.
#[derive(Clone, Copy, Debug)]
pub struct Place {
    pub offset: usize,
    pub len: usize,
    pub line: usize,
    pub column: usize,
}

/// The syntax in which a text is read. Each accepts texts that the other refuses.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Grammar {
    /// YAML 1.2, which has `[:a]` and `[http://host?a]`.
    Standard,
    /// That of libyaml and so of Psych, which has `"x"# comment`, `[a, -]`, and quoted text that
    /// continues at any indentation.
    Libyaml,
}

impl Grammar {
    /// The grammars to try for `text`, in order.
    pub fn candidates(text: &str) -> impl Iterator<Item = Self> {
        let is_possible = |it: &Self| *it == Self::Standard || !may_have_tag_before_comma(text);
        [Self::Standard, Self::Libyaml]
            .into_iter()
            .filter(is_possible)
    }
}

/// libyaml-safer 0.3 panics at `[!tag, a]`.
fn may_have_tag_before_comma(text: &str) -> bool {
    let is_tag_character =
        |it: char| it.is_ascii_alphanumeric() || "-_;/?:@&=+$.%!~*'()".contains(it);
    let mut words = text.split_inclusive(|it| !is_tag_character(it));
    let is_tag = |word: &str| {
        // A tag can follow an indicator, an anchor or a quoted text without a space.
        word.starts_with(['!', '&', '*', ':', '?']) && word.contains('!') || word.contains("'!")
    };
    words.any(|word| word.ends_with(',') && is_tag(word))
        || text.contains("!<") && text.contains(">,")
}

/// Where and why a parser stopped.
#[derive(Debug)]
pub struct SyntaxError {
    pub reason: String,
    pub place: Place,
    /// Whether a quoted text from an earlier line continues at `place`.
    pub is_in_quotes: bool,
    /// Offset of the end of the last quoted or block text before the error.
    pub verbatim_end: usize,
}

pub struct Events<'a> {
    text: &'a str,
    parser: Parser<'a>,
    /// The line on which the current document begins. None after the last one.
    pub(crate) document_line: Option<usize>,
    verbatim_end: usize,
}

enum Parser<'a> {
    Standard(Box<granit_parser::Parser<'a, StrInput<'a>>>),
    Libyaml(Box<Libyaml<'a>>),
}

/// A byte offset, a line of the text counted from 1, and a column counted from 0.
#[derive(Clone, Copy)]
struct Position {
    offset: usize,
    line: usize,
    column: usize,
}

/// An event, its start, and the offset of its end.
type Parsed<'a> = Result<(Event<'a>, Position, usize), Stopped>;

struct Stopped {
    reason: String,
    position: Position,
    is_in_quotes: bool,
}

impl<'a> Events<'a> {
    pub(crate) fn new(text: &'a str, grammar: Grammar) -> Self {
        let parser = match grammar {
            Grammar::Standard => {
                let mut options = Options::default();
                options.emit_comments = false;
                let parser = granit_parser::Parser::new_from_str_with_options(text, options);
                Parser::Standard(Box::new(parser))
            }
            Grammar::Libyaml => Parser::Libyaml(Box::new(Libyaml::new(text))),
        };
        Self {
            text,
            document_line: Some(1),
            parser,
            verbatim_end: 0,
        }
    }

    /// The next value, or start or end of a list or map. None at the end of the document.
    pub fn next_step(&mut self) -> Result<Option<(Event<'a>, Place)>, SyntaxError> {
        loop {
            let parsed = match &mut self.parser {
                Parser::Standard(parser) => next_standard(parser),
                Parser::Libyaml(parser) => parser.next_event(),
            };
            let (event, start, end) = parsed.map_err(|stopped| SyntaxError {
                reason: stopped.reason,
                place: self.place(stopped.position, stopped.position.offset),
                is_in_quotes: stopped.is_in_quotes,
                verbatim_end: self.verbatim_end,
            })?;
            match &event {
                Event::StreamStart | Event::DocumentStart(..) => {
                    self.document_line = Some(start.line);
                    continue;
                }
                Event::StreamEnd => {
                    self.document_line = None;
                    return Ok(None);
                }
                Event::DocumentEnd => return Ok(None),
                Event::Scalar(_, style, ..) if *style != ScalarStyle::Plain => {
                    self.verbatim_end = end;
                }
                _ => {}
            }
            return Ok(Some((event, self.place(start, end))));
        }
    }

    pub(crate) fn written(&self, place: Place) -> &str {
        &self.text[place.offset..place.offset + place.len]
    }

    fn place(&self, start: Position, end: usize) -> Place {
        let text = self.text;
        let offset = text.floor_char_boundary(start.offset);
        let covered = text.get(offset..end.min(text.len())).unwrap_or_default();
        Place {
            offset,
            len: covered.trim_ascii_end().len(),
            line: start.line,
            column: start.column + 1,
        }
    }
}

fn next_standard<'a>(parser: &mut granit_parser::Parser<'a, StrInput<'a>>) -> Parsed<'a> {
    let position = |marker: &granit_parser::Marker| Position {
        offset: marker.byte_offset().unwrap_or_default(),
        line: marker.line(),
        column: marker.col(),
    };
    match parser.next_event() {
        Some(Ok((event, span))) => Ok((event, position(&span.start), position(&span.end).offset)),
        Some(Err(error)) => Err(Stopped {
            reason: error.kind().to_string().trim_end_matches('.').to_owned(),
            position: position(error.marker()),
            is_in_quotes: matches!(error.kind(), ErrorKind::InvalidQuotedScalarIndent),
        }),
        None => Ok((Event::StreamEnd, Mark::default().into(), 0)),
    }
}

impl From<Mark> for Position {
    fn from(mark: Mark) -> Self {
        Self {
            offset: mark.index as usize,
            line: mark.line as usize + 1,
            column: mark.column as usize,
        }
    }
}

/// The port of libyaml, with its events translated to those of the other parser.
struct Libyaml<'a> {
    text: &'a str,
    parser: libyaml_safer::Parser<BufReader<Chain<&'a [u8], &'a [u8]>>>,
    /// The number of the latest anchor of each name.
    anchors: HashMap<String, usize>,
    anchor_count: usize,
}

impl<'a> Libyaml<'a> {
    fn new(text: &'a str) -> Self {
        // The port panics if the input ends in the middle of a line of a block text.
        let line_break: &[u8] = if text.ends_with('\n') { b"" } else { b"\n" };
        let mut parser = libyaml_safer::Parser::new();
        parser.set_encoding(Encoding::Utf8);
        parser.set_input(BufReader::new(text.as_bytes().chain(line_break)));
        Self {
            text,
            parser,
            anchors: HashMap::new(),
            anchor_count: 0,
        }
    }

    fn next_event(&mut self) -> Parsed<'a> {
        let event = self.parser.parse().map_err(|error| stopped(&error))?;
        let (mut start, end) = (event.start_mark.into(), event.end_mark.index as usize);
        let event = match event.data {
            EventData::StreamStart { .. } | EventData::DocumentStart { .. } => Event::StreamStart,
            EventData::StreamEnd => Event::StreamEnd,
            EventData::DocumentEnd { .. } => Event::DocumentEnd,
            EventData::Alias { anchor } => {
                Event::Alias(*self.anchors.get(&anchor).ok_or_else(|| Stopped {
                    reason: "found an unknown anchor".into(),
                    position: start,
                    is_in_quotes: false,
                })?)
            }
            EventData::Scalar {
                anchor,
                tag,
                mut value,
                style,
                ..
            } => {
                start = self.after_properties(start, end);
                let style = scalar_style(style);
                let is_block = matches!(style, ScalarStyle::Literal | ScalarStyle::Folded);
                if is_block && end > self.text.len() && self.has_added_line_break(&value) {
                    value.pop();
                }
                Event::Scalar(value.into(), style, self.define(anchor), tag.map(split_tag))
            }
            EventData::SequenceStart { anchor, tag, .. } => Event::SequenceStart(
                StructureStyle::Block,
                self.define(anchor),
                tag.map(split_tag),
            ),
            EventData::MappingStart { anchor, tag, .. } => Event::MappingStart(
                StructureStyle::Block,
                self.define(anchor),
                tag.map(split_tag),
            ),
            EventData::SequenceEnd => Event::SequenceEnd,
            EventData::MappingEnd => Event::MappingEnd,
        };
        Ok((event, start, end))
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

    /// Skips the anchor and the tag, which libyaml counts as a part of their scalar.
    fn after_properties(&self, mut position: Position, end: usize) -> Position {
        let whole = self.text.get(position.offset..end.min(self.text.len()));
        let whole = whole.unwrap_or_default();
        let mut rest = whole;
        while rest.starts_with(['&', '!']) {
            let after = rest.trim_start_matches(|it: char| !it.is_ascii_whitespace());
            rest = after.trim_ascii_start();
        }
        for character in whole[..whole.len() - rest.len()].chars() {
            position.offset += character.len_utf8();
            position.column += 1;
            if character == '\n' {
                (position.line, position.column) = (position.line + 1, 0);
            }
        }
        position
    }
}

fn stopped(error: &libyaml_safer::Error) -> Stopped {
    // Some errors are noticed far behind their cause, which is then the context.
    let (reason, mark) = match error.problem() {
        "found unexpected end of stream" => ("a quote is not closed", error.context_mark()),
        reason @ "could not find expected ':'" => (reason, error.context_mark()),
        reason => (reason, error.problem_mark()),
    };
    Stopped {
        reason: reason.into(),
        position: mark.unwrap_or_default().into(),
        is_in_quotes: false,
    }
}

fn scalar_style(style: libyaml_safer::ScalarStyle) -> ScalarStyle {
    match style {
        libyaml_safer::ScalarStyle::SingleQuoted => ScalarStyle::SingleQuoted,
        libyaml_safer::ScalarStyle::DoubleQuoted => ScalarStyle::DoubleQuoted,
        libyaml_safer::ScalarStyle::Literal => ScalarStyle::Literal,
        libyaml_safer::ScalarStyle::Folded => ScalarStyle::Folded,
        _ => ScalarStyle::Plain,
    }
}

fn split_tag<'a>(mut tag: String) -> Cow<'a, Tag> {
    let mut handles = ["tag:yaml.org,2002:", "!"].into_iter();
    let handle = handles.find(|handle| tag.starts_with(handle));
    let suffix = tag.split_off(handle.map_or(0, str::len));
    Cow::Owned(Tag::new(tag, suffix))
}
