//! The one way to run a process of the workstation.

mod detours;
mod ends;
mod output;
mod start;
pub mod unlisted;
mod utf16;

use std::io;
use std::path::Path;
use std::pin::pin;
use std::process::{ExitStatus as StdExitStatus, Stdio};

use tokio::io::AsyncWriteExt;
use tokio::process::Command;

pub use detours::{ENGINE_DETOUR, apply_engine_detour, check_redirection};
pub use ends::{Ends, kill_group};
pub use output::{Collect, LineSplitter, LineWriter, MAX_LINE, forward};
pub use start::{Bond, PATH_PREFIX, Started, path, spawn, start};

use banquet_sdk::{Context, Error, ExitStatus, Output, Result, Stdin, Stream};

use crate::os;
pub use crate::os::{kill, shell};
pub use output::Progress;
use output::{left_behind, pump};

/// The variables of this process that are valid UTF-8.
pub fn variables() -> impl Iterator<Item = (String, String)> {
    std::env::vars_os()
        .filter_map(|(name, value)| Some((name.into_string().ok()?, value.into_string().ok()?)))
}

/// As [`shell`], for a user's code, which must not find itself in the list of processes.
pub fn unlisted_shell(prefix: &[String], line: &str) -> Command {
    // A prefix may drop variables.
    if os::IS_WINDOWS || (!prefix.is_empty() && !unlisted::reads_process_list(line)) {
        return shell(prefix, line);
    }
    let mut command = shell(prefix, unlisted::RUN);
    command.env(unlisted::VARIABLE, line);
    command
}

/// A command of the user's for the workstation's shell: behind [`Context::local_prefix`], in the
/// configuration's directory, with [`Context::environment`]. The caller may change both, then hands
/// it to [`run`].
pub fn local_command(cx: &Context, line: &str) -> Command {
    let mut command = unlisted_shell(&cx.local_prefix, line);
    command.current_dir(&cx.root).envs(&cx.environment);
    command
}

/// Runs `command` in a process group of its own; its output goes to `output` line by line.
/// Dropping the future, or a `kill -9` of this process, kills the whole group and all that
/// descends from the command. A non-zero exit is an answer, not an error. What processes print that
/// outlive the command is not waited for.
pub async fn run(mut command: Command, stdin: &Stdin, output: &dyn Output) -> Result<ExitStatus> {
    let name = name_of(&command);
    output
        .debug(|| format!("run on the workstation: {}", words_of(&command)))
        .await;
    crate::no_proxy::apply(command.as_std_mut());
    let directory = command.as_std().get_current_dir().map(Path::to_path_buf);
    command.stdout(Stdio::piped()).stderr(Stdio::piped());
    command.stdin(match stdin {
        Stdin::Empty => Stdio::null(),
        Stdin::Bytes(_) => Stdio::piped(),
    });
    let mut started = start(command, Ends::Family).map_err(|error| match directory {
        // The system's message would blame the program.
        Some(directory) if !directory.is_dir() => Error::machine(format!(
            "start {name}: no directory {}",
            directory.display()
        )),
        _ => start_error(&name, &error),
    })?;
    let child = &mut started.child;
    let (input, out, err) = (
        child.stdin().take(),
        child.stdout().take(),
        child.stderr().take(),
    );
    let feed = async {
        if let (Some(mut pipe), Stdin::Bytes(bytes)) = (input, stdin) {
            // A command that does not read all of its input is no error.
            let _ = pipe.write_all(bytes).await;
        }
    };
    let progress = [Progress::default(), Progress::default()];
    let working = async {
        let (_, pumped) = tokio::join!(feed, async {
            tokio::try_join!(
                pump(out, Stream::Out, output, &progress[0]),
                pump(err, Stream::Err, output, &progress[1])
            )
        });
        pumped.map(|_| ())
    };
    let status = finish(started, working, &progress).await?;
    tracing::debug!(program = name, %status, "process ended");
    Ok(exit_status(status))
}

