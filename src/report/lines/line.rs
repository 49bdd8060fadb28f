//! One line of output, before it is formatted for a terminal or a log file.

use banquet_core::run::Place;
use clap::ValueEnum;

/// How important a line is.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, ValueEnum)]
#[allow(missing_docs, reason = "the usual words")]
pub enum Level {
    Debug,
    #[default]
    Info,
    Warn,
    Error,
    Fatal,
}

impl Level {
    /// The name in log files.
    pub(crate) fn name(self) -> &'static str {
        ["debug", "info", "warn", "error", "fatal"][self as usize]
    }
}

/// What a line is.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Kind {
    Banner,
    /// A word of the kitchen.
    Word,
    /// Output of a command.
    Output,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Line {
    /// How important it is.
    pub level: Level,
    pub kind: Kind,
    /// The cluster, or the instance by itself; empty: the whole run.
    pub subject: String,
    /// Whose it is.
    pub instance: Option<String>,
    /// The text; not made safe for a terminal.
    pub text: String,
}

/// A place that is a subject as a whole.
pub fn whole(subject: &str) -> Place {
    Place {
        subject: subject.into(),
        ..Place::default()
    }
}

pub fn word(level: Level, place: &Place, text: impl Into<String>) -> Line {
    Line {
        level,
        kind: Kind::Word,
        subject: place.subject.clone(),
        instance: place.instance.clone(),
        text: text.into(),
    }
}

pub fn banner(place: &Place, text: impl Into<String>) -> Line {
    Line {
        kind: Kind::Banner,
        ..info(place, text)
    }
}

pub fn info(place: &Place, text: impl Into<String>) -> Line {
    word(Level::Info, place, text)
}

/// A headline and the words below it, about the whole run.
pub fn paragraph(headline: &str, words: &[String]) -> Vec<Line> {
    let nobody = Place::default();
    let words = words.iter().map(|text| info(&nobody, text));
    std::iter::once(banner(&nobody, headline))
        .chain(words)
        .collect()
}
