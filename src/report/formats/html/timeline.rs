//! What each member did when: a lane a member over one clock, faults as marks, heartbeats below.

use banquet_core::matrix::Form;
use banquet_core::verdict::{Ended, Fault, Part, Subject, Verdict};
use maud::{Markup, html};

use super::beats::{self, Plots};
use super::health;
use super::markup::{Clock, Text, moment, result_class, result_label, took};
use super::observations::{Observations, Tracks};

/// What the colours mean, by the names of their styles.
const LEGEND: [(&str, &str); 16] = [
    ("create", "create"),
    ("converge", "converge"),
    ("verify", "verify"),
    ("exec", "exec, run"),
    ("wait", "wait"),
    ("destroy", "destroy"),
    ("disruption", "fault"),
    ("force", "in force"),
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

pub fn render(
    verdict: &Verdict,
    plots: &Plots,
    observations: &Observations,
    clock: Clock,
) -> Markup {
    html! {
        @if observations.is_incomplete(verdict.result == Ended::Unfinished) {
            p.remark { "Some observations are missing: timeline.jsonl is damaged, too large, or from a newer kitchen." }
        }
        (legend())
        @for (index, subject) in verdict.subjects.iter().enumerate() {
            (figure(index, subject, plots, observations.tracks(&subject.name), clock))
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
    html! {
        figure.timeline {
            figcaption { (name) " " span.zoom {} }
            div.scroll tabindex="0" role="group" aria-label={ "Timeline of " (name) } {
                div.lanes {
                    (axis(clock))
                    (health::stall_lane(tracks, clock))
                    @if subject.cluster && subject.parts.iter().any(|it| it.instance.is_none()) {
                        (lane(index, subject, None, tracks, clock))
                    }
                    @for member in &subject.members { (lane(index, subject, Some(member), tracks, clock)) }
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
    let marks = std::iter::successors(Some(0.0), |at| Some(at + every));
    html! {
        div.axis {
            div.name {}
            div.track {
                @for at in marks.take_while(|at| *at <= clock.seconds) {
                    span style=(format!("left:{:.3}%", clock.percent(at))) { (took(at)) }
                }
            }
        }
    }
}

/// The lane of a member, or that of the whole cluster.
fn lane(
    index: usize,
    subject: &Subject,
    member: Option<&str>,
    tracks: &Tracks,
    clock: Clock,
) -> Markup {
    let (class, name) = member.map_or(("whole", "cluster"), |member| ("", member));
    let is_own = |part: &&Part| part.instance.as_deref() == member;
    let parts = stacked(subject.parts.iter().filter(is_own), clock);
    let rows = parts.iter().map(|(_, row)| row + 1).max().unwrap_or(1);
    let is_watched = member.is_some_and(|it| tracks.members.contains_key(it));
    let hits = |fault: &&Fault| fault.members.iter().any(|member| member == name);
    html! {
        div class={ "lane " (class) @if is_watched { " watched" } } {
            div.name title=(Text(name)) { (Text(name)) }
            div.track style={ "--rows:" (rows) } {
                @for fault in subject.faults.iter().filter(hits) { (fault_mark(fault, clock)) }
                @for (part, row) in parts { (bar(index, part, row, clock)) }
                @if is_watched { (health::strip(tracks, name, end_of_steps(subject, clock), clock)) }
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
    let to = fault.healed.map_or(clock.seconds, |at| clock.seconds(at));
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
    let label = part.headline();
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
