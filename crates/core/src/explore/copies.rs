//! Decides which copies of the cluster take part, and starts their machines.

use std::cell::{Cell, RefCell};
use std::collections::HashSet;
use std::convert::Infallible;
use std::time::Duration;

use banquet_sdk::wording::time;
use banquet_system::process::check_redirection;
use futures::future::join_all;
use tokio::sync::Notify;
use tokio::time::Instant;

use super::experiments::writer::Writer;
use super::lab::capacity::{Capacity, Reading, SAMPLE_TIME, guess_copies};
use super::lab::copy::{Condition, Lab};
use super::settings::Concurrency;
use super::shared::Shared;
use crate::event::{Cause, Failure};

const MAX_FIXED_COPIES: usize = 32;
/// New machines get so many attempts, if the copy has worked before.
const ATTEMPTS: usize = 3;
/// If the load has allowed no second copy in this time, the user is told.
const PATIENCE: Duration = Duration::from_secs(60);

pub(super) struct Copies<'a> {
    shared: &'a Shared<'a>,
    /// The copies with lower numbers may work now.
    allowed: Cell<usize>,
    /// No more can ever work.
    limit: Cell<usize>,
    /// The counters of the workstation before the first copy started.
    empty: Option<Reading>,
    capacity: RefCell<Option<Capacity>>,
    /// The copies whose setup has passed with today's ports.
    tried: RefCell<HashSet<usize>>,
    /// The copies that take no part any more.
    retired: RefCell<HashSet<usize>>,
}

impl<'a> Copies<'a> {
    /// Call it before the first copy starts.
    pub fn new(shared: &'a Shared<'a>) -> Self {
        let concurrency = shared.stack.settings.concurrency();
        let mut limit = match concurrency {
            Concurrency::Fixed(count) => count.clamp(1, MAX_FIXED_COPIES),
            Concurrency::Auto => MAX_FIXED_COPIES,
        };
        if let Some(obstacle) = shared
            .stack
            .obstacle_to_copies(concurrency)
            .filter(|_| limit > 1)
        {
            shared.note(format!("The experiments run in turn, because {obstacle}."));
            limit = 1;
        }
        Self {
            shared,
            allowed: limit.into(),
            limit: limit.into(),
            empty: Reading::take(),
            capacity: None.into(),
            tried: HashSet::from([0]).into(),
            retired: RefCell::default(),
        }
    }

    pub fn limit(&self) -> usize {
        self.limit.get()
    }

    pub fn may_work(&self, lab: &Lab<'_>) -> bool {
        lab.number < self.allowed.get().min(self.limit.get())
            && !self.retired.borrow().contains(&lab.number)
    }

    pub fn is_untried(&self, lab: &Lab<'_>) -> bool {
        !self.tried.borrow().contains(&lab.number)
    }

    /// For `auto`: measures the first copy, and takes the host ports from it.
    pub async fn prepare(&self, first: &Lab<'_>, writer: &Writer<'_>) -> Result<(), Failure> {
        if self.shared.stack.settings.concurrency() != Concurrency::Auto || self.limit() == 1 {
            return Ok(());
        }
        let capacity = self
            .empty
            .zip(Reading::take())
            .map(|(empty, now)| Capacity::new(empty, now));
        self.limit.set(
            capacity
                .as_ref()
                .map_or_else(guess_copies, |capacity| capacity.max_copies),
        );
        self.allowed.set(
            capacity
                .as_ref()
                .map_or(self.limit(), |capacity| capacity.copies),
        );
        if self.limit() == 1 && capacity.is_some() {
            self.shared
                .note("The experiments run in turn, because there is no memory for a second copy.");
        }
        self.capacity.replace(capacity);
        if self.limit() == 1 || self.shared.stack.host_ports().next().is_none() {
            return Ok(());
        }
        if let Err(reason) = check_redirection() {
            self.shared
                .note(format!("The experiments run in turn, because {reason}."));
            self.limit.set(1);
            return Ok(());
        }
        // Nothing listens on the real ports from now on, so a command that gets past the redirection fails.
        self.shared.has_private_ports.set(true);
        self.tried.borrow_mut().clear();
        if self.shared.stack.has_engine_ports() {
            first.condition.set(Condition::Broken);
            return self.renew(first, writer).await;
        }
        let seen = first
            .run_lines(writer, "private ports", &writer.checks(1, None))
            .await?;
        if let Some(failure) = seen.trace.failure() {
            self.return_to_real_ports(failure);
            first.condition.set(Condition::Used);
        }
        Ok(())
    }

    fn return_to_real_ports(&self, failure: &Failure) {
        let reason = &failure.message;
        self.shared.note(format!(
            "The experiments run in turn, because a command fails if each copy has the host ports for itself: {reason}"
        ));
        self.shared.has_private_ports.set(false);
        self.limit.set(1);
        self.tried.borrow_mut().insert(0);
    }

