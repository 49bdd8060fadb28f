//! A project, and the commands that are run in it.

use std::ops::Deref;
use std::path::PathBuf;
use std::process::{Command, Stdio};

use assert_cmd::assert::OutputAssertExt;

use super::{Ran, Running, cleanup};
use crate::environment::{ORDINARY, create_home, isolate};
use crate::process::is_root;
use crate::{Directory, repository};

/// Mounts the files of [`Project::with_subordinate_ids`], then runs its arguments.
const MOUNT_ACCOUNTS: &str =
    r#"for f in passwd subuid subgid; do mount --bind home/etc/$f /etc/$f; done; exec "$@""#;

/// The `kitchen` that cargo built for this test program. It is looked up at run time, because
/// `env!("CARGO_BIN_EXE_kitchen")` exists only in the root package.
pub fn kitchen_path() -> PathBuf {
    assert_cmd::cargo::cargo_bin("kitchen")
}

/// A temporary directory with a project in it. It has the methods of [`Directory`].
pub struct Project {
    directory: Directory,
    program: PathBuf,
    /// More options for the `destroy` that runs when the project is dropped.
    cleanup_options: String,
    environment: Vec<(String, String)>,
    /// Whether commands see no other variables.
    only_these: bool,
    /// Where the command is, if a user without rights runs a copy of it.
    copy: Option<PathBuf>,
    /// The group of that user.
    group: String,
    /// The words before the command, such as those that enter a namespace.
    prefix: Vec<String>,
}

impl Default for Project {
    fn default() -> Self {
        Self::new()
    }
}

impl Project {
    /// An empty project.
    pub fn new() -> Self {
        let directory = Directory::with_prefix("kitchen-test-");
        create_home(&directory.path().join("home"));
        Self {
            directory,
            program: kitchen_path(),
            cleanup_options: String::new(),
            environment: Vec::new(),
            only_these: false,
            copy: None,
            group: ORDINARY.into(),
            prefix: Vec::new(),
        }
    }

    /// A copy of a directory of the repository (`fixtures/hello-db`).
    pub fn copy_of(path: &str) -> Self {
        let project = Self::new();
        project.copy_from(&repository().join(path));
        project
    }

    /// With a file; its directories are made.
    #[must_use]
    pub fn file(self, path: &str, text: &str) -> Self {
        self.write(path, text);
        self
    }

    /// With a file that can be executed.
    #[must_use]
    pub fn script(self, path: &str, text: &str) -> Self {
        self.write_script(path, text);
        self
    }

    /// Runs another build of `kitchen`.
    #[must_use]
    pub fn program(mut self, path: PathBuf) -> Self {
        self.program = path;
        self
    }

    /// Adds options to the `destroy` that runs when the project is dropped.
    #[must_use]
    pub fn cleanup_options(mut self, options: &str) -> Self {
        self.cleanup_options = options.into();
        self
    }

    /// With a variable in the environment of every command.
    #[must_use]
    pub fn env(mut self, name: &str, value: &str) -> Self {
        self.environment.push((name.into(), value.into()));
        self
    }

    /// Every command is run behind these words: `unshare -n kitchen …`.
    #[must_use]
    pub fn behind(mut self, words: impl IntoIterator<Item = impl Into<String>>) -> Self {
        self.prefix.extend(words.into_iter().map(Into::into));
        self
    }

    /// Commands see no variables but those that [`Project::env`] gives them.
    #[must_use]
    pub fn no_other_env(mut self) -> Self {
        self.only_these = true;
        self
    }

    /// Every command is run by a user without rights: whoever runs the tests, or, where that is
    /// root, a user of its own that needs no account.
    #[must_use]
    pub fn as_ordinary_user(mut self) -> Self {
        if is_root() {
            let copy = self.path().join("home/kitchen");
            // By another process: a file that this one has open for writing cannot be run while a
            // command that another test starts has inherited it.
            let mut cp = Command::new("cp");
            cp.arg(&self.program).arg(&copy).assert().success();
            let mut chown = Command::new("chown");
            chown.args(["-R", &format!("{ORDINARY}:{ORDINARY}")]);
            chown.arg(self.path()).assert().success();
            self.copy = Some(copy);
        }
        self
    }

    /// The user of [`Project::as_ordinary_user`] is in this group.
    #[must_use]
    pub fn in_group(mut self, group: u32) -> Self {
        self.group = group.to_string();
        self
    }

    /// As [`Project::as_ordinary_user`], with an account `tester` and this text in `/etc/subuid`
    /// and `/etc/subgid`. Only the commands see these files. It needs root.
    #[must_use]
    pub fn with_subordinate_ids(self, table: &str) -> Self {
        let mut accounts = std::fs::read_to_string("/etc/passwd").expect("/etc/passwd");
        accounts.push_str(&format!("tester:x:{ORDINARY}:{ORDINARY}::/:/bin/sh\n"));
        self.file("home/etc/passwd", &accounts)
            .file("home/etc/subuid", table)
            .file("home/etc/subgid", table)
            .as_ordinary_user()
    }

