//! Repeats a broken promise on new machines, and files the finding with the simplest test that shows it.

use banquet_system::files::remove_if_exists;

use super::judge::{describe, find_doubt, has_damaged_work};
use super::promises::REDEPLOY;
use super::stage::{Author, Stage};
use crate::event::{Cause, Failure};
use crate::explore::experiments::script::Phase;
use crate::explore::findings::caveats::find_inferred_replicas;
use crate::explore::findings::unrepeated;
use crate::explore::lab::copy::{Lab, Observation};
use crate::explore::lab::output::Shapes;
use crate::explore::results::Finding;
use crate::explore::shared::{Shared, Update};

/// A test that could not run gets so many attempts.
const ATTEMPTS: usize = 2;

pub(super) struct Confirmation<'a> {
    pub shared: &'a Shared<'a>,
    pub author: Author<'a>,
    /// The lines that a healthy cluster prints.
    pub usual_lines: &'a Shapes,
    pub lab: &'a Lab<'a>,
    /// The stages that lead from the old release to the broken one.
    pub earlier: &'a [Stage],
}

impl Confirmation<'_> {
    /// Files the failure of `stage` as a finding, as accepted, or as unconfirmed.
    pub async fn file(&self, stage: &Stage, seen: &Observation) -> Result<(), Failure> {
        let shared = self.shared;
        let suspicion = describe(&self.author, stage, seen, self.usual_lines);
        if self.merge_into_known(&suspicion) {
            return Ok(());
        }
        self.store_reproducer(&suspicion, stage)?;
        if shared.stack.accepts(&suspicion) {
            shared.results.borrow_mut().accepted.push(suspicion);
            return Ok(());
        }
        shared.note(format!("Confirming on new machines: {}", stage.name()));
        // Stored first, so that an interruption does not lose it.
        shared
            .results
            .borrow_mut()
            .unconfirmed
            .push(suspicion.clone());
        let mut doubt = None;
        for test in stage.list_tests() {
            match self.run(&test).await? {
                // Another failure must not take the place of damaged work.
                Ok(seen) if suspicion.has_damaged_work() && !has_damaged_work(&seen.trace) => {
                    doubt = None;
                }
                Ok(seen) if seen.trace.failure().is_some() => {
                    return self.add_confirmed(&suspicion, &test, &seen);
                }
                Ok(_) => doubt = None,
                Err(reason) => doubt = Some(reason),
            }
        }
        unrepeated::file(shared, &suspicion, doubt);
        Ok(())
    }

    /// The inner error says why the test has no result.
    async fn run(&self, test: &Stage) -> Result<Result<Observation, String>, Failure> {
        let lines = self.author.write(self.earlier, test, true);
        let name = format!("confirm {}", test.name());
        let mut doubt = String::new();
        for _ in 0..ATTEMPTS {
            doubt = match self
                .lab
                .run_on_new_machines(&self.author.writer, &name, &lines)
                .await
            {
                Ok(seen) => match find_doubt(&seen.trace) {
                    Some(doubt) => doubt,
                    None => return Ok(Ok(seen)),
                },
                Err(failure) if failure.cause == Cause::Interrupted => return Err(failure),
                Err(failure) => failure.message,
            };
        }
        Ok(Err(doubt))
    }

    fn add_confirmed(
        &self,
        suspicion: &Finding,
        test: &Stage,
        seen: &Observation,
    ) -> Result<(), Failure> {
        let shared = self.shared;
        let mut finding = describe(&self.author, test, seen, self.usual_lines);
        finding.confirmed = true;
        finding.add_caveats(self.find_caveat(test, seen));
        finding.absorb(suspicion);
        self.withdraw(suspicion);
        if finding.reproducer != suspicion.reproducer {
            remove_if_exists(&shared.stack.root().join(&suspicion.reproducer))?;
        }
        if self.merge_into_known(&finding) {
            return Ok(());
        }
        self.store_reproducer(&finding, test)?;
        if shared.stack.accepts(&finding) {
            shared.results.borrow_mut().accepted.push(finding);
            return Ok(());
        }
        (shared.report)(Update::Found(&finding));
        shared.results.borrow_mut().findings.push(finding);
        if shared.stack.settings.fail_fast {
            shared.ending.cancel();
        }
        Ok(())
    }

    fn find_caveat(&self, test: &Stage, seen: &Observation) -> Option<String> {
        if test.fault != REDEPLOY || !matches!(seen.trace.last_phase(), Phase::Fault) {
            return None;
        }
        let map = &self.shared.results.borrow().map;
        find_inferred_replicas(self.shared.stack, map, &test.members)
    }

    /// Returns whether a known finding has the test of `new`.
    fn merge_into_known(&self, new: &Finding) -> bool {
        let results = &mut *self.shared.results.borrow_mut();
        let mut known = results.findings.iter_mut().chain(&mut results.accepted);
        let same = known.find(|finding| finding.reproducer == new.reproducer);
        same.map(|finding| finding.absorb(new)).is_some()
    }

    fn withdraw(&self, suspicion: &Finding) {
        let unconfirmed = &mut self.shared.results.borrow_mut().unconfirmed;
        unconfirmed.retain(|other| other.reproducer != suspicion.reproducer);
    }

    fn store_reproducer(&self, finding: &Finding, test: &Stage) -> std::io::Result<()> {
        let lines = self.author.write(self.earlier, test, true);
        self.author.writer.store_reproducer(finding, &lines)
    }
}
