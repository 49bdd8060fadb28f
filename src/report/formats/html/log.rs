//! The log: all lines of all members by time. Without scripts it is text in pieces, each of which
//! can be linked to; the script makes a filtered list of the same text.

use std::collections::{BTreeMap, VecDeque};

use banquet_core::run::{Event, EventKind};
use banquet_core::verdict::progress::Progress;
use banquet_sdk::Stream;
use maud::{Markup, Render, html};

use super::markup::{Clock, Text};
use crate::report::lines::line::Level;
use crate::report::lines::renderer::Renderer;
use crate::report::lines::text::safe;
use crate::report::stored::outputs::Output;

/// Lines of a piece.
const PIECE: usize = 1000;

/// Bytes of the first and of the last lines that are shown; what is between them is left out.
const FIRST: usize = 3 << 20;
const LAST: usize = 11 << 20;

/// Longest part of a line that is shown, in bytes.
const LONGEST: usize = 4 << 10;

/// Bytes that a line costs beside its text and name.
const COST: usize = 16;

/// What was said, while it is gathered.
#[derive(Debug, Default)]
pub struct Gathered {
    first: Vec<Said>,
    last: VecDeque<Said>,
    bytes_first: usize,
    bytes_last: usize,
    left_out: usize,
    /// The end of what each member has logged by itself, by subject and member.
    pub members: BTreeMap<String, BTreeMap<String, Output>>,
}

/// Lines that were said at once.
#[derive(Debug)]
struct Said {
    /// Seconds since the beginning.
    at: f64,
    who: String,
    level: &'static str,
    text: String,
    lines: usize,
}

impl Said {
    fn cost(&self) -> usize {
        self.text.len() + self.lines * (self.who.len() + COST)
    }
}

impl Gathered {
    /// Takes what an event says, after `progress` has taken it into account.
    pub fn event(
        &mut self,
        event: &Event,
        progress: &Progress,
        renderer: &mut Renderer,
        clock: Clock,
    ) {
        let at = clock.seconds(event.at);
        if let EventKind::Printed {
            place,
            stream,
            text,
        } = &event.kind
        {
            let level = match stream {
                Stream::Out => "out",
                Stream::Err => "err",
                Stream::Note | Stream::Debug => "note",
            };
            let who = place.instance.as_ref().unwrap_or(&place.subject);
            let is_members_own = renderer.is_background_output(event)
                || (place.step.is_empty() && progress.part(place).is_none());
            if is_members_own && matches!(stream, Stream::Out | Stream::Err) {
                let members = self.members.entry(place.subject.clone()).or_default();
                members.entry(who.clone()).or_default().add(text);
            }
            return self.add(at, who, level, text);
        }
        for line in renderer.lines(progress, event) {
            let level = match line.level {
                Level::Debug => continue,
                Level::Info => "info",
                Level::Warn => "warn",
                Level::Error | Level::Fatal => "error",
            };
            let who = line.instance.as_ref().unwrap_or(&line.subject);
            self.add(at, who, level, &line.text);
        }
    }

    fn add(&mut self, at: f64, who: &str, level: &'static str, text: &str) {
        let said = Said {
            at,
            who: safe(who, false).replace('\t', " "),
            level,
            text: text.into(),
            lines: text.split('\n').count(),
        };
        let cost = said.cost();
        if self.bytes_last == 0 && self.bytes_first + cost <= FIRST {
            self.bytes_first += cost;
            self.first.push(said);
            return;
        }
        self.bytes_last += cost;
        self.last.push_back(said);
        while self.bytes_last > LAST
            && let Some(gone) = self.last.pop_front()
        {
            self.bytes_last -= gone.cost();
            self.left_out += gone.lines;
        }
    }

    /// The log, line by line.
    pub fn log(&self) -> Log<'_> {
        let all = self.first.iter().chain(&self.last);
        let lines = all.flat_map(|said| said.text.split('\n').map(move |text| Line { said, text }));
        Log {
            lines: lines.collect(),
            left_out: self.left_out,
        }
    }
}

#[derive(Debug)]
pub struct Log<'a> {
    lines: Vec<Line<'a>>,
    left_out: usize,
}

#[derive(Debug)]
struct Line<'a> {
    said: &'a Said,
    text: &'a str,
}

/// Tab-separated fields, which `page.js` parses.
impl Render for Line<'_> {
    fn render(&self) -> Markup {
        let text = safe(self.text, false);
        let (shown, rest) = text.split_at(text.floor_char_boundary(LONGEST));
        let Said { at, level, who, .. } = self.said;
        html! {
            (format!("{at:.3}")) "\t" (Text(who)) "\t" (level) "\t" (Text(shown))
            @if !rest.is_empty() { " … (" (rest.len()) " bytes more)" }
            "\n"
        }
    }
}

impl Log<'_> {
    /// A link to the lines of `who` at the time `at`. Without scripts, it leads to their piece.
    pub fn link(&self, at: f64, who: &str, label: &str) -> Markup {
        let line = self.lines.partition_point(|line| line.said.at < at);
        let piece = line.min(self.lines.len().saturating_sub(1)) / PIECE;
        html! {
            a href={ "#l" (piece) } class="jump" data-at=(format!("{at:.3}")) data-who=(Text(who)) {
                (label)
            }
        }
    }
}

impl Render for Log<'_> {
    fn render(&self) -> Markup {
        html! {
            @if self.left_out > 0 {
                p.remark {
                    (self.left_out) " lines in the middle are left out here. The record in .kitchen/runs has them."
                }
            }
            @if self.lines.is_empty() { p.none { "The log is empty." } }
            div id="plain" {
                @for (index, piece) in self.lines.chunks(PIECE).enumerate() {
                    pre id={ "l" (index) } { @for line in piece { (line) } }
                }
            }
        }
    }
}
