//! The course of an exploration: the baseline, the search, the removal of the machines, and the conclusions.

use std::io;

use banquet_sdk::wording::time;
use futures::future::join_all;
use tokio::time::Instant;

use super::baseline;
use super::code::CodeVersion;
use super::copies::Copies;
use super::dispatcher::dispatch;
use super::findings::coverage::conclude;
use super::lab::copy::{COPY_SUFFIX, Lab};
use super::lab::journal::{Journal, Options};
use super::lab::record::Record;
use super::lab::template::LAST_FILE;
use super::lab::workspace::Workspace;
use super::resume::prepare_start;
use super::scenarios::{self, list_faults};
use super::search::state::Search;
use crate::config::nearest;
use crate::event::{Cause, Failure};
use crate::explore::model::{Exploration, Stack, Tooling, UPGRADE_FAULTS, Update, refuse};
use crate::run::search_cache::SearchCache;

/// Saves the results in the record, and for `--resume`.
struct Archive<'a> {
    journal: &'a Journal<'a>,
    started: Instant,
    /// The code that the results are about, if it is known.
    code: Option<CodeVersion>,
    is_code_stored: bool,
}

/// Explores the cluster of `workspace`, and removes its machines. The results are masked.
///
/// # Errors
/// It could not begin. Later failures are in the results.
pub async fn explore(
    workspace: &Workspace,
    options: &Options,
    report: &dyn Fn(Update),
) -> Result<Exploration, Failure> {
    let stack = &workspace.stack;
    check_kinds(stack)?;
    let (mut results, code, note) = prepare_start(workspace, options)?;
    let started = Instant::now();
    let journal = Journal {
        workspace,
        options,
        report,
        record: Record::begin(workspace, &options.id, &options.records, options.part)?.into(),
        has_private_ports: false.into(),
        last_report: started.into(),
        search_cache: SearchCache::default(),
    };
    let mut archive = Archive {
        journal: &journal,
        started,
        code,
        is_code_stored: false,
    };
    if let Some(since) = &stack.since {
        report(Update::Compared(since.clone()));
        if since.changes.is_empty() && results.not_retested.is_empty() {
            return Ok(archive.finish(results));
        }
    }
    let (name, budget) = (&stack.cluster.name, time(stack.settings.budget()));
    let greeting = format!("Starting {name}. The budget is {budget}.");
    report(Update::Phase(greeting));
    if let Some(note) = note {
        journal.note(note);
    }
    let copies = Copies::new(&journal);
    let numbers = 0..copies.conditions.len();
    let labs: Vec<Lab<'_>> = numbers.map(|number| Lab::new(&journal, number)).collect();
    let outcome = search(&mut archive, copies, &labs, &mut results).await;
    let mut error = outcome.err();
    report(Update::Phase("Removing the machines".into()));
    match (remove_copies(options, &labs).await, &mut error) {
        (None, _) => workspace.site.template.finish(),
        (Some(failure), Some(error)) => error.hints.extend(failure.hints.last().cloned()),
        (Some(failure), None) => error = Some(failure),
    }
    results.error = error;
    Ok(archive.finish(results))
}

/// Refuses a misspelt word of `--experiment` before any machine starts.
fn check_kinds(stack: &Stack) -> Result<(), Failure> {
    let mut kinds = UPGRADE_FAULTS.to_vec();
    let mut variations = vec!["idle"];
    if !stack.is_upgrade() {
        kinds = [list_faults(false), list_faults(true)].concat();
        variations.extend(["busy", "long", "longer"]);
        variations.extend(scenarios::ALL.iter().map(|scenario| scenario.variation));
    }
    for word in &stack.settings.experiments {
        let first = word.split(' ').next().unwrap_or_default();
        if !kinds.contains(&first) && !variations.contains(&&**word) {
            let near = nearest(first, kinds.iter().chain(&variations).copied());
            let question = near.map(|near| format!("Did you mean `{near}`?"));
            let kinds = kinds.join(", ");
            let hint = format!(
                "Give the name of one, a variation such as `idle`, or a fault: {kinds}. Repeat the option for several."
            );
            let failure = refuse(format!("there is no experiment `{word}`"));
            return Err(failure.with_hints(question).hint(hint));
        }
    }
    Ok(())
}

