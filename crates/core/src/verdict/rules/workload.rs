//! The availability that a workload has seen, for each kind of operation: a store that only refuses
//! writes is not available. Times are microseconds.

use std::collections::BTreeMap;

use super::availability::describe_losses;
use super::heartbeat::{RECOVERY_LIMIT, failure};
use super::stalls::{blame, format_time, undisturbed_time};
use super::trouble::{ALL_PATTERNS, Circumstances, Trouble, find_troubles, find_unfinished};
use crate::event::Failure;
use crate::timeline::{Period, Unsteady};

/// Further kinds of operations are counted together.
const MAX_KINDS: usize = 64;
/// A client that has not tried a kind of operation for this long has given it up.
const GIVEN_UP: u64 = 3_000_000;
/// Losses at the end mean something only if they went on for this long without a fault.
const PERSISTENT: u64 = 1_000_000;

#[derive(Default)]
pub struct Operations {
    pub(crate) max_outage: Option<u64>,
    /// Whether some operations may fail on a healthy store, because the kitchen does not know them.
    has_own_operations: bool,
    kinds: BTreeMap<String, Kind>,
    last_result: Option<u64>,
    /// The longest time without an operation.
    pub(crate) longest_pause: u64,
    /// When the client's input was closed. Its last reads may be late and slow.
    closed: Option<u64>,
}

#[derive(Default)]
struct Kind {
    count: u64,
    last_answer: u64,
    last_result: u64,
    outages: Vec<Trouble>,
    /// Whether no operation of any kind was acknowledged since the last loss.
    is_unanswered: bool,
    /// The times above `max_outage` in which operations waited, and none was acknowledged.
    long_waits: Vec<Period>,
}

impl Kind {
    fn current_outage(&self) -> Option<Trouble> {
        self.outages
            .last()
            .copied()
            .filter(|it| it.last + 1 == self.count)
    }

    fn add_loss(&mut self, period: Period) {
        let (began, first) = match self.outages.pop_if(|it| it.last + 1 == self.count) {
            Some(outage) => (outage.period.began.min(period.began), outage.first),
            None => (period.began, self.count),
        };
        let period = Period::new(began.max(self.last_answer), period.ended);
        self.outages
            .push(Trouble::outage(period, first, self.count));
        self.is_unanswered = true;
    }

    fn add_wait(&mut self, period: Period, max_outage: Option<u64>) {
        let wait = Period::new(period.began.max(self.last_answer), period.ended);
        // Zero cannot mean that answers take no time.
        if max_outage.is_some_and(|limit| limit > 0 && wait.length() > limit) {
            self.long_waits.push(wait);
        }
    }
}

impl Operations {
    pub fn new(max_outage: Option<u64>, has_own_operations: bool) -> Self {
        Self {
            max_outage,
            has_own_operations,
            ..Self::default()
        }
    }

    fn kind(&mut self, name: &str) -> &mut Kind {
        let has_room = self.kinds.len() < MAX_KINDS || self.kinds.contains_key(name);
        let name = if has_room { name } else { "other" };
        self.kinds.entry(name.into()).or_default()
    }

    /// Takes the operations in the order of their results.
    pub fn add(&mut self, name: &str, period: Period, is_answer: bool) {
        let is_final = self.closed.is_some_and(|at| period.began >= at);
        if !is_final {
            self.end_pause(period.began);
            self.last_result = Some(period.ended);
        }
        if is_answer && !is_final {
            self.end_outages(period.ended);
        }
        let max_outage = self.max_outage.filter(|_| !is_final);
        let kind = self.kind(name);
        if is_answer {
            kind.add_wait(period, max_outage);
            (kind.last_answer, kind.is_unanswered) = (period.ended, false);
        } else {
            kind.add_loss(period);
        }
        kind.count += 1;
        kind.last_result = period.ended;
    }

    fn end_pause(&mut self, at: u64) {
        let pause = self.last_result.map_or(0, |last| at.saturating_sub(last));
        self.longest_pause = self.longest_pause.max(pause);
    }

    /// The time in which a client reconnects is part of an outage, but not the time in which it does
    /// other things.
    fn end_outages(&mut self, at: u64) {
        for kind in self.kinds.values_mut() {
            if std::mem::take(&mut kind.is_unanswered)
                && let Some(outage) = kind.outages.last_mut()
            {
                outage.period.ended = at;
            }
        }
    }

    /// The client's input ends. `open` has the kind and the start of each operation without a result.
    pub fn close(&mut self, at: u64, open: &[(&str, u64)]) {
        self.closed = Some(at);
        self.end_pause(open.iter().map(|it| it.1).max().unwrap_or(at));
        let max_outage = self.max_outage;
        for (name, began) in open {
            self.kind(name)
                .add_wait(Period::new(*began, at), max_outage);
        }
    }

