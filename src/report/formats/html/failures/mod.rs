//! What failed and why, before all else. `card` has the facts of one failure, and `shapes` finds the equal
//! ones, which share an entry. Several entries begin with an overview.

mod card;
mod shapes;

use std::collections::HashSet;

use banquet_core::event::FailureKind;
use banquet_core::news::choose_telling;
use banquet_core::run::Cause;
use banquet_core::verdict::Test;
use maud::{Markup, html};

use super::log::Log;
use super::markup::{Clock, Text, first_few, message, moment, section, took};
use crate::report::groups::group_by;
use crate::report::lines::details::quotes_test;
use crate::report::lines::text::count_of;
use crate::report::stored::replay::Replay;
pub use card::Card;
use card::{INDENT, first_line, list_cards};
use shapes::Names;

/// The entries, and the failures in each, that are shown in full. The table of steps has the others.
const MAX_GROUPS: usize = 30;
const MAX_EQUAL: usize = 20;
/// The items of a list that are visible without a click.
const OPEN: usize = 3;

pub struct Failures<'a> {
    names: Names<'a>,
    /// No group is empty.
    groups: Vec<Vec<Card<'a>>>,
}

impl<'a> Failures<'a> {
    pub fn new(replay: &'a Replay) -> Self {
        let names = Names::new(&replay.verdict);
        let subjects = 0..replay.verdict.subjects.len();
        let mut cards: Vec<_> = subjects
            .flat_map(|index| list_cards(replay, index))
            .collect();
        cards.sort_by_key(|card| {
            let failure = &card.failed.failure;
            failure.kind == FailureKind::Consequence || failure.cause == Cause::Interrupted
        });
        let groups = group_by(cards, |card| {
            (card.failed.failure.cause.word(), card.key(&names))
        });
        Self { names, groups }
    }

