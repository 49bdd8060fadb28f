//! The course of an exploration: the baseline, the search, the removal of the machines, and the conclusions.

use banquet_sdk::wording::time;
use futures::future::join_all;
use tokio::time::Instant;

use super::baseline;
use super::copies::Copies;
use super::coverage::conclude;
use super::explorer::Explorer;
use super::lab::copy::{COPY_SUFFIX, Condition, Lab};
use super::lab::record::Record;
use super::results::Exploration;
use super::resume::prepare_start;
use super::shared::{Options, Shared, Update};
use super::stack::Stack;
use super::upgrade;
use crate::event::{Cause, Failure};

/// Explores `stack`, and removes its machines. The results are masked.
///
/// # Errors
/// It could not begin. Later failures are in the results.
pub async fn explore(
    stack: &Stack,
    options: &Options,
    report: &dyn Fn(Update<'_>),
) -> Result<Exploration, Failure> {
    let start = prepare_start(stack, options)?;
    let shared = Shared {
        stack,
        options,
        report,
        started: Instant::now(),
        results: start.results.into(),
        code: start.code.into(),
        is_code_stored: false.into(),
        record: Record::begin(stack, &options.id, &options.records, options.part)?.into(),
        ending: options.stop.soon.child_token(),
        has_private_ports: false.into(),
        last_report: Instant::now().into(),
        read_sizes: Vec::new().into(),
    };
    let budget = time(stack.settings.budget());
    report(Update::Phase(format!(
        "Starting {}. The budget is {budget}.",
        stack.cluster.name
    )));
    if let Some(note) = start.note {
        shared.note(note);
    }
    let copies = Copies::new(&shared);
    let labs: Vec<Lab<'_>> = (0..copies.limit())
        .map(|number| Lab::new(&shared, number))
        .collect();
    let mut error = search(&shared, &copies, &labs).await.err();
    report(Update::Phase("Removing the machines".into()));
    match (remove_copies(&shared, &labs).await, &mut error) {
        (None, _) => stack.template.finish(),
        (Some(failure), Some(error)) => error.hints.extend(failure.hints.last().cloned()),
        (Some(failure), None) => error = Some(failure),
    }
    Ok(finish(&shared, error))
}

async fn search<'a>(
    shared: &'a Shared<'a>,
    copies: &'a Copies<'a>,
    labs: &[Lab<'a>],
) -> Result<(), Failure> {
    shared.stack.template.begin()?;
    remove_abandoned_copies(shared).await?;
    if shared.stack.is_upgrade() {
        return upgrade::runner::explore(shared, copies, labs).await;
    }
    let baseline = baseline::measure(shared, &labs[0]).await?;
    copies.prepare(&labs[0], &baseline.writer).await?;
    Explorer::new(shared, baseline, copies).run(labs).await
}

/// Returns the first failure. An engine that removes all copies at once can exceed the time limit of one
/// removal, so a copy that remains gets a second attempt by itself.
async fn remove_copies(shared: &Shared<'_>, labs: &[Lab<'_>]) -> Option<Failure> {
    let removals = join_all(labs.iter().map(Lab::destroy)).await;
    let mut first_failure = None;
    for (lab, mut removal) in labs.iter().zip(removals) {
        if removal.is_err() && !shared.options.stop.now.is_cancelled() {
            removal = lab.destroy().await;
        }
        first_failure = first_failure.or(removal.err());
    }
    first_failure
}

/// An exploration that was killed may have had more copies than this one will.
async fn remove_abandoned_copies(shared: &Shared<'_>) -> Result<(), Failure> {
    let prefix = format!("{}{COPY_SUFFIX}", shared.stack.cluster.name);
    for cluster in shared.stack.session.strays().clusters {
        if let Some(number) = cluster
            .name
            .strip_prefix(&prefix)
            .and_then(|rest| rest.parse().ok())
        {
            shared.note(format!(
                "Removing {}, which an earlier exploration has left.",
                cluster.name
            ));
            let lab = Lab::new(shared, number);
            lab.condition.set(Condition::Broken);
            lab.destroy().await?;
        }
    }
    Ok(())
}

/// Draws the conclusions, and completes the record.
fn finish(shared: &Shared<'_>, error: Option<Failure>) -> Exploration {
    let mut results = shared.results.take();
    results.error = error;
    conclude(&mut results, shared.stack);
    if let Some(weakness) = results.warnings.first().filter(|_| shared.options.gate) {
        let message = format!("a gate allows no weak pass: {weakness}");
        results.error = Some(Failure::new(Cause::Verify, message));
    }
    shared.results.replace(results);
    if let Some(code) = shared.code.borrow_mut().as_mut() {
        code.add_outputs(shared.stack);
        shared.is_code_stored.set(false);
    }
    let stored = shared.store();
    let mut results = shared.results.take();
    let stored = stored.and_then(|()| {
        let mut record = shared.record.borrow_mut();
        record.finish(&results, shared.started.elapsed())
    });
    if let Err(error) = stored {
        let failure = Failure::from(error).prefixed("store the results");
        results.error.get_or_insert(failure);
    }
    results
}
