//! Heartbeats under the lanes, against the same clock: latency, lost beats, outages and what they
//! follow.

use std::collections::HashMap;

use banquet_core::run::{Event, EventKind};
use banquet_core::timeline::NamedOperation;
use banquet_core::verdict::progress::Progress;
use banquet_core::verdict::{Heartbeat, Outage, Subject, duration};
use banquet_sdk::wording::time;
use maud::{Markup, html};

use super::markup::{Clock, Text, captions, moment, took};
use super::observations::Tracks;
use super::rate::{Column, Interval, busy_periods};

/// Outages and faults that are marked in one plot.
const MANY: usize = 100;
const MAX_OPERATIONS: usize = 1000;

/// Least width of an outage with room for words, in hundredths of the run.
const WIDE: f64 = 6.0;

/// Width and height of a plot, in units of its own.
const WIDTH: usize = 2000;
const HEIGHT: f64 = 100.0;

/// The beats of all heartbeats, by the index of the subject and their own.
#[derive(Debug, Default)]
pub struct Plots(HashMap<(usize, usize), Plot>);

/// The beats of one heartbeat: as much as can be seen, however many there are.
#[derive(Debug)]
struct Plot {
    /// The slowest answer of each column, in milliseconds.
    slowest: Vec<Option<f64>>,
    /// Columns in which beats were lost.
    lost: Vec<bool>,
    answers: Vec<Option<Column>>,
}

impl Plots {
    /// Takes an event into account, after `progress` has.
    pub fn event(&mut self, event: &Event, progress: &Progress, clock: Clock) {
        let EventKind::HeartbeatSampled { place, samples } = &event.kind else {
            return;
        };
        let Some(index) = progress.heartbeat(place) else {
            return;
        };
        let plot = self.0.entry(index).or_insert_with(|| Plot {
            slowest: vec![None; WIDTH + 1],
            lost: vec![false; WIDTH + 1],
            answers: vec![None; WIDTH + 1],
        });
        for sample in samples {
            let at = clock.micros(sample.planned);
            // Within bounds: a hundredth lies between 0 and 1.
            let column = (clock.percent(at) / 100.0 * WIDTH as f64) as usize;
            if sample.error.is_some() {
                plot.lost[column] = true;
            } else {
                let took = sample.took as f64 / 1000.0;
                let slow = plot.slowest[column].unwrap_or(0.0).max(took);
                plot.slowest[column] = Some(slow);
                let answers = plot.answers[column].get_or_insert(Column {
                    first: at,
                    count: 0,
                });
                answers.first = answers.first.min(at);
                answers.count += 1;
            }
        }
    }
}

/// All heartbeats of the subject at `index`.
pub fn render(
    index: usize,
    subject: &Subject,
    plots: &Plots,
    tracks: &Tracks,
    clock: Clock,
) -> Markup {
    // The attempts and rounds of a workload share one lane of operations.
    let mut named: HashMap<_, _> = tracks.operations.iter().collect();
    html! {
        @for (number, heartbeat) in subject.heartbeats.iter().enumerate() {
            @let plot = plots.0.get(&(index, number));
            @if let Some(operations) = named.remove(&heartbeat.step) { (operation_lane(operations, clock)) }
            div.lane.beats.workload[heartbeat.workload] {
                div.name {
                    b { (Text(&heartbeat.title)) }
                    small {
                        (heartbeat.sent) " sent, "
                        span class=[(heartbeat.lost > 0).then_some("loss")] {
                            (heartbeat.lost)
                            @if heartbeat.workload { " failed or unknown" } @else { " lost" }
                        }
                        (latencies(heartbeat))
                    }
                }
                div.track {
                    @for outage in heartbeat.outages.iter().take(MANY) { (outage_mark(subject, heartbeat, outage, clock)) }
                    @if let Some(plot) = plot { (plot.latency_chart(&heartbeat.title)) }
                    (strikes(subject, clock))
                }
            }
            @if let Some(plot) = plot.filter(|_| heartbeat.workload) { (plot.rate_lane(clock)) }
            (outage_list(subject, heartbeat, clock))
            (captions("caveats", tracks.caveats.get(&heartbeat.step).cloned().into_iter()))
        }
    }
}

/// The operations that the check of a workload names, such as lost writes.
fn operation_lane(operations: &[NamedOperation], clock: Clock) -> Markup {
    let describe = |operation: &NamedOperation| {
        let began = moment(clock.micros(operation.period.began));
        let ended = moment(clock.micros(operation.period.ended));
        format!("{began} to {ended}: {}", operation.text)
    };
    html! {
        div.lane {
            div.name.loss { (operations.len()) " named by the check" }
            div.track {
                @for it in operations.iter().take(MAX_OPERATIONS) {
                    @let (place, _) = clock.place(clock.micros(it.period.began), clock.micros(it.period.ended));
                    i.operation style=(place) title=(Text(&describe(it))) {}
                }
            }
        }
    }
}

fn outage_mark(subject: &Subject, heartbeat: &Heartbeat, outage: &Outage, clock: Clock) -> Markup {
    let from = clock.seconds(outage.since);
    let (place, width) = clock.place(from, from + outage.seconds);
    html! {
        i.outage style=(place) title=(Text(&describe(subject, heartbeat, outage, clock))) {
            @if width > WIDE { span { (took(outage.seconds)) @if heartbeat.workload { " with errors" } @else { " down" } } }
        }
    }
}

