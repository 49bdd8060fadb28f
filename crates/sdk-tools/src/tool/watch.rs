//! Looks at a tool's output while it goes by.

use std::borrow::Cow;
use std::collections::VecDeque;
use std::sync::{Mutex, PoisonError};

use banquet_sdk::{Line, Output, Stream, async_trait};
use banquet_system::escapes::{self, Piece};

use super::failure::indent_lines;

/// Hands lines on and shows each, without colours, to a function that keeps what it needs in a `T`.
pub struct Watch<'a, T> {
    output: &'a dyn Output,
    see: fn(&mut T, &str),
    seen: Mutex<T>,
    sees_stdout: bool,
}

impl<'a, T: Default> Watch<'a, T> {
    /// A watch before `output`.
    pub fn new(output: &'a dyn Output, see: fn(&mut T, &str)) -> Self {
        let seen = Mutex::default();
        Self {
            output,
            see,
            seen,
            sees_stdout: true,
        }
    }

    /// Shows only standard error to the function.
    #[must_use]
    pub fn only_stderr(mut self) -> Self {
        self.sees_stdout = false;
        self
    }

    /// What was seen.
    pub fn seen(self) -> T {
        self.seen
            .into_inner()
            .unwrap_or_else(PoisonError::into_inner)
    }
}

#[async_trait]
impl<T: Send> Output for Watch<'_, T> {
    fn shows_debug(&self) -> bool {
        self.output.shows_debug()
    }

    async fn line(&self, line: Line) {
        if line.stream == Stream::Err || (line.stream == Stream::Out && self.sees_stdout) {
            let mut seen = self.seen.lock().unwrap_or_else(PoisonError::into_inner);
            (self.see)(&mut seen, &plain(&line.text));
        }
        self.output.line(line).await;
    }
}

/// The last lines of a command, for its error.
#[derive(Debug, Default)]
pub struct Tail(VecDeque<String>);

impl Tail {
    const KEPT: usize = 6;

    /// Keeps a line unless it is empty.
    pub fn see(&mut self, line: &str) {
        self.keep_last(Self::KEPT, line);
    }

    /// As [`Tail::see`], for a tail of `count` lines.
    pub fn keep_last(&mut self, count: usize, line: &str) {
        if line.trim().is_empty() {
            return;
        }
        if self.0.len() == count {
            self.0.pop_front();
        }
        self.0.push_back(line.trim_end().into());
    }

    /// The lines, each behind a line end and indented; nothing where there were none.
    pub fn indented(&self) -> String {
        indent_lines(&self.0)
    }
}

/// `text` without the escape sequences of colours and other attributes.
pub fn plain(text: &str) -> Cow<'_, str> {
    if !text.contains('\u{1b}') {
        return Cow::Borrowed(text);
    }
    let mut plain = String::with_capacity(text.len());
    // An unfinished sequence ends with its line.
    for (index, line) in text.split('\n').enumerate() {
        if index > 0 {
            plain.push('\n');
        }
        for (_, piece) in escapes::pieces(line) {
            if let Piece::Shown(character) | Piece::Hidden(character) = piece {
                plain.push(character);
            }
        }
    }
    Cow::Owned(plain)
}

#[cfg(test)]
mod tests {
    use banquet_system::process::Collect;

    use super::*;

    #[test]
    fn colours_are_taken_out() {
        assert_eq!(plain("ok"), "ok");
        assert_eq!(
            plain("\u{1b}[0;33mchanged: [db]\u{1b}[0m!"),
            "changed: [db]!"
        );
        assert_eq!(plain("a\u{1b}[1"), "a");
        assert_eq!(plain("a\u{1b}(B\u{1b}[m\r\u{1b}]0;title\nb"), "a\r\nb");
    }

    #[tokio::test]
    async fn lines_are_seen_and_handed_on() {
        let collect = Collect::default();
        let watch: Watch<'_, Tail> = Watch::new(&collect, Tail::see);
        for text in (0..10).map(|i| format!("\u{1b}[1m{i}")) {
            let stream = Stream::Out;
            watch.line(Line { stream, text }).await;
        }
        let last = "\n    4\n    5\n    6\n    7\n    8\n    9";
        assert_eq!(watch.seen().indented(), last);
        assert_eq!(collect.into_parts().0.lines().count(), 10);
    }

    #[tokio::test]
    async fn only_stderr_ignores_stdout_but_passes_it_on() {
        let collect = Collect::default();
        let keep = |tail: &mut Tail, line: &str| tail.keep_last(2, line);
        let watch = Watch::new(&collect, keep).only_stderr();
        let streams = [Stream::Err, Stream::Err, Stream::Err, Stream::Out];
        for (number, stream) in streams.into_iter().enumerate() {
            let text = number.to_string();
            watch.line(Line { stream, text }).await;
        }
        assert_eq!(watch.seen().indented(), "\n    1\n    2");
        assert_eq!(collect.into_parts().0.trim(), "3");
    }
}
