//! Turns text into a history. A run gives it the output of a client, and `kitchen check` a file.

use crate::history::{History, Operation};
use crate::line::Line;
use crate::splitter::{LONGEST_OBJECT, Splitter};

/// Begins the line with which a stored history says that it lacks an operation.
const INCOMPLETE: &str = "; this history is incomplete: ";

/// Such a line may be an operation that cannot be read, so it must not pass for other output.
const HAS_NUL: &str = "the history has NUL bytes and may be UTF-16. Let the client print UTF-8";

/// Reads a history in any of its notations, line by line.
///
/// ```
/// use banquet_history::{Check, Reader, Verdict};
///
/// let history = Reader::read_all([
///     (None, "[{:type :invoke, :process 0, :f :add, :value 1} {:type :ok, :process 0}"),
///     (None, " {:type :invoke, :process 0, :f :read} {:type :ok, :process 0, :value #{}}]"),
/// ])?;
/// assert!(matches!(Check::Set.run(&history, &|| false), Verdict::Broken(..)));
/// # Ok::<(), String>(())
/// ```
#[derive(Debug, Default)]
pub struct Reader {
    history: History,
    splitter: Splitter,
    at: Option<u64>,
    is_file: bool,
    /// Set after an operation in words. Such a history is not EDN, and has no comments.
    has_words: bool,
}

/// A line of a history, or other output.
#[derive(Debug)]
pub struct Entry<'a> {
    pub text: String,
    /// For a line of the history, the result of [`History::add`]. `None` for other output.
    pub added: Option<Result<Option<&'a Operation>, String>>,
}

impl Reader {
    /// Reads the lines of a file, each with its time in microseconds if that is known.
    ///
    /// # Errors
    /// A sentence about the first operation that cannot be used.
    pub fn read_all<T: AsRef<str>>(
        lines: impl IntoIterator<Item = (Option<u64>, T)>,
    ) -> Result<History, String> {
        let mut reader = Self {
            is_file: true,
            ..Self::default()
        };
        for (index, line) in lines.into_iter().map(Some).chain([None]).enumerate() {
            match line {
                Some((_, line)) if line.as_ref().len() > LONGEST_OBJECT => {
                    return Err(format!(
                        "line {} of the history is longer than {} MiB",
                        index + 1,
                        LONGEST_OBJECT >> 20
                    ));
                }
                Some((at, line)) => reader.push(line.as_ref(), at),
                None => reader.finish(),
            }
            while let Some(entry) = reader.next_entry() {
                entry.added.transpose()?;
            }
        }
        let history = reader.history;
        history.find_unread_operation().map_or(Ok(history), Err)
    }

    /// Takes a line of standard output. Afterwards, call [`Self::next_entry`] until it has no more.
    pub fn push(&mut self, line: &str, at: Option<u64>) {
        self.at = at;
        self.splitter.push(line);
    }

    /// Takes a line of standard error. It has no place in the order of the other lines, so an
    /// operation that is printed only there makes the check undecided.
    pub fn note_error_output(&mut self, line: &str) {
        self.history.unread.note_error_output(line);
    }

    /// Ends the input. Afterwards, call [`Self::next_entry`] until it has no more.
    pub fn finish(&mut self) {
        self.splitter.finish();
        if self.splitter.is_in_list {
            let reason = "the list of operations has no closing bracket, so its end may be missing";
            self.history.unread.set_reason(|| reason.into());
        }
    }

    /// Adds the next complete piece of the input to the history, if it is an operation.
    pub fn next_entry(&mut self) -> Option<Entry<'_>> {
        let (number, text) = self.splitter.pieces.pop_front()?;
        let line = Line::parse(&text).filter(|it| self.history.accepts_parsed(it));
        let Some(line) = line else {
            if text.contains('\0') {
                let added = Some(Err(HAS_NUL.into()));
                return Some(Entry { text, added });
            }
            self.note_output(&text);
            return Some(Entry { text, added: None });
        };
        self.has_words |= !line.is_object;
        let at = self.at.or(line.time).unwrap_or_default();
        let added = Some(
            self.history
                .add_parsed(&text, &line, at, self.is_file.then_some(number)),
        );
        Some(Entry { text, added })
    }

    fn note_output(&mut self, text: &str) {
        if let Some(reason) = text.strip_prefix(INCOMPLETE) {
            self.history.unread.set_reason(|| reason.into());
        } else if self.has_words
            || !text
                .trim_start_matches(['[', '(', ' ', '\t'])
                .starts_with(';')
        {
            self.history.note_output(text);
        }
    }

    /// If the history lacks an operation, a last line for its file, which has no other output. With
    /// that line, the file is undecided too.
    pub fn closing_line(&self) -> Option<String> {
        Some(INCOMPLETE.to_owned() + &self.history.find_unread_operation()?)
    }

    /// The operations so far.
    pub fn history(&self) -> &History {
        &self.history
    }

    pub fn into_history(self) -> History {
        self.history
    }
}
