//! Every step and every test as a table, for those who search and for readers without scripts.

use banquet_core::record::MaskedCopy;
use banquet_core::verdict::{Ended, Part, Subject, Test};
use banquet_system::encoding::url_path;
use maud::{Markup, html};

use super::failures::{self, Card};
use super::log::Log;
use super::markup::{Clock, Text, moment, result_class, result_label, took};
use crate::report::formats::links::relative_path;
use crate::report::lines::details::{quotes_test, remainder};
use crate::report::lines::text::{AS_EXPECTED, path};
use crate::report::stored::replay::Replay;

const COLUMNS: [&str; 6] = ["Step", "Member", "Began", "Took", "Result", "Remarks"];

pub fn render(replay: &Replay, log: &Log, clock: Clock) -> Markup {
    let cards = failures::cards(replay);
    html! {
        @for (index, subject) in replay.verdict.subjects.iter().enumerate() {
            @let cards = Vec::from_iter(cards.iter().filter(|it| it.subject == index));
            @let class = result_class(subject.result, subject.flaky);
            h3 id={ "s" (index) } {
                (Text(&subject.name)) " " span class={ "badge " (class) } { (result_label(class, clock.is_running && subject.result == Ended::Unfinished)) }
            }
            @if let Some(reason) = &subject.reason { p { (Text(reason)) } }
            @let shown = cards.iter().map(|it| it.failed.failure.message.as_str());
            @if let Some(rest) = subject.failure.as_ref().and_then(|it| remainder(&it.message, shown)) {
                pre.message { (Text(&rest)) }
            }
            @for file in &subject.files {
                p.file { "Stored " (file_link(replay, file)) }
            }
            @if !subject.parts.is_empty() { (Table { index, subject, cards, log, clock }.render()) }
        }
    }
}

fn card_link(card: &Card<'_>) -> Markup {
    html! { a href={ "#" (card.id) } { "See the failure" } }
}

fn file_link(replay: &Replay, file: &str) -> Markup {
    if let Some(url) = &replay.file_url {
        return match MaskedCopy::name(file, &replay.verdict.run) {
            Some(name) => {
                html! { a href={ (url) (url_path(&name)) } { (Text(&name)) } }
            }
            None => html! { (Text(file)) },
        };
    }
    let file = relative_path(file, &replay.link_base);
    let url = url_path(&file);
    html! { a href=(Text(&url)) { (Text(&file)) } }
}

/// The table of the subject at `index`.
struct Table<'a> {
    index: usize,
    subject: &'a Subject,
    cards: Vec<&'a Card<'a>>,
    log: &'a Log<'a>,
    clock: Clock,
}

impl Table<'_> {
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
                th scope="row" class="d0" { (Text(&parts[0].title)) }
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
                    (Text(&part.title))
                }
                td { (Text(member.unwrap_or_default())) }
                td { @if let Some(at) = start { (self.log.link(at, who, &moment(at))) } }
                td { @if start.is_some() { (took(part.seconds)) } }
                td.result { @if part.expected_failure { (AS_EXPECTED) } @else { (self.label(class)) } }
                td {
                    @if part.attempts > 1 { (part.attempts) " attempts. " }
                    (self.part_remark(part))
                    @for earlier in &part.retried { br; "before: " (Text(&earlier.message)) }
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
        let card = self
            .cards
            .iter()
            .find(|card| card.part.is_some_and(|it| it.number == part.number));
        let inner = self.subject.parts.iter().filter(|it| {
            !part.step.is_empty()
                && it.step.len() > part.step.len()
                && it.step.starts_with(&part.step)
        });
        let shown = card
            .map(|it| &it.failed.failure)
            .into_iter()
            .chain(inner.filter_map(|it| it.failure.as_ref()));
        html! {
            @if let Some(rest) = remainder(&failure.message, shown.map(|it| it.message.as_str())) { (Text(&rest)) " " }
            @if let Some(card) = card { (card_link(card)) }
        }
    }

    fn test_remark(&self, test: &Test, part: Option<&Part>) -> Markup {
        let (reason, failure) = (
            test.message.as_deref(),
            part.and_then(|it| it.failure.as_ref()),
        );
        match self.cards.iter().find(|it| it.tests.contains(&test)) {
            Some(card) => card_link(card),
            None if failure.is_some_and(|it| quotes_test(&it.message, &test.name, reason)) => {
                Markup::default()
            }
            None => html! { (Text(reason.unwrap_or_default())) },
        }
    }

    /// The tests of a part, or those that belong to none.
    fn test_rows(&self, part: Option<&Part>) -> Markup {
        let belongs = |test: &&Test| test.part == part.map(|part| part.number);
        html! {
            @for test in self.subject.tests.iter().filter(belongs) {
                @let class = result_class(test.result, test.flaky);
                tr class={ "test " (class) } {
                    th scope="row" { (Text(&test.name)) }
                    td { (Text(test.instance.as_deref().unwrap_or_default())) }
                    td {}
                    td { (test.seconds.map(took).unwrap_or_default()) }
                    td.result { @if test.expected_failure { (AS_EXPECTED) } @else { (self.label(class)) } }
                    td {
                        (self.test_remark(test, part))
                        @for earlier in &test.retried { br; "before: " (Text(earlier)) }
                    }
                }
            }
        }
    }
}
