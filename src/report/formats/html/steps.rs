//! Every step and every test as a table, for those who search and for readers without scripts.

use std::collections::HashMap;

use banquet_core::verdict::{Ended, Part, Subject, Test, Verdict};
use maud::{Markup, html};

use super::failures::{Card, Failures};
use super::log::Log;
use super::markup::{Clock, Text, moment, part_title, result_class, result_label, took};
use crate::report::lines::details::{quotes_test, remainder};
use crate::report::lines::text::{AS_EXPECTED, path};

const COLUMNS: [&str; 6] = ["Step", "Member", "Began", "Took", "Result", "Remarks"];

pub fn render(verdict: &Verdict, failures: &Failures<'_>, log: &Log, clock: Clock) -> Markup {
    let mut cards = vec![Vec::new(); verdict.subjects.len()];
    for card in failures.shown() {
        cards[card.index].push(card);
    }
    html! {
        @for (index, (subject, cards)) in verdict.subjects.iter().zip(&cards).enumerate() {
            @let class = result_class(subject.result, subject.flaky);
            h3 id={ "s" (index) } {
                (Text(&subject.name)) " " span class={ "badge " (class) } { (result_label(class, clock.is_running && subject.result == Ended::Unfinished)) }
            }
            @if let Some(reason) = &subject.reason { p { (Text(reason)) } }
            @let shown = cards.iter().map(|it| it.failed.failure.message.as_str());
            @if let Some(rest) = subject.failure.as_ref().and_then(|it| remainder(&it.message, shown)) {
                pre.message { (Text(&rest)) }
            }
            @if !subject.parts.is_empty() { (Table::new(index, subject, cards, log, clock).render()) }
        }
    }
}

fn card_link(card: &Card<'_>) -> Markup {
    html! { a href={ "#" (card.id) } { "See the failure" } }
}

/// The table of the subject at `index`.
struct Table<'a> {
    index: usize,
    subject: &'a Subject,
    /// By the number of their part.
    cards: HashMap<usize, &'a Card<'a>>,
    tests: HashMap<Option<usize>, Vec<&'a Test>>,
    /// The messages of the failures inside of each block.
    inner_failures: HashMap<&'a [usize], Vec<&'a str>>,
    log: &'a Log<'a>,
    clock: Clock,
}

impl<'a> Table<'a> {
    fn new(
        index: usize,
        subject: &'a Subject,
        cards: &[&'a Card<'a>],
        log: &'a Log<'a>,
        clock: Clock,
    ) -> Self {
        /// The message of a block quotes only a few of them.
        const MAX_INNER_FAILURES: usize = 50;

        let mut tests: HashMap<_, Vec<_>> = HashMap::new();
        for test in &subject.tests {
            tests.entry(test.part).or_default().push(test);
        }
        let mut inner_failures: HashMap<_, Vec<_>> = HashMap::new();
        for part in &subject.parts {
            let Some(failure) = &part.failure else {
                continue;
            };
            for depth in 1..part.step.len() {
                let messages = inner_failures.entry(&part.step[..depth]).or_default();
                if messages.len() < MAX_INNER_FAILURES {
                    messages.push(failure.message.as_str());
                }
            }
        }
        let cards = cards.iter();
        Self {
            index,
            subject,
            cards: cards
                .filter_map(|card| Some((card.part?.number, *card)))
                .collect(),
            tests,
            inner_failures,
            log,
            clock,
        }
    }