    fn find_unfinished(&self, kind: &Kind, around: &Circumstances) -> Option<Trouble> {
        let first_loss = kind.outages.first()?.period.ended;
        let are_losses_usual =
            self.has_own_operations || around.changes.first().is_none_or(|at| first_loss < *at);
        if are_losses_usual && self.max_outage.is_none() {
            return kind.current_outage();
        }
        let troubles = find_troubles(&kind.outages, ALL_PATTERNS, &around.changes);
        find_unfinished(&troubles, kind.count, kind.last_result, &around.changes)
    }

    /// Whether the client should go on, to show whether the service recovers. `waited` is the time
    /// from the end of the steps until now.
    pub(crate) fn awaits_recovery(
        &self,
        waited: Period,
        open: &[(&str, u64)],
        around: &Circumstances,
    ) -> bool {
        let patience = RECOVERY_LIMIT.saturating_add(self.max_outage.unwrap_or(0));
        let can_recover = |trouble: Trouble| match self.max_outage {
            Some(limit) => !trouble.exceeds(limit, &around.stalls),
            None => around.healed.is_some(),
        };
        let is_awaited = |(name, kind): (&String, &Kind)| {
            let idle = Period::new(kind.last_result, waited.ended);
            let is_tried = undisturbed_time(&around.stalls, idle) < GIVEN_UP
                || open.iter().any(|it| it.0 == name);
            is_tried && self.find_unfinished(kind, around).is_some_and(can_recover)
        };
        undisturbed_time(&around.stalls, waited) < patience && self.kinds.iter().any(is_awaited)
    }

    /// Losses that went on to the end. A store may refuse operations while a fault is in force.
    pub(crate) fn find_unrecovered(&self, around: &Circumstances) -> Option<Unsteady> {
        let healed = around.healed.or(self.max_outage.map(|_| 0))?;
        self.kinds.iter().find_map(|(name, kind)| {
            let trouble = self.find_unfinished(kind, around)?;
            // A slow or finite client may have had too few operations left for steady answers.
            let was_losing = trouble.is_recurring(kind.count);
            let unexplained = Period::new(trouble.period.began.max(healed), trouble.period.ended);
            let is_persistent = undisturbed_time(&around.stalls, unexplained) >= PERSISTENT;
            (was_losing && trouble.lost > 1 && is_persistent).then(|| trouble.describe(Some(name)))
        })
    }

    /// The longest trouble or wait, if `stalls` do not count: its length and its description.
    fn find_longest(&self, changes: &[u64], stalls: &[Period]) -> Option<(u64, String)> {
        let length = |period: Period| undisturbed_time(stalls, period);
        let mut longest = Vec::new();
        for (name, kind) in &self.kinds {
            let troubles = find_troubles(&kind.outages, ALL_PATTERNS, changes);
            if let Some(trouble) = troubles.iter().max_by_key(|it| length(it.period)) {
                longest.push((
                    length(trouble.period),
                    describe_losses(&trouble.describe(Some(name))),
                ));
            }
            if let Some(wait) = kind.long_waits.iter().max_by_key(|it| length(**it)) {
                let time = format_time(wait.length());
                longest.push((
                    length(*wait),
                    format!("no `{name}` was acknowledged for {time}"),
                ));
            }
        }
        longest.into_iter().max()
    }

    pub(crate) fn check_max_outage(&self, around: &Circumstances) -> Result<(), Failure> {
        let find_excess = |stalls| {
            let limit = self.max_outage?;
            let (length, text) = self.find_longest(&around.changes, stalls)?;
            let message = format!("an outage may last {}; {text}", format_time(limit));
            (length > limit).then(|| failure(message, true))
        };
        let stalled = around.stalls.iter().map(|it| it.length()).sum();
        find_excess(&around.stalls)
            .or_else(|| Some(blame(find_excess(&[])?, stalled)))
            .map_or(Ok(()), Err)
    }

    /// The stalls in which `max_outage` could have been missed. Lines get their times when the
    /// kitchen reads them, so a stall makes an outage look shorter.
    pub(crate) fn find_blind_stalls(&self, around: &Circumstances) -> Vec<Period> {
        let Some(limit) = self.max_outage else {
            return Vec::new();
        };
        let longest = self
            .find_longest(&around.changes, &around.stalls)
            .map_or(0, |it| it.0);
        let stalls = around.stalls.iter().copied();
        stalls.filter(|it| longest + it.length() > limit).collect()
    }

    pub(crate) fn has_loss_during(&self, stalls: &[Period]) -> bool {
        let mut outages = self.kinds.values().flat_map(|it| &it.outages);
        outages.any(|it| it.touches(stalls))
    }
}
