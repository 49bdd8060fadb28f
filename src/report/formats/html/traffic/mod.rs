//! Who talked to whom, and what the faults hit. `map` has the data, which `graph` draws for a small
//! cluster and `matrix` for a large one. The tables here say the same as text.

mod graph;
mod map;
mod matrix;

use std::collections::BTreeMap;

use banquet_core::timeline::traffic::FaultTotal;
use banquet_core::verdict::{Subject, Verdict};
use maud::{Markup, html};

use super::markup::{Clock, Text, moment, section, short_list, took};
use super::observations::{Observations, Tracks};
use map::{MAX_DETAILS, Map, packets};

/// Enough for all links between 50 members and the workstation.
const MAX_ROWS: usize = 3000;
/// A longer table is folded.
const MAX_OPEN_ROWS: usize = 20;

const LEGEND: [(&str, &str); 4] = [
    ("used", "traffic"),
    ("refused", "refused attempts"),
    ("hit", "hit by a fault (F1, F2, …)"),
    ("crashed", "broke by itself"),
];

/// None if the timeline says nothing about traffic.
pub fn render(verdict: &Verdict, observations: &Observations, clock: Clock) -> Option<Markup> {
    let figures = verdict.subjects.iter().filter_map(|subject| {
        let tracks = observations.tracks(&subject.name);
        let is_empty =
            tracks.flows.is_empty() && tracks.faults.is_empty() && tracks.not_measured.is_empty();
        (!is_empty).then(|| figure(subject, tracks, &verdict.platforms, clock))
    });
    let figures = Vec::from_iter(figures);
    let content = html! {
        p.legend { @for (class, word) in LEGEND { span { i class=(class) {} (word) } } }
        @for figure in &figures { (figure) }
    };
    (!figures.is_empty()).then(|| section("traffic", "Traffic", content))
}

fn figure(subject: &Subject, tracks: &Tracks, platforms: &[String], clock: Clock) -> Markup {
    let map = Map::new(subject, tracks, platforms);
    let title = format!(
        "Traffic of {}. The tables below have the same data.",
        subject.name
    );
    html! {
        figure.traffic {
            figcaption { (Text(&subject.name)) }
            @if !map.links.is_empty() {
                (picture(&map, &title))
            } @else if tracks.not_measured.is_empty() {
                p.none { "No traffic was seen." }
            }
            (not_measured(&map))
            (fault_table(&tracks.faults, clock))
            (link_table(&map))
        }
    }
}

/// Only the picture, for the members of `subject`.
pub fn draw(subject: &Subject, tracks: &Tracks, title: &str) -> Markup {
    picture(&Map::new(subject, tracks, &[]), title)
}

fn picture(map: &Map<'_>, title: &str) -> Markup {
    html! { div.picture { (graph::render(map, title).unwrap_or_else(|| matrix::render(map, title))) } }
}

fn not_measured(map: &Map<'_>) -> Markup {
    let mut by_reason = BTreeMap::<_, Vec<_>>::new();
    for node in &map.nodes {
        if let Some(reason) = node.not_measured {
            by_reason.entry(reason).or_default().push(node.label);
        }
    }
    html! {
        @for (reason, names) in by_reason {
            p.none { "The traffic of " (Text(&names.join(", "))) " was not measured: " (Text(reason)) }
        }
    }
}

fn fault_table(faults: &[FaultTotal], clock: Clock) -> Markup {
    let rows = faults.iter().enumerate().map(|(index, fault)| {
        let length = fault
            .ended
            .map(|it| took(it.saturating_sub(fault.began) as f64 / 1e6));
        let groups = fault.groups.iter().map(|it| short_list(it, MAX_DETAILS));
        [
            format!("F{} {}", index + 1, fault.text),
            Vec::from_iter(groups).join(" | "),
            moment(clock.micros(fault.began)),
            length.unwrap_or_else(|| "to the end".into()),
            fault.packets.map_or_else(|| "not measured".into(), packets),
        ]
    });
    table(
        "Faults",
        ["Fault", "Members", "Began", "Lasted", "Hit"],
        rows,
    )
}

fn link_table(map: &Map<'_>) -> Markup {
    let mut links = Vec::from_iter(&map.links);
    links.sort_by_key(|(_, link)| (link.refused == 0, !link.is_hit()));
    let rows = links.into_iter().map(|((from, to), link)| {
        [
            map.nodes[*from].label.into(),
            map.nodes[*to].label.into(),
            link.ports(MAX_DETAILS),
            link.attempts.to_string(),
            link.refusals(),
            link.faults(MAX_DETAILS),
        ]
    });
    table(
        "Links",
        ["From", "To", "Ports", "Attempts", "Refused", "Faults"],
        rows,
    )
}

fn table<const N: usize>(
    title: &str,
    columns: [&str; N],
    rows: impl ExactSizeIterator<Item = [String; N]>,
) -> Markup {
    let count = rows.len();
    html! {
        @if count > 0 {
            details open[count <= MAX_OPEN_ROWS] {
                summary { (title) " (" @if count > MAX_ROWS { (MAX_ROWS) " of " } (count) ")" }
                div.wide {
                    table {
                        thead { tr { @for column in columns { th scope="col" { (column) } } } }
                        tbody { @for row in rows.take(MAX_ROWS) { tr { @for cell in row { td { (Text(&cell)) } } } } }
                    }
                }
            }
        }
    }
}
