//! Runs `vagrant`, and ends what of it an earlier kitchen left running.

use std::path::Path;
use std::time::Duration;

use banquet_sdk::{Context, Error, Output, Result, Stdin};
use banquet_system::files::expand_home;
use banquet_system::{os, process};
use tokio::process::Command;

use crate::errors;
use crate::printed::{Found, Reader};
use crate::settings::Settings;

/// Marks our processes: its value is the environment's directory. No variable that a state makes.
const MARK: &str = "BANQUET_VAGRANT_ENVIRONMENT";
/// Time between two tries where another Vagrant holds a machine.
const TRY_AGAIN: Duration = Duration::from_millis(500);
/// So often Vagrant may stumble over what others remove.
const STUMBLES: u32 = 10;
const LOCK_TIMEOUT: Duration = Duration::from_secs(120);
/// Another Vagrant may need much longer for a box than for a machine.
const DOWNLOAD_TIMEOUT: Duration = Duration::from_secs(3600);
const DOWNLOAD_PAUSE: Duration = Duration::from_secs(3);
/// Variables of another Ruby, as `bundle exec rake` sets them. They break Vagrant's own Ruby.
const RUBY_VARIABLES: [&str; 8] = [
    "BUNDLE_BIN_PATH",
    "BUNDLE_GEMFILE",
    "GEM_HOME",
    "GEM_PATH",
    "GEM_ROOT",
    "RUBYLIB",
    "RUBYOPT",
    "_ORIGINAL_GEM_PATH",
];
/// Variables that would lead Vagrant to another environment, or make it print other things.
const MISLEADING: [&str; 5] = [
    "VAGRANT_CWD",
    "VAGRANT_VAGRANTFILE",
    "VAGRANT_DOTFILE_PATH",
    "VAGRANT_LOG",
    "VAGRANT_FORCE_COLOR",
];

/// The `vagrant` of a section, in an environment.
#[derive(Clone, Copy)]
pub struct Vagrant<'a> {
    pub cx: &'a Context,
    pub settings: &'a Settings,
    /// Directory of the environment.
    pub root: &'a Path,
    /// Name of a Vagrantfile to use in place of the usual one.
    pub file: Option<&'a str>,
}

impl<'a> Vagrant<'a> {
    pub fn new(cx: &'a Context, settings: &'a Settings, root: &'a Path) -> Self {
        Self {
            cx,
            settings,
            root,
            file: None,
        }
    }

    /// Runs `vagrant ARGUMENTS`, reporting what it does. Where another Vagrant holds the machine it
    /// is tried again until `lock_timeout`.
    pub async fn run(&self, arguments: &[&str]) -> Result<Found> {
        self.try_run(arguments).await.map_err(|(error, _)| error)
    }

    /// As [`run`](Self::run), without events.
    pub async fn ask(&self, arguments: &[&str]) -> Result<Found> {
        self.tried(arguments, None)
            .await
            .map_err(|(error, _)| error)
    }

    /// As [`run`](Self::run); an error comes with what was found.
    pub async fn try_run(&self, arguments: &[&str]) -> Result<Found, (Error, Found)> {
        self.tried(arguments, Some(&*self.cx.output)).await
    }

    async fn tried(
        &self,
        arguments: &[&str],
        output: Option<&dyn Output>,
    ) -> Result<Found, (Error, Found)> {
        let started = tokio::time::Instant::now();
        let (mut waited, mut stumbles) = (false, 0);
        loop {
            let (error, found) = match self.once(arguments, output).await {
                Ok(found) => return Ok(found),
                Err(failed) => failed,
            };
            if errors::is_stumble(&found) && stumbles < STUMBLES {
                stumbles += 1;
                let again = "vagrant again: what it looked at was another's, and went meanwhile";
                self.cx.note(again).await;
                continue;
            }
            let class = found.error.as_ref().map(|(class, _)| class.as_str());
            let (activity, limit, pause) = match class {
                Some(class) if errors::is_lock(class) => {
                    ("is at work with the machine", LOCK_TIMEOUT, TRY_AGAIN)
                }
                Some(class) if errors::is_download_lock(class) => {
                    ("is downloading the box", DOWNLOAD_TIMEOUT, DOWNLOAD_PAUSE)
                }
                _ => return Err((error, found)),
            };
            if started.elapsed() >= self.settings.lock_timeout.map_or(limit, |it| it.0) {
                return Err((error, found));
            }
            if !waited {
                waited = true;
                let note = format!("another Vagrant {activity}: waiting for it");
                self.cx.note(note).await;
            }
            tokio::time::sleep(pause).await;
        }
    }

    async fn once(
        &self,
        arguments: &[&str],
        output: Option<&dyn Output>,
    ) -> Result<Found, (Error, Found)> {
        let program = program(self.settings);
        let mut command = new(self.settings);
        command.args(arguments).arg("--machine-readable");
        command.current_dir(self.root).env(MARK, self.root);
        // No look for newer versions on the network.
        command.env("VAGRANT_CHECKPOINT_DISABLE", "1");
        for name in MISLEADING {
            command.env_remove(name);
        }
        if let Some(file) = self.file {
            command.env("VAGRANT_VAGRANTFILE", file);
        }
        let reader = Reader::new(output);
        let status = process::run(command, &Stdin::Empty, &reader).await;
        let found = reader.into_found();
        let what = format!("vagrant {}", arguments.first().unwrap_or(&""));
        match status {
            // The exit code may be that of a wrapper.
            Ok(status) if status.success() && found.error.is_none() => Ok(found),
            Ok(status) => Err((errors::failure(&what, status, &found), found)),
            Err(error) => Err((errors::not_started(program, error), found)),
        }
    }
}

