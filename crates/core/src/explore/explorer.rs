//! The loop of an exploration: each copy takes the next experiment, and confirms what that shows.

use std::cell::RefCell;
use std::collections::HashSet;

use banquet_sdk::wording::time;
use futures::future::join_all;
use tokio::time::Instant;

use super::baseline::{self, Baseline};
use super::catalog::hash;
use super::confirmation::Investigator;
use super::coverage::conclude;
use super::experiment::Experiment;
use super::lab::Lab;
use super::observation::Observation;
use super::record::Record;
use super::results::Exploration;
use super::resume::initial_results;
use super::schedule;
use super::script::{Role, Writer};
use super::shared::{Options, Shared, Update};
use super::stack::Stack;
use super::symptom::{Symptom, find_disturbance, find_symptoms, summarize};
use super::template::CURRENT_FILE;
use super::topology::Topology;
use crate::event::{Cause, Failure};
use crate::verdict::text::count_of;

const MAX_COPIES: usize = 32;
/// After so many experiments in a row without a result, more would be in vain.
const MAX_UNDECIDED: usize = 3;

/// Explores `stack`, and removes its machines. The results are masked.
///
/// # Errors
/// It could not begin. Later failures are in the results.
pub async fn explore(
    stack: &Stack,
    options: &Options,
    report: &dyn Fn(Update<'_>),
) -> Result<Exploration, Failure> {
    let shared = Shared {
        stack,
        options,
        report,
        started: Instant::now(),
        results: initial_results(stack, options)?.into(),
        record: Record::begin(stack, &options.id, &options.records, options.part)?.into(),
        ending: options.stop.soon.child_token(),
    };
    report(Update::Phase(format!(
        "Starting {}. The budget is {}.",
        stack.cluster.name,
        time(stack.settings.budget())
    )));
    if options.resume {
        let kept = shared.results.borrow();
        shared.note(format!(
            "Resuming with {} and {} of the last run. They are not tested again, even if you have changed the code.",
            count_of(kept.experiments.len(), "experiment"),
            count_of(kept.findings.len(), "finding"),
        ));
    }
    let labs = Vec::from_iter((0..count_copies(&shared)).map(|number| Lab::new(&shared, number)));
    let mut error = match baseline::measure(&shared, &labs[0]).await {
        Ok(baseline) => Explorer::new(&shared, baseline).run(&labs).await.err(),
        Err(failure) => Some(failure),
    };
    report(Update::Phase("Removing the machines".into()));
    match join_all(labs.iter().map(Lab::destroy))
        .await
        .into_iter()
        .find_map(Result::err)
    {
        // It describes no machine any more.
        None => drop(std::fs::remove_file(stack.root().join(CURRENT_FILE))),
        Some(failure) => error
            .get_or_insert(Failure {
                hints: Vec::new(),
                ..failure.clone()
            })
            .hints
            .extend(failure.hints.last().cloned()),
    }
    Ok(finish(&shared, error))
}

/// Draws the conclusions, and completes the record.
fn finish(shared: &Shared<'_>, error: Option<Failure>) -> Exploration {
    let mut results = shared.results.take();
    results.error = error;
    conclude(&mut results, shared.stack);
    if let Some(weakness) = results.warnings.first().filter(|_| shared.options.gate) {
        results.error = Some(Failure::new(
            Cause::Verify,
            format!("a gate allows no weak pass: {}", weakness.code),
        ));
    }
    shared.results.replace(results);
    let (stored, mut results) = (shared.store(), shared.results.take());
    let stored = stored.and_then(|()| {
        let mut record = shared.record.borrow_mut();
        record.finish(&results, shared.started.elapsed())
    });
    if let Err(error) = stored {
        results
            .error
            .get_or_insert(Failure::from(error).prefixed("store the results"));
    }
    results
}

fn count_copies(shared: &Shared<'_>) -> usize {
    let wanted = shared
        .stack
        .settings
        .concurrency
        .unwrap_or(1)
        .clamp(1, MAX_COPIES);
    let Some(reason) = shared.stack.obstacle_to_copies().filter(|_| wanted > 1) else {
        return wanted;
    };
    shared.note(format!("The experiments run in turn, because {reason}."));
    1
}

struct Explorer<'a> {
    shared: &'a Shared<'a>,
    writer: Writer<'a>,
    investigator: Investigator<'a>,
    topology: RefCell<Topology>,
    /// The experiments that a copy has begun, or that belong to other parts.
    taken: RefCell<HashSet<String>>,
}

impl<'a> Explorer<'a> {
    fn new(shared: &'a Shared<'a>, baseline: Baseline<'a>) -> Self {
        let Baseline {
            writer,
            topology,
            usual_lines,
        } = baseline;
        let explorer = Self {
            shared,
            writer,
            investigator: Investigator {
                shared,
                writer,
                usual_lines,
            },
            topology: topology.into(),
            taken: RefCell::default(),
        };
        explorer.update_map();
        // Experiments that appear later stay with the part that discovers them.
        if let Some((number, of)) = shared.options.part {
            let names = explorer.list_open().into_iter().map(|it| it.name());
            explorer
                .taken
                .borrow_mut()
                .extend(names.filter(|it| hash(it) as usize % of != number - 1));
        }
        explorer
    }

