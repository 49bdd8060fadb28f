//! The lines that members print, apart by the time before and since the fault.

use std::collections::{BTreeMap, BTreeSet, HashSet, VecDeque};

use banquet_sdk_tools::tool::shorten_line;
use banquet_system::escapes;
use indexmap::IndexMap;

use crate::explore::experiments::script::Phase;
use crate::run::mask_apparent_secrets;

/// The source of the lines of local commands.
pub(in crate::explore) const WORKSTATION: &str = "workstation";
/// Kinds of lines that are kept, and shown, for each member.
const KEPT_LINES: usize = 200;
const SHOWN_LINES: usize = 4;
const SHOWN_MEMBERS: usize = 4;
/// One run is not enough: its two streams end in any order, and a proxy has several ways to fail.
const KEPT_ERRORS: usize = 30;
/// Parts of words that mark a line as the report of a problem.
const PROBLEM_WORDS: [&str; 8] = [
    "error",
    "exception",
    "fail",
    "fatal",
    "panic",
    "refused",
    "timed out",
    "warn",
];

/// Lines without the parts that differ between repetitions.
pub(in crate::explore) type Shapes = HashSet<String>;

/// The last lines of each suite, one of each shape.
#[derive(Default)]
pub(in crate::explore) struct Lines(BTreeMap<String, IndexMap<String, String>>);

#[derive(Default)]
pub(in crate::explore) struct Output {
    pub before_fault: Lines,
    pub since_fault: Lines,
    /// The part of `since_fault` that belongs to `round`.
    of_round: Lines,
    round: usize,
    /// The last line of each of the last runs of the check that failed.
    errors: VecDeque<String>,
}

impl Output {
    pub(crate) fn add_line(&mut self, suite: &str, phase: Phase, text: &str) {
        if text.trim().is_empty() {
            return;
        }
        let has_fault_begun = phase >= Phase::Fault || !self.since_fault.0.is_empty();
        let text = escapes::shown(text);
        if has_fault_begun {
            self.of_round.add(suite, text.clone());
            self.since_fault.add(suite, text);
        } else {
            self.before_fault.add(suite, text);
        }
    }

    pub(crate) fn enter_round(&mut self, round: usize) {
        if round != self.round {
            self.round = round;
            self.of_round = Lines::default();
        }
    }

    pub(crate) fn add_error(&mut self, text: &str) {
        if self.errors.len() == KEPT_ERRORS {
            self.errors.pop_front();
        }
        self.errors.push_back(shape(text));
    }

    pub(crate) fn error_shapes(&self) -> BTreeSet<&String> {
        self.errors.iter().collect()
    }

    /// The lines since the fault that were printed neither before it nor in the `usual` runs.
    pub(crate) fn list_new(&self, usual: &Shapes) -> Lines {
        self.select_new(&self.since_fault, usual)
    }

    pub(crate) fn list_new_of_last_round(&self, usual: &Shapes) -> Lines {
        self.select_new(&self.of_round, usual)
    }

    fn select_new(&self, all: &Lines, usual: &Shapes) -> Lines {
        let earlier: Shapes = self.before_fault.shapes().cloned().collect();
        let mut new = Lines(all.0.clone());
        for lines in new.0.values_mut() {
            lines.retain(|shape, _| !usual.contains(shape) && !earlier.contains(shape));
        }
        new
    }
}

impl Lines {
    fn add(&mut self, suite: &str, text: String) {
        let lines = self.0.entry(suite.into()).or_default();
        let shape = shape(&text);
        if lines.shift_remove(&shape).is_none() && lines.len() == KEPT_LINES {
            lines.shift_remove_index(0);
        }
        lines.insert(shape, text);
    }

    pub fn shapes(&self) -> impl Iterator<Item = &String> {
        self.0.values().flat_map(IndexMap::keys)
    }

    /// The shapes of the last lines of each member, which tell of the state in which it stays.
    pub fn last_shapes(&self) -> BTreeSet<&String> {
        let members = self.0.values();
        members
            .flat_map(|lines| lines.keys().rev().take(SHOWN_LINES))
            .collect()
    }