pub fn program(settings: &Settings) -> &str {
    settings.vagrant_binary.as_deref().unwrap_or("vagrant")
}

/// A command that runs `vagrant_binary`, without arguments of our own.
pub fn new(settings: &Settings) -> Command {
    let program = program(settings);
    let words: Vec<&str> = if Path::new(program).is_file() {
        vec![program]
    } else {
        program.split_whitespace().collect()
    };
    let first = words.first().copied().unwrap_or(program);
    let mut command = os::command(expand_home(first, std::env::home_dir().as_deref()));
    command.args(words.iter().skip(1));
    for name in RUBY_VARIABLES {
        command.env_remove(name);
    }
    command
}

/// Fails if Vagrant is missing. A relative path starts in the environment, which may not exist yet.
pub fn check_installed(settings: &Settings) -> Result<()> {
    let command = new(settings);
    let name = command.as_std().get_program().to_string_lossy();
    let is_relative_path =
        name.contains(std::path::is_separator) && Path::new(&*name).is_relative();
    if is_relative_path || os::on_path(&name).is_some() {
        return Ok(());
    }
    let error = Error::unsupported(format!("start {name}: it is not installed"));
    Err(errors::not_started(program(settings), error))
}

/// What `program` answers. One that says nothing is named once the time of the call is over.
pub async fn answer<T>(
    cx: &Context,
    program: &str,
    asking: impl Future<Output = Result<T>>,
) -> Result<T> {
    cx.bounded(&format!("an answer of {program}"), asking).await
}

/// Ends Vagrants that a killed kitchen left at work in the environment at `root`. The caller holds
/// it alone. Says whether there were any.
pub async fn end_leftovers(cx: &Context, root: &Path) -> Result<bool> {
    const GONE: Duration = Duration::from_secs(10);
    let mut mark = std::ffi::OsString::from(format!("{MARK}="));
    mark.push(root);
    // Only Vagrant itself has this argument. What it has started may be machines.
    let is_clear = || Ok::<_, Error>(os::kill_leftovers("--machine-readable", &mark)? == 0);
    if is_clear()? {
        return Ok(false);
    }
    cx.note("ending the vagrant that an earlier kitchen left behind")
        .await;
    cx.poll(
        "ending an earlier vagrant",
        Duration::from_millis(20),
        GONE,
        || async { is_clear().map(|it| it.then_some(true)) },
    )
    .await
}

#[cfg(all(test, unix))]
mod tests {
    use banquet_sdk::Section;

    use super::*;

    #[test]
    fn the_binary_may_be_a_command_and_gets_no_variables_of_bundler() {
        let settings = Settings {
            vagrant_binary: Some("bundle exec vagrant".into()),
            ..Settings::default()
        };
        let command = new(&settings);
        let command = command.as_std();
        assert_eq!(command.get_program(), "bundle");
        assert_eq!(command.get_args().collect::<Vec<_>>(), ["exec", "vagrant"]);
        let mut variables = command.get_envs();
        assert!(variables.any(|(name, value)| name == "RUBYOPT" && value.is_none()));
    }

    #[tokio::test]
    async fn an_error_counts_although_a_wrapper_exits_with_0() {
        let root = tempfile::tempdir().unwrap();
        let script = "echo 1,,error-exit,Vagrant::Errors::VBoxManageError,the disk is busy";
        std::fs::write(root.path().join("wrapper"), script).unwrap();
        let vagrant = Vagrant {
            cx: &crate::for_tests::cx(Section::default()),
            settings: &Settings {
                vagrant_binary: Some("sh wrapper".into()),
                ..Settings::default()
            },
            root: root.path(),
            file: None,
        };
        let error = vagrant.run(&["destroy"]).await.unwrap_err();
        assert!(error.message.contains("the disk is busy"), "{error}");
    }

    #[tokio::test]
    async fn what_was_left_behind_is_ended_and_nothing_else() {
        let dir = tempfile::tempdir().unwrap();
        let start = |root: &Path, word: &str| {
            let mut command = std::process::Command::new("sh");
            command.args(["-c", "read line", word]).env(MARK, root);
            command.stdin(std::process::Stdio::piped()).spawn().unwrap()
        };
        let mut left = start(dir.path(), "--machine-readable");
        let mut machine = start(dir.path(), "--vm");
        let mut other = start(Path::new("/elsewhere"), "--machine-readable");
        // A zombie has no environment: it counts as gone.
        end_leftovers(&crate::for_tests::cx(Section::default()), dir.path())
            .await
            .unwrap();
        assert!(!left.wait().unwrap().success());
        for child in [&mut machine, &mut other] {
            assert!(child.try_wait().unwrap().is_none());
            child.kill().unwrap();
            child.wait().unwrap();
        }
    }
}
