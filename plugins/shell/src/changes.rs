//! Takes what a script declared as its changes out of its output.

use std::sync::{Mutex, PoisonError};

use banquet_sdk::{Changes, Line, Output, Stream, async_trait};

/// Hands lines on, except for what follows a mark in standard output.
///
/// Each change has its own mark, because a background process of the script can print between two of them.
pub struct Sieve<'a> {
    mark: &'a str,
    output: &'a dyn Output,
    /// None until the first mark.
    changes: Mutex<Option<Vec<String>>>,
}

impl<'a> Sieve<'a> {
    /// A sieve before `output`.
    pub fn new(mark: &'a str, output: &'a dyn Output) -> Self {
        Self {
            mark,
            output,
            changes: Mutex::default(),
        }
    }

    /// What followed the marks; unknown if there were none.
    pub fn changes(self) -> Changes {
        let changes = self.changes.into_inner();
        match changes.unwrap_or_else(PoisonError::into_inner) {
            None => Changes::Unknown,
            Some(changes) if changes.is_empty() => Changes::Unchanged,
            Some(changes) => Changes::Changed(changes),
        }
    }

    /// What of the line is to be handed on.
    fn sift(&self, mut line: Line) -> Option<Line> {
        if line.stream != Stream::Out {
            return Some(line);
        }
        let Some((unfinished, change)) = line.text.split_once(self.mark) else {
            return Some(line);
        };
        let mut changes = self.changes.lock().unwrap_or_else(PoisonError::into_inner);
        let changes = changes.get_or_insert_default();
        if !change.trim().is_empty() {
            changes.push(change.to_owned());
        }
        line.text.truncate(unfinished.len());
        (!line.text.is_empty()).then_some(line)
    }
}

#[async_trait]
impl Output for Sieve<'_> {
    async fn line(&self, line: Line) {
        if let Some(line) = self.sift(line) {
            self.output.line(line).await;
        }
    }
}

#[cfg(test)]
mod tests {
    use banquet_system::process::Collect;

    use super::*;

    async fn sift(lines: &[&str]) -> (String, Changes) {
        let collect = Collect::default();
        let sieve = Sieve::new("MARK", &collect);
        for text in lines {
            let stream = Stream::Out;
            sieve
                .line(Line {
                    stream,
                    text: text.to_string(),
                })
                .await;
        }
        let changes = sieve.changes();
        (collect.into_parts().0, changes)
    }

    #[tokio::test]
    async fn texts_after_marks_are_changes() {
        let one = |text: &str| Changes::Changed(vec![text.into()]);
        assert_eq!(sift(&["a", "b"]).await, ("a\nb\n".into(), Changes::Unknown));
        assert_eq!(
            sift(&["a", "MARK", "MARK "]).await,
            ("a\n".into(), Changes::Unchanged)
        );
        assert_eq!(
            sift(&["aMARK", "MARKx", "b"]).await,
            ("a\nb\n".into(), one("x"))
        );
    }

    #[tokio::test]
    async fn output_between_marks_is_not_a_change() {
        assert_eq!(
            sift(&["MARK", "listening", "MARK"]).await,
            ("listening\n".into(), Changes::Unchanged)
        );
    }
}
