//! The map of a small cluster: its nodes on an ellipse, with a labelled arrow for each link.

use std::f64::consts::TAU;

use console::truncate_str;
use maud::{Markup, html};

use super::map::{Map, Node};
use crate::report::formats::html::markup::Text;

const MAX_NODES: usize = 8;
const MAX_LINKS: usize = 12;
/// Ports and faults in one label.
const MAX_LISTED: usize = 2;
const WIDTH: f64 = 860.0;
/// Half the width and height of a node.
const NODE: Point = (72.0, 22.0);
/// The approximate size of a character in a label.
const CHARACTER: Point = (6.6, 14.0);
/// Two opposite arrows bend this far apart.
const BEND: f64 = 56.0;

type Point = (f64, f64);

#[derive(Clone, Copy)]
struct Area {
    center: Point,
    half: Point,
}

impl Area {
    fn overlaps(self, other: Self) -> bool {
        (self.center.0 - other.center.0).abs() < self.half.0 + other.half.0
            && (self.center.1 - other.center.1).abs() < self.half.1 + other.half.1
    }
}

/// A quadratic Bézier curve.
struct Curve([Point; 3]);

impl Curve {
    fn between(from: Point, to: Point, bend: f64) -> Self {
        let (dx, dy) = (to.0 - from.0, to.1 - from.1);
        let scale = bend / dx.hypot(dy);
        let control = (
            from.0 + dx / 2.0 + dy * scale,
            from.1 + dy / 2.0 - dx * scale,
        );
        let border = |node: Point| {
            let (dx, dy) = (control.0 - node.0, control.1 - node.1);
            let scale = ((NODE.0 + 4.0) / dx.abs()).min((NODE.1 + 4.0) / dy.abs());
            (node.0 + dx * scale, node.1 + dy * scale)
        };
        Self([border(from), control, border(to)])
    }

    fn at(&self, t: f64) -> Point {
        let [a, b, c] = self.0;
        let mix = |a: f64, b: f64, c: f64| (1.0 - t) * ((1.0 - t) * a + 2.0 * t * b) + t * t * c;
        (mix(a.0, b.0, c.0).round(), mix(a.1, b.1, c.1).round())
    }

    /// A place on the curve at which `lines` cover nothing that is `taken`.
    fn free_area(&self, lines: &[String], taken: &[Area]) -> Option<Area> {
        let columns = lines.iter().map(String::len).max().unwrap_or(0) + 1;
        let half = (
            columns as f64 * CHARACTER.0 / 2.0,
            lines.len() as f64 * CHARACTER.1 / 2.0 + 1.0,
        );
        let areas = [0.55, 0.65, 0.45, 0.75, 0.35, 0.25].map(|t| Area {
            center: self.at(t),
            half,
        });
        areas
            .into_iter()
            .find(|area| !taken.iter().any(|it| it.overlaps(*area)))
    }

    fn arrow(&self) -> Markup {
        let [(ax, ay), (bx, by), (cx, cy)] = self.0;
        let angle = (cy - by).atan2(cx - bx).to_degrees();
        html! {
            path d=(format!("M{ax:.0} {ay:.0}Q{bx:.0} {by:.0} {cx:.0} {cy:.0}")) {}
            polygon points="2,0 -10,5 -10,-5" transform=(format!("translate({cx:.0} {cy:.0}) rotate({angle:.0})")) {}
        }
    }
}

/// None if the picture would be too crowded.
pub fn render(map: &Map<'_>, title: &str) -> Option<Markup> {
    // A member's traffic to itself is only in the table.
    let links = map.links.iter().filter(|((from, to), _)| from != to);
    if map.nodes.len() > MAX_NODES || links.clone().count() > MAX_LINKS {
        return None;
    }
    let (height, centers) = place_nodes(map.nodes.len());
    let mut taken = Vec::from_iter(centers.iter().map(|it| Area {
        center: *it,
        half: NODE,
    }));
    let (mut arrows, mut labels) = (Vec::new(), Vec::new());
    for (&(from, to), link) in links {
        let bend = if map.links.contains_key(&(to, from)) {
            BEND
        } else {
            0.0
        };
        let curve = Curve::between(centers[from], centers[to], bend);
        let lines = link.labels(MAX_LISTED);
        let area = curve.free_area(&lines, &taken)?;
        taken.push(area);
        arrows.push(html! {
            g class={ "link " (link.class()) } { title { (Text(&map.describe_link((from, to)))) } (curve.arrow()) }
        });
        labels.push(html! { g class={ "label " (link.class()) } { (label(&lines, area)) } });
    }
    Some(html! {
        svg.graph viewBox={ "0 0 " (WIDTH) " " (height) } role="img" aria-label=(Text(title)) {
            @for part in arrows.iter().chain(&labels) { (part) }
            @for (node, center) in map.nodes.iter().zip(centers) { (node_box(node, center)) }
        }
    })
}

/// The height of the picture, and the center of each node.
fn place_nodes(count: usize) -> (f64, Vec<Point>) {
    let height = match count {
        ..=2 => 140.0,
        3 => 340.0,
        _ => 480.0,
    };
    let radius = if count == 1 {
        0.0
    } else {
        WIDTH / 2.0 - NODE.0 - 30.0
    };
    let centers = (0..count).map(|index| {
        let (sin, cos) = (TAU * index as f64 / count as f64).sin_cos();
        let y = height / 2.0 - (height / 2.0 - NODE.1 - 14.0) * sin;
        ((WIDTH / 2.0 + radius * cos).round(), y.round())
    });
    (height, centers.collect())
}

fn rectangle(Area { center, half }: Area) -> Markup {
    html! {
        rect x=((center.0 - half.0).round()) y=(center.1 - half.1) width=((half.0 * 2.0).round()) height=(half.1 * 2.0) rx="6" {}
    }
}

fn label(lines: &[String], area: Area) -> Markup {
    let top = area.center.1 - area.half.1 - 2.0;
    html! {
        (rectangle(area))
        @for (index, line) in lines.iter().enumerate() {
            text x=(area.center.0) y=(top + (index + 1) as f64 * CHARACTER.1) { (Text(line)) }
        }
    }
}

fn node_box(node: &Node<'_>, center: Point) -> Markup {
    let (remark, (x, y)) = (node.remark(MAX_LISTED), center);
    html! {
        g class={ "host " (node.class()) } {
            title { (Text(node.label)) }
            (rectangle(Area { center, half: NODE }))
            text x=(x) y=(if remark.is_empty() { y + 5.0 } else { y - 2.0 }) { (Text(&truncate_str(node.label, 16, "…"))) }
            @if !remark.is_empty() { text.tags x=(x) y=(y + 14.0) { (remark) } }
        }
    }
}
