//! What a heartbeat demands of the answers. Times are microseconds.

use std::time::Duration;

use serde::Serialize;

use super::stalls::{blame, format_time, undisturbed_time};
use super::statistics::{Begun, Statistics};
use super::trouble::{
    ALL_PATTERNS, Circumstances, FLAPPING, Trouble, find_troubles, find_unfinished,
};
use crate::event::{Cause, Failure};
use crate::timeline::{Period, Unsteady};

/// How long a heartbeat or workload without `max_outage` waits for the service at its end.
pub const RECOVERY_LIMIT: u64 = 10_000_000;

/// The last exit code that the error of an outage names. The timeline stores only its text.
fn exit_code_in(error: &str) -> Option<i32> {
    let (_, rest) = error.rsplit_once("exit code ")?;
    rest.split(|letter: char| !letter.is_ascii_digit())
        .next()?
        .parse()
        .ok()
}

fn to_micros(limit: Option<Duration>) -> Option<u64> {
    limit.map(|it| u64::try_from(it.as_micros()).unwrap_or(u64::MAX))
}

/// If only the length of outages is limited, any number of requests may be lost.
#[derive(Serialize, Clone)]
pub(crate) struct Limits {
    /// So many may be lost; none: nothing, or anything where `max_outage` limits it.
    pub allow_failures: Option<u64>,
    /// Longest time without an answer.
    pub max_outage: Option<Duration>,
    /// 99 of 100 answers take no longer.
    pub max_latency: Option<Duration>,
}

fn allowed_losses(limits: &Limits) -> u64 {
    limits
        .allow_failures
        .unwrap_or(if limits.max_outage.is_some() {
            u64::MAX
        } else {
            0
        })
}

/// The longest outage that a pass is meant to allow; `None` for any.
pub fn claimed_outage(limits: &Limits) -> Option<u64> {
    to_micros(limits.max_outage).or((allowed_losses(limits) == 0).then_some(0))
}

/// Whether the service would be without blame if it answered now.
pub fn can_still_pass(limits: &Limits, statistics: &Statistics, stalls: &[Period]) -> bool {
    statistics.undisturbed().lost <= allowed_losses(limits)
        && undisturbed_time(stalls, statistics.silence())
            <= to_micros(limits.max_outage).unwrap_or(RECOVERY_LIMIT)
}

pub(super) fn failure(message: String, verdict: bool) -> Failure {
    Failure::new(Cause::Verify, message).with_verdict(verdict)
}

/// A demand that was not met.
struct Miss {
    message: String,
    /// Whether it remains if the time and the requests of stalls do not count.
    is_certain: bool,
}

fn find_misses(
    limits: &Limits,
    statistics: &Statistics,
    stalls: &[Period],
    is_back: bool,
) -> Vec<Miss> {
    let (summary, undisturbed) = (statistics.summary(&[]), statistics.undisturbed());
    let (lost, sent, allowed) = (summary.lost, summary.sent, allowed_losses(limits));
    let mut misses = Vec::new();
    let mut add = |message, is_certain| {
        misses.push(Miss {
            message,
            is_certain,
        });
    };
    if lost > allowed {
        add(
            format!("{lost} of {sent} were lost, but the limit is {allowed}"),
            undisturbed.lost > allowed,
        );
    }
    if summary.answered == 0 {
        add(format!("none of {sent} was answered"), undisturbed.lost > 0);
    }
    if let Some(most) = to_micros(limits.max_outage).filter(|it| summary.longest > *it) {
        let message = match most {
            0 => "there may be no outage".into(),
            _ => format!("an outage may last {}", format_time(most)),
        };
        add(message, statistics.longest_without(stalls) > most);
    }
    if !is_back {
        let silence = format_time(statistics.silence().length());
        let is_certain = !can_still_pass(limits, statistics, stalls);
        add(
            format!("the service did not come back within {silence}"),
            is_certain,
        );
    }
    if let Some(most) = to_micros(limits.max_latency).filter(|it| summary.p99 > *it) {
        let (p99, limit) = (format_time(summary.p99), format_time(most));
        let slow = statistics.count_slower_than(most);
        let message = format!(
            "{slow} of {sent} requests took longer than allowed: up to {p99} (p99), but the limit is {limit}"
        );
        add(message, undisturbed.p99() > most);
    }
    misses
}

