//! What ends a command early, reported once.

use std::borrow::Cow;
use std::fmt;
use std::io::{self, IsTerminal, Write};

use banquet_core::matrix::{Cluster, SelectError};
use banquet_core::registry::Unknown;
use banquet_core::run::{Cause, Failure};
use banquet_core::{config, inspect, plan, state};
use banquet_sdk::wording;
use miette::{Diagnostic, GraphicalReportHandler, GraphicalTheme};

use super::exit::Exit;
use super::terminal::mask;
use super::terminal::streams;

/// An error of a command with its exit code.
#[derive(Debug)]
pub struct CliError {
    /// The exit code.
    pub exit: Exit,
    /// What to say; none where all has been said.
    what: Option<Box<dyn Diagnostic + Send + Sync>>,
}

/// A message with hints.
#[derive(Debug, thiserror::Error)]
#[error("{message}")]
struct Message {
    message: String,
    hints: Vec<String>,
}

impl Diagnostic for Message {
    fn help<'a>(&'a self) -> Option<Box<dyn fmt::Display + 'a>> {
        (!self.hints.is_empty()).then(|| Box::new(self.hints.join("\n")) as _)
    }
}

impl CliError {
    /// A message and what to do about it, each a sentence.
    pub fn new<H: Into<String>>(
        exit: Exit,
        message: impl Into<String>,
        hints: impl IntoIterator<Item = H>,
    ) -> Self {
        let message = wording::without_os_codes(&message.into()).into_owned();
        let mut hints: Vec<String> = hints.into_iter().map(Into::into).collect();
        hints.extend(advise_on_open_files(&message));
        Self {
            exit,
            what: Some(Box::new(Message { message, hints })),
        }
    }

    /// The command line asks for what cannot be.
    pub fn usage<H: Into<String>>(
        message: impl Into<String>,
        hints: impl IntoIterator<Item = H>,
    ) -> Self {
        Self::new(Exit::Usage, message, hints)
    }

    /// A usage error without hints.
    pub fn invalid(message: impl Into<String>) -> Self {
        Self::usage(message, None::<String>)
    }

    /// `doing: error`, without hints.
    pub fn failed(exit: Exit, doing: impl fmt::Display, error: impl fmt::Display) -> Self {
        Self::new(exit, format!("{doing}: {error}"), None::<String>)
    }

    /// One is wanted, and the arguments mean several; the words are Test Kitchen's.
    pub fn several<'a>(arguments: &[String], names: impl Iterator<Item = &'a str>) -> Self {
        let names: Vec<String> = names.map(|name| format!("  * {name}")).collect();
        let message = format!(
            "Argument `{}' returned multiple results:\n{}",
            arguments.join("|"),
            names.join("\n")
        );
        Self::invalid(message)
    }

    /// A usage error for a command that takes the members of `cluster`, which it lists, and not the whole.
    pub fn not_for_cluster(cluster: &Cluster, reason: &str) -> Self {
        let members = cluster.members.iter().map(|it| format!("* {}", it.name));
        Self::usage(format!("{} is a cluster: {reason}", cluster.name), members)
    }

    /// Writes what is to be said on standard error.
    pub fn print(&self, colours: Option<bool>) {
        if let Some(what) = &self.what {
            print(what.as_ref(), colours);
        }
    }
}

impl fmt::Display for CliError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.what {
            Some(what) => what.fmt(f),
            None => Ok(()),
        }
    }
}

impl From<config::Error> for CliError {
    fn from(error: config::Error) -> Self {
        mask::secrets().learn(inspect::secrets_in_sources(&error.problems));
        Self {
            exit: Exit::Config,
            what: Some(Box::new(error)),
        }
    }
}

impl From<SelectError> for CliError {
    fn from(error: SelectError) -> Self {
        let hint = match &error {
            SelectError::NoMatch {
                nearest: Some(nearest),
                ..
            } => Some(format!("Did you mean `{nearest}`?")),
            _ => None,
        };
        Self::usage(error.to_string(), hint)
    }
}

/// Standard output that cannot be written. A reader that went away (`kitchen list | head -1`) has
/// read enough.
impl From<io::Error> for CliError {
    fn from(error: io::Error) -> Self {
        match error.kind() {
            io::ErrorKind::BrokenPipe => Self {
                exit: Exit::Success,
                what: None,
            },
            io::ErrorKind::StorageFull => Self::failed(Exit::Infrastructure, "write output", error),
            _ => Self::failed(Exit::Internal, "write output", error),
        }
    }
}

impl From<banquet_sdk::Error> for CliError {
    fn from(error: banquet_sdk::Error) -> Self {
        Self::new(cause_of(&error).into(), error.message, error.hints)
    }
}

/// Outside of a run, a failure of the user's own code counts as a failed check.
pub fn cause_of(error: &banquet_sdk::Error) -> Cause {
    Cause::from_error(error, Cause::Verify)
}

impl From<Failure> for CliError {
    fn from(failure: Failure) -> Self {
        Self::new(failure.cause.into(), failure.message, failure.hints)
    }
}

impl From<state::Error> for CliError {
    fn from(error: state::Error) -> Self {
        banquet_sdk::Error::from(error).into()
    }
}