async fn search(
    archive: &mut Archive<'_>,
    mut copies: Copies,
    labs: &[Lab<'_>],
    results: &mut Exploration,
) -> Result<(), Failure> {
    let journal = archive.journal;
    let workspace = journal.workspace;
    let stack = &workspace.stack;
    workspace.site.template.begin()?;
    remove_abandoned_copies(journal).await?;
    let explain = |release: &str, failure: Failure| match failure.cause {
        cause if cause == Cause::Interrupted || !stack.is_upgrade() => failure,
        _ => failure.prefixed(format!(
            "{release} does not work when fresh, so no upgrade was tried"
        )),
    };
    let measured = baseline::measure(journal, &labs[0]).await;
    let (mut baseline, outside) =
        measured.map_err(|failure| explain("the new release", failure))?;
    if stack.is_upgrade() {
        let from = workspace.name_old_release();
        journal.note(format!(
            "The new release works when fresh. Starting {from}."
        ));
        let started = baseline::start_old_release(journal, &labs[0], &mut baseline).await;
        started.map_err(|failure| explain(&format!("the old release `{from}`"), failure))?;
        journal.note(format!("{from} works when fresh."));
        let upgrade = results.upgrade.get_or_insert_default();
        upgrade.from = from;
        upgrade.tooling = Tooling::read(stack, workspace.secrets());
        // That of a resumed exploration is out of date.
        upgrade.advice = None;
    }
    baseline.files = archive
        .code
        .iter()
        .flat_map(CodeVersion::list_names)
        .collect();
    let writer = &baseline.writer;
    copies.prepare(journal, labs, writer, outside).await?;
    let damage = baseline.damage.take();
    let inputs = (baseline, results.clone());
    let frame = (archive.started, journal.options.part);
    let mut search = Search::new(stack, inputs, &copies.conditions, frame);
    // A mistyped name leaves `results` without a map, so they do not replace the last ones.
    search.check_selection()?;
    (journal.report)(Update::Mapped(search.register.results.map.clone()));
    let store = |results: &mut Exploration| archive.store(results);
    let result = dispatch(&mut search, (journal, labs), copies.capacity, store).await;
    *results = search.into_results();
    if stack.is_upgrade() && matches!(&result, Err(failure) if failure.cause == Cause::Config) {
        results.not_covered.not_run.clear();
    }
    match damage {
        Some(failure)
            if results.list_known().next().is_none()
                && !journal.options.stop.soon.is_cancelled() =>
        {
            Err(failure)
        }
        _ => result,
    }
}

/// Returns the first failure. An engine that removes all copies at once can exceed the time limit of one
/// removal, so a copy that remains gets a second attempt by itself.
async fn remove_copies(options: &Options, labs: &[Lab<'_>]) -> Option<Failure> {
    let removals = join_all(labs.iter().map(Lab::destroy)).await;
    let mut first_failure = None;
    for (lab, mut removal) in labs.iter().zip(removals) {
        if removal.is_err() && !options.stop.now.is_cancelled() {
            removal = lab.destroy().await;
        }
        first_failure = first_failure.or(removal.err());
    }
    first_failure
}

/// An exploration that was killed may have had more copies than this one will.
async fn remove_abandoned_copies(journal: &Journal<'_>) -> Result<(), Failure> {
    let prefix = format!("{}{COPY_SUFFIX}", journal.workspace.stack.cluster.name);
    for cluster in journal.workspace.site.session.strays().clusters {
        let name = &cluster.name;
        if let Some(number) = name.strip_prefix(&prefix).and_then(|own| own.parse().ok()) {
            journal.note(format!(
                "Removing {name}, which an earlier exploration has left."
            ));
            let lab = Lab::new(journal, number);
            lab.has_machines.set(true);
            lab.destroy().await?;
        }
    }
    Ok(())
}

impl Archive<'_> {
    fn store(&mut self, results: &mut Exploration) -> io::Result<()> {
        let (workspace, record) = (self.journal.workspace, &self.journal.record);
        results.seconds = self.started.elapsed().as_secs() as f64;
        let json = results.to_masked(workspace.secrets()).to_string();
        record.borrow().store_results(&json)?;
        // A mistyped command must not replace the results that `--resume` needs.
        if results.map.services.is_empty() {
            return Ok(());
        }
        if let Some(code) = self.code.as_ref().filter(|_| !self.is_code_stored) {
            code.store(workspace)?;
            self.is_code_stored = true;
        }
        workspace.site.template.write(LAST_FILE, &json)
    }

    /// Draws the conclusions, and completes the record.
    fn finish(mut self, mut results: Exploration) -> Exploration {
        let (workspace, options) = (self.journal.workspace, self.journal.options);
        let record = &self.journal.record;
        let concluded = conclude(&mut results, &workspace.stack, workspace.secrets());
        if let Some(weakness) = results.warnings.first().filter(|_| options.gate) {
            let message = format!("a gate allows no weak pass: {weakness}");
            results.error = Some(Failure::new(Cause::Verify, message));
        }
        if let Some(code) = &mut self.code {
            code.add_outputs(workspace);
            self.is_code_stored = false;
        }
        let stored = concluded.and_then(|()| self.store(&mut results));
        let stored =
            stored.and_then(|()| record.borrow_mut().finish(&results, self.started.elapsed()));
        if let Err(error) = stored {
            let failure = Failure::from(error).prefixed("store the results");
            results.error.get_or_insert(failure);
        }
        results
    }
}
