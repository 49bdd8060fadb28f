//! Repeats a symptom on new machines, and makes the simplest test that shows it the reproducer.

use std::time::Duration;

use banquet_sdk_tools::files::remove_if_exists;
use tokio::time::Instant;

use super::experiment::{Experiment, Fault, Rule, Variation};
use super::lab::Lab;
use super::observation::{LineShapes, Observation};
use super::results::Finding;
use super::script::{Line, Writer, without_requests};
use super::shared::{Shared, Update};
use super::symptom::{Symptom, find_doubt, find_symptoms, has_rare_failures, was_slow_before};
use super::variants::{list_harsher, list_simpler, repeated};
use crate::event::Failure;

/// After this time, no simpler test begins.
const SIMPLIFYING_LIMIT: Duration = Duration::from_secs(5 * 60);

pub(super) struct Investigator<'a> {
    pub shared: &'a Shared<'a>,
    pub writer: Writer<'a>,
    pub usual_lines: LineShapes,
}

struct Test {
    experiment: Experiment,
    lines: Vec<Line>,
}

/// The search for the reproducer of one symptom.
struct Search<'a> {
    investigator: &'a Investigator<'a>,
    lab: &'a Lab<'a>,
    suspicion: &'a Finding,
    /// Whether a flaky check or an overload could explain the symptom.
    needs_control: bool,
    /// The simplest test that has failed so far.
    best: Option<(Finding, Vec<Line>)>,
    /// Whether a test had no result, so that harsher ones would be in vain.
    has_doubt: bool,
}

impl Investigator<'_> {
    pub async fn investigate(
        &self,
        lab: &Lab<'_>,
        experiment: &Experiment,
        symptom: &Symptom,
        seen: &Observation,
    ) -> Result<(), Failure> {
        let (stack, suspicion) = (self.shared.stack, self.describe(experiment, symptom, seen));
        let is_simpler = self
            .shared
            .results
            .borrow()
            .findings
            .iter()
            .any(|it| suspicion.simplifies(it));
        if self
            .shared
            .results
            .borrow_mut()
            .merge_into_known(&suspicion)
            && !is_simpler
        {
            return Ok(());
        }
        let mut search = Search {
            investigator: self,
            lab,
            suspicion: &suspicion,
            needs_control: has_rare_failures(seen)
                || was_slow_before(seen, self.writer.usual_check),
            best: None,
            has_doubt: false,
        };
        self.write_reproducer(&suspicion, &search.write(experiment).lines)?;
        // In a group, the guilty service may be another than the accepted one.
        if suspicion.is_accepted(stack) && !experiment.is_of_group() {
            self.shared.results.borrow_mut().accepted.push(suspicion);
            return Ok(());
        }
        // Stored first, so that an interruption does not lose it.
        self.shared
            .results
            .borrow_mut()
            .unconfirmed
            .push(suspicion.clone());
        self.shared.store()?;
        if self.shared.ending.is_cancelled() {
            return Ok(());
        }
        self.shared
            .note(format!("Confirming on new machines: {}", suspicion.message));
        let searched = search.run(experiment).await;
        match search.best {
            Some((finding, lines)) => {
                // The confirmed one can have another name.
                remove_if_exists(&stack.root().join(&suspicion.reproducer))?;
                self.add_confirmed(finding, &suspicion, &lines)?;
            }
            None if searched.is_ok() => {
                self.shared
                    .note("It did not repeat, so it is listed as unconfirmed.");
            }
            None => {}
        }
        searched
    }

    fn describe(&self, experiment: &Experiment, symptom: &Symptom, seen: &Observation) -> Finding {
        let mut finding = Finding::new(
            self.shared.stack,
            &self.shared.results.borrow().map,
            experiment,
            symptom,
        );
        finding.add_logs(self.shared.stack, seen, &self.usual_lines);
        finding
    }

    fn add_confirmed(
        &self,
        mut finding: Finding,
        suspicion: &Finding,
        lines: &[Line],
    ) -> Result<(), Failure> {
        self.write_reproducer(&finding, lines)?;
        let (stack, mut results) = (self.shared.stack, self.shared.results.borrow_mut());
        let is_settled =
            |it: &mut Finding| it.reproducer == suspicion.reproducer || finding.explains(it);
        let mut earlier = Vec::from_iter(results.unconfirmed.extract_if(.., is_settled));
        earlier.extend(results.findings.extract_if(.., |it| finding.simplifies(it)));
        finding
            .shown_by
            .extend(earlier.into_iter().flat_map(|it| it.shown_by));
        // Another copy may have been faster.
        if results.merge_into_known(&finding) {
            return Ok(());
        }
        if finding.is_accepted(stack) {
            results.accepted.push(finding);
            return Ok(());
        }
        (self.shared.report)(Update::Found(&finding));
        results.findings.push(finding);
        if stack.settings.fail_fast {
            self.shared.ending.cancel();
        }
        Ok(())
    }

    fn write_reproducer(&self, finding: &Finding, lines: &[Line]) -> std::io::Result<()> {
        let Finding {
            message,
            hint,
            reproducer,
            ..
        } = finding;
        let title = format!(
            "{message}\n{hint}\nRun this test in the project: {}",
            finding.reproduce_command("kitchen")
        );
        let template = &self.shared.stack.template;
        template.write(
            reproducer,
            &template.render(
                &title,
                lines.iter().map(|it| (it.comment.as_str(), &it.step)),
            ),
        )
    }
}

