//! The text of one file and places in it.

use std::collections::HashMap;
use std::path::{Path, PathBuf};
use std::sync::{Arc, OnceLock};

use banquet_sdk::Origin;

/// A file of the configuration as it was parsed (after templates were rendered).
pub struct Source {
    pub path: Arc<PathBuf>,
    /// The path as a person reads it: relative to the project where it lies below it.
    pub shown: String,
    pub text: String,
    /// For each line of the text, the line of the file that it comes from, counted from 1; empty
    /// where they are the same.
    pub lines: Vec<usize>,
    /// What its templates printed while they were rendered: not part of the text.
    pub printed: String,
}

/// Errors hold their file, so this leaves out the text with its passwords.
impl std::fmt::Debug for Source {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Source")
            .field("path", &self.path)
            .finish_non_exhaustive()
    }
}

impl Source {
    /// The text of `path`, shown relative to `root`.
    pub fn new(path: &Path, root: &Path, text: String) -> Arc<Self> {
        Arc::new(Self {
            path: Arc::new(path.to_path_buf()),
            shown: banquet_sdk_tools::tool::lookup::shown(path, root),
            text,
            lines: Vec::new(),
            printed: String::new(),
        })
    }

    /// The line of the file that a line of the text comes from; both count from 1.
    pub fn line(&self, line: usize) -> usize {
        let known = self.lines.get(line.saturating_sub(1)).or(self.lines.last());
        known.copied().unwrap_or(line)
    }

    /// The text at `span`, if it is a plain scalar that YAML reads as `value`.
    pub(super) fn spelling(&self, span: Span, value: &serde_json::Value) -> Option<&str> {
        let start = span.start as usize;
        let written = self.text.get(start..start + span.len as usize);
        written.filter(|text| {
            !text.is_empty() && banquet_yaml::psych::resolve(text).is_ok_and(|it| it == *value)
        })
    }
}

/// Distance in characters between the offsets that an [`Index`] stores.
const INDEX_STRIDE: usize = 64;

/// Finds the byte at a line and column in constant time.
#[derive(Debug, Default)]
struct Index {
    /// For each line of the text, the number of characters before it.
    line_starts: Vec<u32>,
    /// The byte offset of every [`INDEX_STRIDE`]th character.
    offsets: Vec<u32>,
    /// For a line of a template, the first line of the text that comes from it.
    rendered_lines: HashMap<usize, usize>,
}

impl Index {
    fn new(source: &Source) -> Self {
        let mut index = Self::default();
        index.line_starts.push(0);
        for (count, (offset, character)) in source.text.char_indices().enumerate() {
            if count.is_multiple_of(INDEX_STRIDE) {
                index.offsets.push(small(offset));
            }
            if character == '\n' {
                index.line_starts.push(small(count + 1));
            }
        }
        for (rendered, written) in source.lines.iter().enumerate() {
            index.rendered_lines.entry(*written).or_insert(rendered + 1);
        }
        index
    }

    fn offset(&self, text: &str, origin: &Origin) -> Option<usize> {
        let line = self.rendered_lines.get(&origin.line);
        let line = line.unwrap_or(&origin.line).saturating_sub(1);
        let start = *self.line_starts.get(line)? as usize;
        let count = start.checked_add(origin.column.saturating_sub(1))?;
        let next_line = self.line_starts.get(line + 1);
        if next_line.is_some_and(|next| count >= *next as usize - 1) {
            return None;
        }
        let near = *self.offsets.get(count / INDEX_STRIDE)? as usize;
        let (rest, _) = text[near..].char_indices().nth(count % INDEX_STRIDE)?;
        Some(near + rest)
    }
}

/// A piece of a file.
#[derive(Clone, Debug)]
pub struct Place {
    pub source: Arc<Source>,
    pub span: Span,
}

impl Place {
    /// File, line and column for people: `kitchen.yml:9:14`.
    pub fn shown(&self) -> String {
        let Span { line, column, .. } = self.span;
        format!("{}:{line}:{column}", self.source.shown)
    }

