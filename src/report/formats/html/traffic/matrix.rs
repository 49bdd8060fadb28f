//! The map of a large or crowded cluster: a row for each sender, and a column for each receiver.

use std::collections::HashSet;

use console::truncate_str;
use maud::{Markup, html};

use super::map::Map;
use crate::report::formats::html::markup::Text;

const MAX_NODES: usize = 64;
const CELL: usize = 16;
const MAX_NAME: usize = 24;
/// The approximate width of a character.
const CHARACTER: usize = 8;
const REMARK_WIDTH: usize = 200;

pub fn render(map: &Map<'_>, title: &str) -> Markup {
    let shown = choose_nodes(map);
    let name = |index: usize| truncate_str(map.nodes[index].label, MAX_NAME, "…");
    let longest = shown.iter().map(|it| name(*it).chars().count()).max();
    let margin = (longest.unwrap_or(0).max(8) + 2) * CHARACTER;
    let end = margin + shown.len() * CELL;
    let placed = || shown.iter().copied().zip((margin..).step_by(CELL));
    html! {
        svg.matrix width=(end + REMARK_WIDTH) height=(end + CELL) role="img" aria-label=(Text(title)) {
            text.tags x=(margin - 6) y=(margin - 6) text-anchor="end" { "from ↓ to →" }
            path.grid d={
                @for at in (margin..=end).step_by(CELL) { (format!("M{margin} {at}H{end}M{at} {margin}V{end}")) }
            } {}
            @for (from, y) in placed() {
                @let (node, baseline) = (&map.nodes[from], y + CELL - 4);
                g class={ "host " (node.class()) } {
                    text x=(margin - 6) y=(baseline) text-anchor="end" { (Text(&name(from))) }
                    text transform=(format!("translate({baseline} {}) rotate(-90)", margin - 6)) { (Text(&name(from))) }
                    text.tags x=(end + 6) y=(baseline) { (node.remark(2)) }
                }
                @for (to, x) in placed() { (cell(map, (from, to), x, y)) }
            }
        }
        @if shown.len() < map.nodes.len() {
            p.none { (map.nodes.len() - shown.len()) " more members are not drawn." }
        }
    }
}

/// The indices of the nodes to draw. If there are too many, those with trouble are preferred.
fn choose_nodes(map: &Map<'_>) -> Vec<usize> {
    let troubled = map
        .links
        .iter()
        .filter(|(_, it)| it.is_hit() || it.refused > 0);
    let troubled: HashSet<usize> = troubled.flat_map(|(ends, _)| [ends.0, ends.1]).collect();
    let mut shown = Vec::from_iter(0..map.nodes.len());
    shown.sort_by_key(|index| {
        let node = &map.nodes[*index];
        (
            !node.has_incident,
            !troubled.contains(index),
            node.faults.is_empty(),
        )
    });
    shown.truncate(MAX_NODES);
    shown.sort_unstable();
    shown
}

/// Its shape repeats what its colour says: round if a fault hit the link, crossed if it had refusals.
fn cell(map: &Map<'_>, ends: (usize, usize), x: usize, y: usize) -> Markup {
    html! {
        @if let Some(link) = map.links.get(&ends) {
            g class={ "cell " (link.class()) } {
                title { (Text(&map.describe_link(ends))) }
                rect x=(x + 2) y=(y + 2) width=(CELL - 4) height=(CELL - 4) rx=[link.is_hit().then_some(CELL)] {}
                @if link.refused > 0 { path d=(format!("M{x} {y}m5 5l6 6m0 -6l-6 6")) {} }
            }
        }
    }
}
