//! Counts the step's own ids in the output of a command. Its memory does not grow with other ids.

use std::collections::HashMap;
use std::sync::Mutex;

use banquet_sdk::{Line, Output, Stream};

use crate::step::*;

/// Ids are numbers, which fit columns of both types. They have one length, so that encrypted messages keep theirs, and
/// JavaScript reads them exactly.
const DIGITS: usize = 15;
/// The ids of one step differ only in their last digits.
const OWN_DIGITS: u32 = 7;

#[derive(Clone, Copy)]
pub(super) struct Ids {
    prefix: u64,
}

impl Ids {
    const COUNT: u64 = 10_u64.pow(OWN_DIGITS);

    pub fn random() -> Self {
        let least = 10_u64.pow(DIGITS as u32 - OWN_DIGITS - 1);
        Self {
            prefix: rand::random_range(least..9 * least),
        }
    }

    pub fn name(self, piece: usize) -> String {
        (self.prefix * Self::COUNT + piece as u64).to_string()
    }

    pub fn find_piece(self, id: &str) -> Option<usize> {
        let number: u64 = id.parse().ok()?;
        (number / Self::COUNT == self.prefix).then_some((number % Self::COUNT) as usize)
    }
}

#[derive(Default)]
pub(super) struct Listing {
    /// By piece.
    pub counts: HashMap<usize, u32>,
    /// Without the empty ones.
    pub lines: usize,
    /// A line that has an id among other text. It could be a log, so it does not count.
    pub mixed_line: Option<String>,
    pub last_output: String,
    pub first_error: String,
    pub last_error: String,
}

pub(super) struct Collector {
    ids: Ids,
    prefix: String,
    listing: Mutex<Listing>,
}

impl Collector {
    pub fn new(ids: Ids) -> Self {
        Self {
            ids,
            prefix: ids.prefix.to_string(),
            listing: Mutex::default(),
        }
    }

    pub fn add_line(&self, line: Line) {
        let text = line.text.trim_ascii();
        if text.is_empty() {
            return;
        }
        let mut listing = locked(&self.listing);
        match line.stream {
            Stream::Out => {
                if text.contains(&self.prefix) {
                    match self.ids.find_piece(text.trim_matches(is_frame)) {
                        Some(piece) => *listing.counts.entry(piece).or_default() += 1,
                        None => listing.mixed_line = Some(text.into()),
                    }
                }
                listing.lines += 1;
                listing.last_output = line.text;
            }
            Stream::Err => {
                if listing.first_error.is_empty() {
                    listing.first_error.clone_from(&line.text);
                }
                listing.last_error = line.text;
            }
            Stream::Note | Stream::Debug => {}
        }
    }

    pub fn finish(&self) -> Listing {
        std::mem::take(&mut locked(&self.listing))
    }
}

/// Whether `letter` may surround an id: a quote or comma of JSON, the border of a table, or a byte order mark.
fn is_frame(letter: char) -> bool {
    " \"',|\u{feff}".contains(letter)
}

#[async_trait]
impl Output for Collector {
    async fn line(&self, line: Line) {
        self.add_line(line);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_an_id_that_is_alone_on_its_line_counts() {
        let ids = Ids::random();
        let id = ids.name(3);
        assert_eq!(id.len(), DIGITS);
        let collector = Collector::new(ids);
        let output = format!("id\n\u{feff}{id}\r\n  \"{id}\",\n| {id} |\n\nretrying {id}\n17");
        for text in output.split('\n') {
            collector.add_line(Line {
                stream: Stream::Out,
                text: text.into(),
            });
        }
        let listing = collector.finish();
        assert_eq!(listing.counts, [(3, 3)].into());
        assert_eq!(listing.lines, 6);
        assert_eq!(listing.mixed_line, Some(format!("retrying {id}")));
    }
}
