//! What was printed in each part of a run: the end of it, at bounded memory.

use std::borrow::Cow;
use std::collections::{HashMap, VecDeque};

use banquet_core::run::{Event, EventKind, Place};
use banquet_core::verdict::progress::Progress;

use crate::report::lines::text::safe;

/// Bytes that are kept of each part.
const KEPT: usize = 32 << 10;

/// The last lines of each part of each subject, by the subject's index and the part's number.
#[derive(Debug, Default)]
pub struct Outputs {
    kept: HashMap<(usize, usize), Output>,
    /// What goes on at the places that printed since anything began or ended.
    known: HashMap<Place, Option<(usize, usize)>>,
}

/// The last lines of one part.
#[derive(Debug, Default)]
pub struct Output {
    /// As they were recorded: many lines each, which are looked at when they are shown.
    texts: VecDeque<String>,
    bytes: usize,
    /// Lines that were not kept.
    dropped: usize,
}

impl Outputs {
    /// Takes an event into account, after `progress` has.
    pub fn event(&mut self, progress: &Progress, event: &Event) {
        let EventKind::Printed { place, text, .. } = &event.kind else {
            self.known.clear();
            return;
        };
        let part = match self.known.get(place) {
            Some(part) => *part,
            None => {
                let part = progress.part(place);
                self.known.insert(place.clone(), part);
                part
            }
        };
        if let Some(part) = part {
            self.kept.entry(part).or_default().add(text);
        }
    }

    /// What was printed in a part.
    pub fn of(&self, subject: usize, part: usize) -> Option<&Output> {
        self.kept.get(&(subject, part))
    }
}

impl Output {
    pub fn add(&mut self, text: &str) {
        self.bytes += text.len();
        self.texts.push_back(text.to_owned());
        while let Some(first) = self.texts.front()
            && self.bytes - first.len() >= KEPT
        {
            self.bytes -= first.len();
            self.dropped += first.split('\n').count();
            self.texts.pop_front();
        }
    }

    /// The last lines that fit into so many bytes, and how many there were before them.
    pub fn last(&self, bytes: usize) -> (usize, Vec<Cow<'_, str>>) {
        let all = || self.texts.iter().rev().flat_map(|text| text.rsplit('\n'));
        let mut room = bytes;
        let fits = |line: &Cow<'_, str>| {
            let fits = line.len() < room;
            room = room.saturating_sub(line.len() + 1);
            fits
        };
        let last = all().map(|line| safe(line, false)).take_while(fits);
        let mut last: Vec<Cow<'_, str>> = last.collect();
        last.reverse();
        (self.dropped + all().count() - last.len(), last)
    }

    /// As [`Output::last`], as one text that says what is left out.
    pub fn text(&self, bytes: usize) -> String {
        let (before, lines) = self.last(bytes);
        let mut text = match before {
            0 => String::new(),
            1 => "(1 line before this is in the log)\n".into(),
            many => format!("({many} lines before this are in the log)\n"),
        };
        for line in lines {
            text.push_str(&line);
            text.push('\n');
        }
        text
    }
}