    /// The failures that the section shows in full, so that others can link to them.
    pub fn shown(&self) -> impl Iterator<Item = &Card<'a>> {
        let groups = self.groups.iter().take(MAX_GROUPS);
        groups.flat_map(|group| group.iter().take(MAX_EQUAL))
    }

    /// None if nothing failed.
    pub fn render(&self, log: &Log, clock: Clock) -> Option<Markup> {
        let groups = &self.groups[..self.groups.len().min(MAX_GROUPS)];
        let others = self.groups.iter().map(Vec::len).sum::<usize>() - self.shown().count();
        let content = html! {
            @if groups.len() > 1 { ol.overview { @for group in groups { (overview(group)) } } }
            @for group in groups { (self.entry(group, log, clock)) }
            @if others > 0 {
                p.none { "The " a href="#steps" { "table of steps" } " has " (count_of(others, "more failure")) "." }
            }
        };
        (!groups.is_empty()).then(|| section("failures", "What failed", content))
    }

    fn entry(&self, group: &[Card<'_>], log: &Log, clock: Clock) -> Markup {
        let first = &group[0];
        let equal = group.iter().take(MAX_EQUAL).skip(1).map(|card| {
            let reason = card.reason();
            html! {
                details.equal id=(card.id) {
                    summary {
                        (Text(&card.place()))
                        @if self.names.shape(&card.title()) != self.names.shape(&first.title()) { ", " (Text(&card.title())) }
                        @if reason != first.reason() { ": " (Text(&reason)) }
                    }
                    (self.evidence(card, &[]))
                    (links(card, log, clock))
                }
            }
        });
        html! {
            article.failure id=(first.id) {
                h3 { (Text(&first.title())) }
                p.where {
                    (Text(&describe_places(group)))
                    @if let Some(cause) = describe_cause(first.failed.failure.cause) { " " span.cause { (cause) } }
                }
                (self.evidence(first, &self.other_quoted_lines(group)))
                (links(first, log, clock))
                @if group.len() > 1 {
                    h4 { "The same failure in" }
                    (first_few(OPEN, "place", &equal.collect::<Vec<_>>()))
                }
            }
        }
    }

    /// The quoted lines that the first failure of `group` lacks. Equal failures can still have different causes.
    fn other_quoted_lines(&self, group: &[Card<'a>]) -> Vec<&'a str> {
        const MAX_LINES: usize = 10;
        let first = group[0].quoted_lines();
        let mut known: HashSet<_> = first.map(|line| self.names.shape(line)).collect();
        let lines = group[1..].iter().flat_map(Card::quoted_lines);
        let lines = lines.filter(|line| known.insert(self.names.shape(line)));
        lines.take(MAX_LINES).collect()
    }

    /// What the step said, beside what was seen in the cluster.
    fn evidence(&self, card: &Card<'_>, other_lines: &[&str]) -> Markup {
        let said = html! {
            (message(&card.failed.failure.message))
            @for warning in card.warnings().filter(|warning| !card.failed.failure.message.contains(warning)) {
                p.hint { a href="#warnings" { "Warning" } ": " (Text(warning)) }
            }
            (self.failed_tests(card))
            @if !card.output.is_empty() {
                h4 { "Last output" }
                pre.output { (Text(&card.output.join("\n"))) }
            }
        };
        let seen = html! {
            (hints(card))
            @if !other_lines.is_empty() {
                h4 { "Seen in the other places" }
                pre.output { (Text(&other_lines.join("\n"))) }
            }
        };
        let has_lines = card.hint_lines().any(|line| line.starts_with(INDENT));
        html! { @if has_lines { div.sides { div { (said) } div { (seen) } } } @else { (said) (seen) } }
    }

    fn failed_tests(&self, card: &Card<'_>) -> Markup {
        let groups = group_by(card.tests.iter().copied(), |test| {
            self.names.shape_of_test(test)
        });
        let groups = groups.iter().map(|group| {
            let (test, others) = (group[0], &group[1..]);
            let reason = test.message.as_deref();
            let others: Vec<_> = others.iter().map(|other| equal_test(other, test)).collect();
            html! {
                @if !quotes_test(&card.failed.failure.message, &test.name, reason) {
                    h4 { "Test " (Text(&test.name)) }
                    @if let Some(reason) = reason { (message(reason)) }
                }
                @if !others.is_empty() {
                    h4 { "The same failure in " (count_of(others.len(), "other test")) }
                    (first_few(OPEN, "test", &others))
                }
            }
        });
        first_few(OPEN, "failure", &groups.collect::<Vec<_>>())
    }
}

fn overview(group: &[Card<'_>]) -> Markup {
    let card = &group[0];
    let output = card.output.last().filter(|_| card.tests.is_empty());
    html! {
        li {
            a href={ "#" (card.id) } { (Text(&card.title())) } " "
            small { (Text(&describe_places(group))) }
            pre.message { (Text(&card.reason())) }
            @if let Some(line) = output { pre { (Text(first_line(line))) } }
            @for line in choose_telling(card.quoted_lines(), &card.failed.failure.message, OPEN) { pre { (Text(line)) } }
        }
    }
}

/// `web1, step 3 of shop, and 2 equal failures`
fn describe_places(group: &[Card<'_>]) -> String {
    let place = group[0].place();
    match group.len() - 1 {
        0 => place,
        others => format!("{place}, and {}", count_of(others, "equal failure")),
    }
}

/// A test that has failed as `first` has.
fn equal_test(test: &Test, first: &Test) -> Markup {
    let [reason, usual] = [test, first].map(|test| test.message.as_deref().unwrap_or_default());
    let line = first_line(reason);
    let title = html! { (Text(&test.name)) @if line != first_line(usual) { ": " (Text(line)) } };
    html! {
        @if reason.trim() == line {
            p.equal { (title) }
        } @else {
            details.equal { summary { (title) } pre.message { (Text(reason)) } }
        }
    }
}

/// None for a check that failed, which is what the reader expects.
fn describe_cause(cause: Cause) -> Option<&'static str> {
    Some(match cause {
        Cause::Verify => return None,
        Cause::Converge => "the provisioner failed",
        Cause::Infrastructure => "a problem of the infrastructure",
        Cause::Timeout => "a time limit passed",
        Cause::Config => "a mistake in the configuration",
        Cause::Interrupted => "the run was interrupted",
        Cause::Internal => "a bug in the kitchen",
    })
}

fn hints(card: &Card<'_>) -> Markup {
    let lines: Vec<&str> = card.hint_lines().collect();
    html! {
        @for block in lines.chunk_by(|a, b| a.starts_with(INDENT) && b.starts_with(INDENT)) {
            @if block[0].starts_with(INDENT) {
                pre.output { @for line in block { (Text(&line[INDENT.len()..])) "\n" } }
            } @else {
                p.hint.heading[block[0].ends_with(':')] { (Text(block[0])) }
            }
        }
    }
}

fn links(card: &Card<'_>, log: &Log, clock: Clock) -> Markup {
    let Some((part, started)) = card.part.and_then(|part| Some((part, part.started?))) else {
        return Markup::default();
    };
    let end = clock.seconds(started) + part.seconds;
    html! {
        p.ways {
            "It failed at " (moment(end)) ", after " (took(part.seconds)) " · "
            a href={ "#s" (card.index) "p" (part.number) } { "Show the step" } " · "
            (log.link(end, card.who(), "Show the log at that moment"))
        }
    }
}