/// The longest outages, with the others folded below them.
fn outage_list(subject: &Subject, heartbeat: &Heartbeat, clock: Clock) -> Markup {
    let mut outages: Vec<&Outage> = heartbeat.outages.iter().collect();
    outages.sort_by(|a, b| b.seconds.total_cmp(&a.seconds));
    let line = |it| {
        format!(
            "{}: {}",
            heartbeat.title,
            describe(subject, heartbeat, it, clock)
        )
    };
    captions(
        if heartbeat.workload {
            "errors"
        } else {
            "outages"
        },
        outages.into_iter().map(line),
    )
}

/// `, median 1.2ms, p99 41ms`
fn latencies(heartbeat: &Heartbeat) -> String {
    match &heartbeat.latency {
        Some(latency) => format!(
            ", median {}, p99 {}",
            time(duration(latency.p50)),
            time(duration(latency.p99))
        ),
        None if heartbeat.finished => ", nothing answered".into(),
        None => ", unfinished".into(),
    }
}

/// Where each fault was in force, with its words where there is room for them.
fn strikes(subject: &Subject, clock: Clock) -> Markup {
    let mut free_from = f64::MIN;
    let mut claim_room = |left: f64| {
        let is_free = left > free_from;
        if is_free {
            free_from = left + 2.0 * WIDE;
        }
        is_free
    };
    html! {
        @for fault in subject.faults.iter().take(MANY) {
            @let (from, name) = (clock.seconds(fault.set), Text(&fault.what));
            @let left = clock.percent(from);
            i.strike style=(format!("left:{left:.3}%")) title={ (name) " at " (moment(from)) } {
                @if claim_room(left) { span { (name) } }
            }
        }
    }
}

fn describe(subject: &Subject, heartbeat: &Heartbeat, outage: &Outage, clock: Clock) -> String {
    // In a workload, "lost" would be read as a lost write.
    let (state, result) = if heartbeat.workload {
        ("errors", "failed or unknown")
    } else {
        ("down", "lost")
    };
    format!(
        "{state} for {} from {}, {} {result}{}: {}",
        took(outage.seconds),
        moment(clock.seconds(outage.since)),
        outage.lost,
        preceding_fault(subject, outage),
        outage.error
    )
}

/// A fault that had already ended says so, because it may have nothing to do with the outage.
fn preceding_fault(subject: &Subject, outage: &Outage) -> String {
    let Some(name) = &outage.follows else {
        return String::new();
    };
    let offset = |at: jiff::Timestamp| at.duration_since(outage.since).as_secs_f64();
    let fault = subject
        .faults
        .iter()
        .rfind(|it| it.what == *name && offset(it.set) <= outage.seconds);
    match fault.and_then(|it| it.healed).map(offset) {
        Some(end) if end < 0.0 => format!(", {} after the end of `{name}`", took(-end)),
        _ => format!(", after `{name}`"),
    }
}

impl Plot {
    /// A lane with the operations that succeed in a second.
    fn rate_lane(&self, clock: Clock) -> Markup {
        let columns = Vec::from_iter(self.answers.iter().flatten().copied());
        let periods = busy_periods(&columns, clock.seconds / 100.0);
        let top = periods
            .iter()
            .flatten()
            .map(Interval::rate)
            .fold(1.0, f64::max);
        let zero = y_of(0.0, top);
        let steps = periods.iter().enumerate().map(|(index, period)| {
            let pen = if index == 0 { 'M' } else { 'L' };
            let levels = period
                .iter()
                .map(|it| format!("V{:.1}H{:.2}", y_of(it.rate(), top), clock.percent(it.to)));
            let start = clock.percent(period[0].from);
            format!("{pen}{start:.2} {zero}{}V{zero}", String::from_iter(levels))
        });
        html! {
            div.lane.beats {
                div.name { "rate" }
                div.track {
                    svg viewBox={ "0 0 100 " (HEIGHT) } preserveAspectRatio="none" role="img"
                        aria-label="Rate of operations"
                    {
                        path.latency d={ @for step in steps { (step) } } {}
                    }
                    span.top { (format!("{top:.0} a second")) }
                }
            }
        }
    }

    /// The slowest answer of each column as a line, lost beats as strokes from top to bottom.
    fn latency_chart(&self, title: &str) -> Markup {
        let slowest = self.slowest.iter().flatten();
        let top = slowest.fold(1.0_f64, |a, b| a.max(*b));
        let label = format!("{top:.0} ms");
        let lost = (0..=WIDTH).filter(|column| self.lost[*column]);
        html! {
            svg viewBox={ "0 0 " (WIDTH) " " (HEIGHT) } preserveAspectRatio="none" role="img"
                aria-label={ "Latency of " (Text(title)) ", up to " (label) }
            {
                path.lost d={ @for column in lost { "M" (column) " 0V" (HEIGHT) } } {}
                path.latency d=(self.latency_path(top)) {}
            }
            span.top { (label) }
        }
    }

    fn latency_path(&self, top: f64) -> String {
        let mut path = String::new();
        let mut pen = 'M';
        let mut last = 0;
        for (column, slow) in self.slowest.iter().enumerate() {
            let Some(slow) = slow else { continue };
            // A gap is one where beats were lost, not one between two beats.
            if self.lost[last..column].contains(&true) {
                pen = 'M';
            }
            last = column;
            // A beat between two that were lost is a dot: a line without length and round ends.
            let dot = if pen == 'M' { "h0" } else { "" };
            path += &format!("{pen}{column} {:.1}{dot}", y_of(*slow, top));
            pen = 'L';
        }
        path
    }
}

/// The vertical coordinate of `value` in a plot that goes up to `top`.
fn y_of(value: f64, top: f64) -> f64 {
    HEIGHT - value / top * (HEIGHT - 8.0) - 2.0
}
