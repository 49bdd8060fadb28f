//! The verdict of what is known so far.

use std::collections::{HashMap, HashSet};
use std::time::Duration;

use crate::event::{Cause, Failure, Outcome, Place, Planned};
use crate::record;
use banquet_sdk::CaseStatus;
use jiff::Timestamp;

use super::part::{Ended, Part, Test, seconds};
use super::progress::{self, Done, Progress, Running};
use super::text::{left_out, reused};
use super::{Counts, Subject, Verdict, blocks, cases};
use crate::matrix::Form;

impl Verdict {
    /// Of what is known so far.
    pub fn of(progress: &Progress) -> Self {
        let run = &progress.run;
        let last = run.last.or(run.started).unwrap_or_default();
        let subjects: Vec<Subject> = progress
            .subjects
            .iter()
            .map(|subject| Subject::of(subject, last))
            .collect();
        let cause = progress.cause();
        let result = match (cause, run.took) {
            (_, None) => Ended::Unfinished,
            (Some(Cause::Interrupted), _) => Ended::Stopped,
            (Some(_), _) => Ended::Failed,
            (None, _) => Ended::Passed,
        };
        let until_now = || between(run.started.unwrap_or(last), last);
        Self {
            record: record::VERSION,
            run: run.id.clone(),
            version: run.version.clone(),
            started: run.started,
            seconds: seconds(run.took.unwrap_or_else(until_now)),
            result,
            cause,
            platforms: run.platforms.clone(),
            tests: Counts::of(subjects.iter().flat_map(|subject| &subject.cases)),
            subjects,
        }
    }
}

impl Subject {
    fn of(subject: &progress::Subject, last: Timestamp) -> Self {
        let mut parts: Vec<Part> = subject.done.iter().map(Part::done).collect();
        let open = subject.running.iter();
        parts.extend(
            open.filter(|it| it.step || it.place.step.is_empty())
                .map(|running| Part::open(running, last)),
        );
        parts.sort_by_key(|part| part.number);
        let blocks: HashSet<Vec<usize>> = parts
            .iter()
            .filter(|part| part.step.len() > 1)
            .map(|part| part.step[..part.step.len() - 1].to_vec())
            .collect();
        for part in &mut parts {
            part.action = subject.action(&part.step, &part.title).to_owned();
            let planned = subject.find_planned(&part.step);
            part.word
                .clone_from(planned.map_or(&part.action, |step| &step.word));
            // A test that has requested steps is not a block: it has a result of its own.
            part.block = blocks.contains(&part.step) && !subject.can_request_steps(&part.step);
        }
        parts.extend(not_run(subject, &parts));
        let tests = tests(&subject.tests);
        let (result, took, failure, reason) = match &subject.ended {
            Some((outcome, took)) => {
                let (failure, reason) = why(outcome);
                (Ended::of(outcome), *took, failure, reason)
            }
            None => (
                Ended::Unfinished,
                between(subject.started, last),
                None,
                None,
            ),
        };
        let planned = subject.planned.iter().map(|it| (&it.step[..], it));
        let progress = subject;
        let mut subject = Self {
            warnings: subject.weak_passes.clone(),
            approvals: subject.approvals.clone(),
            name: subject.name.clone(),
            cluster: subject.cluster,
            suite: subject.suite.clone(),
            platform: subject.platform.clone(),
            combination: subject.combination.clone(),
            command: subject.command.clone(),
            items: subject.items.clone(),
            members: subject.members.clone(),
            suites: subject.suites.clone(),
            started: subject.started,
            seconds: seconds(took),
            result,
            failure,
            reason,
            flaky: parts.iter().any(|part| part.flaky) || tests.iter().any(|test| test.flaky),
            parts,
            tests,
            cases: Vec::new(),
            files: subject.faults.files.clone(),
            faults: subject.faults.faults.clone(),
            heartbeats: subject
                .faults
                .heartbeats
                .iter()
                .map(|heartbeat| heartbeat.result.clone())
                .collect(),
        };
        blocks::forgive(&mut subject.parts, &mut subject.tests);
        mark_expected_failures(progress, &mut subject.parts, &mut subject.tests);
        // A failure that was expected or allowed does not explain that of the subject.
        if subject
            .parts
            .iter()
            .any(|part| part.result >= Ended::Stopped)
        {
            subject.failure = None;
        }
        let again = blocks::done_again(&subject.parts);
        blocks::mark_flaky(&again, &mut subject.parts, &mut subject.tests);
        subject.cases = cases::of(&subject, &planned.collect(), &again);
        subject
    }
}

fn mark_expected_failures(subject: &progress::Subject, parts: &mut [Part], tests: &mut [Test]) {
    let mut expected = HashSet::new();
    for part in parts
        .iter_mut()
        .filter(|it| subject.has_failed_as_expected(&it.step))
    {
        part.expected_failure =
            part.result == Ended::Allowed || subject.expecting_step(&part.step) == Some(&part.step);
        expected.insert(part.number);
    }
    for test in tests.iter_mut().filter(|it| it.result == Ended::Allowed) {
        test.expected_failure = test.part.is_some_and(|part| expected.contains(&part));
    }
}