    /// What `validate` says but for files of the project that are not there: its messages.
    pub fn problems_but_for_files(&self) -> Vec<String> {
        let ran = self.kitchen("validate --json");
        let output: serde_json::Value = serde_json::from_str(&ran.out)
            .unwrap_or_else(|error| panic!("{error}: {}", ran.transcript()));
        let problems = output["problems"].as_array().expect("problems").iter();
        let messages = problems.map(|it| it["message"].as_str().expect("a message").to_owned());
        let of_files = [
            "no such file",
            "no such directory",
            "no such manifest",
            "no directory",
            "no playbook is set",
        ];
        messages
            .filter(|message| !of_files.iter().any(|it| message.contains(it)))
            .collect()
    }

    /// Runs `kitchen` with these arguments, split as a shell would, until it ends.
    #[track_caller]
    pub fn kitchen(&self, arguments: &str) -> Ran {
        self.start(arguments).wait()
    }

    /// Starts `kitchen` and goes on.
    #[track_caller]
    pub fn start(&self, arguments: &str) -> Running {
        let mut command = self.command(arguments);
        command.stdin(Stdio::null());
        Running::new(format!("kitchen {arguments}"), command)
    }

    /// Starts `kitchen` on a terminal of its own (100 columns, 30 lines), to which
    /// [`Running::types`] types; needs `script` of util-linux.
    #[track_caller]
    pub fn terminal(&self, arguments: &str) -> Running {
        self.terminal_of(100, arguments)
    }

    /// As [`Project::terminal`], with so many columns.
    #[track_caller]
    pub fn terminal_of(&self, columns: u16, arguments: &str) -> Running {
        let inner = self.command(arguments);
        let words = std::iter::once(inner.get_program()).chain(inner.get_args());
        let words: Vec<_> = words.map(|word| word.to_string_lossy()).collect();
        let line = format!(
            "stty cols {columns} rows 30; exec {}",
            shell_words::join(words.iter())
        );
        let mut command = Command::new("script");
        command
            .args(["--quiet", "--return", "--command", &line, "/dev/null"])
            .current_dir(self.path())
            .env("TERM", "xterm")
            .env("SHELL", "/bin/sh")
            .env("PS1", "shell> ")
            .stdin(Stdio::piped());
        for (name, value) in inner.get_envs() {
            match value {
                Some(value) => command.env(name, value),
                None => command.env_remove(name),
            };
        }
        Running::new(format!("kitchen {arguments}, on a terminal"), command)
    }

    /// The command, for what the rest does not offer.
    pub fn command(&self, arguments: &str) -> Command {
        // The kitchen of a killed test may still be ending its run.
        cleanup::register(self.path(), self.destroy_command().arg("--wait"));
        self.build_command(arguments)
    }

    /// Another program, in the project's directory and with its home directory.
    pub fn other_command(&self, program: &str) -> Command {
        let mut command = Command::new(program);
        isolate(command.current_dir(self.path()), &self.path().join("home"));
        command
    }

    /// A shell for `script`, in which `kitchen` is the program under test. It ends at the first failure.
    pub fn script_command(&self, script: &str) -> Command {
        let mut command = self.other_command("sh");
        command.args(["-ec", &format!("kitchen() {{ \"$0\" \"$@\"; }}\n{script}")]);
        command.arg(&self.program);
        command
    }

    fn destroy_command(&self) -> Command {
        self.build_command(&format!("destroy all --snapshots {}", self.cleanup_options))
    }

    fn build_command(&self, arguments: &str) -> Command {
        let mut command = match &self.copy {
            None => Command::new(&self.program),
            Some(copy) => {
                let mut command = Command::new("setpriv");
                if self.has("home/etc/subuid") {
                    command = Command::new("unshare");
                    command.args(["-m", "sh", "-ec", MOUNT_ACCOUNTS, "sh", "setpriv"]);
                }
                command
                    .args([
                        "--reuid",
                        ORDINARY,
                        "--regid",
                        &self.group,
                        "--clear-groups",
                    ])
                    .arg(copy);
                command
            }
        };
        if let Some((program, words)) = self.prefix.split_first() {
            let inner = std::mem::replace(&mut command, Command::new(program));
            command.args(words).arg(inner.get_program());
            command.args(inner.get_args());
        }
        if self.only_these {
            for (name, _) in std::env::vars_os() {
                command.env_remove(name);
            }
        }
        isolate(&mut command, &self.path().join("home"));
        command
            .args(shell_words::split(arguments).expect("arguments"))
            .current_dir(self.path())
            .envs(self.environment.iter().map(|(k, v)| (k, v)));
        command
    }
}

impl Deref for Project {
    type Target = Directory;

    fn deref(&self) -> &Directory {
        &self.directory
    }
}

impl Drop for Project {
    fn drop(&mut self) {
        if self.has(".kitchen") {
            // What is left of a failed test; of a passed one nothing is.
            let _ = self
                .destroy_command()
                .stdout(Stdio::null())
                .stderr(Stdio::null())
                .status();
        }
        cleanup::unregister(self.path());
    }
}
