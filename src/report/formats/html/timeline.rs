//! What each member did when: a lane a member over one clock, faults as marks, heartbeats below.

use std::collections::HashMap;

use banquet_core::matrix::Form;
use banquet_core::verdict::{Ended, Fault, Part, Subject, Verdict, duration};
use maud::{Markup, html};

use super::beats::{self, Plots};
use super::health;
use super::markup::{Clock, Text, moment, part_title, result_class, result_label, took};
use super::observations::{Observations, Tracks};
use crate::report::lines::text::minutes;

/// What the colours mean, by the names of their styles.
const LEGEND: [(&str, &str); 16] = [
    ("create", "create"),
    ("converge", "converge"),
    ("verify", "verify"),
    ("exec", "exec, run"),
    ("wait", "wait"),
    ("destroy", "destroy"),
    ("disruption", "fault"),
    ("force", "fault in force"),
    ("heartbeat", "heartbeat"),
    ("loss", "failed request"),
    ("down", "outage"),
    ("bad", "failed"),
    ("healthy", "member up"),
    ("inactive", "down as planned"),
    ("broken", "broke by itself"),
    ("stalled", "kitchen stalled"),
];

/// Least width of a fault with room for words, in hundredths of the run.
const WIDE: f64 = 8.0;

/// `clock_of` gives the axis of a subject, which must be that of its `plots`.
pub fn render(
    verdict: &Verdict,
    plots: &Plots,
    observations: &Observations,
    clock_of: impl Fn(&Subject) -> Clock,
) -> Markup {
    html! {
        @if observations.is_incomplete(verdict.result == Ended::Unfinished) {
            p.remark { "Some observations are missing: timeline.jsonl is damaged, too large, or from a newer kitchen." }
        }
        (legend())
        @for (index, subject) in verdict.subjects.iter().enumerate() {
            @if !subject.members.is_empty() {
                (figure(index, subject, plots, observations.tracks(&subject.name), clock_of(subject)))
            }
        }
    }
}

pub fn legend() -> Markup {
    html! { p.legend { @for (class, word) in LEGEND { span { i class=(class) {} (word) } } } }
}

pub fn figure(
    index: usize,
    subject: &Subject,
    plots: &Plots,
    tracks: &Tracks,
    clock: Clock,
) -> Markup {
    let name = Text(&subject.name);
    let lanes = Lanes::new(index, subject, tracks, clock);
    html! {
        figure.timeline data-from=(format!("{:.3}", clock.from)) data-seconds=(format!("{:.3}", clock.seconds)) {
            figcaption { (name) " " span.zoom {} }
            div.scroll tabindex="0" role="group" aria-label={ "Timeline of " (name) } {
                div.lanes {
                    (axis(clock))
                    (health::stall_lane(tracks, clock))
                    @if subject.cluster && lanes.parts.contains_key(&None) { (lanes.render(None)) }
                    @for member in &subject.members { (lanes.render(Some(member))) }
                    (health::summary(subject, tracks, clock))
                    (beats::render(index, subject, plots, tracks, clock))
                }
            }
        }
    }
}

/// Marks at round times, at most a dozen.
fn axis(clock: Clock) -> Markup {
    let every = [
        0.01, 0.1, 0.5, 1.0, 5.0, 10.0, 30.0, 60.0, 300.0, 600.0, 1800.0, 3600.0,
    ];
    let every = every.into_iter().find(|it| clock.seconds / it <= 12.0);
    let every = every.unwrap_or(clock.seconds / 10.0);
    let first = (clock.from / every).ceil();
    let marks = (0..).map(|index| (first + f64::from(index)) * every);
    // Far from the start, the usual form is too coarse for a short axis.
    let label = |at: f64| match at {
        1.0..100.0 if every < 0.1 => format!("{at:.2} s"),
        100.0.. if every < 60.0 && clock.from > clock.seconds => minutes(duration(at)),
        _ => took(at),
    };
    // The last mark needs room for its label.
    let marks = marks.take_while(|at| clock.percent(*at) < 97.0);
    html! {
        div.axis {
            div.name {}
            div.track {
                @for at in marks {
                    span style=(format!("left:{:.3}%", clock.percent(at))) { (label(at)) }
                }
            }
        }
    }
}