    /// Line and column for a plugin or a report.
    pub fn origin(&self) -> Origin {
        self.span.origin(&self.source)
    }
}

/// Position of a key or value in its file. Bytes count from 0, lines and columns from 1.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub struct Span {
    /// Index of the file in [`Sources`].
    pub file: u16,
    /// Offset of the first byte in the text.
    pub start: u32,
    /// Length in bytes.
    pub len: u32,
    /// Number of the line, from 1.
    pub line: u32,
    /// Column in characters.
    pub column: u32,
}

impl Span {
    /// `len` bytes from byte `start` of a text that is no file of [`Sources`] yet.
    pub(crate) fn at_byte(text: &str, start: usize, len: usize) -> Self {
        let before = &text[..start];
        let line_start = before.rfind('\n').map_or(0, |at| at + 1);
        Self {
            file: 0,
            start: small(start),
            len: small(len),
            line: small(before.matches('\n').count() + 1),
            column: small(before[line_start..].chars().count() + 1),
        }
    }

    /// Line and column in `source`.
    pub fn origin(&self, source: &Source) -> Origin {
        Origin {
            file: source.path.clone(),
            line: self.line as usize,
            column: self.column as usize,
        }
    }
}

/// Files are far smaller than 4 GiB.
pub(super) fn small(value: usize) -> u32 {
    u32::try_from(value).unwrap_or(u32::MAX)
}

/// All files that were read, in the order global, project, local.
#[derive(Clone, Debug, Default)]
pub struct Sources(Vec<Arc<Indexed>>);

#[derive(Debug)]
struct Indexed {
    source: Arc<Source>,
    index: OnceLock<Index>,
}

/// Most characters that [`Sources::locate`] takes for one word.
const WORD_CHARACTERS: usize = 500;

impl Sources {
    /// Keeps a file; the answer is its index in spans.
    pub fn add(&mut self, source: Arc<Source>) -> u16 {
        let index = OnceLock::new();
        self.0.push(Arc::new(Indexed { source, index }));
        u16::try_from(self.0.len() - 1).unwrap_or(u16::MAX)
    }

    pub fn iter(&self) -> impl Iterator<Item = &Arc<Source>> {
        self.0.iter().map(|file| &file.source)
    }

    fn get(&self, span: Span) -> Option<&Arc<Source>> {
        Some(&self.0.get(usize::from(span.file))?.source)
    }

    /// The file and piece of `span`; none for values that no file gave.
    pub fn place(&self, span: Span) -> Option<Place> {
        let source = self.get(span)?.clone();
        (span.line > 0).then_some(Place { source, span })
    }

    /// The number or boolean `value` as it is written at `span`, or else as JSON writes it.
    pub fn spelling(&self, span: Span, value: &serde_json::Value) -> String {
        let written = self
            .get(span)
            .and_then(|source| source.spelling(span, value));
        written.map_or_else(|| value.to_string(), str::to_owned)
    }

    /// Line and column of `span`; none for values that no file gave.
    pub fn origin(&self, span: Span) -> Option<Origin> {
        let source = self.get(span)?;
        (span.line > 0).then(|| span.origin(source))
    }

    /// The word at `origin`, so that an excerpt can show it.
    pub fn locate(&self, origin: &Origin) -> Option<Span> {
        let file = self.iter().position(|source| source.path == origin.file)?;
        let Indexed { source, index } = &*self.0[file];
        let index = index.get_or_init(|| Index::new(source));
        let start = index.offset(&source.text, origin)?;
        let word = source.text[start..].chars().take(WORD_CHARACTERS);
        let word = word.take_while(|character| !character.is_whitespace());
        let len = word.map(char::len_utf8).sum();
        Some(Span {
            file: u16::try_from(file).ok()?,
            start: small(start),
            len: small(len),
            line: small(origin.line),
            column: small(origin.column),
        })
    }
}
