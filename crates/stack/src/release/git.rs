//! Asks git about the repository of a project. No call changes its index, its refs or its working tree.

use std::ffi::OsStr;
use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::time::Duration;

use banquet_sdk::{Error, Result};
use banquet_system::os::{self, on_path};
use banquet_system::process;
use banquet_system::tasks::block_on_own_thread;
use tokio::process::Command;

/// A partial clone and large files in LFS need the network.
const LIMIT: Duration = Duration::from_secs(600);
/// A hook of git sets these for its own repository.
const INHERITED_VARIABLES: [&str; 4] = ["GIT_DIR", "GIT_INDEX_FILE", "GIT_WORK_TREE", "GIT_PREFIX"];
const SETTINGS: [&str; 3] = [
    "core.fsmonitor=false",
    "core.sparseCheckout=false",
    "core.splitIndex=false",
];

#[derive(Clone, Debug)]
pub(super) struct Repository {
    program: PathBuf,
    /// The root of its working tree.
    pub top: PathBuf,
    pub git_directory: PathBuf,
    /// The path from `top` to the directory in which it was found.
    pub prefix: PathBuf,
}

impl Repository {
    pub fn find(directory: &Path) -> Result<Self> {
        if !directory
            .ancestors()
            .any(|above| above.join(".git").exists())
        {
            return Err(Error::machine("the project is not in a git repository"));
        }
        let program = on_path("git").ok_or_else(|| Error::machine("git is not installed"))?;
        let mut repository = Self {
            program,
            top: directory.into(),
            git_directory: PathBuf::new(),
            prefix: PathBuf::new(),
        };
        let printed = repository.ask(&[
            "rev-parse",
            "--show-toplevel",
            "--absolute-git-dir",
            "--show-prefix",
        ])?;
        let mut paths = printed.lines().map(PathBuf::from);
        repository.top = os::real_path(&paths.next().unwrap_or_default())?;
        repository.git_directory = paths.next().unwrap_or_default();
        repository.prefix = paths.next().unwrap_or_default();
        Ok(repository)
    }

    pub fn find_commit(&self, name: &str) -> Result<Option<String>> {
        if name.starts_with('-') {
            return Ok(None);
        }
        let commit = format!("{name}^{{commit}}");
        match self.ask(&["rev-parse", "--verify", "--quiet", &commit]) {
            Ok(printed) => Ok(Some(printed.trim().into())),
            Err(error) if error.exit_code.is_some() => Ok(None),
            Err(error) => Err(error),
        }
    }

    pub fn is_shallow(&self) -> bool {
        let printed = self.ask(&["rev-parse", "--is-shallow-repository"]);
        printed.is_ok_and(|text| text.trim() == "true")
    }

    /// Whether it ignores the directory in which it was found, as a repository of dotfiles does.
    pub fn ignores_prefix(&self) -> bool {
        let prefix = self.prefix.to_string_lossy();
        !prefix.is_empty()
            && self
                .ask(&["check-ignore", "--quiet", "--", &prefix])
                .is_ok()
    }

    pub fn ask(&self, arguments: &[&str]) -> Result<String> {
        Self::run(self.command(arguments))
    }

    pub fn command(&self, arguments: &[impl AsRef<OsStr>]) -> Command {
        let mut command = os::command(&self.program);
        for name in INHERITED_VARIABLES {
            command.env_remove(name);
        }
        for setting in SETTINGS {
            command.args(["-c", setting]);
        }
        command.args(arguments).current_dir(&self.top);
        command.env("GIT_TERMINAL_PROMPT", "0");
        command
    }

    /// Returns the standard output.
    pub fn run(mut command: Command) -> Result<String> {
        command.stdin(Stdio::null());
        command.stdout(Stdio::piped()).stderr(Stdio::piped());
        let output = block_on_own_thread(async || {
            let (child, _bond) = process::spawn(command)?;
            let ended = tokio::time::timeout(LIMIT, child.wait_with_output()).await;
            Ok::<_, Error>(ended.map_err(|_| Error::timeout("git", LIMIT))??)
        })??;
        if output.status.success() {
            return Ok(String::from_utf8_lossy(&output.stdout).into());
        }
        let mut error = Error::machine(String::from_utf8_lossy(&output.stderr).trim());
        error.exit_code = output.status.code();
        Err(error)
    }
}

/// The items of an output that the option `-z` has separated.
pub(super) fn split_items(printed: &str) -> impl Iterator<Item = &str> {
    printed.split('\0').filter(|item| !item.is_empty())
}
