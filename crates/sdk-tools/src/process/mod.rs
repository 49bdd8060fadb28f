//! The one way to run a process of the workstation.

mod ends;
#[cfg(unix)]
mod guard;
mod start;
mod utf16;

use std::path::Path;
use std::pin::pin;
use std::process::{ExitStatus as StdExitStatus, Stdio};
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering::Relaxed};
use std::time::Duration;

use tokio::io::{AsyncBufReadExt, AsyncRead, AsyncWriteExt, BufReader};
use tokio::process::Command;

pub use ends::Ends;
pub use start::{Bond, Started, spawn, start};

use banquet_sdk::{Context, Error, ExitStatus, Line, Output, Result, Stdin, Stream};

pub use start::path;
use utf16::Utf16Output;

/// Longest piece of a line that is handed on at once, in bytes; a longer line comes in pieces.
pub const MAX_LINE: usize = 64 * 1024;

/// How long the pipes of a command that has ended may be empty before a process that it left behind
/// is taken to hold them.
const GRACE: Duration = Duration::from_millis(100);
/// What is read at most once a command has ended: more than any pipe holds.
const REST: u64 = 1 << 20;

/// A command line for the workstation's shell, behind the words of `prefix`.
pub fn shell(prefix: &[String], line: &str) -> Command {
    let shell = if cfg!(windows) {
        ["cmd", "/C", line]
    } else {
        ["sh", "-c", line]
    };
    let mut words = prefix.iter().map(String::as_str).chain(shell);
    let mut command = Command::new(words.next().unwrap_or_default());
    command.args(words);
    command
}

/// A command of the user's for the workstation's shell: behind [`Context::local_prefix`], in the
/// configuration's directory, with [`Context::environment`]. The caller may change both, then hands
/// it to [`run`].
pub fn local_command(cx: &Context, line: &str) -> Command {
    let mut command = shell(&cx.local_prefix, line);
    command.current_dir(&cx.root).envs(&cx.environment);
    command
}

/// Runs `command` in a process group of its own; its output goes to `output` line by line.
/// Dropping the future, or a `kill -9` of this process, kills the whole group and, on Linux, all that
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
    let Started { mut child, bond } =
        start(command, Ends::Family).map_err(|error| match directory {
            // The system's message would blame the program.
            Some(directory) if !directory.is_dir() => Error::machine(format!(
                "start {name}: no directory {}",
                directory.display()
            )),
            _ => Error::machine(format!("start {name}: {error}")),
        })?;
    let group = Group(child.id(), bond);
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
    let mut working = pin!(async {
        let (_, pumped) = tokio::join!(feed, async {
            tokio::try_join!(
                pump(out, Stream::Out, output, &progress[0]),
                pump(err, Stream::Err, output, &progress[1])
            )
        });
        pumped.map(|_| ())
    });
    let (status, pumped) = tokio::select! {
        status = child.wait() => (status?, None),
        pumped = working.as_mut() => (child.wait().await?, Some(pumped)),
    };
    group.ended();
    tracing::debug!(program = name, %status, "process ended");
    match pumped {
        Some(pumped) => pumped?,
        None => tokio::select! {
            pumped = working => pumped?,
            () = left_behind(&progress) => {}
        },
    }
    Ok(exit_status(status))
}

/// Without quotes, which would keep a secret from being recognised.
fn words_of(command: &Command) -> String {
    let words = command.as_std().get_args();
    words.fold(name_of(command), |line, word| {
        format!("{line} {}", word.display())
    })
}

fn name_of(command: &Command) -> String {
    let program = command.as_std().get_program();
    program.to_string_lossy().into_owned()
}

/// How far a pump is.
#[derive(Debug, Default)]
struct Progress {
    /// It waits for the pipe, not for the output.
    idle: AtomicBool,
    read: AtomicU64,
}

