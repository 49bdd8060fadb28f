//! Follows the damaged writes of a copy until they are repaired or their time is up, and finds their experiment.

use std::collections::BTreeMap;
use std::time::Duration;

use banquet_sdk::wording::time;
use tokio::time::Instant;

use super::choice::Assignment;
use super::copy::{Condition, CopyState, LATE_DAMAGE, Life, Past, Task};
use super::state::{GRACE, Search};
use crate::event::Failure;
use crate::explore::findings::contract::refuse_commands;
use crate::explore::model::{Experiment, Observation, Trace, Writes};
use crate::explore::rules::{self, Breach, KEEPS, ONCE, Rule, Symptom, describe_event};
use crate::timeline::work::{Damage, Problem, ProblemKind, Sweep};
use crate::verdict::text::count_of;

/// The rest before an audit doubles between these times.
const SHORTEST_REST: Duration = Duration::from_secs(1);
const LONGEST_REST: Duration = Duration::from_secs(15);
/// A reproducer watches so much longer than it took the damage to show.
const WATCH_MARGIN: Duration = Duration::from_secs(5);
/// If no `read` grows in so many audits in a row, each new id pushes an old one off a page.
const AUDITS_OF_PAGE: usize = 2;

/// The damage of one kind that one experiment is suspected of. Experiments are positions in the history.
struct Loss {
    suspect: usize,
    rival: Option<usize>,
    rule: &'static Rule,
    /// The oldest piece comes first.
    damage: Vec<Damage>,
    /// The first read that has shown any of it.
    since: Instant,
}

impl Loss {
    fn is_same(&self, other: &Self) -> bool {
        self.suspect == other.suspect && self.rule.word == other.rule.word
    }
}

impl Life {
    /// Drops `damage`, and all that was judged before.
    fn forget(&mut self, damage: &[Damage]) {
        let Self { judged, writes, .. } = self;
        judged.extend(damage.iter().map(|own| own.piece.id.clone()));
        writes.damage.retain(|own| !judged.contains(&own.piece.id));
    }
}

/// A write belongs to the experiment that has made it. But a store that forgets the work of many experiments at once, or
/// work from before a fault, was probably wiped by the last fault before that showed.
fn list_losses(life: &Life) -> Vec<Loss> {
    let history = &life.history;
    let find_last = |has_begun: &dyn Fn(&Observation) -> bool| {
        let last = history.iter().rposition(|past| has_begun(&past.seen));
        last.unwrap_or(0)
    };
    let has_fault = |seen: &Observation, by| seen.fault_began.is_some_and(|began| began <= by);
    let find_writer = |damage: &Damage| find_last(&|seen| seen.began <= damage.written_at);
    let mut groups: BTreeMap<(usize, bool, Option<&str>), Vec<Damage>> = BTreeMap::new();
    for damage in life.writes.damage.iter().filter(|_| !history.is_empty()) {
        let has_vanished = damage.piece.was_complete && damage.kind != ProblemKind::Doubled;
        let witness = find_last(&|seen| has_fault(seen, damage.since));
        let run = if has_vanished {
            witness
        } else {
            find_writer(damage)
        };
        let group = groups.entry((run, has_vanished, damage.kind.rule()));
        group.or_default().push(damage.clone());
    }
    let mut losses: Vec<Loss> = Vec::new();
    for ((witness, _, rule), damage) in groups {
        let writer = find_writer(&damage[0]);
        let Past { experiment, seen } = &history[writer];
        let follows_fault =
            experiment.scenario.has_fault() && has_fault(seen, damage[0].written_at);
        let is_late = follows_fault && damage.iter().all(|own| find_writer(own) <= writer + 1);
        let suspect = if is_late { writer } else { witness };
        let rival = [writer, witness].into_iter().find(|own| *own != suspect);
        let loss = Loss {
            suspect,
            rival: rival.filter(|_| follows_fault),
            rule: rule.and_then(rules::find).unwrap_or(&KEEPS),
            since: damage
                .iter()
                .map(|own| own.since)
                .fold(damage[0].since, Instant::min),
            damage,
        };
        match losses.iter_mut().find(|known| known.is_same(&loss)) {
            Some(known) => known.damage.extend(loss.damage),
            None => losses.push(loss),
        }
    }
    losses
}

