//! The messages of one piece of work, as a sequence diagram.

use banquet_core::timeline::sequence::{Arrow, Diagram};
use banquet_core::timeline::work::Sweep;
use maud::{Markup, html};

use super::markup::Text;

/// In pixels.
const LEAST_COLUMN: usize = 170;
const LETTER: usize = 8;
const ROW: usize = 28;
const HEAD: usize = 26;
/// The length of an arrow from one replica to another.
const SHORT_ARROW: usize = 40;

pub(super) fn draw(sweep: &Sweep) -> Markup {
    let diagram = Diagram::new(sweep);
    let column = LEAST_COLUMN.max((diagram.longest_name() + 2) * LETTER);
    let mut caption = match sweep.culprit.map(|point| sweep.describe(point)) {
        Some(fault) if diagram.has_fault => format!("A run with {fault}."),
        Some(fault) => format!("A run without faults. The damage came from {fault}."),
        None => "The messages that the clean runs have in common.".into(),
    };
    caption.extend(diagram.describe_missing().map(|text| format!(" {text}")));
    let width = column * diagram.participants.len() + column / 2;
    let height = HEAD + ROW * (diagram.arrows.len() + 1);
    html! {
        figure.sequence.wide {
            svg width=(width) height=(height) role="img" aria-label=(Text(&caption)) {
                @for (index, name) in diagram.participants.iter().enumerate() {
                    @let x = find_lifeline(index, column);
                    text.participant x=(x) y=(HEAD - LETTER) { (Text(name)) }
                    line x1=(x) x2=(x) y1=(HEAD) y2=(height) {}
                }
                @for (row, arrow) in (1..).zip(&diagram.arrows) { (draw_arrow(arrow, row, column)) }
            }
            figcaption { (Text(&caption)) }
        }
    }
}

fn find_lifeline(participant: usize, column: usize) -> usize {
    participant * column + column / 2
}

fn draw_arrow(arrow: &Arrow<'_>, row: usize, column: usize) -> Markup {
    let y = HEAD + ROW * row;
    let to = find_lifeline(arrow.to, column);
    let from = if arrow.from == arrow.to {
        to + SHORT_ARROW
    } else {
        find_lifeline(arrow.from, column)
    };
    let barb = if from < to { to - LETTER } else { to + LETTER };
    html! {
        g.reply[arrow.is_reply].culprit[arrow.mark.is_some()] {
            path.shaft d=(format!("M{from} {y}H{to}")) {}
            @if arrow.is_struck {
                path d=(format!("M{barb} {y}m-6-6l12 12m0-12l-12 12")) {}
            } @else {
                path d=(format!("M{barb} {}L{to} {y}L{barb} {}", y - 4, y + 4)) {}
            }
            text x=(from.min(to) + 2 * LETTER) y=(y - 6) {
                (arrow.number) " " (Text(arrow.label))
                @if let Some(mark) = arrow.mark.as_ref().filter(|_| !arrow.is_struck) { " (" (Text(mark)) ")" }
            }
        }
    }
}