impl Search<'_> {
    async fn run(&mut self, experiment: &Experiment) -> Result<(), Failure> {
        // If a part of a group shows the symptom, the whole group need not run again.
        self.simplify(experiment).await?;
        if self.best.is_some() {
            return Ok(());
        }
        for test in self.list_direct_tests(experiment) {
            if self.repeats(test).await? {
                return Ok(());
            }
        }
        let candidates = list_harsher(experiment, &self.lab.history.borrow());
        for harsher in candidates {
            // More faults would only give a flaky check or an overload more chances.
            if self.needs_control || self.has_doubt {
                break;
            }
            if self.try_variant(&harsher).await? {
                return self.simplify(&harsher).await;
            }
        }
        Ok(())
    }

    async fn simplify(&mut self, experiment: &Experiment) -> Result<(), Failure> {
        let results = &self.investigator.shared.results;
        let list = |it: &Experiment| list_simpler(it, &results.borrow().map).into_iter();
        let (mut candidates, began) = (list(experiment), Instant::now());
        while began.elapsed() < SIMPLIFYING_LIMIT
            && let Some(candidate) = candidates.next()
        {
            if self.try_variant(&candidate).await? {
                candidates = list(&candidate);
            }
        }
        Ok(())
    }

    /// The simplest first.
    fn list_direct_tests(&self, experiment: &Experiment) -> Vec<Test> {
        let has_check = self.investigator.shared.stack.check.is_some();
        let simpler = match (self.suspicion.rule, experiment.variation) {
            // Only some faults hit the right moment of a request, but a reproducer must fail every time.
            (_, Variation::Busy) => {
                let plain = Experiment {
                    variation: Variation::Brief,
                    ..experiment.clone()
                };
                return vec![self.write(&plain), self.write(&repeated(experiment))];
            }
            (_, Variation::Blocked) => return vec![self.write(&repeated(experiment))],
            // After a silent kill, timing decides whether a client gets the error that ends it.
            (Rule::Returns, _) if experiment.fault == Fault::SilentKill => {
                Some(self.write(&Experiment {
                    fault: Fault::Kill,
                    ..experiment.clone()
                }))
            }
            // The key `for` would be shorter, but it waits for `ready` before the rule's time begins.
            (Rule::Recovers, Variation::Brief) if experiment.fault.switches_off() && has_check => {
                let mut test = self.write(experiment);
                test.lines = without_requests(test.lines);
                Some(test)
            }
            _ => None,
        };
        Vec::from_iter(simpler.into_iter().chain([self.write(experiment)]))
    }

    fn write(&self, experiment: &Experiment) -> Test {
        let writer = self.investigator.writer;
        Test {
            lines: writer.reproducer(experiment, self.suspicion.rule, self.needs_control),
            experiment: experiment.clone(),
        }
    }

    async fn try_variant(&mut self, experiment: &Experiment) -> Result<bool, Failure> {
        self.investigator
            .shared
            .note(format!("Trying {}", experiment.describe()));
        self.repeats(self.write(experiment)).await
    }

    async fn repeats(&mut self, test: Test) -> Result<bool, Failure> {
        let (investigator, experiment) = (self.investigator, &test.experiment);
        let name = format!("confirm {}", experiment.name());
        let prepared = self.lab.prepare(&[], &test.lines)?;
        let seen = self.lab.run(&name, prepared).await?;
        // A reproducer can end with its fault in force.
        self.lab.is_healthy.set(false);
        if let Some(doubt) = find_doubt(experiment, &seen) {
            investigator
                .shared
                .note(format!("{name} has no result: {doubt}"));
            self.has_doubt = true;
        }
        let symptoms = find_symptoms(experiment, &seen, &investigator.shared.stack.settings);
        let Some(symptom) = symptoms
            .first()
            .filter(|it| seen.failure().is_some() && it.rule.is_related_to(self.suspicion.rule))
        else {
            return Ok(false);
        };
        let finding = Finding {
            confirmed: true,
            shown_by: self.suspicion.shown_by.clone(),
            ..investigator.describe(experiment, symptom, &seen)
        };
        self.best = Some((finding, test.lines));
        Ok(true)
    }
}
