//! Lays out the messages of a sweep as a sequence diagram, and draws that as text.

use indexmap::IndexSet;

use super::work::{Fate, Message, MessageFault, Sweep};

/// The text diagram of a longer request shows only this many messages around the culprit.
const MAX_ROWS: usize = 30;
const LEAST_COLUMN_WIDTH: usize = 8;

pub struct Diagram<'a> {
    /// In the order of their first message.
    pub participants: Vec<&'a str>,
    pub arrows: Vec<Arrow<'a>>,
    /// Whether it shows a run with the fault, and not a clean one.
    pub has_fault: bool,
    /// The numbers of the messages that only a clean run has.
    missing: Vec<usize>,
}

pub struct Arrow<'a> {
    /// Its number in a clean run, from 1.
    pub number: usize,
    /// Positions among the participants.
    pub from: usize,
    pub to: usize,
    pub is_reply: bool,
    pub label: &'a str,
    /// Whether the fault has hit it.
    pub is_struck: bool,
    /// That fault, or that it is repeated.
    pub mark: Option<String>,
}

impl<'a> Diagram<'a> {
    /// The run with the fault if the sweep has recorded that, and otherwise a clean one.
    pub fn new(sweep: &'a Sweep) -> Self {
        let find_fate = |position| match sweep.culprit {
            Some(point) if point.message == position => (position, Fate::Struck),
            _ => (position, Fate::Passed),
        };
        let has_fault = !sweep.story.is_empty();
        let passages: Vec<(usize, Fate)> = if has_fault {
            let story = sweep.story.iter();
            story.map(|own| (own.message, own.fate)).collect()
        } else {
            (0..sweep.messages.len()).map(find_fate).collect()
        };
        let mut participants = IndexSet::new();
        let mut arrows = Vec::new();
        for (position, fate) in passages {
            let Some(message) = sweep.messages.get(position) else {
                continue;
            };
            let (from, _) = participants.insert_full(message.sender());
            let (to, _) = participants.insert_full(message.receiver());
            arrows.push(Arrow {
                number: position + 1,
                from,
                to,
                is_reply: message.is_reply,
                label: &message.label,
                is_struck: fate == Fate::Struck,
                mark: write_mark(sweep, message, fate),
            });
        }
        Self {
            participants: participants.into_iter().collect(),
            missing: sweep.list_missing().iter().map(|own| own + 1).collect(),
            arrows,
            has_fault,
        }
    }

    /// A sentence about the messages that the fault has prevented.
    pub fn describe_missing(&self) -> Option<String> {
        let runs = self.missing.chunk_by(|first, second| first + 1 == *second);
        let ranges = runs.map(|run| match run {
            [first, .., last] => format!("{first} to {last}"),
            _ => run[0].to_string(),
        });
        let ranges = ranges.collect::<Vec<_>>().join(", ");
        match self.missing.len() {
            0 => None,
            1 => Some(format!(
                "A run without the fault also has message {ranges}."
            )),
            _ => Some(format!(
                "A run without the fault also has messages {ranges}."
            )),
        }
    }

    pub fn longest_name(&self) -> usize {
        self.participants
            .iter()
            .map(|name| name.chars().count())
            .max()
            .unwrap_or(0)
    }

    pub fn to_lines(&self) -> Vec<String> {
        let width = LEAST_COLUMN_WIDTH.max(self.longest_name() + 2);
        let names: Vec<String> = self
            .participants
            .iter()
            .map(|name| format!("{name:width$}"))
            .collect();
        let title = if self.has_fault {
            "The messages of a run with the fault:"
        } else {
            "The messages of a run without faults:"
        };
        let mut lines = vec![title.into(), format!("     {}", names.concat().trim_end())];
        let culprit = self.arrows.iter().position(|arrow| arrow.is_struck);
        let first = culprit.unwrap_or(0).saturating_sub(MAX_ROWS / 2);
        let first = first.min(self.arrows.len().saturating_sub(MAX_ROWS));
        for arrow in self.arrows.iter().skip(first).take(MAX_ROWS) {
            let row = self.draw_row(arrow, width);
            let mark = arrow.mark.as_ref().map(|mark| format!("  <== {mark}"));
            lines.push(format!(
                "{:3}  {row}  {}{}",
                arrow.number,
                arrow.label,
                mark.unwrap_or_default()
            ));
        }
        if self.arrows.len() > MAX_ROWS {
            lines.push(format!(
                "     {MAX_ROWS} of {} messages are shown.",
                self.arrows.len()
            ));
        }
        lines.extend(self.describe_missing().map(|text| format!("     {text}")));
        lines
    }

    fn draw_row(&self, arrow: &Arrow<'_>, width: usize) -> String {
        let mut row = vec![' '; (self.participants.len() - 1) * width + 1];
        for lifeline in row.iter_mut().step_by(width) {
            *lifeline = '|';
        }
        let from = arrow.from * width;
        let to = arrow.to * width;
        if from < to {
            row[from + 1..to].fill('-');
            row[to - 1] = '>';
        } else if to < from {
            row[to + 1..from].fill('-');
            row[to + 1] = '<';
        } else {
            // From one replica to another.
            row[from] = '*';
        }
        if arrow.is_struck {
            row[from.midpoint(to)] = 'X';
        }
        row.into_iter().collect()
    }
}

fn write_mark(sweep: &Sweep, message: &Message, fate: Fate) -> Option<String> {
    let fault = sweep.culprit?.fault;
    let event = fault.describe(&message.client, &message.server);
    match fate {
        Fate::Passed => None,
        Fate::Repeated => Some("repeated".into()),
        Fate::Struck if fault == MessageFault::Hold || fault.needs_http() => Some(event),
        Fate::Struck => Some(format!("lost: {event}")),
    }
}
