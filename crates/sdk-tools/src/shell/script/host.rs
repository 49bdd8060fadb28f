//! Prepares a user's command for the machine that runs it.

use std::ffi::OsStr;
use std::path::{Path, PathBuf};

use banquet_sdk::{Context, Result, Shell};
use banquet_system::{os, process};
use tokio::process::Command;

use super::{local, member};

/// The machine on which a command line runs.
#[derive(Clone, Debug)]
pub struct Host(Kind);

#[derive(Clone, Debug)]
enum Kind {
    Workstation {
        kitchen_dir: PathBuf,
        directory: PathBuf,
    },
    Member,
    Windows,
}

impl Host {
    /// The workstation, for a command that starts in `directory`. Clean copies of scripts go below
    /// `kitchen_dir` (`.kitchen`).
    pub fn workstation(kitchen_dir: &Path, directory: &Path) -> Self {
        if os::IS_WINDOWS {
            return Self(Kind::Windows);
        }
        Self(Kind::Workstation {
            kitchen_dir: kitchen_dir.into(),
            directory: directory.into(),
        })
    }

    /// The instance of `cx`.
    pub fn instance(cx: &Context) -> Self {
        match cx.shell() {
            Shell::PowerShell => Self(Kind::Windows),
            Shell::Posix if cx.plugins.transport == "exec" => {
                Self::workstation(&cx.kitchen_dir, &cx.root)
            }
            Shell::Posix => Self(Kind::Member),
        }
    }

    /// Returns the line to run in place of the user's `line`. On the workstation it runs the clean
    /// versions of the scripts. On a member it fails for a script that the shell would misread.
    /// Call this before wrapping the line in other code.
    pub fn prepare(&self, line: &str) -> Result<String> {
        let rewritten = match &self.0 {
            Kind::Workstation {
                kitchen_dir,
                directory,
            } => local::with_clean_scripts(kitchen_dir, directory, line)?,
            Kind::Member => member::with_checks(line),
            Kind::Windows => None,
        };
        Ok(rewritten.map_or_else(|| line.to_owned(), |it| String::from_utf8_lossy(&it).into()))
    }
}

/// As [`process::local_command`], for a line that may run a user's script.
pub fn local_command(cx: &Context, line: &str) -> Result<Command> {
    let line = Host::workstation(&cx.kitchen_dir, &cx.root).prepare(line)?;
    Ok(process::local_command(cx, &line))
}

/// A command that runs a program, which may be a user's script, in `directory`. `words` are the
/// program and its first arguments.
pub fn local_program(
    kitchen_dir: &Path,
    directory: &Path,
    words: &[impl AsRef<OsStr>],
) -> Result<Command> {
    let mut words: Vec<&OsStr> = words.iter().map(AsRef::as_ref).collect();
    let texts: Option<Vec<&str>> = words.iter().map(|word| word.to_str()).collect();
    let line = format!(
        "exec {} \"$@\"",
        shell_words::join(texts.unwrap_or_default())
    );
    let prepared = Host::workstation(kitchen_dir, directory).prepare(&line)?;
    if prepared != line {
        words = ["sh", "-c", &prepared, "sh"].map(OsStr::new).into();
    }
    let mut command = os::command_in(directory, words.first().copied().unwrap_or_default());
    command.args(words.iter().skip(1));
    Ok(command)
}
