//! The loop of an exploration: asks the search for a job, gives it to a copy, and hands the result back.

use std::collections::BTreeSet;
use std::io;
use std::time::Duration;

use banquet_system::files::remove_if_exists;
use futures::stream::FuturesUnordered;
use futures::{FutureExt, StreamExt};
use tokio::time::{Instant, interval_at};

use super::findings::register::Notice;
use super::lab::capacity::{Capacity, Reading, SAMPLE_TIME};
use super::lab::copy::Lab;
use super::lab::journal::Journal;
use super::lab::workspace::Site;
use super::search::state::Search;
use crate::event::Failure;
use crate::explore::model::{Exploration, JobEnd, Line};

/// The search hears this often how far the jobs are.
const TICK: Duration = Duration::from_secs(1);

/// Runs jobs until the search has none, it fails, or the user stops it. `store` saves the results so far.
pub(super) async fn dispatch(
    search: &mut Search<'_>,
    (journal, labs): (&Journal<'_>, &[Lab<'_>]),
    mut capacity: Option<Capacity>,
    mut store: impl FnMut(&mut Exploration) -> io::Result<()>,
) -> Result<(), Failure> {
    let (stack, setup) = (search.writer.stack, &search.writer.setup());
    let mut running = FuturesUnordered::new();
    let mut busy = BTreeSet::new();
    let mut result = Ok(());
    let mut ticks = interval_at(Instant::now() + TICK, TICK);
    let mut samples = interval_at(Instant::now() + SAMPLE_TIME, SAMPLE_TIME);
    loop {
        let now = Instant::now();
        if journal.options.stop.soon.is_cancelled() {
            let hint = "The same command with `--resume` goes on from here.";
            result = Err(Failure::interrupted().hint(hint));
        }
        let room = capacity.as_ref().map_or(labs.len(), |own| own.copies);
        search.is_saturated = capacity.as_ref().is_some_and(|own| own.is_saturated);
        while result.is_ok()
            && let Some((number, job)) = search.choose_job(now, room)
        {
            busy.insert(number);
            let job = labs[number].perform(stack, setup, job);
            running.push(job.map(move |end| (number, end)).boxed_local());
        }
        let notices = search.register.take_notices();
        if !notices.is_empty() {
            let mut notices = notices.into_iter();
            let shown = notices.try_for_each(|notice| deliver(journal, setup, notice));
            let stored = shown.and_then(|()| store(&mut search.register.results));
            result = result.and(stored.map_err(Failure::from));
        }
        if running.is_empty() {
            return result;
        }
        for &number in &busy {
            if result.is_err() || search.is_needless(number, now) {
                labs[number].cancel();
            }
        }
        tokio::select! {
            biased;
            Some((number, end)) = running.next() => match end {
                JobEnd::Ran(seen) if let Some(treatment) = search.choose_cure(number, &seen) => {
                    let cure = labs[number].treat((stack, setup), seen, treatment);
                    running.push(cure.map(move |end| (number, end)).boxed_local());
                }
                end => {
                    busy.remove(&number);
                    result = result.and(search.finish(number, end));
                }
            },
            _ = ticks.tick() => {
                for &number in &busy {
                    search.observe(number, labs[number].progress.get(), Instant::now());
                }
            }
            _ = samples.tick() => {
                if let Some((capacity, reading)) = capacity.as_mut().zip(Reading::take()) {
                    capacity.update(reading);
                }
            }
        }
    }
}

fn deliver(journal: &Journal<'_>, setup: &[Line], notice: Notice) -> io::Result<()> {
    let workspace = journal.workspace;
    journal.last_report.set(Instant::now());
    match notice {
        Notice::Show(update) => (journal.report)(update),
        Notice::WriteReproducer(finding, lines) => {
            let mut title = format!("{}\n{}\n", finding.message, finding.hint);
            title.extend(
                finding
                    .find_cause()
                    .map(|own| format!("{}\n", own.explanation)),
            );
            let runs = finding.describe_runs();
            title.extend(runs.map(|runs| format!("This test has {runs}.\n")));
            title += &format!(
                "Run it in the project: {}",
                finding.reproduce_command("kitchen")
            );
            let Site { session, template } = workspace.find_site(workspace.stack.old());
            let steps = [setup, &lines].concat();
            template.write_reproducer(&finding.reproducer, &title, &steps, session)?;
        }
        // A leftover file does no harm.
        Notice::RemoveReproducer(path) => drop(remove_if_exists(&workspace.root().join(path))),
    }
    Ok(())
}
