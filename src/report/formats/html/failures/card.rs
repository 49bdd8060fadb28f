//! All that is known of one failure.

use std::borrow::Cow;
use std::collections::{BTreeSet, HashMap, HashSet};

use banquet_core::verdict::progress::Failed;
use banquet_core::verdict::{Ended, Part, Subject, Test};

use super::shapes::Names;
use crate::report::formats::html::markup::part_title;
use crate::report::lines::text::{path, safe};
use crate::report::stored::replay::Replay;

/// The bytes and lines of output that are shown of each failure.
const OUTPUT_BYTES: usize = 8 << 10;
const OUTPUT_LINES: usize = 15;
/// Lines of hints that begin with it keep their layout.
pub const INDENT: &str = "  ";

pub struct Card<'a> {
    pub id: String,
    /// The index of its subject.
    pub index: usize,
    pub subject: &'a Subject,
    pub failed: &'a Failed,
    pub part: Option<&'a Part>,
    /// The failed tests of its part.
    pub tests: Vec<&'a Test>,
    /// The last output, without the lines that the messages of the tests have.
    pub output: Vec<Cow<'a, str>>,
}

/// The cards of the subject at `index`.
pub fn list_cards(replay: &Replay, index: usize) -> Vec<Card<'_>> {
    let subject = &replay.verdict.subjects[index];
    let failures = &replay.progress.subjects[index].failures;
    if failures.is_empty() {
        return Vec::new();
    }
    let mut steps = HashMap::new();
    let mut actions = HashMap::new();
    for part in &subject.parts {
        if part.step.is_empty() {
            actions.insert((&part.instance, &part.title), part);
        } else {
            steps.insert(&part.step, part);
        }
    }
    let mut tests: HashMap<usize, Vec<&Test>> = HashMap::new();
    for test in &subject.tests {
        if let (Ended::Failed, Some(part)) = (test.result, test.part) {
            tests.entry(part).or_default().push(test);
        }
    }
    let mut cards = Vec::new();
    for (number, failed) in failures.iter().enumerate() {
        let action = || actions.get(&(&failed.place.instance, &failed.what));
        let part = steps.get(&failed.place.step).or_else(action).copied();
        let tests = part.and_then(|part| tests.remove(&part.number));
        let mut card = Card {
            id: format!("s{index}f{number}"),
            index,
            subject,
            failed,
            part,
            tests: tests.unwrap_or_default(),
            output: Vec::new(),
        };
        card.output = card.find_output(replay);
        cards.push(card);
    }
    cards
}

impl<'a> Card<'a> {
    fn find_output(&self, replay: &'a Replay) -> Vec<Cow<'a, str>> {
        let tail = replay.progress.last_output(self.failed).into_iter();
        let mut lines: Vec<_> = tail.map(|line| safe(line, false)).collect();
        // The record has longer lines. But of a repeated step it has the last round, which may have passed.
        if let Some(part) = self.part
            && let Some(output) = replay.outputs.of(self.index, part.number)
        {
            let (_, recorded) = output.last(OUTPUT_BYTES);
            let mut pairs = recorded.iter().rev().zip(lines.iter().rev());
            if recorded.len() >= lines.len()
                && pairs.all(|(long, short)| long.starts_with(&**short))
            {
                lines = recorded;
            }
        }
        let reasons = self.tests.iter().filter_map(|test| test.message.as_deref());
        let repeated: HashSet<&str> = reasons.flat_map(str::lines).map(str::trim).collect();
        // TAP has the reasons as comments.
        lines.retain(|line| {
            !line.trim().is_empty() && !repeated.contains(line.trim_start_matches('#').trim())
        });
        lines.split_off(lines.len().saturating_sub(OUTPUT_LINES))
    }

    /// Failures with the same key have the same cause. `exit code 1` says too little, so the output counts too.
    pub fn key(&self, names: &Names<'_>) -> BTreeSet<String> {
        const LAST_LINES: usize = 3;
        if !self.tests.is_empty() {
            let shapes = self.tests.iter().map(|test| names.shape_of_test(test));
            return shapes.collect();
        }
        let output = self.output.iter().rev().take(LAST_LINES);
        let texts = output.map(|line| &**line);
        let texts = texts.chain([self.failed.failure.message.as_str()]);
        let texts = texts.chain(self.warnings());
        texts.map(|text| names.shape(text)).collect()
    }

    pub fn title(&self) -> Cow<'a, str> {
        match self.part {
            Some(part) => part_title(part).into(),
            None if self.failed.failure.is_gate_refusal() => "The release gate".into(),
            None => format!("kitchen {}", self.failed.what).into(),
        }
    }

    /// The member, or else the cluster.
    pub fn who(&self) -> &'a str {
        let member = self.failed.place.instance.as_deref();
        member.unwrap_or(&self.subject.name)
    }

    /// `web-debian, step 3 of shop-debian`
    pub fn place(&self) -> String {
        let name = &self.subject.name;
        let within = match &self.failed.place.step[..] {
            [] => name.clone(),
            step => format!("step {} of {name}", path(step)),
        };
        match self.who() {
            who if who == name => within,
            who => format!("{who}, {within}"),
        }
    }

    pub fn hint_lines(&self) -> impl Iterator<Item = &'a str> + use<'a> {
        let hints = self.failed.failure.hints.iter();
        hints.flat_map(|hint| hint.lines())
    }

    /// The observations and the lines of logs that the hints list.
    pub fn quoted_lines(&self) -> impl Iterator<Item = &'a str> + use<'a> {
        self.hint_lines()
            .filter_map(|line| line.strip_prefix(INDENT))
    }

    /// The warnings that have failed a run whose steps have passed.
    pub fn warnings(&self) -> impl Iterator<Item = &'a str> + use<'a> {
        let failure = &self.failed.failure;
        let warnings = self.subject.warnings.iter();
        warnings
            .filter(|warning| {
                failure.is_gate_refusal() || (failure.is_weak_pass() && warning.fails)
            })
            .map(|warning| warning.message.as_str())
    }

    /// One line on what went wrong.
    pub fn reason(&self) -> String {
        if let Some(warning) = self.warnings().next() {
            return first_line(warning).into();
        }
        let test = self.tests.first();
        match test.and_then(|test| Some((&test.name, test.message.as_deref()?))) {
            Some((name, message)) => format!("{name}: {}", first_line(message)),
            None => first_line(&self.failed.failure.message).into(),
        }
    }
}

pub fn first_line(text: &str) -> &str {
    const LONGEST: usize = 500;
    let line = text.trim_start().lines().next().unwrap_or_default();
    &line[..line.floor_char_boundary(LONGEST)]
}