/// Returns once the pipes of a command that has ended hold nothing of it any more.
async fn left_behind(progress: &[Progress; 2]) {
    let read = || -> u64 { progress.iter().map(|p| p.read.load(Relaxed)).sum() };
    let limit = read() + REST;
    loop {
        tokio::time::sleep(GRACE).await;
        if progress.iter().all(|p| p.idle.load(Relaxed)) || read() > limit {
            return;
        }
    }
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

/// Keeps the last MiB of each stream.
#[derive(Debug, Default)]
pub struct Collect(std::sync::Mutex<(String, String)>);

impl Collect {
    const KEPT: usize = 1 << 20;

    /// Standard output and standard error, each line with its end.
    pub fn into_parts(self) -> (String, String) {
        self.0
            .into_inner()
            .unwrap_or_else(std::sync::PoisonError::into_inner)
    }
}

#[banquet_sdk::async_trait]
impl Output for Collect {
    async fn line(&self, line: Line) {
        let mut both = self
            .0
            .lock()
            .unwrap_or_else(std::sync::PoisonError::into_inner);
        let text = if line.stream == Stream::Out {
            &mut both.0
        } else {
            &mut both.1
        };
        text.push_str(&line.text);
        text.push('\n');
        if text.len() > 2 * Self::KEPT {
            let mut cut = text.len() - Self::KEPT;
            while !text.is_char_boundary(cut) {
                cut += 1;
            }
            text.drain(..cut);
        }
    }
}

/// Reads `pipe` to its end, line by line; bytes that are not UTF-8 are replaced.
pub async fn forward(
    pipe: Option<impl AsyncRead + Unpin>,
    stream: Stream,
    output: &dyn Output,
) -> Result<()> {
    pump(pipe, stream, output, &Progress::default()).await
}

async fn pump(
    pipe: Option<impl AsyncRead + Unpin>,
    stream: Stream,
    output: &dyn Output,
    progress: &Progress,
) -> Result<()> {
    let mut splitter = LineSplitter::default();
    if let Some(pipe) = pipe {
        let mut reader = BufReader::with_capacity(MAX_LINE, pipe);
        loop {
            progress.idle.store(true, Relaxed);
            let chunk = reader.fill_buf().await?;
            progress.idle.store(false, Relaxed);
            if chunk.is_empty() {
                break;
            }
            let read = chunk.len();
            let lines = splitter.push(chunk);
            reader.consume(read);
            progress.read.fetch_add(read as u64, Relaxed);
            for text in lines {
                output.line(Line { stream, text }).await;
            }
        }
    }
    if let Some(text) = splitter.finish() {
        output.line(Line { stream, text }).await;
    }
    // At its end a pipe has no more to come.
    progress.idle.store(true, Relaxed);
    Ok(())
}

/// Cuts chunks of bytes into lines of at most [`MAX_LINE`] bytes. It decodes UTF-16 that follows a
/// byte order mark.
#[derive(Debug, Default)]
pub struct LineSplitter {
    line: Vec<u8>,
    utf16: Option<Utf16Output>,
}

impl LineSplitter {
    /// Takes a chunk; gives the lines that are whole with it.
    pub fn push(&mut self, chunk: &[u8]) -> Vec<String> {
        let mut lines = Vec::new();
        for piece in chunk.split_inclusive(|byte| *byte == b'\n') {
            if self.utf16.is_some() {
                self.push_utf16(piece, &mut lines);
                continue;
            }
            self.line.extend_from_slice(piece);
            if let Some((utf16, text)) = Utf16Output::detect(&self.line) {
                let text = text.to_vec();
                self.line.clear();
                self.utf16 = Some(utf16);
                self.push_utf16(&text, &mut lines);
            } else {
                self.take_lines(&mut lines);
            }
        }
        lines
    }

    /// What came after the last line end.
    pub fn finish(&mut self) -> Option<String> {
        if let Some(utf16) = self.utf16.take() {
            self.line.extend(utf16.into_pending());
        }
        (!self.line.is_empty()).then(|| self.cut(self.line.len()))
    }

    fn push_utf16(&mut self, bytes: &[u8], lines: &mut Vec<String>) {
        let Some(mut utf16) = self.utf16.take() else {
            return;
        };
        let (converted, has_ended) = utf16.convert(bytes);
        self.utf16 = (!has_ended).then_some(utf16);
        for piece in converted.split_inclusive(|byte| *byte == b'\n') {
            self.line.extend_from_slice(piece);
            self.take_lines(lines);
        }
    }

    fn take_lines(&mut self, lines: &mut Vec<String>) {
        let whole = self.line.last() == Some(&b'\n');
        while self.line.len() > MAX_LINE {
            lines.push(self.cut(character_start(&self.line, MAX_LINE)));
        }
        if whole {
            lines.push(self.cut(self.line.len()));
        }
    }

    fn cut(&mut self, length: usize) -> String {
        let line = &self.line[..length];
        let text = match line.strip_suffix(b"\n") {
            Some(text) => text.strip_suffix(b"\r").unwrap_or(text),
            None => line,
        };
        let text = String::from_utf8_lossy(text).into_owned();
        self.line.drain(..length);
        text
    }
}

/// Where the UTF-8 character around `at` begins; `at` itself where there is none.
fn character_start(bytes: &[u8], at: usize) -> usize {
    (at.saturating_sub(3)..=at)
        .rev()
        .find(|i| bytes[*i] & 0xc0 != 0x80)
        .unwrap_or(at)
}

/// The exit code of a process of the workstation, signals as 128 plus their number.
pub fn exit_status(status: StdExitStatus) -> ExitStatus {
    #[cfg(unix)]
    {
        use std::os::unix::process::ExitStatusExt;
        if let Some(signal) = status.signal() {
            return ExitStatus(128 + signal);
        }
    }
    ExitStatus(status.code().unwrap_or(1))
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

/// Kills the process group that `id` leads, and what else ends with it.
pub fn kill(id: u32, ends: Ends) {
    if ends == Ends::Group {
        return kill_group(id);
    }
    #[cfg(unix)]
    {
        use rustix::process::{Pid, Signal, kill_process};
        let family = crate::procfs::descendants(id);
        kill_group(id);
        let pids = family.into_iter();
        for pid in pids.filter_map(|id| Pid::from_raw(id.cast_signed())) {
            let _ = kill_process(pid, Signal::KILL);
        }
    }
}

/// Kills the process group that `id` leads or led.
pub fn kill_group(id: u32) {
    #[cfg(unix)]
    {
        use rustix::process::{Pid, Signal, kill_process_group};
        // Already gone is what is wanted.
        let _ = Pid::from_raw(id.cast_signed()).map(|pid| kill_process_group(pid, Signal::KILL));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lines_are_cut_whatever_the_chunks() {
        let mut splitter = LineSplitter::default();
        assert_eq!(splitter.push(b"one\r\ntw"), ["one"]);
        assert_eq!(splitter.push(b"o\n\nx\xff"), ["two", ""]);
        assert_eq!(splitter.finish().as_deref(), Some("x\u{fffd}"));
        assert_eq!(splitter.finish(), None);
    }

    #[test]
    fn utf16_is_decoded_between_other_lines_whatever_the_chunks() {
        for to_bytes in [u16::to_le_bytes, u16::to_be_bytes] {
            let units = "\u{FEFF}1..1\r\n\r\nok café 🎉 \u{10A}\r\n".encode_utf16();
            let wide: Vec<u8> = units.flat_map(to_bytes).collect();
            let bytes = [b"before\n", &wide[..], b"after\n"].concat();
            for size in 1..=bytes.len() {
                let mut splitter = LineSplitter::default();
                let lines: Vec<_> = bytes
                    .chunks(size)
                    .flat_map(|it| splitter.push(it))
                    .collect();
                assert_eq!(lines, ["before", "1..1", "", "ok café 🎉 \u{10A}", "after"]);
            }
        }
    }

    #[test]
    fn an_endless_line_comes_in_pieces() {
        let mut splitter = LineSplitter::default();
        let text = "ä".repeat(MAX_LINE);
        let mut pieces = splitter.push(&text.as_bytes()[..MAX_LINE + 1]);
        pieces.extend(splitter.push(&text.as_bytes()[MAX_LINE + 1..]));
        pieces.extend(splitter.finish());
        assert!(pieces.iter().all(|piece| piece.len() <= MAX_LINE));
        assert_eq!(pieces.len(), 2);
        assert_eq!(pieces.concat(), text);
    }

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
    #[tokio::test]
    async fn dropping_kills_the_group_and_sessions_below_it() {
        let found = capture(sh("command -v pgrep"))
            .await
            .map(drop)
            .map_err(|it| it.message);
        if !banquet_sdk_testing::requires("pgrep", found) {
            return;
        }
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
