//! Chooses the next job and its copy, and ends the jobs that have become needless.

use std::time::Duration;

use tokio::time::Instant;

use super::copy::{Condition, CopyState, Task};
use super::stages::is_plain_upgrade;
use super::state::{GRACE, Search};
use crate::explore::model::{Experiment, Extent, Form, Job, Line, Machines, needs_memory_volumes};
use crate::explore::rules::RETURNS;
use crate::explore::scenarios::RESTART;
use crate::verdict::text::count_of;

/// A copy that has only waited for this time leaves its place to another.
const SLEEP_AFTER: Duration = Duration::from_secs(10);
/// The first setup may have taken much longer than later ones, because it has built images.
const LONGEST_EXPECTED_SETUP: Duration = Duration::from_secs(30);
/// So many copies that work may stand idle. Their servers and health checks load the workstation.
const MAX_SPARE_COPIES: usize = 2;
/// The writes by which a test exceeds the suspected size of a page.
const PAGE_MARGIN: usize = 20;

/// A copy, and its next job.
pub(super) type Assignment = (usize, Job);

impl Search<'_> {
    /// At most `room` copies may be busy. The search has ended if it has no job while none runs.
    pub fn choose_job(&mut self, now: Instant, room: usize) -> Option<Assignment> {
        self.advance_inquiries(now);
        // Their machines are needed for the last reproducer.
        if self.is_ending() {
            self.copies
                .iter_mut()
                .for_each(|copy| copy.life.writes.damage.clear());
        }
        let is_awake = |copy: &&CopyState| match copy.task {
            None | Some(Task::Audit | Task::Remove) => false,
            Some(_) => self.is_saturated || copy.progress.waited(now) < SLEEP_AFTER,
        };
        let has_room = self.copies.iter().filter(is_awake).count() < room;
        let is_parallel = self.copies.iter().filter(|copy| !copy.is_retired).count() > 1;
        let mut job = (self.choose_recheck())
            .or_else(|| self.choose_page())
            .or_else(|| self.choose_audit(now, false))
            .or_else(|| self.choose_test(has_room, is_parallel));
        if job.is_none() && has_room && self.copies.iter().any(CopyState::is_idle) {
            job = (self.choose_replay(now))
                .or_else(|| self.choose_experiment(now))
                .or_else(|| self.choose_test(true, true))
                .or_else(|| self.choose_audit(now, true))
                .or_else(|| self.choose_spare());
        }
        job.or_else(|| self.choose_removal())
    }

    /// Whether the job of a copy should be cancelled.
    pub fn is_needless(&self, number: usize, now: Instant) -> bool {
        let copy = &self.copies[number];
        let origin = self.inquiries.iter().find(|own| own.origin == Some(number));
        // A sweep ends by itself, and may have met damage already.
        let is_sweep = copy
            .find_experiment()
            .is_some_and(|own| own.scenario.is_sweep());
        let is_waiting = origin.is_some() || copy.has_losses() || is_sweep;
        match &copy.task {
            Some(Task::Confirm) => self.find_candidate(number).is_none(),
            Some(Task::FillPage { .. } | Task::Remove) | None => false,
            Some(_) if self.is_ending() => origin.is_none_or(|inquiry| inquiry.filed.is_none()),
            Some(Task::Try(_)) if !is_waiting && !self.results().experiments.is_empty() => {
                now >= self.deadline + GRACE
            }
            Some(_) => false,
        }
    }

    pub(super) fn expected_setup(&self) -> Duration {
        Duration::from_secs(self.writer.setup_time.as_secs()).min(LONGEST_EXPECTED_SETUP)
    }

    /// The idle copy whose machines are worth least, or are new already.
    pub(super) fn find_free(&self) -> Option<usize> {
        let free = (0..self.copies.len()).filter(|number| self.copies[*number].is_free());
        free.min_by_key(|number| self.copies[*number].condition)
    }

    pub(super) fn assign(
        &mut self,
        number: usize,
        task: Task,
        name: &str,
        lines: Vec<Line>,
    ) -> Option<Assignment> {
        let copy = &mut self.copies[number];
        let is_reusable = copy.condition == Condition::New && !needs_memory_volumes(&lines);
        let machines = match &task {
            Task::Try(experiment) if copy.fits(experiment) => Machines::Same,
            Task::Audit | Task::Recheck => Machines::Same,
            Task::Remove => Machines::Removed,
            Task::Replay(_) => Machines::New,
            _ if is_reusable => Machines::Same,
            _ => Machines::New,
        };
        copy.is_renewing = machines == Machines::New;
        let settings = &self.stack.settings;
        let port_wait = settings.time_for_damage(&RETURNS);
        let job = Job {
            is_search: matches!(task, Task::Try(_) | Task::Audit),
            port_wait: settings.is_on(&RETURNS).then_some(port_wait),
            reproducer: match &task {
                Task::Replay(path) => Some(path.clone()),
                _ => None,
            },
            name: name.into(),
            machines,
            lines,
        };
        copy.task = Some(task);
        Some((number, job))
    }

    fn choose_recheck(&mut self) -> Option<Assignment> {
        let mut copies = self.copies.iter();
        let number = copies.position(|copy| copy.is_idle() && copy.life.needs_recheck)?;
        let life = &mut self.copies[number].life;
        life.needs_recheck = false;
        let last = &life.history.last()?.experiment;
        let name = format!("after {}", last.name());
        let lines = self.writer.aftermath(last);
        self.assign(number, Task::Recheck, &name, lines)
    }

    /// A full first page looks like a worker that takes no more jobs.
    fn choose_page(&mut self) -> Option<Assignment> {
        let number = self.find_free()?;
        let mut pages = self.pages.iter_mut();
        let (&(read, lines), is_tested) = pages.find(|(_, is_tested)| !**is_tested)?;
        *is_tested = true;
        let length = count_of(lines, "line");
        self.register.note(format!(
            "`--read` stays at {length}. Testing on new machines whether it can print more."
        ));
        let count = lines.saturating_sub(*self.first_lengths.get(read)?) + PAGE_MARGIN;
        let control = vec![self.writer.work_control(count)];
        self.assign(number, Task::FillPage(read, lines), "more writes", control)
    }

    fn choose_experiment(&mut self, now: Instant) -> Option<Assignment> {
        if self.has_enough() || now >= self.deadline {
            return None;
        }
        let mut open = self.list_open();
        // With `--prepare`, a replacement costs new machines afterwards, so one copy takes them all.
        let is_prepared = self.stack.settings.prepare.is_some();
        if is_prepared && self.list_running().any(Experiment::is_replacement) {
            open.retain(|next| !next.is_replacement());
        }
        open.retain(|next| !self.list_running().any(|own| is_next_replica(own, next)));
        let sequel = self.copies.iter().enumerate().find_map(|(number, copy)| {
            let last = copy
                .life
                .history
                .last()
                .filter(|_| copy.is_idle() && copy.works())?;
            let mut timely = open.iter().filter(|next| self.ends_in_time(next, now));
            let next = timely.find(|next| is_next_replica(&last.experiment, next))?;
            Some((number, next))
        });
        let mut ready = open.iter().filter(|next| self.may_begin(next));
        let (number, next) =
            sequel.or_else(|| ready.find_map(|next| Some((self.find_copy(next, now)?, next))))?;
        let mut next = next.clone();
        // It need not wait for a rule that could only show a known result again.
        let lost = next.lost_services();
        let settled = self.settled.iter().filter(|(_, own)| lost.contains(own));
        next.skipped_rules = settled.map(|(rule, _)| *rule).collect();
        let copy = &self.copies[number];
        let is_new = !copy.fits(&next) || copy.life.history.is_empty();
        let name = next.name();
        let lines = self.writer.experiment(&next, is_new, self.deadline - now);
        self.assign(number, Task::Try(next.into()), &name, lines)
    }

    /// `None` if `experiment` cannot begin now, or would end too late.
    fn find_copy(&self, next: &Experiment, now: Instant) -> Option<usize> {
        let scenario = next.scenario;
        let fitting = self.copies.iter().enumerate().filter(|(_, copy)| {
            copy.is_idle() && copy.fits(next) && !(copy.has_losses() && scenario.replaces_machines)
        });
        let mut busy = self
            .copies
            .iter()
            .filter(|own| own.find_experiment().is_some());
        let may_wait = scenario.fills_volumes && busy.any(|copy| copy.life.has_memory_volumes);
        // New machines are better left to a confirmation, and others that work to any experiment.
        let worth = |own: &CopyState| (own.condition == Condition::New, own.works());
        let (number, start) = match fitting.min_by_key(|(_, own)| worth(own)) {
            Some((number, _)) => (number, now),
            None if may_wait => return None,
            None => (self.find_free()?, now + self.expected_setup()),
        };
        self.ends_in_time(next, start).then_some(number)
    }

    fn ends_in_time(&self, next: &Experiment, start: Instant) -> bool {
        let end = start + next.length();
        let mut latest = self.deadline;
        // A sweep is never cancelled, so it gets no grace.
        if !next.scenario.is_sweep() {
            latest += GRACE;
        }
        end < self.deadline && end + next.scenario.cost < latest
    }

    /// The other stages of an upgrade will need machines as soon as its plain form has ended.
    fn choose_spare(&mut self) -> Option<Assignment> {
        let spares = self.copies.iter().filter(|copy| match copy.task {
            None => copy.condition == Condition::New,
            _ => matches!(copy.task, Some(Task::Renew)),
        });
        if !self.list_running().any(is_plain_upgrade) || spares.count() >= MAX_SPARE_COPIES {
            return None;
        }
        let mut copies = self.copies.iter();
        let number = copies.position(|copy| copy.is_free() && !copy.works())?;
        self.assign(number, Task::Renew, "", Vec::new())
    }

    fn choose_removal(&mut self) -> Option<Assignment> {
        // The end of the exploration removes all that is left.
        self.copies.iter().find(|copy| copy.task.is_some())?;
        let is_spare = |copy: &&CopyState| copy.is_free() && copy.works();
        let has_too_many = self.copies.iter().filter(is_spare).count() > MAX_SPARE_COPIES;
        let number = self.copies.iter().rposition(|copy| match copy.condition {
            Condition::Absent | Condition::New | Condition::Unprepared => false,
            Condition::Used => has_too_many && copy.is_free() && copy.find_last_read().is_none(),
            _ => copy.is_free() || (copy.is_retired && copy.task.is_none()),
        })?;
        self.assign(number, Task::Remove, "", Vec::new())
    }
}

/// If the traffic shows no leader, each replica may be it, and on each copy another one. So one copy restarts them all.
fn is_next_replica(last: &Experiment, next: &Experiment) -> bool {
    let is_restart = |own: &Experiment| {
        let target = &own.cast.target;
        target.extent == Extent::Replica
            && !target.has_roles
            && own.form == Form::Plain
            && own.fault() == RESTART.fault
    };
    is_restart(last) && is_restart(next) && last.kind() == next.kind()
}