    /// Gives `lab` new machines. If that fails for a further copy, the others go on without it.
    pub async fn renew(&self, lab: &Lab<'_>, writer: &Writer<'_>) -> Result<(), Failure> {
        let mut attempts = 0;
        while self.may_work(lab) {
            let failure = match lab.renew(writer).await {
                Ok(()) => {
                    self.tried.borrow_mut().insert(lab.number);
                    self.count_copies();
                    break;
                }
                Err(failure) if failure.cause == Cause::Interrupted => return Err(failure),
                Err(failure) => failure,
            };
            attempts += 1;
            let has_any_worked = !self.tried.borrow().is_empty();
            if !has_any_worked && lab.number == 0 {
                self.return_to_real_ports(&failure);
            } else if lab.number > 0 && (self.is_untried(lab) || attempts == ATTEMPTS) {
                // Under other names or beside a twin, a cluster may not work at all.
                self.shared
                    .note(format!("A copy takes no part: {}", failure.message));
                self.retired.borrow_mut().insert(lab.number);
                if self.tried.borrow().iter().all(|number| *number == 0) {
                    self.limit.set(self.limit().min(self.allowed.get()));
                }
            } else if attempts == ATTEMPTS {
                return Err(failure);
            } else {
                self.shared
                    .note(format!("Trying again, because {}", failure.message));
            }
        }
        Ok(())
    }

    fn count_copies(&self) {
        let mut tried = self.tried.borrow().clone();
        tried.insert(0);
        let mut results = self.shared.results.borrow_mut();
        results.copies = results.copies.max(tried.len());
    }

    /// Does `work` on each copy that can take part, and notifies `changed` when they may have more or less to do. The
    /// first failure ends all.
    pub async fn run_workers<'l, 's, F: Future<Output = Result<(), Failure>>>(
        &self,
        labs: &'l [Lab<'s>],
        changed: &Notify,
        work: impl Fn(&'l Lab<'s>) -> F,
    ) -> Result<(), Failure> {
        let workers = labs[..self.limit()].iter().map(|lab| async {
            let result = work(lab).await;
            changed.notify_waiters();
            result.inspect_err(|_| self.shared.ending.cancel())
        });
        let results = tokio::select! {
            biased;
            results = join_all(workers) => results,
            never = self.follow_load(changed) => match never {},
        };
        if self.shared.options.stop.soon.is_cancelled() {
            return Err(
                Failure::interrupted().hint("The same command with `--resume` goes on from here.")
            );
        }
        let mut failures = results.into_iter().filter_map(Result::err);
        failures
            .find(|failure| failure.cause != Cause::Interrupted)
            .map_or(Ok(()), Err)
    }

    /// Changes the number of copies with the load, and tells the workers.
    async fn follow_load(&self, changed: &Notify) -> Infallible {
        if self.capacity.borrow().is_none() {
            return std::future::pending().await;
        }
        let mut explain_at = Some(Instant::now() + PATIENCE);
        loop {
            tokio::time::sleep(SAMPLE_TIME).await;
            if self.allowed.get() > 1 || self.limit() == 1 {
                explain_at = None;
            }
            if explain_at.take_if(|at| *at <= Instant::now()).is_some() {
                self.shared
                    .note("Only one copy runs so far, because the processors are busy.");
            }
            if let Some((capacity, reading)) =
                self.capacity.borrow_mut().as_mut().zip(Reading::take())
            {
                capacity.update(reading);
                if self.allowed.replace(capacity.copies) != capacity.copies {
                    changed.notify_waiters();
                }
            }
        }
    }

    /// `least_time` is what one copy needs for all experiments.
    pub fn advise_on_budget(&self, least_time: Duration) {
        let stack = self.shared.stack;
        let needed = least_time / self.limit() as u32;
        // The number of copies is not known yet if it follows the load.
        let is_unknown = self.capacity.borrow().is_some() && self.limit() > 1;
        if is_unknown || needed <= stack.settings.budget() {
            return;
        }
        let could_copy = stack.settings.concurrency() != Concurrency::Auto
            && stack.obstacle_to_copies(Concurrency::Auto).is_none();
        let options = if could_copy {
            "`--concurrency=auto` if checks may overlap, or with `--budget`, `--only` or `--partition`"
        } else {
            "`--budget`, `--only` or `--partition`"
        };
        let minutes = Duration::from_secs(needed.as_secs().div_ceil(60) * 60);
        self.shared.note(format!(
            "All experiments together need at least {}, so the most promising run first. Cover more with {options}.",
            time(minutes)
        ));
    }
}