/// Whether the answers were what the heartbeat demands. `is_back` says that the service answered
/// after the last outage.
pub fn demands(
    limits: &Limits,
    statistics: &Statistics,
    faults: &[Begun],
    stalls: &[Period],
    is_back: bool,
) -> Result<(), Failure> {
    if statistics.sent() == 0 {
        return Err(failure(
            "the steps ended before anything was asked".into(),
            false,
        ));
    }
    let misses = find_misses(limits, statistics, stalls, is_back);
    let Some(mut miss) = misses.into_iter().min_by_key(|it| !it.is_certain) else {
        return Ok(());
    };
    let mut exit_code = None;
    if let Some(outage) = statistics.longest(faults) {
        exit_code = exit_code_in(&outage.error);
        let (lasted, cause) = (format_time(outage.lasted), outage.cause());
        miss.message += &format!("; longest outage {lasted}{cause}: {}", outage.error);
    }
    let mut failure = failure(miss.message, true).with_exit_code(exit_code);
    if !is_back && limits.max_outage.is_some() {
        failure = failure.hint("The service was still down when the heartbeat ended.");
    }
    if miss.is_certain {
        return Err(failure);
    }
    Err(blame(failure, stalls.iter().map(|it| it.length()).sum()))
}

/// `allow_failures` permits scattered losses, so then only close ones belong together.
fn troubles_of(limits: &Limits, statistics: &Statistics, around: &Circumstances) -> Vec<Trouble> {
    let patterns = limits.allow_failures.map_or(ALL_PATTERNS, |_| &[FLAPPING]);
    find_troubles(&statistics.outages(), patterns, &around.changes)
}

/// The longest trouble above `max_outage`.
pub fn find_unsteady(
    limits: &Limits,
    statistics: &Statistics,
    around: &Circumstances,
) -> Option<Unsteady> {
    let limit = to_micros(limits.max_outage)?;
    let troubles = troubles_of(limits, statistics, around).into_iter();
    let too_long = troubles.filter(|it| it.exceeds(limit, &around.stalls));
    Some(too_long.max_by_key(|it| it.period.length())?.describe(None))
}

/// Whether more requests are needed to see if repeated losses end within `max_outage`. `waited` is
/// the time since the heartbeat would otherwise have ended.
pub fn awaits_steadiness(
    limits: &Limits,
    statistics: &Statistics,
    around: &Circumstances,
    waited: Period,
) -> bool {
    // Further requests must not use up `allow_failures`.
    let (Some(limit), None) = (to_micros(limits.max_outage), limits.allow_failures) else {
        return false;
    };
    let troubles = troubles_of(limits, statistics, around);
    undisturbed_time(&around.stalls, waited) < limit.saturating_add(RECOVERY_LIMIT)
        && !troubles.iter().any(|it| it.exceeds(limit, &around.stalls))
        && find_unfinished(&troubles, statistics.sent(), waited.ended, &around.changes).is_some()
}

/// The stalls in which a heartbeat that has passed could have missed a limit.
pub fn find_blind_stalls(
    limits: &Limits,
    statistics: &Statistics,
    around: &Circumstances,
) -> Vec<Period> {
    let (troubles, delayed) = (
        troubles_of(limits, statistics, around),
        statistics.delayed(),
    );
    let limit = to_micros(limits.max_outage).unwrap_or(u64::MAX);
    let is_blind = |stall: &Period| {
        let near = troubles
            .iter()
            .map(|it| it.period)
            .filter(|it| it.overlaps(*stall));
        let unasked = if delayed > 0 {
            *stall
        } else {
            Period::default()
        };
        let seen: u64 = near.map(|it| it.length() - it.shared_time(unasked)).sum();
        seen + unasked.length() > limit || statistics.lost() + delayed > allowed_losses(limits)
    };
    around.stalls.iter().copied().filter(is_blind).collect()
}
