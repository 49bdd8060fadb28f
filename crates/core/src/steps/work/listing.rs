//! Counts the step's own ids in the output of a command. Only a search also counts the ids of other steps.
//!
//! A line counts only if it has nothing but ids, however they are separated or framed. Any other word or number could
//! be a state, a count or an error, and so say that the work is not done.

use std::collections::HashMap;
use std::sync::Mutex;

use banquet_sdk::{Line, Output, Stream};
use banquet_system::escapes;
use banquet_system::process::MAX_LINE;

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

    pub fn number(self, piece: usize) -> u64 {
        self.prefix * Self::COUNT + piece as u64
    }

    pub fn name(self, piece: usize) -> String {
        self.number(piece).to_string()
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
    /// By id. Empty unless the collector keeps all ids.
    pub all_counts: HashMap<u64, u32>,
    /// Without the empty ones. A line with several ids counts once for each.
    pub lines: usize,
    /// A line that has an id among other text. It could be a log, so it does not count.
    pub mixed_line: Option<String>,
    /// Whether no id counts, and that line has several. It is then a list that cannot be read.
    pub is_unreadable: bool,
    pub last_output: String,
    pub first_error: String,
    pub last_error: String,
}

/// What one line has. A long one arrives in several parts.
#[derive(Default)]
struct Row {
    pieces: Vec<usize>,
    /// The ids of all steps.
    id_count: usize,
    /// Those, if the collector keeps all ids.
    all_ids: Vec<u64>,
    has_text: bool,
    /// Its first part with an id of this step, also one inside a word.
    sample: Option<String>,
    /// The end of the last part, which may be half a word.
    rest: Option<String>,
}

#[derive(Default)]
struct Reading {
    listing: Listing,
    row: Row,
    /// A line that only repeats one id.
    repeating_line: Option<String>,
    /// Whether a line that counts is not like that.
    has_plain_line: bool,
}

pub(super) struct Collector {
    ids: Ids,
    prefix: String,
    keeps_all_ids: bool,
    reading: Mutex<Reading>,
}

impl Collector {
    pub fn new(ids: Ids, keeps_all_ids: bool) -> Self {
        Self {
            ids,
            keeps_all_ids,
            prefix: ids.prefix.to_string(),
            reading: Mutex::default(),
        }
    }

    pub fn add_line(&self, line: Line) {
        if line.text.trim_ascii().is_empty() {
            return;
        }
        let reading = &mut *locked(&self.reading);
        match line.stream {
            Stream::Out => {
                self.add_output(reading, &line.text);
                reading.listing.last_output = line.text;
            }
            Stream::Err => {
                let listing = &mut reading.listing;
                if listing.first_error.is_empty() {
                    listing.first_error.clone_from(&line.text);
                }
                listing.last_error = line.text;
            }
            Stream::Note | Stream::Debug => {}
        }
    }

    fn add_output(&self, reading: &mut Reading, part: &str) {
        let rest = reading.row.rest.take();
        if rest.is_none() && part.len() < DIGITS {
            reading.listing.lines += 1;
            return;
        }
        let is_start = rest.is_none();
        let mut text = rest.unwrap_or_default() + part;
        if is_cut(part) {
            // The other separators also occur inside the codes of colours.
            let end = text
                .rfind([' ', '\t', ',', '|', '\0'])
                .unwrap_or(text.len());
            reading.row.rest = Some(text.split_off(end));
        }
        self.add_words(&mut reading.row, &text, is_start);
        if reading.row.rest.is_none() {
            reading.end_row();
        }
    }

    fn add_words(&self, row: &mut Row, text: &str, is_start: bool) {
        let shown = escapes::shown(&text.replace(['\0', '\r'], " "));
        if row.sample.is_none() && shown.contains(&self.prefix) {
            row.sample = Some(text.trim_ascii().into());
        }
        let items = if is_start {
            strip_bullet(&shown)
        } else {
            &shown
        };
        for word in items.split(is_separator).filter(|word| !word.is_empty()) {
            if word.len() == DIGITS && is_number(word) {
                row.id_count += 1;
                row.pieces.extend(self.ids.find_piece(word));
                if self.keeps_all_ids {
                    row.all_ids.extend(word.parse::<u64>());
                }
            } else {
                row.has_text = true;
            }
        }
    }

    pub fn finish(&self) -> Listing {
        let mut reading = std::mem::take(&mut *locked(&self.reading));
        if let Some(rest) = reading.row.rest.take() {
            self.add_words(&mut reading.row, &rest, false);
            reading.end_row();
        }
        let mut listing = reading.listing;
        // If every row repeats its id, those are columns, and no sign of doubled work.
        if !reading.has_plain_line && reading.repeating_line.is_some() {
            listing.counts.clear();
            listing.mixed_line = reading.repeating_line;
            listing.is_unreadable = true;
        }
        listing.is_unreadable &= listing.counts.is_empty();
        listing
    }
}