    /// The members whose last lines report a problem.
    pub fn list_troubled(&self) -> Vec<String> {
        let troubled = self.0.iter().filter(|(_, lines)| {
            let mut last = lines.values().rev().take(SHOWN_LINES);
            last.any(|line| reports_problem(line))
        });
        troubled.map(|(suite, _)| suite.clone()).collect()
    }

    /// Members that report a problem come first, and the others then get one line each. A periodic job of a
    /// healthy member prints new lines too. Without such a report, the members in `hit` come first.
    pub fn quote_for_finding(mut self, hit: &[String]) -> Vec<String> {
        let troubled = self.list_troubled();
        if troubled.is_empty() {
            return self.quote(hit);
        }
        for (suite, lines) in &mut self.0 {
            if !troubled.contains(suite) {
                lines.drain(..lines.len().saturating_sub(1));
            }
        }
        self.quote(&troubled)
    }

    /// The last lines of some members, beginning with those of `first`.
    pub fn quote(&self, first: &[String]) -> Vec<String> {
        let mut members: Vec<_> = self.0.iter().collect();
        members.sort_by_key(|(suite, _)| !first.contains(suite));
        // Replicas print the same.
        let mut shown = HashSet::new();
        let mut blocks = Vec::new();
        for (suite, lines) in members {
            let last = lines.iter().skip(lines.len().saturating_sub(SHOWN_LINES));
            let block: Vec<String> = last
                .filter(|(shape, _)| shown.insert(*shape))
                .map(|(_, text)| {
                    format!("{suite} | {}", shorten_line(&mask_apparent_secrets(text)))
                })
                .collect();
            if !block.is_empty() && blocks.len() < SHOWN_MEMBERS {
                blocks.push(block);
            }
        }
        blocks.concat()
    }
}

fn reports_problem(line: &str) -> bool {
    let line = line.to_lowercase();
    PROBLEM_WORDS.iter().any(|word| line.contains(word))
}

/// Leaves out times, ids and addresses. Three digits may be the status of a request.
fn shape(line: &str) -> String {
    let is_stable = |word: &&str| {
        !word.contains(|letter: char| letter.is_ascii_digit())
            || (word.len() == 3 && word.starts_with(['4', '5']))
    };
    let words: Vec<&str> = line.split_whitespace().filter(is_stable).take(30).collect();
    if words.is_empty() {
        let letters = line.chars().filter(|letter| !letter.is_ascii_hexdigit());
        letters.take(200).collect()
    } else {
        words.join(" ")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_lines_that_are_new_since_the_fault_are_quoted() {
        let mut output = Output::default();
        output.add_line("db", Phase::Setup, "10:00:01 waiting for the election");
        output.add_line("db", Phase::Health, "10:00:02 checkpoint complete");
        output.add_line("db", Phase::Fault, "10:00:03 shutting down");
        output.add_line("db", Phase::Recovery, "10:00:04 checkpoint complete");
        output.add_line("web", Phase::Recovery, "GET /health");
        let usual = Shapes::from([shape("GET /health")]);
        let quoted = output.list_new(&usual).quote(&[]);
        assert_eq!(quoted, ["db | 10:00:03 shutting down"]);
    }

    #[test]
    fn last_round_lacks_the_lines_that_only_an_earlier_one_has() {
        let mut output = Output::default();
        output.add_line("web", Phase::Fault, "drained");
        output.add_line("web", Phase::Fault, "listening");
        output.enter_round(1);
        output.add_line("web", Phase::Fault, "listening");
        let quoted = output.list_new_of_last_round(&Shapes::new()).quote(&[]);
        assert_eq!(quoted, ["web | listening"]);
    }

    #[test]
    fn member_that_reports_a_problem_is_quoted_first() {
        let mut output = Output::default();
        output.add_line("app", Phase::Recovery, "INFO rotating notifications");
        output.add_line("app", Phase::Recovery, "INFO expiring caches");
        output.add_line("web", Phase::Recovery, "[error] no route to host");
        let lines = output.list_new(&Shapes::new());
        assert_eq!(
            lines.quote_for_finding(&["app".into()]),
            [
                "web | [error] no route to host",
                "app | INFO expiring caches"
            ]
        );
    }
}