/// Steps of the plan that were not reached because something failed before, which may have been
/// allowed to, or because the record ends.
fn not_run(subject: &progress::Subject, parts: &[Part]) -> Vec<Part> {
    let reached: HashSet<&[usize]> = parts.iter().map(|part| &part.step[..]).collect();
    // Of `test` all steps of a block run, of other commands some.
    let whole = subject.command == "test";
    let items: HashSet<&str> = subject.items.iter().map(String::as_str).collect();
    // The steps of `back` are not missing from a `rolling` that has passed.
    let rolled: HashSet<&[usize]> = parts
        .iter()
        .filter(|it| it.result == Ended::Passed)
        .filter(|it| Form::named(&it.action).is_some_and(|form| form.has_optional_steps))
        .map(|part| &part.step[..])
        .collect();
    let rest = subject.planned.iter().filter(|planned| {
        items.contains(planned.step[0].to_string().as_str())
            && (whole || planned.step.len() == 1 || planned.action == subject.command)
            && !reached.contains(&planned.step[..])
            && !(0..=planned.step.len()).any(|depth| rolled.contains(&planned.step[..depth]))
    });
    let number = parts.iter().map(|part| part.number + 1).max().unwrap_or(0);
    let blocks: HashSet<&[usize]> = subject
        .planned
        .iter()
        .filter_map(|it: &Planned| it.step.split_last())
        .map(|(_, around)| around)
        .collect();
    rest.zip(number..)
        .map(|(planned, number)| Part {
            number,
            step: planned.step.clone(),
            block: blocks.contains(&planned.step[..]),
            title: planned.title.clone(),
            word: planned.word.clone(),
            action: planned.action.clone(),
            instance: planned.instance.clone(),
            result: Ended::NotRun,
            ..Part::default()
        })
        .collect()
}

impl Part {
    fn done(done: &Done) -> Self {
        let (failure, reason) = why(&done.outcome);
        Self {
            number: done.number,
            step: done.place.step.clone(),
            title: done.what.clone(),
            instance: done.place.instance.clone(),
            started: Some(done.since),
            seconds: seconds(done.duration),
            result: Ended::of(&done.outcome),
            attempts: done.attempts.max(1),
            flaky: done.outcome == Outcome::Passed && done.attempts > 1,
            failure,
            reason,
            retried: done.retried.clone(),
            ..Self::default()
        }
    }

    fn open(running: &Running, last: Timestamp) -> Self {
        let Place { step, instance, .. } = running.place.clone();
        Self {
            number: running.number,
            step,
            title: running.what.clone(),
            instance,
            started: Some(running.since),
            seconds: seconds(between(running.since, last)),
            result: Ended::Unfinished,
            attempts: u32::try_from(running.retried.len() + 1).unwrap_or(u32::MAX),
            retried: running.retried.clone(),
            ..Self::default()
        }
    }
}

/// Each test once, as its last attempt ended; of rounds the last that failed counts, else the last.
fn tests(all: &[progress::Test]) -> Vec<Test> {
    let mut tests: Vec<Test> = Vec::new();
    let (mut known, mut equal) = (HashMap::new(), HashMap::new());
    for test in all {
        let result = match test.case.status {
            CaseStatus::Passed => Ended::Passed,
            CaseStatus::Failed => Ended::Failed,
            CaseStatus::Skipped => Ended::Skipped,
        };
        let mut new = Test {
            name: test.case.name.clone(),
            instance: test.place.instance.clone(),
            part: test.part,
            result,
            seconds: test.case.duration.map(seconds),
            message: test.case.message.clone(),
            flaky: false,
            retried: Vec::new(),
            expected_failure: false,
        };
        // Tests of one attempt may share a name: they are several.
        let key = (test.part, &test.place, &test.case.name);
        let equal: &mut usize = equal.entry((key, test.time)).or_default();
        *equal += 1;
        let (index, time) = *known
            .entry((key, *equal))
            .or_insert((tests.len(), test.time));
        let Some(old) = tests.get_mut(index) else {
            tests.push(new);
            continue;
        };
        if time.round < test.time.round {
            if old.result == Ended::Failed && new.result != Ended::Failed {
                continue;
            }
        } else {
            new.retried = std::mem::take(&mut old.retried);
            if old.result == Ended::Failed {
                let message = old.message.clone();
                new.retried.push(message.unwrap_or_else(|| "failed".into()));
            }
            new.flaky = new.result == Ended::Passed && !new.retried.is_empty();
        }
        tests[index] = new;
        known.insert((key, *equal), (index, test.time));
    }
    tests
}

/// Why it failed, or why it was skipped.
fn why(outcome: &Outcome) -> (Option<Failure>, Option<String>) {
    match outcome {
        Outcome::Failed(failure) | Outcome::Allowed(failure) => (Some(failure.clone()), None),
        Outcome::Skipped(reason) => (None, Some(reason.clone())),
        Outcome::Reused(since) => (None, Some(reused(*since))),
        Outcome::Partly(left) => (None, Some(left_out(left))),
        Outcome::Passed => (None, None),
    }
}

fn between(from: Timestamp, to: Timestamp) -> Duration {
    to.duration_since(from).try_into().unwrap_or_default()
}