impl From<plan::Error> for CliError {
    fn from(error: plan::Error) -> Self {
        Self::invalid(error.to_string())
    }
}

impl From<Unknown> for CliError {
    fn from(unknown: Unknown) -> Self {
        Self::new(Exit::Config, unknown.to_string(), [unknown.hint()])
    }
}

/// What to do if `message` says that the kitchen has run out of files. Any call of any library can fail so, and
/// only the text arrives here.
pub fn advise_on_open_files(message: &str) -> Option<String> {
    // The second text is musl's. ENFILE, "Too many open files in system", has another limit.
    let has_run_out = ["Too many open files", "No file descriptors available"]
        .iter()
        .any(|text| message.contains(text) && !message.contains("files in system"));
    let limit = banquet_system::os::open_files_limit().filter(|_| has_run_out)?;
    Some(format!(
        "The kitchen's limit of open files is {limit}. Raise it with `ulimit -n`, or if that is refused, with \
         `launchctl limit maxfiles` on a Mac, `nofile` in /etc/security/limits.conf, or `--ulimit nofile` of a container."
    ))
}

/// An error of a plugin, about `whom`.
pub fn plugin(whom: &str, error: &banquet_sdk::Error) -> CliError {
    let mut error = error.clone();
    error.message = format!("{whom}: {}", error.message);
    error.into()
}

/// Fails with `problems`, unless there are none.
pub fn refuse(problems: Vec<config::Problem>) -> Result<(), CliError> {
    if problems.is_empty() {
        return Ok(());
    }
    Err(config::Error { problems }.into())
}

/// Writes a diagnostic on standard error, in colours on a terminal unless `colours` says no, as
/// narrow as the terminal is.
pub fn print(diagnostic: &dyn Diagnostic, colours: Option<bool>) {
    let terminal = io::stderr().is_terminal();
    let coloured = terminal && !streams::no_colour() && colours != Some(false);
    let width = terminal.then(|| usize::from(console::Term::stderr().size().1));
    // Nobody is left to be informed that standard error is closed.
    let _ = streams::stderr().write_all(render(diagnostic, coloured, width).as_bytes());
}

/// A diagnostic with its excerpt of the file, `width` columns wide where a terminal shows it.
pub fn render(diagnostic: &dyn Diagnostic, colours: bool, width: Option<usize>) -> String {
    let quotes_file = diagnostic.labels().is_some() || diagnostic.related().is_some();
    let text = render_masked(diagnostic, colours, None);
    if quotes_file && text.lines().any(|line| line.len() > LINE_BYTES) {
        // Only after masking: the part of a secret that a cut leaves would not be recognised.
        return text.split_inclusive('\n').map(shorten_line).collect();
    }
    match width {
        Some(_) => render_masked(diagnostic, colours, width),
        None => text,
    }
}

/// Longest line of a message about a file, which may quote a key or value of any length.
const LINE_BYTES: usize = 2000;

/// Replaces the middle of a line that is too long with `…`.
fn shorten_line(line: &str) -> Cow<'_, str> {
    if line.len() <= LINE_BYTES {
        return line.into();
    }
    let kept = LINE_BYTES / 10;
    let head = &line[..line.floor_char_boundary(kept)];
    let tail = &line[line.ceil_char_boundary(line.len() - kept)..];
    format!("{head}…{tail}").into()
}

fn render_masked(diagnostic: &dyn Diagnostic, colours: bool, width: Option<usize>) -> String {
    let theme = if colours {
        GraphicalTheme::unicode()
    } else {
        GraphicalTheme::unicode_nocolor()
    };
    let mut handler = GraphicalReportHandler::new_themed(theme)
        .with_width(width.unwrap_or(80).clamp(20, 100))
        .with_links(false);
    // Where no person reads along, a message stays whole, so that it can be searched.
    if width.is_none() {
        handler = handler.with_wrap_lines(false);
    }
    let mut text = String::new();
    if handler.render_report(&mut text, diagnostic).is_err() {
        text = format!("{diagnostic}\n");
    }
    match (mask::secrets().mask(&text), width) {
        (Cow::Borrowed(_), None) => text,
        (Cow::Owned(masked), None) => masked,
        // A line break may stand in a secret.
        (_, Some(_)) => {
            let whole = render_masked(diagnostic, false, None);
            if whole.contains("******") {
                render_masked(diagnostic, colours, None)
            } else {
                text
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use banquet_core::config::Problem;
    use banquet_system::Gather;

    use super::*;

    #[test]
    fn a_long_message_is_shortened_after_its_secrets_are_masked() {
        let secret = format!("first-half-{}-second-half", "q".repeat(300));
        let mut gather = Gather::default();
        gather.value(&secret);
        mask::secrets().learn(gather);
        let problem = Problem::error(format!("`{secret} {}` is wrong", "ü".repeat(70_000)));
        let problems = vec![problem; 2];
        for width in [None, Some(80)] {
            let problems = problems.clone();
            let text = render(&config::Error { problems }, false, width);
            assert!(text.len() < 1500, "{text}");
            assert!(text.contains("`****** ü") && text.contains("ü…ü"), "{text}");
            assert!(text.contains("ü` is wrong"), "{text}");
        }
    }
}