/// A program that is missing or not executable stays so, and a second run cannot help.
pub fn start_error(program: &str, error: &io::Error) -> Error {
    let message = format!("start {program}: {error}");
    match error.kind() {
        io::ErrorKind::NotFound | io::ErrorKind::PermissionDenied => Error::unsupported(message),
        _ => Error::machine(message),
    }
}

/// Waits for a command while `working` serves its pipes, but not for processes that outlive it.
pub async fn finish(
    Started { mut child, bond }: Started,
    working: impl Future<Output = Result<()>>,
    progress: &[Progress; 2],
) -> Result<StdExitStatus> {
    let group = Group(child.id(), bond);
    let mut working = pin!(working);
    let (status, pumped) = tokio::select! {
        status = child.wait() => (status?, None),
        pumped = working.as_mut() => (child.wait().await?, Some(pumped)),
    };
    group.ended();
    crate::Owner::record_exit(exit_status(status));
    match pumped {
        Some(pumped) => pumped?,
        None => tokio::select! {
            pumped = working => pumped?,
            () = left_behind(progress) => {}
        },
    }
    Ok(status)
}

/// Without quotes, which would keep a secret from being recognised.
fn words_of(command: &Command) -> String {
    let code = detours::find_variable(command, unlisted::VARIABLE);
    let words = command.as_std().get_args().map(|word| match code {
        Some(code) if word == unlisted::RUN => code,
        _ => word,
    });
    words.fold(name_of(command), |line, word| {
        format!("{line} {}", word.display())
    })
}

fn name_of(command: &Command) -> String {
    let program = command.as_std().get_program();
    program.to_string_lossy().into_owned()
}

/// Runs `command` and gives what it printed on standard output, as text; fails unless it exits
/// with 0, saying what it printed on standard error.
pub async fn capture(command: Command) -> Result<String> {
    let name = name_of(&command);
    let text = Collect::default();
    let status = run(command, &Stdin::Empty, &text).await?;
    let (out, err) = text.into_parts();
    if status.success() {
        return Ok(out);
    }
    let mut error = Error::machine(format!("{name}: exit code {}: {}", status.0, err.trim()));
    error.exit_code = Some(status.0);
    Err(error)
}

/// The exit code of a process of the workstation, signals as 128 plus their number.
pub fn exit_status(status: StdExitStatus) -> ExitStatus {
    let of_signal = os::ending_signal(status).map(|signal| 128 + signal);
    match of_signal.or(status.code()).unwrap_or(1) {
        // The code of cmd.exe for a command that it cannot find.
        9009 => ExitStatus(127),
        code => ExitStatus(code),
    }
}

/// Kills the process group of a command whose future was dropped, and what descends from it.
struct Group(
    Option<u32>,
    #[expect(dead_code, reason = "it goes once the group is gone")] Bond,
);

impl Group {
    fn ended(mut self) {
        self.0 = None;
    }
}

impl Drop for Group {
    fn drop(&mut self) {
        if let Some(id) = self.0.take() {
            kill(id, Ends::Family);
        }
    }
}

#[cfg(all(test, unix))]
mod tests {
    use std::time::Duration;

    use super::*;

    fn sh(script: &str) -> Command {
        let mut command = Command::new("sh");
        command.args(["-c", script]);
        command
    }

    #[tokio::test]
    async fn a_missing_directory_or_program_is_named() {
        let mut command = sh("true");
        command.current_dir("/no/such/place");
        let error = capture(command).await.unwrap_err();
        assert_eq!(error.message, "start sh: no directory /no/such/place");
        let error = capture(Command::new("no-such-program")).await.unwrap_err();
        assert!(error.message.starts_with("start no-such-program: "));
    }

