//! What failed, before all else: message, advice, tests, the last output, ways to the rest.

use banquet_core::verdict::progress::Failed;
use banquet_core::verdict::{Ended, Part, Subject, Test};
use maud::{Markup, html};

use super::log::Log;
use super::markup::{Clock, Text, moment, result_class, took};
use crate::report::lines::details::{quotes_test, repeats_reason};
use crate::report::lines::text::{capital, path};
use crate::report::stored::outputs::Output;
use crate::report::stored::replay::Replay;

/// Bytes and lines of output that are shown of each failure.
const SHOWN: usize = 4 << 10;
const LINES: usize = 15;

/// Failures that are shown in full; the others are in the list of steps.
const MANY: usize = 50;

/// A failure that this section shows in full. The table of steps only links to it.
pub struct Card<'a> {
    pub id: String,
    /// The index of its subject.
    pub subject: usize,
    pub failed: &'a Failed,
    pub part: Option<&'a Part>,
    pub tests: Vec<&'a Test>,
}

pub fn cards(replay: &Replay) -> Vec<Card<'_>> {
    let subjects = replay
        .progress
        .subjects
        .iter()
        .zip(&replay.verdict.subjects);
    let cards = subjects
        .enumerate()
        .flat_map(|(index, (progress, subject))| {
            progress
                .failures
                .iter()
                .enumerate()
                .map(move |(number, failed)| {
                    let part = part_of(subject, failed);
                    let tests = subject.tests.iter().filter(|test| {
                        test.result == Ended::Failed
                            && part.is_some_and(|it| test.part == Some(it.number))
                    });
                    Card {
                        id: format!("s{index}f{number}"),
                        subject: index,
                        failed,
                        part,
                        tests: tests.take(MANY).collect(),
                    }
                })
        });
    cards.take(MANY).collect()
}

pub fn render(replay: &Replay, log: &Log, clock: Clock) -> Markup {
    let count: usize = replay
        .progress
        .subjects
        .iter()
        .map(|it| it.failures.len())
        .sum();
    html! {
        @for card in cards(replay) { (failure(replay, &card, log, clock)) }
        @if count == 0 {
            p.none { "Nothing failed." }
        } @else if count > MANY {
            p.none { "And " (count - MANY) " more: see " a href="#steps" { "the steps" } "." }
        }
    }
}

fn failure(replay: &Replay, card: &Card<'_>, log: &Log, clock: Clock) -> Markup {
    let (index, failed, part) = (card.subject, card.failed, card.part);
    let subject = &replay.verdict.subjects[index];
    let who = failed.place.instance.as_deref().unwrap_or(&subject.name);
    let class = result_class(part.map_or(Ended::Failed, |part| part.result), false);
    html! {
        article class={ "failure " (class) } id=(card.id) {
            h3 { (Text(&capital(&failed.what))) " " span.who { (Text(who)) } }
            p class="where" {
                @if !failed.place.step.is_empty() { "step " (path(&failed.place.step)) " of " }
                (Text(&subject.name)) " " span.cause { (failed.failure.cause.word()) }
            }
            pre.message { (Text(&failed.failure.message)) }
            (failed_tests(card))
            (hints(&failed.failure.hints))
            @if let Some(part) = part {
                @if let Some(output) = replay.outputs.of(index, part.number) { (last_output(output, &card.tests)) }
                @if let Some(started) = part.started {
                    @let end = clock.seconds(started) + part.seconds;
                    p.ways {
                        a href={ "#s" (index) "p" (part.number) } { "The step" }
                        ", " (moment(end)) ", after " (took(part.seconds)) ". "
                        (log.link(end, who, "Its place in the log"))
                        @if !subject.files.is_empty() { ". " a href={ "#s" (index) } { "Collected files" } }
                    }
                }
            }
        }
    }
}

/// The part that a failure is of: its step, else its action.
fn part_of<'a>(subject: &'a Subject, failed: &Failed) -> Option<&'a Part> {
    let place = &failed.place;
    let step = |part: &&Part| !place.step.is_empty() && part.step == place.step;
    let action = |part: &&Part| {
        part.step.is_empty() && part.instance == place.instance && part.title == failed.what
    };
    let mut parts = subject.parts.iter().rev();
    parts.clone().find(step).or_else(|| parts.find(action))
}

/// Indented lines, such as the end of a log, keep their layout.
fn hints(hints: &[String]) -> Markup {
    const INDENT: &str = "  ";
    let lines = Vec::from_iter(hints.iter().flat_map(|it| it.lines()));
    html! {
        @for block in lines.chunk_by(|a, b| a.starts_with(INDENT) && b.starts_with(INDENT)) {
            @if block[0].starts_with(INDENT) {
                pre.output { @for line in block { (Text(&line[INDENT.len()..])) "\n" } }
            } @else {
                p.hint { (Text(block[0])) }
            }
        }
    }
}

fn failed_tests(card: &Card<'_>) -> Markup {
    let message = &card.failed.failure.message;
    let tests = Vec::from_iter(
        card.tests
            .iter()
            .filter(|it| !quotes_test(message, &it.name, it.message.as_deref())),
    );
    html! {
        @if !tests.is_empty() {
            ul.tests {
                @for test in tests {
                    @let message = test.message.as_deref().unwrap_or_default();
                    li {
                        b { (Text(&test.name)) }
                        @if !message.is_empty() { pre { (Text(message)) } }
                    }
                }
            }
        }
    }
}

fn last_output(output: &Output, tests: &[&Test]) -> Markup {
    let (before, mut lines) = output.last(SHOWN);
    for reason in tests.iter().filter_map(|it| it.message.as_deref()) {
        lines.retain(|line| !repeats_reason(line, reason));
    }
    if lines.is_empty() {
        return Markup::default();
    }
    let cut = lines.len().saturating_sub(LINES);
    html! {
        details open {
            summary {
                "Last output"
                @if before + cut > 0 { " " small { (before + cut) " lines before" } }
            }
            pre.output { @for line in &lines[cut..] { (Text(line)) "\n" } }
        }
    }
}
