//! The health of members and the stalls of the kitchen, on the timeline and as text below it.

use banquet_core::timeline::members::MemberChange;
use banquet_core::verdict::Subject;
use maud::{Markup, html};

use super::markup::{Clock, Text, captions, moment, short_list, took};
use super::observations::Tracks;

/// The marks in one lane. The latest are drawn, because a run ends with its failure.
const MAX_MARKS: usize = 500;
const MAX_PORTS: usize = 10;

fn latest<T>(all: &[T]) -> &[T] {
    &all[all.len().saturating_sub(MAX_MARKS)..]
}

/// The conditions that a member reached by itself, and that are worse than being up.
pub fn incidents<'a>(tracks: &'a Tracks, member: &str) -> Vec<&'a (u64, MemberChange)> {
    let pairs = tracks
        .members
        .get(member)
        .into_iter()
        .flat_map(|it| it.windows(2));
    let incidents = pairs.filter(|pair| {
        let (before, now) = (&pair[0].1, &pair[1].1);
        is_broken(now) || (!now.is_planned && now.restarts > before.restarts)
    });
    incidents.map(|pair| &pair[1]).collect()
}

fn is_broken(condition: &MemberChange) -> bool {
    !condition.is_healthy && !condition.is_planned && !condition.text.is_empty()
}

/// The strip below the steps of `member`. It was watched until `end` seconds.
pub fn strip(tracks: &Tracks, member: &str, end: f64, clock: Clock) -> Markup {
    let conditions = tracks.members.get(member).map_or(&[][..], |it| latest(it));
    html! {
        @for (index, (at, condition)) in conditions.iter().enumerate() {
            @let from = clock.micros(*at);
            @let to = conditions.get(index + 1).map_or(end, |next| clock.micros(next.0));
            @let class = match condition {
                it if it.is_healthy => "healthy",
                it if is_broken(it) => "broken",
                _ => "inactive",
            };
            i class={ "health " (class) } style=(clock.place(from, to).0)
                title={ "From " (moment(from)) ": " (Text(&describe(condition))) } {}
        }
        @for (at, condition) in latest(&incidents(tracks, member)) {
            @let at = clock.micros(*at);
            i.incident style=(format!("left:{:.3}%", clock.percent(at)))
                title={ (Text(&condition.text)) " at " (moment(at)) } {}
        }
    }
}

fn describe(condition: &MemberChange) -> String {
    let ready = match condition.ready {
        Some(true) => ", ready",
        Some(false) => ", not ready",
        None => "",
    };
    let ports: Option<Vec<_>> = condition.ports.as_ref().map(|ports| ports.iter().collect());
    let ports = match ports.as_deref() {
        None => "ports not measured".into(),
        Some([]) => "no open port".into(),
        Some(ports) => format!("listening on {}", short_list(ports, MAX_PORTS)),
    };
    format!("{:?}{ready}, {ports}", condition.status).to_lowercase()
}

/// The lane of the kitchen itself, if it has stalled.
pub fn stall_lane(tracks: &Tracks, clock: Clock) -> Markup {
    html! {
        @if !tracks.stalls.is_empty() {
            div.lane.whole {
                div.name { "kitchen" }
                div.track {
                    @for stall in latest(&tracks.stalls) {
                        i.stall style=(clock.place(clock.micros(stall.0), clock.micros(stall.1)).0)
                            title=(describe_stall(*stall, clock)) {}
                    }
                }
            }
        }
    }
}

fn describe_stall((began, ended): (u64, u64), clock: Clock) -> String {
    let length = took(ended.saturating_sub(began) as f64 / 1e6);
    format!(
        "The kitchen stalled for {length} from {}",
        moment(clock.micros(began))
    )
}

/// The incidents in their order, and the stalls with the longest first.
pub fn summary(subject: &Subject, tracks: &Tracks, clock: Clock) -> Markup {
    let mut changes = Vec::new();
    for member in &subject.members {
        let found = incidents(tracks, member).into_iter();
        changes.extend(found.map(|(at, condition)| (*at, member, &condition.text)));
    }
    changes.sort_unstable();
    let changes = changes.into_iter().map(|(at, member, change)| {
        format!("{member} {change}, seen at {}", moment(clock.micros(at)))
    });
    let mut stalls = tracks.stalls.clone();
    stalls.sort_by_key(|(began, ended)| std::cmp::Reverse(ended.saturating_sub(*began)));
    html! {
        (captions("changes", changes))
        (captions("stalls", stalls.into_iter().map(|it| describe_stall(it, clock))))
    }
}
