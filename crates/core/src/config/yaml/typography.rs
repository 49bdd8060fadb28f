//! Invisible characters, typographic quotes and lookalikes of `-` and `:` in text without quotes.
//! YAML accepts them there, and reads something other than what the user sees.

use std::sync::Arc;

use banquet_yaml::characters::{describe, is_invisible, is_zero_width, remedy};

use crate::config::problem::Problem;
use crate::config::source::{Source, Span, small};

pub(super) const DOUBLE_QUOTES: [char; 3] = ['“', '”', '„'];
pub(super) const SINGLE_QUOTES: [char; 3] = ['‘', '’', '‚'];

pub(super) const USE_STRAIGHT_QUOTES: &str = "Only \" and ' are quotes for YAML and for a shell: \
    replace the typographic ones. To keep them, put the whole text in straight quotes.";

/// Whether the value of `key` is a command, or a list of commands.
pub(super) fn takes_commands(key: &str) -> bool {
    let is_hook = ["pre_", "post_", "finally_"]
        .iter()
        .any(|prefix| key.starts_with(prefix));
    is_hook
        || key.contains("command")
        || [
            "inline", "local", "remote", "start", "ready", "step", "steps",
        ]
        .contains(&key)
}

/// The offset in `line` of an invisible character that takes the place of YAML's indentation, or of
/// the space after its `-` or `key:`, with the words for that place.
pub(super) fn misplaced_in_line(line: &str) -> Option<(usize, char, &'static str)> {
    let (offset, character) = line.char_indices().find(|(_, it)| is_invisible(*it))?;
    let before = line[..offset].trim_start_matches([' ', '\t', '-']);
    let is_key = |key: &str| !key.starts_with('#') && !key.contains([' ', '\t']);
    let place = if line[..offset].trim_ascii().is_empty() {
        "in the indentation"
    } else if before.is_empty() {
        "after a `-`"
    } else if before.strip_suffix(':').is_some_and(is_key) {
        "between a key and its value"
    } else {
        return None;
    };
    Some((offset, character, place))
}

pub(super) fn invisible_error(
    source: &Arc<Source>,
    span: Span,
    character: char,
    place: &str,
) -> Problem {
    Problem::error(format!("{} {place}", describe(character)))
        .in_source(source.clone(), span, "here")
        .help(remedy(character))
}

/// A character that looks like YAML's `-` or `:`, and stands where that would.
pub(super) struct Lookalike {
    pub offset: usize,
    pub character: char,
}

impl Lookalike {
    const COLON: char = '：';

    /// Finds a list marker at the start of `line`, or a colon after its key.
    pub fn find(line: &str) -> Option<Self> {
        let item = line.trim_start_matches([' ', '\t']);
        let after_key = item
            .trim_start_matches(['-', ' '])
            .trim_start_matches(|it: char| it.is_ascii_alphanumeric() || it == '_');
        let rest = match item.strip_prefix(['–', '—', '•']) {
            Some(text) if text.starts_with(char::is_whitespace) => item,
            _ if after_key.starts_with(Self::COLON) && after_key != item => after_key,
            _ => return None,
        };
        let (offset, character) = (line.len() - rest.len(), rest.chars().next()?);
        Some(Self { offset, character })
    }

    /// The warning that names it, without a place.
    pub fn warning(&self) -> Problem {
        let (name, meant) = match self.character {
            Self::COLON => ("a full-width colon", ":"),
            '–' => ("an en dash", "-"),
            '—' => ("an em dash", "-"),
            _ => ("a bullet", "-"),
        };
        let code = u32::from(self.character);
        Problem::warning(format!("{name} (U+{code:04X}) in place of `{meant}`")).help(format!(
            "YAML reads it as text. Write `{meant}` and a space, or put the text in quotes."
        ))
    }
}

/// A key or value without quotes.
pub(super) struct Plain<'a> {
    pub source: &'a Arc<Source>,
    pub span: Span,
    pub is_key: bool,
    pub is_command: bool,
}

