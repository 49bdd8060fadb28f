//! Lays out the messages of a sweep as a sequence diagram, and draws that as text.

use indexmap::IndexSet;

use super::work::{Message, Point};

/// The text diagram of a longer request shows only this many messages around the culprit.
const MAX_ROWS: usize = 30;
const LEAST_COLUMN_WIDTH: usize = 8;

pub struct Diagram<'a> {
    /// In the order of their first message.
    pub participants: Vec<&'a str>,
    pub arrows: Vec<Arrow<'a>>,
}

pub struct Arrow<'a> {
    /// Counts from 1.
    pub number: usize,
    /// Positions among the participants.
    pub from: usize,
    pub to: usize,
    pub is_reply: bool,
    pub label: &'a str,
    /// The fault that has done the damage here.
    pub fault: Option<String>,
}

impl<'a> Diagram<'a> {
    pub fn new(messages: &'a [Message], culprit: Option<Point>) -> Self {
        let mut participants = IndexSet::new();
        let mut arrows = Vec::new();
        for (index, message) in messages.iter().enumerate() {
            let (from, _) = participants.insert_full(message.sender());
            let (to, _) = participants.insert_full(message.receiver());
            let culprit = culprit.filter(|point| point.message == index);
            arrows.push(Arrow {
                number: index + 1,
                from,
                to,
                is_reply: message.is_reply,
                label: &message.label,
                fault: culprit.map(|point| point.fault.describe(&message.client, &message.server)),
            });
        }
        Self {
            participants: participants.into_iter().collect(),
            arrows,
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
        let mut lines = vec![
            "The messages of a run without faults:".into(),
            format!("     {}", names.concat().trim_end()),
        ];
        let culprit = self.arrows.iter().position(|arrow| arrow.fault.is_some());
        let first = culprit.unwrap_or(0).saturating_sub(MAX_ROWS / 2);
        let first = first.min(self.arrows.len().saturating_sub(MAX_ROWS));
        for arrow in self.arrows.iter().skip(first).take(MAX_ROWS) {
            let row = self.draw_row(arrow, width);
            let mark = arrow.fault.as_ref().map(|fault| format!("  <== {fault}"));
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
        if arrow.fault.is_some() {
            row[from.midpoint(to)] = 'X';
        }
        row.into_iter().collect()
    }
}