    #[tokio::test]
    async fn a_process_left_behind_holds_nothing() {
        let text = Collect::default();
        let started = std::time::Instant::now();
        let status = run(
            sh("echo begin; sleep 600 & echo $!; exit 3"),
            &Stdin::Empty,
            &text,
        )
        .await
        .unwrap();
        assert_eq!(status, ExitStatus(3));
        assert!(started.elapsed() < Duration::from_secs(60));
        let (out, _) = text.into_parts();
        let pid = out.strip_prefix("begin\n").unwrap().trim();
        capture(sh(&format!("kill {pid}"))).await.unwrap();
    }

    #[banquet_test_kit::needs("time")]
    #[tokio::test]
    async fn a_noisy_process_left_behind_holds_nothing() {
        let text = Collect::default();
        let script = "yes >&2 & echo $!";
        run(sh(script), &Stdin::Empty, &text).await.unwrap();
        // It may be gone already: its pipe broke.
        let (out, _) = text.into_parts();
        run(
            sh(&format!("kill {out}")),
            &Stdin::Empty,
            &banquet_sdk::Discard,
        )
        .await
        .unwrap();
    }

    #[tokio::test]
    async fn what_was_printed_before_the_end_is_complete() {
        let script = "sleep 600 >&2 & seq 5000; echo $!";
        let printed = capture(sh(script)).await.unwrap();
        let (numbers, pid) = printed.trim().rsplit_once('\n').unwrap();
        assert!(numbers.lines().eq((1..=5000).map(|i| i.to_string())));
        capture(sh(&format!("kill {pid}"))).await.unwrap();
    }

    #[cfg(target_os = "linux")]
    #[banquet_test_kit::needs("pgrep")]
    #[tokio::test]
    async fn dropping_kills_the_group_and_sessions_below_it() {
        let directory = tempfile::tempdir().unwrap();
        let pids = directory.path().join("pids");
        let script = format!(
            "sleep 600 & one=$!; setsid sh -c 'sleep 600; :' & two=$!
             until three=$(pgrep -P $two sleep); do :; done
             echo $$ $one $two $three > {0}.new; mv {0}.new {0}; wait",
            pids.display()
        );
        let work = run(sh(&script), &Stdin::Empty, &banquet_sdk::Discard);
        let noted = async {
            while !pids.exists() {
                tokio::time::sleep(Duration::from_millis(5)).await;
            }
        };
        tokio::select! {
            ended = work => panic!("it lasts, yet {ended:?}"),
            () = noted => {}
        }
        for pid in std::fs::read_to_string(&pids).unwrap().split_whitespace() {
            // `ps` shows a zombie as Z: dead, and not yet reaped.
            let gone = sh(&format!(
                "while kill -0 {pid} && ! ps -o stat= -p {pid} | grep -q Z; do sleep 0.01; done"
            ));
            tokio::time::timeout(
                Duration::from_secs(20),
                run(gone, &Stdin::Empty, &banquet_sdk::Discard),
            )
            .await
            .expect("the process is gone")
            .unwrap();
        }
    }

    #[tokio::test]
    async fn a_spawned_wrapper_ends_with_its_program() {
        use tokio::io::AsyncReadExt;
        let mut command = sh("sleep 600 & echo; wait");
        command.stdout(Stdio::piped());
        let (mut child, bond) = spawn(command).unwrap();
        let mut output = child.stdout.take().unwrap();
        output.read_u8().await.unwrap();
        drop((child, bond));
        let closed = tokio::time::timeout(Duration::from_secs(60), output.read_u8()).await;
        assert_eq!(
            closed.unwrap().unwrap_err().kind(),
            io::ErrorKind::UnexpectedEof
        );
    }

    #[tokio::test]
    async fn a_command_is_captured() {
        let mut command = Command::new("sh");
        command.args(["-c", "printf 'a\nb'"]);
        assert_eq!(capture(command).await.unwrap(), "a\nb\n");
    }

    #[tokio::test]
    async fn a_signal_is_128_and_its_number() {
        let mut command = Command::new("sh");
        command.args(["-c", "kill -TERM $$"]);
        assert_eq!(
            run(command, &Stdin::Empty, &banquet_sdk::Discard)
                .await
                .unwrap(),
            ExitStatus(143)
        );
    }
}
