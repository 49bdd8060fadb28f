//! The reports for other programs and for browsers: `junit`, `tap`, `html`, and in `ci` what build
//! servers read from the output. This file chooses one by its [`Format`], and puts it into a file.

pub mod ci;
pub mod html;
pub mod junit;
pub mod links;
mod tap;

use std::io;
use std::io::Write;
use std::path::Path;

use clap::ValueEnum;
use tempfile::NamedTempFile;

use super::exploration;
use super::stored::replay::Replay;
use html::html;
use junit::junit;
use tap::tap;

/// A form of a report.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum Format {
    /// Steps, failures and the last output, for people
    Terminal,
    /// JUnit's XML, for build servers
    Junit,
    /// One JSON object, for programs
    Json,
    /// The Test Anything Protocol
    Tap,
    /// One HTML page, for people
    Html,
}

/// Whether a file can be put at `path`; its directories are made, and a report of an earlier run
/// is taken away, so that it is not taken for this one's.
pub fn prepare(path: &Path) -> io::Result<()> {
    beside(path)?;
    banquet_system::files::remove_if_exists(path)
}

/// Puts a file at `path`, whole or not at all.
pub fn put(path: &Path, text: &[u8]) -> io::Result<()> {
    let mut file = beside(path)?;
    file.write_all(text)?;
    file.flush()?;
    file.persist(path).map(drop).map_err(|error| error.error)
}

fn beside(path: &Path) -> io::Result<NamedTempFile> {
    let directory = match path.parent() {
        Some(parent) if !parent.as_os_str().is_empty() => parent,
        _ => Path::new("."),
    };
    std::fs::create_dir_all(directory)?;
    if path.is_dir() {
        return Err(io::Error::from(io::ErrorKind::IsADirectory));
    }
    // Temporary files are private; a report that somebody asks for is as the umask says.
    banquet_system::os::ordinary_tempfile(directory)
}

impl Replay {
    /// Makes the links to collected files relative, so that they work among the artifacts of a build.
    /// A page links from its own `file`. Build servers read JUnit's attachments from the workspace.
    pub(crate) fn link_from(&mut self, format: Format, file: Option<&Path>) {
        let project = std::env::current_dir().unwrap_or_default();
        self.link_base = match file.and_then(Path::parent) {
            _ if format == Format::Junit => links::workspace_root(&project),
            Some(directory) => {
                banquet_system::os::real_path(&project.join(directory)).unwrap_or(project)
            }
            None => project,
        };
    }

    /// The report in a form for files.
    pub fn text(&self, format: Format) -> io::Result<String> {
        match (format, exploration::read(self)?) {
            (Format::Terminal, Some(it)) => {
                return Ok(exploration::text::report(&it, &self.program));
            }
            (Format::Junit, Some(it)) => return exploration::junit::render(&it),
            (Format::Html, Some(it)) => return html::exploration::render(self, &it),
            _ => {}
        }
        match format {
            Format::Terminal => {
                let program = &self.program;
                let is_gate = self.tested.as_ref().is_some_and(|it| it.gate);
                let text =
                    super::terminal::ending::whole(&self.progress, &self.verdict, program, is_gate);
                Ok(
                    match &*super::lines::text::safe(&self.describe_provenance(), false) {
                        "" => text,
                        tested => text.replacen('\n', &format!("\nTested: {tested}\n"), 1),
                    },
                )
            }
            Format::Junit => junit(&self.verdict, &self.outputs, &self.link_base),
            Format::Json => Ok(serde_json::to_string_pretty(&self.verdict)? + "\n"),
            Format::Tap => Ok(tap(&self.verdict)),
            Format::Html => html(self),
        }
    }
}
