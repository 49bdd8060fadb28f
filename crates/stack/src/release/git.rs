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
/// These variables lead git to a repository, whatever its directory is. git sets some of them for a hook.
pub const REPOSITORY_VARIABLES: [&str; 13] = [
    "GIT_ALTERNATE_OBJECT_DIRECTORIES",
    "GIT_COMMON_DIR",
    "GIT_CONFIG",
    "GIT_DIR",
    "GIT_GRAFT_FILE",
    "GIT_IMPLICIT_WORK_TREE",
    "GIT_INDEX_FILE",
    "GIT_NAMESPACE",
    "GIT_OBJECT_DIRECTORY",
    "GIT_PREFIX",
    "GIT_QUARANTINE_PATH",
    "GIT_SHALLOW_FILE",
    "GIT_WORK_TREE",
];
const SETTINGS: [&str; 8] = [
    "core.fsmonitor=false",
    "core.quotePath=false",
    "core.splitIndex=false",
    "core.untrackedCache=false",
    "gc.auto=0",
    "index.sparse=false",
    "maintenance.auto=false",
    "submodule.recurse=false",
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

    /// The repository in `git_directory`, with `top` as its working tree. git looks for no other one.
    pub fn open_other(&self, git_directory: &Path, top: &Path) -> Self {
        Self {
            program: self.program.clone(),
            top: top.into(),
            git_directory: git_directory.into(),
            prefix: PathBuf::new(),
        }
    }

    /// The directory that all linked working trees share.
    pub fn find_common_directory(&self) -> Result<PathBuf> {
        let printed = self.ask(&["rev-parse", "--git-common-dir"])?;
        Ok(self.top.join(printed.trim_end_matches('\n')))
    }

    /// The keys and values of its configuration, or of the file that `options` name.
    pub fn list_config(&self, options: &[&str]) -> Result<Vec<(String, String)>> {
        let printed = self.ask(&[&["config", "--list", "-z"], options].concat())?;
        let entries = split_items(&printed).map(|item| {
            let (key, value) = item.split_once('\n').unwrap_or((item, "true"));
            (key.into(), value.into())
        });
        Ok(entries.collect())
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
        for name in REPOSITORY_VARIABLES {
            command.env_remove(name);
        }
        for setting in SETTINGS {
            command.args(["-c", setting]);
        }
        command.args(arguments).current_dir(&self.top);
        command.env("GIT_TERMINAL_PROMPT", "0");
        if !self.git_directory.as_os_str().is_empty() {
            command.env("GIT_DIR", &self.git_directory);
            command.env("GIT_WORK_TREE", &self.top);
        }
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