impl Reading {
    fn end_row(&mut self) {
        let row = std::mem::take(&mut self.row);
        let listing = &mut self.listing;
        if row.has_text {
            listing.lines += 1;
            if row.sample.is_some() {
                listing.mixed_line = row.sample;
                listing.is_unreadable = row.pieces.len() > 1;
            }
            return;
        }
        listing.lines += row.id_count.max(1);
        match row.pieces.as_slice() {
            [] => {}
            [first, others @ ..]
                if !others.is_empty() && others.iter().all(|piece| piece == first) =>
            {
                self.repeating_line = row.sample;
            }
            _ => self.has_plain_line = true,
        }
        for id in row.all_ids {
            *listing.all_counts.entry(id).or_default() += 1;
        }
        for piece in row.pieces {
            *listing.counts.entry(piece).or_default() += 1;
        }
    }
}

/// Whether the line of `part` goes on. A cut before a wide character comes up to three bytes earlier.
fn is_cut(part: &str) -> bool {
    part.len() >= MAX_LINE || (part.len() >= MAX_LINE - 3 && !part.is_ascii())
}

fn is_number(word: &str) -> bool {
    !word.is_empty() && word.bytes().all(|byte| byte.is_ascii_digit())
}

/// Whether `letter` may stand between ids: in a list, an array or a drawn table.
fn is_separator(letter: char) -> bool {
    letter.is_whitespace()
        || "\"',;|[]{}()".contains(letter)
        || matches!(letter, '─'..='╿' | '\u{feff}')
}

/// Removes what begins an item of a list: `- ` in YAML, `1) ` in redis-cli, `1. ` in ClickHouse.
fn strip_bullet(line: &str) -> &str {
    let Some((bullet, rest)) = line.trim_start().split_once(' ') else {
        return line;
    };
    let number = bullet.strip_suffix(['.', ')']).unwrap_or_default();
    if bullet == "-" || (is_number(number) && number.len() < DIGITS) {
        rest
    } else {
        line
    }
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

    const IDS: Ids = Ids { prefix: 12_345_678 };

    /// `A` and `B` stand for the ids of the pieces 0 and 1, and `X` for one of another step.
    fn read(output: &str) -> Listing {
        let output = output
            .replace('A', &IDS.name(0))
            .replace('B', &IDS.name(1))
            .replace('X', "876543210000000");
        let collector = Collector::new(IDS, false);
        for line in output.split('\n') {
            let mut rest = line;
            while !rest.is_empty() {
                let (part, later) = rest.split_at(rest.floor_char_boundary(MAX_LINE));
                collector.add_line(Line {
                    stream: Stream::Out,
                    text: part.into(),
                });
                rest = later;
            }
        }
        collector.finish()
    }

    fn counts(output: &str) -> [u32; 2] {
        let listing = read(output);
        [0, 1].map(|piece| listing.counts.get(&piece).copied().unwrap_or(0))
    }

    #[test]
    fn ids_count_in_lists_tables_and_colours() {
        for output in [
            "id\n\u{feff}A\r\n  \"B\",\n\n17",
            "A,B,X",
            "A\tB",
            "A; B",
            "A\0B\0",
            "[\"A\", \"B\"]",
            "[(A,), (B,)]",
            "{A,B}",
            "| A |\n| B |\n(2 rows)",
            "┌──┐\n│ id │\n├──┤\n│ A │\n║ B ║\n└──┘",
            "1. │ A │\n2. │ B │",
            "1) \"A\"\n- B",
            "\u{1b}[0;32mA\u{1b}[0m\n\u{1b}[1;39m[\u{1b}[0mB\u{1b}[1;39m]\u{1b}[0m",
        ] {
            assert_eq!(counts(output), [1, 1], "{output:?}");
        }
    }

    #[test]
    fn id_beside_other_text_does_not_count() {
        for line in [
            "retrying B",
            "error: no order \"B\"",
            "│ B │ waiting │",
            "B | 0",
            "{\"missing\": [B]}",
            "B7",
            "0B",
            "+B",
            "-B",
            "B.5",
            "order-B",
        ] {
            let output = format!("A\n{line}");
            assert_eq!(counts(&output), [1, 0], "{line}");
            let listing = read(&output);
            assert!(listing.mixed_line.is_some(), "{line}");
            assert!(!listing.is_unreadable, "{line}");
        }
    }

    #[test]
    fn doubled_id_counts_twice_in_every_form() {
        for output in ["A\nB\nB", "A,B,B", "[B, A, B]", "A\nB B"] {
            assert_eq!(counts(output), [1, 2], "{output:?}");
        }
    }

    #[test]
    fn repeated_column_or_list_with_other_words_is_unreadable() {
        for output in ["| A | A |\n| B | B |", "A,null,B"] {
            assert_eq!(counts(output), [0, 0], "{output:?}");
            assert!(read(output).is_unreadable, "{output:?}");
        }
    }

    #[test]
    fn size_grows_with_each_id_of_a_line() {
        assert_eq!(read("id\n\nX,X,X\nA,B\n17").lines, 7);
    }

    #[test]
    fn id_survives_the_cut_of_a_long_line() {
        for padding in 0..=16 {
            let others = "X,".repeat(MAX_LINE / 16 - 1);
            let output = format!("{}{others}A,B", " ".repeat(padding));
            assert_eq!(counts(&output), [1, 1], "{padding}");
            assert_eq!(read(&output).lines, MAX_LINE / 16 + 1);
        }
    }
}