impl Search<'_> {
    /// The time from which a read that still shows `loss` proves it. Later faults could delay a repair, so a copy
    /// that has gone on must also have been left alone for the limit of the rule.
    fn find_due_time(&self, life: &Life, loss: &Loss) -> Instant {
        let settings = &self.stack.settings;
        let limit = settings.limit(loss.rule);
        let patience = settings.time_for_damage(loss.rule);
        let Some(last) = life.history.last().filter(|_| loss.rule.word != ONCE.word) else {
            return loss.since + patience;
        };
        // Each point of a sweep is a fault of its own.
        let has_gone_on = last.seen.began > loss.since || last.experiment.scenario.is_sweep();
        let calm = if has_gone_on { limit } else { patience };
        let repair = life.writes.repaired_at.unwrap_or(loss.since);
        (loss.since.max(repair) + patience).max(last.seen.calm_since() + calm)
    }

    /// A copy with damaged writes rests if another one can go on with the search, or their time is nearly up. With
    /// `is_last`, no experiment is left for it.
    pub(super) fn choose_audit(&mut self, now: Instant, is_last: bool) -> Option<Assignment> {
        let settings = &self.stack.settings;
        let can_go_on = |copy: &CopyState| copy.is_free() || copy.find_experiment().is_some();
        let may_rest = is_last || self.copies.iter().any(can_go_on);
        let find_end = |copy: &CopyState| {
            let losses = list_losses(&copy.life);
            let find_due = |loss: &&Loss| self.find_due_time(&copy.life, loss);
            let Some(loss) = losses.iter().min_by_key(find_due) else {
                let due = copy.find_last_read()?;
                let has_time = due < self.deadline + GRACE && !self.has_enough();
                return (is_last && has_time).then_some(due);
            };
            let free_time = settings.time_for_damage(loss.rule) - settings.limit(loss.rule);
            let is_resting = may_rest || now >= loss.since + free_time;
            is_resting.then(|| find_due(&loss))
        };
        let copies = self.copies.iter().enumerate();
        let mut idle = copies.filter(|(_, copy)| copy.is_idle() && !self.is_ending());
        let (number, end) = idle.find_map(|(number, copy)| Some((number, find_end(copy)?)))?;
        let copy = &self.copies[number];
        let last = copy.life.history.last()?;
        let name = format!("writes after {}", last.experiment.name());
        let mut longest = LATE_DAMAGE;
        if copy.has_losses() {
            longest = (now - last.seen.ended).clamp(SHORTEST_REST, LONGEST_REST);
        } else {
            let note =
                format!("Waiting to read the {name} once more, because a loss can show late.");
            self.register.note(note);
        }
        let rest = Duration::from_secs((end - now).as_secs() + 1).min(longest);
        self.assign(number, Task::Audit, &name, self.writer.audit(rest))
    }

    pub(super) fn finish_audit(
        &mut self,
        number: usize,
        seen: &Observation,
    ) -> Result<(), Failure> {
        self.look_for_page(&seen.trace)?;
        let life = &mut self.copies[number].life;
        if seen.trace.failure().is_some() {
            life.needs_recheck = !self.stack.is_upgrade();
            return Ok(());
        }
        let mut lengths = life.writes.lengths.iter().zip(&seen.writes.lengths);
        let page = lengths.find_map(|(before, now)| (before == now).then_some(*now));
        life.audits_without_growth = page.map_or(0, |_| life.audits_without_growth + 1);
        if let Some(lines) = page.filter(|_| life.audits_without_growth >= AUDITS_OF_PAGE) {
            let problem = Problem::moving_page("`read`", &count_of(lines, "line"));
            return Err(self.reject_read(&problem));
        }
        self.take_writes(number, seen);
        Ok(())
    }

    /// Fails if `trace` shows that a `--read` returns only a page, and asks for a test if it may.
    pub(super) fn look_for_page(&mut self, trace: &Trace) -> Result<(), Failure> {
        // Both explain why the work has stopped.
        if trace.find_leak().is_some() || trace.sweep().is_some_and(Sweep::has_endless_wait) {
            return Ok(());
        } else if let Some(page) = trace.find_stalled_read() {
            self.pages.entry(page).or_insert(false);
        }
        match trace.work_problem() {
            Some(problem) if problem.kind == ProblemKind::Paged => Err(self.reject_read(problem)),
            _ => Ok(()),
        }
    }

    /// What such a command has shown means nothing.
    pub(super) fn reject_read(&mut self, problem: &Problem) -> Failure {
        let results = &mut self.register.results;
        results.unconfirmed.clear();
        results.findings.retain(|finding| finding.confirmed);
        refuse_commands(problem)
    }

    /// Judges the writes of a copy after a run.
    pub(super) fn take_writes(&mut self, number: usize, seen: &Observation) {
        let copy = &mut self.copies[number];
        let (life, Some(read_at)) = (&mut copy.life, seen.writes.read_at) else {
            return;
        };
        if copy.condition == Condition::Broken {
            // Work may be missing only because the cluster is down, but a double is there.
            let is_double = |damage: &Damage| damage.kind == ProblemKind::Doubled;
            life.writes.damage.retain(|damage| !is_double(damage));
            let doubles = seen.writes.damage.iter().filter(|own| is_double(own));
            life.writes.damage.extend(doubles.cloned());
            life.writes.read_at = Some(read_at);
            return life.forget(&[]);
        }
        let earlier = list_losses(life);
        life.writes = seen.writes.clone();
        life.forget(&[]);
        let history = life.history.clone();
        let losses = list_losses(life);
        for loss in &earlier {
            let experiment = &history[loss.suspect].experiment;
            self.count_missing(experiment, 0);
            if !losses.iter().any(|own| own.is_same(loss)) {
                self.slowest_repair = self.slowest_repair.max(read_at - loss.since);
                self.clear_suspicion(experiment, loss.rule);
            }
        }
        for loss in &losses {
            let is_due = read_at >= self.find_due_time(&self.copies[number].life, loss);
            let is_missing = loss.rule.word != ONCE.word;
            let is_late = is_missing && read_at - loss.since >= self.time_for_suspicion(loss.rule);
            let origin = (!is_due).then_some(number);
            if (is_due || is_late) && self.suspect_loss(loss, &history, origin, read_at) {
                self.copies[number].life.forget(&loss.damage);
            } else if is_missing {
                self.count_missing(&history[loss.suspect].experiment, loss.damage.len());
            }
        }
    }

    /// A broken copy cannot be watched any longer, so new machines must decide about its missing writes.
    pub(super) fn abandon_writes(&mut self, number: usize) {
        let copy = &self.copies[number];
        let (Condition::Broken, Some(read_at)) = (copy.condition, copy.life.writes.read_at) else {
            return;
        };
        let history = copy.life.history.clone();
        for loss in list_losses(&copy.life) {
            let is_fact = loss.rule.word == ONCE.word
                && read_at >= loss.since + self.stack.settings.limit(&ONCE);
            self.suspect_loss(&loss, &history, (!is_fact).then_some(number), read_at);
        }
        self.copies[number].life.writes = Writes::default();
    }

    fn count_missing(&mut self, experiment: &Experiment, count: usize) {
        if let Some(trial) = self.register.find_trial(experiment) {
            trial.missing_writes = count;
        }
    }

    /// Returns whether `loss` needs no further watch. It has no `origin` if its time is up.
    fn suspect_loss(
        &mut self,
        loss: &Loss,
        history: &[Past],
        origin: Option<usize>,
        now: Instant,
    ) -> bool {
        let recall = |position: usize| {
            let Past { experiment, seen } = &history[position];
            let mut experiment = experiment.clone();
            if loss.since > seen.ended {
                let late = Duration::from_secs((loss.since - seen.calm_since()).as_secs());
                experiment.least_aftermath = experiment.least_aftermath.max(late + WATCH_MARGIN);
            }
            experiment
        };
        let seen = &history[loss.suspect].seen;
        let mut experiment = recall(loss.suspect);
        let culprit = loss.damage.iter().find_map(|damage| damage.point);
        let sweep = seen.trace.sweep().cloned();
        let sweep = sweep.map(|sweep| sweep.with_culprit(culprit));
        experiment.first_message = culprit.map(|point| point.message);
        let pieces = loss.damage.iter().map(|damage| damage.piece.clone());
        let problem = Problem::from_pieces(loss.damage[0].kind, pieces);
        let event = describe_event(&experiment, sweep.as_ref());
        let mut breach = Breach::damage(format!("After {event}, {}.", problem.summary));
        if origin.is_some() && loss.rule.word != ONCE.word {
            let waited = time(Duration::from_secs((now - loss.since).as_secs()));
            let writes = count_of(problem.count, "write");
            breach.message = format!("After {event}, `read` lacks {writes} for {waited}.");
        }
        (breach.problem, breach.sweep) = (Some(problem), sweep);
        let (rule, earlier) = (loss.rule, &history[..loss.suspect]);
        let mut suspicion = self.suspect(&experiment, Symptom { rule, breach }, seen, earlier);
        suspicion.rivals.extend(loss.rival.map(recall));
        if origin.is_some() && !self.register.merge_into_confirmed(&suspicion.finding) {
            self.open_inquiry(suspicion, origin);
            return false;
        }
        self.raise(suspicion);
        true
    }
}
