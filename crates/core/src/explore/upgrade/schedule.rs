//! Which experiments of an upgrade are planned, which wait for a copy, and which can no longer run.

use std::cell::{Cell, RefCell};
use std::collections::HashSet;

use super::series::Series;
use super::stage::Stage;
use crate::explore::shared::Shared;

pub(super) struct Schedule<'a> {
    shared: &'a Shared<'a>,
    /// All series of this part. The first is the plain upgrade.
    planned: RefCell<Vec<Series>>,
    /// Those that no copy has taken. `None` until the plain upgrade has its result.
    queue: RefCell<Option<Vec<Series>>>,
    /// The experiments after which their series cannot go on, besides those with a finding.
    dead_ends: RefCell<HashSet<String>>,
    /// The number of copies that have a series, and may give it back.
    busy: Cell<usize>,
}

impl<'a> Schedule<'a> {
    pub fn new(shared: &'a Shared<'a>) -> Self {
        Self {
            shared,
            planned: RefCell::default(),
            queue: RefCell::default(),
            dead_ends: RefCell::default(),
            busy: Cell::new(0),
        }
    }

    pub fn plan_first(&self, plain_upgrade: Series) {
        self.planned.replace(vec![plain_upgrade]);
    }

    /// Replaces the series that follow the plain upgrade.
    pub fn plan_later(&self, series: impl Iterator<Item = Series>) {
        let mut planned = self.planned.borrow_mut();
        planned.truncate(1);
        planned.extend(series);
    }

    /// Queues the series that follow the plain upgrade, unless its result rules them out.
    pub fn fill_queue(&self) {
        let mut series = self.planned.borrow()[1..].to_vec();
        if self.is_plain_upgrade_dead_end() {
            series.clear();
        }
        self.queue.replace(Some(series));
    }

    pub fn enqueue(&self, series: impl IntoIterator<Item = Series>) {
        let mut queue = self.queue.borrow_mut();
        queue.get_or_insert_default().extend(series);
    }

    pub fn queue_parts(&self, stage: &Stage) {
        self.enqueue(stage.parts.iter().cloned().map(Series::single));
    }

    /// `None` until the queue is filled.
    pub fn count_waiting(&self) -> Option<usize> {
        self.queue.borrow().as_ref().map(Vec::len)
    }

    /// The caller's copy is then busy until it calls [`Self::finish_series`].
    ///
    /// It prefers a series that can use the machines as they are. If no copy has upgraded machines or works towards
    /// them, it keeps the order of the queue, so that a short budget still covers the way back.
    pub fn take_series(&self, is_upgraded: bool) -> Option<Series> {
        let mut queue = self.queue.borrow_mut();
        let queue = queue.as_mut().filter(|queue| !queue.is_empty())?;
        let index = if !is_upgraded && self.is_idle() {
            0
        } else {
            let fits = |series: &Series| series.begins_upgraded == is_upgraded;
            queue.iter().position(fits).unwrap_or(0)
        };
        self.busy.set(self.busy.get() + 1);
        Some(queue.remove(index))
    }

    pub fn finish_series(&self) {
        self.busy.set(self.busy.get() - 1);
    }

    /// Whether no copy has a series.
    pub fn is_idle(&self) -> bool {
        self.busy.get() == 0
    }

    pub fn add_dead_end(&self, stage: &Stage) {
        self.dead_ends.borrow_mut().insert(stage.name());
    }

    pub fn remove_dead_end(&self, stage: &Stage) {
        self.dead_ends.borrow_mut().remove(&stage.name());
    }

    /// The index of its first stage without a result, unless one before that ends the series.
    pub fn find_next(&self, series: &Series) -> Option<usize> {
        let mut stages = series
            .stages
            .iter()
            .take_while(|stage| !self.is_dead_end(stage));
        stages.position(|stage| !self.has_result(stage))
    }

    pub fn has_result(&self, stage: &Stage) -> bool {
        let name = stage.name();
        let results = self.shared.results.borrow();
        results.experiments.iter().any(|trial| trial.name == name)
    }

    pub fn is_dead_end(&self, stage: &Stage) -> bool {
        let name = stage.name();
        let results = self.shared.results.borrow();
        let mut known = results.findings.iter().chain(&results.accepted);
        self.dead_ends.borrow().contains(&name)
            || known
                .any(|finding| finding.fault == stage.fault && finding.shown_by.contains_key(&name))
    }

    fn is_plain_upgrade_dead_end(&self) -> bool {
        let planned = self.planned.borrow();
        let mut stages = planned.iter().take(1).flat_map(|series| &series.stages);
        stages.any(|stage| self.is_dead_end(stage))
    }

    /// The names of the experiments that could still run.
    pub fn list_open(&self) -> Vec<String> {
        let planned = self.planned.borrow();
        if self.is_plain_upgrade_dead_end() {
            return Vec::new();
        }
        let mut names = Vec::new();
        for series in planned.iter() {
            let reachable = series
                .stages
                .iter()
                .take_while(|stage| !self.is_dead_end(stage))
                .flat_map(Stage::list_experiments);
            for name in reachable
                .filter(|stage| !self.has_result(stage) && !self.is_dead_end(stage))
                .map(Stage::name)
            {
                if !names.contains(&name) {
                    names.push(name);
                }
            }
        }
        names
    }
}
