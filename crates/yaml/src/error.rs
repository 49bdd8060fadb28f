//! The error of a file that cannot be read.

use std::fmt;

use serde::de::{Expected, Unexpected};

use crate::characters::{describe, is_invisible};
use crate::events::SyntaxError;
use crate::limits::{Failure, Limit};

/// Files can have passwords, so an error names a line and at most a key. It never quotes a value.
#[derive(Debug)]
pub struct Error {
    line: Option<usize>,
    /// The words that follow "line 3".
    problem: String,
}

impl Error {
    pub(crate) fn new(line: usize, problem: impl Into<String>) -> Self {
        Self {
            line: Some(line),
            problem: problem.into(),
        }
    }

    pub(crate) fn invalid_syntax(line: usize) -> Self {
        Self::new(line, "is not valid YAML")
    }

    /// Adds the nearest character that looks like indentation or like the space after a colon, but is
    /// neither. The parser may notice that only in another line.
    pub(crate) fn name_invisible_character(mut self, text: &str) -> Self {
        let own_line = self.line.unwrap_or(1);
        let nearest = (1_usize..)
            .zip(text.trim_start_matches('\u{feff}').lines())
            .filter_map(|(number, line)| Some((number, describe_false_space(line)?)))
            .min_by_key(|(number, _)| number.abs_diff(own_line));
        if let Some((number, character)) = nearest {
            self.problem = format!(
                "{}; line {number} has {character}, where YAML needs normal spaces",
                self.problem
            );
        }
        self
    }

    /// Sets the line, unless a nested value has set it.
    pub(crate) fn or_at_line(mut self, line: usize) -> Self {
        self.line.get_or_insert(line);
        self
    }
}

fn describe_false_space(line: &str) -> Option<String> {
    let content = line.trim_start_matches([' ', '-']);
    if content.starts_with('#') {
        return None;
    }
    if content.starts_with('\t') {
        return Some("a tab".into());
    }
    let key = content.split(':').next().unwrap_or_default();
    let after_separators = content
        .split([':', ','])
        .filter_map(|part| part.chars().next());
    key.chars()
        .chain(after_separators)
        .find(|character| is_invisible(*character))
        .map(describe)
}

impl fmt::Display for Error {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            formatter,
            "line {} {}",
            self.line.unwrap_or(1),
            self.problem
        )
    }
}

impl std::error::Error for Error {}

impl From<SyntaxError> for Error {
    fn from(error: SyntaxError) -> Self {
        Self::invalid_syntax(error.place.line)
    }
}

impl From<Failure> for Error {
    fn from(failure: Failure) -> Self {
        match failure {
            Failure::Syntax(error) => error.into(),
            Failure::Limit {
                limit: Limit::Depth,
                place,
                ..
            } => Self::new(place.line, "is nested too deeply"),
            Failure::Limit { limit, place, .. } => {
                Self::new(place.line, format!("passes the limit of {limit}"))
            }
        }
    }
}

impl serde::de::Error for Error {
    fn custom<T: fmt::Display>(message: T) -> Self {
        Self {
            line: None,
            problem: format!("is wrong: {message}"),
        }
    }

    fn invalid_type(_: Unexpected<'_>, expected: &dyn Expected) -> Self {
        Self::custom(format_args!("expected {expected}"))
    }

    fn invalid_value(found: Unexpected<'_>, expected: &dyn Expected) -> Self {
        Self::invalid_type(found, expected)
    }

    /// Without a proper space after its colon, a value becomes a part of its key.
    fn unknown_field(field: &str, expected: &'static [&'static str]) -> Self {
        let key = field.split_inclusive(':').next().unwrap_or_default();
        Self::custom(serde::de::value::Error::unknown_field(key, expected))
    }

    fn unknown_variant(_: &str, expected: &'static [&'static str]) -> Self {
        Self::custom(format_args!("expected {}", expected.join(" or ")))
    }
}
