//! What is wrong with a configuration, for people: message, excerpt of the file, what to do.

use std::collections::HashSet;
use std::fmt;
use std::sync::Arc;

use banquet_sdk::{Origin, wording};
use banquet_system::{Gather, Secrets};
use banquet_yaml::characters;
use miette::{Diagnostic, LabeledSpan, MietteError, SourceCode, SourceSpan, SpanContents};

pub use miette::Severity;

use super::source::{Place, Source, Sources, Span};
use super::suggestion::{find_synonym, nearest};
use super::{excerpt, misplaced};

/// One thing that is wrong.
#[derive(Clone, thiserror::Error)]
#[error("{message}")]
pub struct Problem {
    /// What is wrong, lower case, no full stop.
    pub message: String,
    /// Whether it stops everything.
    pub severity: Severity,
    /// What to do about it, a sentence.
    pub help: Option<String>,
    /// Where it is, and further places of the same file, each with a word about it.
    pub places: Vec<(Place, String)>,
}

/// A message can quote a value, so this masks the likely secrets of its file.
impl fmt::Debug for Problem {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut found = Gather::default();
        if let Some(place) = self.place() {
            found.lines(&place.source.text);
        }
        let secrets = Secrets::of(found);
        let places: Vec<_> = self
            .places
            .iter()
            .map(|(place, label)| (place.shown(), secrets.mask(label)))
            .collect();
        f.debug_struct("Problem")
            .field("message", &secrets.mask(&self.message))
            .field("severity", &self.severity)
            .field("help", &self.help.as_ref().map(|help| secrets.mask(help)))
            .field("places", &places)
            .finish()
    }
}

impl Problem {
    pub(crate) fn from_error(error: banquet_sdk::Error) -> Self {
        Self {
            help: Some(error.hints.join("\n")).filter(|help| !help.is_empty()),
            ..Self::error(error.message)
        }
    }

    /// Something that stops everything.
    pub fn error(message: impl Into<String>) -> Self {
        Self {
            message: wording::without_os_codes(&message.into()).into_owned(),
            severity: Severity::Error,
            help: None,
            places: Vec::new(),
        }
    }

    /// Something that a person should know; an error when checks are strict.
    pub fn warning(message: impl Into<String>) -> Self {
        Self {
            severity: Severity::Warning,
            ..Self::error(message)
        }
    }

    /// As [`Problem::warning`], but strict checks accept it, because they did in an earlier release.
    pub(crate) fn advice(message: impl Into<String>) -> Self {
        Self {
            severity: Severity::Advice,
            ..Self::error(message)
        }
    }

    /// Points at `span`, with a word about it.
    #[must_use]
    pub fn at(mut self, sources: &Sources, span: Span, label: impl Into<String>) -> Self {
        if let Some(place) = sources.place(span) {
            match self.places.first() {
                Some((first, _)) if first.source.path != place.source.path => {
                    let also = format!("{}: {}.", place.origin(), label.into());
                    self.help = Some(match self.help.take() {
                        Some(help) => format!("{help} See {also}"),
                        None => format!("See {also}"),
                    });
                }
                _ => self.places.push((place, label.into())),
            }
        }
        self
    }

    /// Points at `span` of a file that is not among the configuration's yet.
    #[must_use]
    pub(crate) fn in_source(mut self, source: Arc<Source>, span: Span, label: &str) -> Self {
        self.places.push((Place { source, span }, label.into()));
        self
    }

    /// Points at the word at `origin`.
    #[must_use]
    pub(crate) fn at_origin(
        self,
        sources: &Sources,
        origin: &Origin,
        label: impl Into<String>,
    ) -> Self {
        match sources.locate(origin) {
            Some(span) => self.at(sources, span, label),
            None => self,
        }
    }

    /// Says what to do.
    #[must_use]
    pub fn help(mut self, help: impl Into<String>) -> Self {
        self.help = Some(help.into());
        self
    }

    /// Says which of `known` the user may have meant, where one is near, else lists them.
    #[must_use]
    pub(crate) fn suggest<'a>(self, wrong: &str, known: impl IntoIterator<Item = &'a str>) -> Self {
        if let Some(invisible) = wrong.chars().find(|it| characters::is_invisible(*it)) {
            let (name, remedy) = (
                characters::describe(invisible),
                characters::remedy(invisible),
            );
            return self.help(format!("The text has {name}. {remedy}"));
        }
        if lacks_space(wrong) {
            return self.help(SPACE_AFTER_COLON);
        }
        let known: Vec<&str> = known.into_iter().collect();
        match nearest(wrong, known.iter().copied()) {
            Some(near) => self.help(format!("Did you mean `{near}`?")),
            None if known.is_empty() => self,
            None => self.help(format!("Known are: {}.", known.join(", "))),
        }
    }

    /// As [`Problem::suggest`], for a key that may belong in another place of the file.
    #[must_use]
    pub(crate) fn suggest_key<'a>(
        self,
        wrong: &str,
        known: impl IntoIterator<Item = &'a str>,
    ) -> Self {
        let known: Vec<&str> = known.into_iter().collect();
        let Some(hint) = misplaced::find_hint(wrong) else {
            return self.suggest(wrong, known);
        };
        match nearest(wrong, known.iter().copied()) {
            Some(_) if find_synonym(wrong, known.iter().copied()).is_some() => {
                self.suggest(wrong, known)
            }
            Some(near) => self.help(format!("Did you mean `{near}`? If not: {hint}")),
            None => self.help(hint),
        }
    }

    pub(crate) fn is_error(&self) -> bool {
        self.severity == Severity::Error
    }

    /// File, line and column, where known.
    pub fn place(&self) -> Option<&Place> {
        self.places.first().map(|(place, _)| place)
    }
}

