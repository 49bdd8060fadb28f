use std::io::{ErrorKind, Read};
use std::net::{TcpListener, TcpStream};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

pub const LIMIT: Duration = Duration::from_secs(90);

/// The directory of the built programs.
fn programs() -> PathBuf {
    let test = std::env::current_exe().unwrap();
    test.ancestors().nth(2).unwrap().into()
}

fn kitchen() -> PathBuf {
    std::env::var_os("BANQUET_KITCHEN").map_or_else(|| programs().join("kitchen"), PathBuf::from)
}

/// A project in a directory whose name needs quoting. Dropping it destroys its machines.
pub struct Project {
    directory: tempfile::TempDir,
    variables: Vec<(String, String)>,
}

impl Project {
    pub fn empty() -> Self {
        let directory = tempfile::Builder::new().prefix("my tests ü").tempdir();
        Self {
            directory: directory.unwrap(),
            variables: Vec::new(),
        }
    }

    pub fn new(config: &str) -> Self {
        Self::empty().file("kitchen.yml", config)
    }

    /// A cluster `pair-p` of the dummy members `a` and `b`. Each line of `steps` is a step.
    pub fn dummies(steps: &str) -> Self {
        let steps: String = steps.lines().map(|it| format!("  - {it}\n")).collect();
        Self::new(&format!(
            "driver: dummy\ntransport: dummy\nprovisioner: dummy\nverifier: dummy\n\
             platforms: [{{name: p}}]\nsuites: [{{name: a}}, {{name: b}}]\n\
             multisuites:\n- name: pair\n  steps:\n  - concurrent: [converge a, converge b]\n{steps}"
        ))
    }

    pub fn file(self, name: &str, text: &str) -> Self {
        let path = self.path().join(name);
        std::fs::create_dir_all(path.parent().unwrap()).unwrap();
        std::fs::write(path, text).unwrap();
        self
    }

    pub fn env(mut self, name: &str, value: &str) -> Self {
        self.variables.push((name.into(), value.into()));
        self
    }

    pub fn path(&self) -> &Path {
        self.directory.path()
    }

    pub fn read(&self, name: &str) -> String {
        std::fs::read_to_string(self.path().join(name)).expect(name)
    }

    /// The command, whose output goes to the file `output`.
    fn command(&self, program: &Path, arguments: &[&str], output: &str) -> Command {
        let mut command = Command::new(program);
        banquet_test_kit::isolate(&mut command, &self.path().join("home"));
        let inherited = std::env::var_os("PATH").unwrap();
        let path = [self.path().join("bin"), programs()].into_iter();
        let path = std::env::join_paths(path.chain(std::env::split_paths(&inherited)));
        let output = std::fs::File::create(self.path().join(output)).unwrap();
        command.args(arguments).current_dir(self.path());
        command
            .env("PATH", path.unwrap())
            .envs(self.variables.clone());
        command.env_remove("GITHUB_ACTIONS").env_remove("CI");
        command
            .stdin(Stdio::null())
            .stdout(output.try_clone().unwrap())
            .stderr(output);
        command
    }

    /// Starts `kitchen test` in the background. Its output goes to `test.txt`.
    pub fn start_test(&self) -> std::process::Child {
        self.command(&kitchen(), &["test"], "test.txt")
            .spawn()
            .unwrap()
    }

    /// As `start_test`. Closing the input of the child presses ctrl-C.
    pub fn start_test_on_console(&self) -> std::process::Child {
        let (probe, kitchen) = (programs().join("banquet-probe"), kitchen());
        let arguments = ["interrupt", kitchen.to_str().unwrap(), "test"];
        let mut command = self.command(&probe, &arguments, "test.txt");
        #[cfg(windows)]
        {
            const CREATE_NO_WINDOW: u32 = 0x0800_0000;
            std::os::windows::process::CommandExt::creation_flags(&mut command, CREATE_NO_WINDOW);
        }
        command.stdin(Stdio::piped()).spawn().unwrap()
    }

    /// Runs the command, checks its exit code, and returns all that it printed.
    #[track_caller]
    pub fn kitchen(&self, arguments: &[&str], code: i32) -> String {
        let actual = self.run(arguments);
        let output = self.read("output.txt");
        assert_eq!(actual, Some(code), "kitchen {arguments:?}\n{output}");
        output
    }

    fn run(&self, arguments: &[&str]) -> Option<i32> {
        finish(
            &mut self
                .command(&kitchen(), arguments, "output.txt")
                .spawn()
                .unwrap(),
        )
    }
}

impl Drop for Project {
    fn drop(&mut self) {
        if self.path().join(".kitchen/locks").exists() {
            self.run(&["destroy"]);
        }
    }
}

/// The exit code. A process that takes too long is killed, and has none.
pub fn finish(child: &mut std::process::Child) -> Option<i32> {
    let status = poll(|| child.try_wait().unwrap());
    if status.is_none() {
        child.kill().unwrap();
    }
    status?.code()
}

fn poll<T>(mut attempt: impl FnMut() -> Option<T>) -> Option<T> {
    let started = Instant::now();
    while started.elapsed() < LIMIT {
        if let Some(found) = attempt() {
            return Some(found);
        }
        std::thread::sleep(Duration::from_millis(20));
    }
    None
}

#[track_caller]
pub fn assert_has(text: &str, wanted: &str) {
    assert!(text.contains(wanted), "no {wanted:?} in:\n{text}");
}

/// Watches a process `banquet-probe hold`, which has a connection to it as long as it lives.
pub struct Watcher(TcpListener);

impl Watcher {
    pub fn new() -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        listener.set_nonblocking(true).unwrap();
        Self(listener)
    }

    /// A step that starts the process as a grandchild of the shell. `mode` is that of the probe.
    pub fn step(&self, mode: &str) -> String {
        let address = self.0.local_addr().unwrap();
        format!("{{step: run, command: 'banquet-probe {mode} {address}'}}")
    }

    pub fn wait_for_start(&self) -> Holder {
        let (stream, _) = poll(|| self.0.accept().ok()).expect("the process has not started");
        stream.set_nonblocking(false).unwrap();
        Holder(stream)
    }
}

/// Dropping it ends the process.
pub struct Holder(TcpStream);

impl Holder {
    pub fn ends_within(&mut self, limit: Duration) -> bool {
        self.0.set_read_timeout(Some(limit)).unwrap();
        let read = self.0.read(&mut [0]);
        !read.is_err_and(|it| matches!(it.kind(), ErrorKind::WouldBlock | ErrorKind::TimedOut))
    }
}
