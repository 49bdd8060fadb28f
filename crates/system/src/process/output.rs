//! Reads the output of a process and splits it into lines.

use std::sync::atomic::{AtomicBool, AtomicU64, Ordering::Relaxed};
use std::sync::{Mutex, PoisonError};
use std::time::Duration;

use banquet_sdk::{Line, Output, Result, Stream};
use tokio::io::{AsyncBufReadExt, AsyncRead, BufReader};

use super::utf16::Utf16Output;

/// Longest piece of a line that is handed on at once, in bytes; a longer line comes in pieces.
pub const MAX_LINE: usize = 64 * 1024;

/// How long the pipes of a command that has ended may be empty before a process that it left behind
/// is taken to hold them.
const GRACE: Duration = Duration::from_millis(100);
/// What is read at most once a command has ended: more than any pipe holds.
const REST: u64 = 1 << 20;

/// How far a pump is.
#[derive(Debug, Default)]
pub struct Progress {
    /// It waits for the pipe, not for the output.
    idle: AtomicBool,
    read: AtomicU64,
}

impl Progress {
    /// Reads the next bytes of `pipe`. They are empty at its end.
    pub async fn read_piece(
        &self,
        pipe: &mut (impl AsyncRead + Unpin),
    ) -> std::io::Result<Vec<u8>> {
        let mut piece = Vec::with_capacity(16 << 10);
        self.idle.store(true, Relaxed);
        let read = tokio::io::AsyncReadExt::read_buf(pipe, &mut piece).await?;
        self.idle.store(false, Relaxed);
        self.read.fetch_add(read as u64, Relaxed);
        Ok(piece)
    }

    /// Notes that nothing more is read.
    pub fn close(&self) {
        self.idle.store(true, Relaxed);
    }
}

/// Returns once the pipes of a command that has ended hold nothing of it any more.
pub(super) async fn left_behind(progress: &[Progress; 2]) {
    let read = || -> u64 { progress.iter().map(|p| p.read.load(Relaxed)).sum() };
    let limit = read() + REST;
    loop {
        tokio::time::sleep(GRACE).await;
        if progress.iter().all(|p| p.idle.load(Relaxed)) || read() > limit {
            return;
        }
    }
}

/// Keeps the last MiB of each stream.
#[derive(Debug, Default)]
pub struct Collect(Mutex<(String, String)>);

impl Collect {
    const KEPT: usize = 1 << 20;

    /// Standard output and standard error, each line with its end.
    pub fn into_parts(self) -> (String, String) {
        self.0.into_inner().unwrap_or_else(PoisonError::into_inner)
    }
}

#[banquet_sdk::async_trait]
impl Output for Collect {
    async fn line(&self, line: Line) {
        let mut both = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        let text = if line.stream == Stream::Out {
            &mut both.0
        } else {
            &mut both.1
        };
        text.push_str(&line.text);
        text.push('\n');
        if text.len() > 2 * Self::KEPT {
            text.drain(..text.ceil_char_boundary(text.len() - Self::KEPT));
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

pub(super) async fn pump(
    pipe: Option<impl AsyncRead + Unpin>,
    stream: Stream,
    output: &dyn Output,
    progress: &Progress,
) -> Result<()> {
    let mut writer = LineWriter::new(output);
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
            progress.read.fetch_add(read as u64, Relaxed);
            writer.push(stream, chunk).await;
            reader.consume(read);
        }
    }
    writer.finish().await;
    // At its end a pipe has no more to come.
    progress.idle.store(true, Relaxed);
    Ok(())
}

/// Passes chunks of a command's two streams to an [`Output`], line by line.
pub struct LineWriter<'a> {
    output: &'a dyn Output,
    splitters: [LineSplitter; 2],
}

impl<'a> LineWriter<'a> {
    /// Writes to `output`.
    pub fn new(output: &'a dyn Output) -> Self {
        let splitters = Default::default();
        Self { output, splitters }
    }

    /// Writes the lines that `chunk` completes.
    pub async fn push(&mut self, stream: Stream, chunk: &[u8]) {
        for text in self.splitters[usize::from(stream == Stream::Err)].push(chunk) {
            self.output.line(Line { stream, text }).await;
            // A chunk of `yes` has 32,768 lines. If `output` never waits, time limits and signals would get no turn.
            tokio::task::coop::consume_budget().await;
        }
    }

    /// Writes the last line of each stream if it has no line end.
    pub async fn finish(mut self) {
        for (splitter, stream) in self.splitters.iter_mut().zip([Stream::Out, Stream::Err]) {
            if let Some(text) = splitter.finish() {
                self.output.line(Line { stream, text }).await;
            }
        }
    }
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
        for piece in split_after_line_ends(chunk) {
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
        for piece in split_after_line_ends(&converted) {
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
        // The strict check is several times faster than the lossy one.
        let text = match str::from_utf8(text) {
            Ok(valid) => valid.to_owned(),
            Err(_) => String::from_utf8_lossy(text).into_owned(),
        };
        self.line.drain(..length);
        text
    }
}

/// Like `split_inclusive`, which would look at one byte at a time.
fn split_after_line_ends(mut rest: &[u8]) -> impl Iterator<Item = &[u8]> {
    std::iter::from_fn(move || {
        let length = memchr::memchr(b'\n', rest).map_or(rest.len(), |index| index + 1);
        rest.split_off(..length).filter(|piece| !piece.is_empty())
    })
}

/// Where the UTF-8 character around `at` begins; `at` itself where there is none.
fn character_start(bytes: &[u8], at: usize) -> usize {
    (at.saturating_sub(3)..=at)
        .rev()
        .find(|i| bytes[*i] & 0xc0 != 0x80)
        .unwrap_or(at)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn a_flood_of_short_lines_lets_other_work_run() {
        let flood = b"y\n".repeat(10_000);
        let collected = Collect::default();
        tokio::select! {
            biased;
            _ = forward(Some(&flood[..]), Stream::Out, &collected) => {}
            () = async {} => {}
        }
        assert!(collected.into_parts().0.lines().count() < 1000);
    }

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
}