    async fn run(&self, labs: &[Lab<'_>]) -> Result<(), Failure> {
        (self.shared.report)(Update::Mapped(&self.shared.results.borrow().map));
        if let Some(count) =
            schedule::count_excess(&self.list_open(), &self.shared.stack.settings, labs.len())
        {
            self.shared.note(format!("The budget is too short for the {count} brief experiments. To cover more, use `--budget`, `--only` or `--partition`."));
        }
        let work = labs.iter().map(|lab| async {
            self.work(lab, labs.len())
                .await
                .inspect_err(|_| self.shared.ending.cancel())
        });
        let mut failures = join_all(work).await.into_iter().filter_map(Result::err);
        let open = self.list_open().iter().map(Experiment::name).collect();
        self.shared.results.borrow_mut().not_covered.not_run = open;
        if self.shared.options.stop.soon.is_cancelled() {
            return Err(
                Failure::interrupted().hint("The same command with `--resume` goes on from here.")
            );
        }
        failures
            .find(|it| it.cause != Cause::Interrupted)
            .map_or(Ok(()), Err)
    }

    async fn work(&self, lab: &Lab<'_>, copies: usize) -> Result<(), Failure> {
        while let Some(experiment) = self.choose_next(copies) {
            if !lab.is_healthy.get() {
                match baseline::set_up(lab, self.writer, "new machines").await {
                    // Under other names or beside a twin, a cluster may not work at all.
                    Err(failure) if !lab.is_first() && failure.cause != Cause::Interrupted => {
                        self.shared
                            .note(format!("A copy takes no part: {}", failure.message));
                        break;
                    }
                    result => result?,
                };
                continue;
            }
            self.taken.borrow_mut().insert(experiment.name());
            let result = self.try_experiment(lab, &experiment).await;
            self.taken.borrow_mut().remove(&experiment.name());
            result?;
            self.shared.store()?;
            self.require_progress()?;
        }
        Ok(())
    }

    fn list_open(&self) -> Vec<Experiment> {
        schedule::list_open(
            self.shared.stack,
            &self.shared.results.borrow(),
            &self.taken.borrow(),
        )
    }

    fn choose_next(&self, copies: usize) -> Option<Experiment> {
        let next = schedule::choose(
            self.list_open(),
            &self.shared.stack.settings,
            &self.shared.results.borrow(),
            self.shared.started.elapsed(),
            copies,
        );
        next.filter(|_| !self.shared.ending.is_cancelled())
    }

    async fn try_experiment(&self, lab: &Lab<'_>, experiment: &Experiment) -> Result<(), Failure> {
        let (name, settings) = (experiment.name(), &self.shared.stack.settings);
        let prepare = || lab.prepare(&self.writer.setup(), &self.writer.experiment(experiment));
        let mut seen = match prepare() {
            Ok(test) => lab.run(&name, test).await?,
            Err(failure) => {
                self.add_unsupported(name, &failure);
                return Ok(());
            }
        };
        if let Some(doubt) = find_disturbance(&seen)
            .filter(|_| seen.failure().is_some_and(|it| it.cause != Cause::Config))
        {
            self.shared
                .note(format!("{name} runs again on new machines: {doubt}"));
            baseline::set_up(lab, self.writer, "new machines").await?;
            seen = lab.run(&name, prepare()?).await?;
        }
        if let Some(failure) = seen.failure().filter(|it| it.cause == Cause::Config) {
            self.add_unsupported(name, failure);
            return Ok(());
        }
        let symptoms = find_symptoms(experiment, &seen, settings);
        self.add_trial(experiment, &seen, &symptoms);
        for symptom in &symptoms {
            self.investigator
                .investigate(lab, experiment, symptom, &seen)
                .await?;
        }
        lab.history.borrow_mut().push(experiment.clone());
        Ok(())
    }

    fn add_unsupported(&self, name: String, failure: &Failure) {
        let gaps = &mut self.shared.results.borrow_mut().not_covered;
        gaps.unsupported.insert(name, failure.message.clone());
    }

    fn add_trial(&self, experiment: &Experiment, seen: &Observation, symptoms: &[Symptom]) {
        let trial = summarize(experiment, seen, symptoms);
        self.topology.borrow_mut().learn(seen);
        if experiment.fault.switches_off()
            && seen
                .repetitions(Role::Watch)
                .is_some_and(|it| it.failures < it.runs)
        {
            self.topology
                .borrow_mut()
                .dispensable
                .extend(experiment.target.members.clone());
        }
        self.update_map();
        let done = self.shared.results.borrow().experiments.len() + 1;
        (self.shared.report)(Update::Tried {
            trial: &trial,
            done,
            total: done + self.list_open().len(),
        });
        self.shared.results.borrow_mut().experiments.push(trial);
    }

    fn update_map(&self) {
        let (topology, mut results) = (self.topology.borrow(), self.shared.results.borrow_mut());
        results.map = topology.map(self.shared.stack);
        results.not_covered.finished_jobs = topology.finished_jobs.iter().cloned().collect();
        results.not_covered.not_measured = topology
            .not_measured
            .difference(&topology.finished_jobs)
            .cloned()
            .collect();
    }

    fn require_progress(&self) -> Result<(), Failure> {
        let results = self.shared.results.borrow();
        let doubts = Vec::from_iter(
            results
                .experiments
                .iter()
                .rev()
                .map_while(|it| it.undecided.as_ref()),
        );
        if doubts.len() < MAX_UNDECIDED {
            return Ok(());
        }
        Err(Failure::new(
            Cause::Infrastructure,
            format!(
                "{MAX_UNDECIDED} experiments in a row had no result; the last: {}",
                doubts[0]
            ),
        ))
    }
}