impl Plain<'_> {
    /// Returns an error if the structure of the file is not what it looks like, and a warning if
    /// only the text is not.
    pub fn check(&self) -> Result<Option<Problem>, Problem> {
        if let Some((offset, character, place)) = self.structural_mistake() {
            let span = self.span_of(offset, character);
            return Err(invisible_error(self.source, span, character, place));
        }
        let warning = self
            .lookalike_warning()
            .or_else(|| self.invisible_warning());
        Ok(warning.or_else(|| self.quote_warning()))
    }

    fn text(&self) -> &str {
        let start = self.span.start as usize;
        &self.source.text[start..start + self.span.len as usize]
    }

    /// Whether the text stands where a key or an item may begin, and not after `key: `.
    fn begins_entry(&self) -> bool {
        let before = &self.source.text[..self.span.start as usize];
        let before = before.trim_end_matches([' ', '\t']);
        before.is_empty() || before.ends_with(['\n', '-', '[', '{', ','])
    }

    fn structural_mistake(&self) -> Option<(usize, char, &'static str)> {
        let text = self.text();
        let mut line_start = 0;
        for line in text.split_inclusive('\n') {
            if (line_start > 0 || self.begins_entry())
                && let Some((offset, character, place)) = misplaced_in_line(line)
            {
                let is_indentation = line_start > 0 || offset > 0 || self.begins_line();
                let place = if is_indentation {
                    place
                } else {
                    "before a key or an item"
                };
                return Some((line_start + offset, character, place));
            }
            line_start += line.len();
        }
        let (offset, character) = self.stray_invisible()?;
        let visible = text.trim_start_matches(|it| it == ' ' || is_invisible(it));
        if self.is_key && (is_zero_width(character) || self.is_at_edge(offset)) {
            Some((offset, character, "in a key"))
        } else if offset == 0 && visible.starts_with(['[', '{', '"', '\'', '&', '*', '|', '>', '#'])
            || visible.is_empty()
        {
            Some((offset, character, "between a key and its value"))
        } else {
            None
        }
    }

    fn begins_line(&self) -> bool {
        let before = &self.source.text[..self.span.start as usize];
        let before = before.trim_end_matches([' ', '\t']);
        before.is_empty() || before.ends_with('\n')
    }

    fn is_at_edge(&self, offset: usize) -> bool {
        offset == 0 || self.text()[offset..].chars().all(is_invisible)
    }

    /// The first invisible character that is not a part of a script or an emoji that needs it.
    fn stray_invisible(&self) -> Option<(usize, char)> {
        let mut previous_is_ascii = true;
        let mut pending = None;
        let mut is_first = true;
        for (offset, character) in self.text().char_indices() {
            if is_invisible(character) {
                pending = pending.or(Some((offset, character)));
                continue;
            }
            if pending.is_some() && (is_first || previous_is_ascii && character.is_ascii()) {
                return pending;
            }
            (pending, previous_is_ascii, is_first) = (None, character.is_ascii(), false);
        }
        pending
    }

    fn lookalike_warning(&self) -> Option<Problem> {
        let found = Lookalike::find(self.text())?;
        let is_in_place = self.begins_line() || found.offset > 0 && self.begins_entry();
        let span = self.span_of(found.offset, found.character);
        is_in_place.then(|| found.warning().in_source(self.source.clone(), span, "here"))
    }

    fn invisible_warning(&self) -> Option<Problem> {
        let (offset, character) = self.stray_invisible()?;
        let message = format!("{} in a text without quotes", describe(character));
        let help = format!("{} To keep it, put the text in quotes.", remedy(character));
        Some(self.warning(message, offset, character).help(help))
    }

    fn quote_warning(&self) -> Option<Problem> {
        let text = self.text();
        // The straight quote that is open for a shell. Typographic ones are plain text there.
        let mut open = None;
        let (offset, character) = text.char_indices().find(|&(offset, character)| {
            match (open, character) {
                (None, '"' | '\'') => open = Some(character),
                (Some(quote), _) if quote == character => open = None,
                _ => {}
            }
            // Inside of a word it is an apostrophe.
            let begins_word = offset == 0 || text[..offset].ends_with([' ', '=']);
            let is_quote = DOUBLE_QUOTES.contains(&character)
                || SINGLE_QUOTES.contains(&character) && begins_word;
            is_quote && (offset == 0 || self.is_command && open.is_none())
        })?;
        let message = format!("the typographic quote {character} is read as a part of the text");
        Some(
            self.warning(message, offset, character)
                .help(USE_STRAIGHT_QUOTES),
        )
    }

    fn warning(&self, message: String, offset: usize, character: char) -> Problem {
        let span = self.span_of(offset, character);
        Problem::warning(message).in_source(self.source.clone(), span, "here")
    }

    fn span_of(&self, offset: usize, character: char) -> Span {
        let inner = Span::at_byte(self.text(), offset, character.len_utf8());
        let first_column = if inner.line == 1 { self.span.column } else { 1 };
        Span {
            start: self.span.start + small(offset),
            len: inner.len,
            line: self.span.line + inner.line - 1,
            column: first_column + inner.column - 1,
            ..self.span
        }
    }
}