    fn label(&self, class: &'static str) -> &'static str {
        result_label(
            class,
            self.clock.is_running && self.subject.result == Ended::Unfinished,
        )
    }

    fn render(&self) -> Markup {
        let of_phase = |part: &Part| part.step.is_empty() && part.instance.is_some();
        let together = |a: &Part, b: &Part| of_phase(a) && of_phase(b) && a.title == b.title;
        html! {
            div.wide {
                table.steps {
                    thead { tr { @for column in COLUMNS { th scope="col" { (column) } } } }
                    tbody {
                        @for parts in self.subject.parts.chunk_by(together) {
                            @if let [part] = parts { (self.part_rows(part, 0)) }
                            @else { (self.phase_rows(parts)) }
                        }
                        (self.test_rows(None))
                    }
                }
            }
        }
    }

    /// One row for an action on several members. If all of them passed, they are folded into that
    /// row. Otherwise their own rows follow.
    fn phase_rows(&self, parts: &[Part]) -> Markup {
        let notable = |part: &&Part| part.result != Ended::Passed || part.flaky;
        let worst = parts.iter().filter(notable).max_by_key(|part| part.result);
        let class = worst.map_or("passed", |part| result_class(part.result, part.flaky));
        let interval = |part: &Part| {
            let from = self.clock.seconds(part.started?);
            Some((from, from + part.seconds))
        };
        let intervals = || parts.iter().filter_map(interval);
        let until = intervals().map(|(_, until)| until).fold(0.0, f64::max);
        let from = intervals().map(|(from, _)| from).fold(until, f64::min);
        html! {
            tr class={ "phase " (class) } {
                th scope="row" class="d0" { (Text(part_title(&parts[0]))) }
                td { (parts.len()) " members" }
                td { (self.log.link(from, &self.subject.name, &moment(from))) }
                td { (took((until - from).max(0.0))) }
                td.result { (self.label(class)) }
                td { @if worst.is_none() { (self.folded_members(parts)) } }
            }
            @if worst.is_some() { @for part in parts { (self.part_rows(part, 1)) } }
        }
    }

    fn folded_members(&self, parts: &[Part]) -> Markup {
        html! {
            details {
                summary { "members" }
                ul {
                    @for part in parts {
                        li id={ "s" (self.index) "p" (part.number) } {
                            (Text(part.instance.as_deref().unwrap_or_default())) ": " (took(part.seconds))
                        }
                    }
                }
            }
        }
    }

    /// The row of a part, and those of its tests.
    fn part_rows(&self, part: &Part, min_depth: usize) -> Markup {
        let class = result_class(part.result, part.flaky);
        let depth = part.step.len().saturating_sub(1).clamp(min_depth, 4);
        let member = part.instance.as_deref();
        let who = member.unwrap_or(&self.subject.name);
        let start = part.started.map(|at| self.clock.seconds(at));
        html! {
            tr id={ "s" (self.index) "p" (part.number) } class=(class) {
                th scope="row" class={ "d" (depth) } {
                    @if !part.step.is_empty() { span.number { (path(&part.step)) } " " }
                    (Text(part_title(part)))
                }
                td { (Text(member.unwrap_or_default())) }
                td { @if let Some(at) = start { (self.log.link(at, who, &moment(at))) } }
                td { @if start.is_some() { (took(part.seconds)) } }
                td.result { @if part.expected_failure { (AS_EXPECTED) } @else { (self.label(class)) } }
                td {
                    @if part.attempts > 1 { (part.attempts) " attempts. " }
                    (self.part_remark(part))
                    @for earlier in &part.retried { br; "An earlier attempt: " (Text(&earlier.message)) }
                }
            }
            (self.test_rows(Some(part)))
        }
    }

    /// The reason of its result, without what the failures above or the steps inside it say.
    fn part_remark(&self, part: &Part) -> Markup {
        let Some(failure) = &part.failure else {
            return html! { (Text(part.reason.as_deref().unwrap_or_default())) };
        };
        let card = self.cards.get(&part.number);
        let inner = self.inner_failures.get(&part.step[..]);
        let shown = card.map(|card| card.failed.failure.message.as_str());
        let shown = shown
            .into_iter()
            .chain(inner.into_iter().flatten().copied());
        html! {
            @if let Some(rest) = remainder(&failure.message, shown) { (Text(&rest)) " " }
            @if let Some(card) = card { (card_link(card)) }
        }
    }

    fn test_remark(&self, test: &Test, part: Option<&Part>) -> Markup {
        let (reason, failure) = (
            test.message.as_deref(),
            part.and_then(|it| it.failure.as_ref()),
        );
        let card = part.and_then(|part| self.cards.get(&part.number));
        match card.filter(|_| test.result == Ended::Failed) {
            Some(card) => card_link(card),
            None if failure.is_some_and(|it| quotes_test(&it.message, &test.name, reason)) => {
                Markup::default()
            }
            None => html! { (Text(reason.unwrap_or_default())) },
        }
    }

    /// The tests of a part, or those that belong to none.
    fn test_rows(&self, part: Option<&Part>) -> Markup {
        let tests = self.tests.get(&part.map(|part| part.number));
        html! {
            @for test in tests.into_iter().flatten() {
                @let class = result_class(test.result, test.flaky);
                tr class={ "test " (class) } {
                    th scope="row" { (Text(&test.name)) }
                    td { (Text(test.instance.as_deref().unwrap_or_default())) }
                    td {}
                    td { (test.seconds.map(took).unwrap_or_default()) }
                    td.result { @if test.expected_failure { (AS_EXPECTED) } @else { (self.label(class)) } }
                    td {
                        (self.test_remark(test, part))
                        @for earlier in &test.retried { br; "An earlier attempt: " (Text(earlier)) }
                    }
                }
            }
        }
    }
}