pub(super) const SPACE_AFTER_COLON: &str = "YAML needs a space after the colon: `key: value`.";

/// Whether `text` begins like `key:value`, which YAML reads as one word.
pub(super) fn lacks_space(text: &str) -> bool {
    let is_key = |key: &str| key.chars().all(|it| it.is_alphanumeric() || it == '_');
    text.trim().split_once(':').is_some_and(|(key, value)| {
        !key.is_empty() && is_key(key) && value.starts_with(|it: char| !it.is_whitespace())
    })
}

impl Diagnostic for Problem {
    fn severity(&self) -> Option<Severity> {
        Some(self.severity)
    }

    fn help<'a>(&'a self) -> Option<Box<dyn fmt::Display + 'a>> {
        self.help.as_ref().map(|help| Box::new(help) as _)
    }

    fn source_code(&self) -> Option<&dyn SourceCode> {
        self.place().map(|_| self as _)
    }

    fn labels(&self) -> Option<Box<dyn Iterator<Item = LabeledSpan> + '_>> {
        self.place()
            .map(|_| Box::new(excerpt::labels(&self.places).into_iter()) as _)
    }
}

impl SourceCode for Problem {
    fn read_span<'a>(
        &'a self,
        span: &SourceSpan,
        before: usize,
        after: usize,
    ) -> Result<Box<dyn SpanContents<'a> + 'a>, MietteError> {
        excerpt::read(&self.places, span, before, after)
    }
}

/// Everything that keeps a configuration from being used; at least one problem.
#[derive(Clone, Debug)]
pub struct Error {
    /// The problems, in the order of the files.
    pub problems: Vec<Problem>,
}

impl From<Problem> for Error {
    fn from(problem: Problem) -> Self {
        Self {
            problems: vec![problem],
        }
    }
}

impl fmt::Display for Error {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.problems.as_slice() {
            [one] => one.fmt(f),
            many => write!(f, "{} problems in the configuration", many.len()),
        }
    }
}

impl std::error::Error for Error {}

impl Diagnostic for Error {
    fn severity(&self) -> Option<Severity> {
        Some(Severity::Error)
    }

    fn help<'a>(&'a self) -> Option<Box<dyn fmt::Display + 'a>> {
        self.only()?.help()
    }

    fn source_code(&self) -> Option<&dyn SourceCode> {
        self.only()?.source_code()
    }

    fn labels(&self) -> Option<Box<dyn Iterator<Item = LabeledSpan> + '_>> {
        self.only()?.labels()
    }

    fn related<'a>(&'a self) -> Option<Box<dyn Iterator<Item = &'a dyn Diagnostic> + 'a>> {
        (self.problems.len() > 1).then(|| {
            Box::new(
                self.problems
                    .iter()
                    .map(|problem| problem as &dyn Diagnostic),
            ) as _
        })
    }
}

impl Error {
    fn only(&self) -> Option<&Problem> {
        match self.problems.as_slice() {
            [one] => Some(one),
            _ => None,
        }
    }
}

/// Problems found so far, so that all are reported at once.
#[derive(Debug, Default)]
pub struct Problems {
    /// In the order in which they were found.
    pub list: Vec<Problem>,
}

impl Problems {
    pub fn push(&mut self, problem: Problem) {
        self.list.push(problem);
    }

    pub(crate) fn has_error(&self) -> bool {
        self.list.iter().any(Problem::is_error)
    }

    /// Keeps the first of the problems that have the same message at the same place.
    pub(crate) fn remove_duplicates(&mut self) {
        let mut seen = HashSet::new();
        self.list.retain(|problem| {
            let span = problem.place().map(|place| place.span);
            seen.insert((span, problem.message.clone()))
        });
    }

    pub(crate) fn sort_by_place(&mut self) {
        let position = |place: &Place| (place.span.file, place.span.line, place.span.column);
        self.list.sort_by_key(|it| it.place().map(position));
    }

    /// The warnings, or all problems as an error where one of them is one, or `strict` and any is.
    pub fn finish(mut self, strict: bool) -> Result<Vec<Problem>, Error> {
        if strict {
            for problem in self
                .list
                .iter_mut()
                .filter(|problem| problem.severity == Severity::Warning)
            {
                problem.severity = Severity::Error;
            }
        }
        if self.has_error() {
            self.sort_by_place();
            return Err(Error {
                problems: self.list,
            });
        }
        Ok(self.list)
    }
}