/// The lanes of the subject at `index`. `None` stands for the cluster as a whole.
struct Lanes<'a> {
    index: usize,
    parts: HashMap<Option<&'a str>, Vec<&'a Part>>,
    faults: HashMap<Option<&'a str>, Vec<&'a Fault>>,
    watched_until: f64,
    tracks: &'a Tracks,
    clock: Clock,
}

impl<'a> Lanes<'a> {
    fn new(index: usize, subject: &'a Subject, tracks: &'a Tracks, clock: Clock) -> Self {
        let mut parts: HashMap<_, Vec<_>> = HashMap::new();
        for part in &subject.parts {
            parts
                .entry(part.instance.as_deref())
                .or_default()
                .push(part);
        }
        let mut faults: HashMap<_, Vec<_>> = HashMap::new();
        for fault in &subject.faults {
            for member in &fault.members {
                faults.entry(Some(member.as_str())).or_default().push(fault);
            }
        }
        Self {
            index,
            parts,
            faults,
            watched_until: end_of_steps(subject, clock),
            tracks,
            clock,
        }
    }

    fn render(&self, member: Option<&'a str>) -> Markup {
        let Self { tracks, clock, .. } = *self;
        let (class, name) = member.map_or(("whole", "cluster"), |member| ("", member));
        let parts = stacked(
            self.parts.get(&member).into_iter().flatten().copied(),
            clock,
        );
        let rows = parts.iter().map(|(_, row)| row + 1).max().unwrap_or(1);
        let is_watched = member.is_some_and(|member| tracks.members.contains_key(member));
        html! {
            div class={ "lane " (class) @if is_watched { " watched" } } {
                div.name title=(Text(name)) { (Text(name)) }
                div.track style={ "--rows:" (rows) } {
                    @for fault in self.faults.get(&member).into_iter().flatten() { (fault_mark(fault, clock)) }
                    @for (part, row) in parts { (bar(self.index, part, row, clock)) }
                    @if is_watched { (health::strip(tracks, name, self.watched_until, clock)) }
                }
            }
        }
    }
}

/// Members are watched until then.
fn end_of_steps(subject: &Subject, clock: Clock) -> f64 {
    let parts = subject
        .parts
        .iter()
        .filter(|it| !it.step.is_empty() || it.action != "destroy");
    let ends = parts.filter_map(|it| Some(clock.seconds(it.started?) + it.seconds));
    ends.fold(0.0, f64::max)
}

fn fault_mark(fault: &Fault, clock: Clock) -> Markup {
    let from = clock.seconds(fault.set);
    let to = fault.healed.map_or(clock.end(), |at| clock.seconds(at));
    let (place, width) = clock.place(from, to);
    html! {
        i.fault style=(place) title={ (Text(&fault.what)) " at " (moment(from)) } {
            @if width > WIDE { span { (Text(&fault.what)) } }
        }
    }
}

/// Each part with its row: what goes on at the same time stands one below the other.
fn stacked<'a>(parts: impl Iterator<Item = &'a Part>, clock: Clock) -> Vec<(&'a Part, usize)> {
    let mut ends: Vec<f64> = Vec::new();
    let mut placed = Vec::new();
    for part in parts {
        let Some(started) = part.started else {
            continue;
        };
        let from = clock.seconds(started);
        // Times are rounded to the millisecond.
        let free = ends.iter().position(|end| *end <= from + 0.002);
        let row = free.unwrap_or_else(|| {
            ends.push(0.0);
            ends.len() - 1
        });
        ends[row] = from + part.seconds;
        placed.push((part, row));
    }
    placed
}

fn bar(index: usize, part: &Part, row: usize, clock: Clock) -> Markup {
    let at = part.started.map_or(0.0, |at| clock.seconds(at));
    let (place, _) = clock.place(at, at + part.seconds);
    let label = if part.step.is_empty() {
        part_title(part).into()
    } else {
        part.headline()
    };
    let class = result_class(part.result, part.flaky);
    let group = Form::named(&part.action).map_or("other", |form| form.group);
    html! {
        a href={ "#s" (index) "p" (part.number) }
            class={ "bar " (group) " " (class) @if part.block { " block" } }
            style={ (place) ";--row:" (row) }
            title={ (Text(&label)) ": " (result_label(class, clock.is_running)) ", " (took(part.seconds)) " from " (moment(at)) }
        {
            span { (Text(&label)) }
        }
    }
}
