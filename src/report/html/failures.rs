//! What failed, before all else: message, advice, tests, the last output, ways to the rest.

use banquet_core::verdict::progress::Failed;
use banquet_core::verdict::{Ended, Part, Subject, Test};
use maud::{Markup, html};

use super::log::Log;
use super::markup::{Clock, Text, moment, result_class, took};
use crate::report::outputs::Output;
use crate::report::replay::Replay;
use crate::report::text::{capital, path};

/// Bytes and lines of output that are shown of each failure.
const SHOWN: usize = 4 << 10;
const LINES: usize = 15;

/// Failures that are shown in full; the others are in the list of steps.
const MANY: usize = 50;

pub fn render(replay: &Replay, log: &Log, clock: Clock) -> Markup {
    let subjects = replay.progress.subjects.iter().enumerate();
    let failures: Vec<(usize, &Failed)> = subjects
        .flat_map(|(index, subject)| subject.failures.iter().map(move |it| (index, it)))
        .collect();
    html! {
        @for (index, failed) in failures.iter().take(MANY) {
            (failure(replay, *index, failed, log, clock))
        }
        @if failures.is_empty() {
            p.none { "Nothing failed." }
        } @else if failures.len() > MANY {
            p.none { "And " (failures.len() - MANY) " more: see " a href="#steps" { "the steps" } "." }
        }
    }
}

fn failure(replay: &Replay, index: usize, failed: &Failed, log: &Log, clock: Clock) -> Markup {
    let Some(subject) = replay.verdict.subjects.get(index) else {
        return Markup::default();
    };
    let part = part_of(subject, failed);
    let who = failed.place.instance.as_deref().unwrap_or(&subject.name);
    let class = result_class(part.map_or(Ended::Failed, |part| part.result), false);
    html! {
        article class={ "failure " (class) } {
            h3 { (Text(&capital(&failed.what))) " " span.who { (Text(who)) } }
            p class="where" {
                @if !failed.place.step.is_empty() { "step " (path(&failed.place.step)) " of " }
                (Text(&subject.name)) " " span.cause { (failed.failure.cause.word()) }
            }
            pre.message { (Text(&failed.failure.message)) }
            @for hint in &failed.failure.hints { p.hint { (Text(hint)) } }
            @if let Some(part) = part {
                (failed_tests(subject, part))
                @if let Some(output) = replay.outputs.of(index, part.number) { (last_output(output)) }
                @if let Some(started) = part.started {
                    @let end = clock.seconds(started) + part.seconds;
                    p.ways {
                        a href={ "#s" (index) "p" (part.number) } { "The step" }
                        ", " (moment(end)) ", after " (took(part.seconds)) ". "
                        (log.link(end, who, "Its place in the log"))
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

fn failed_tests(subject: &Subject, part: &Part) -> Markup {
    let is_shown = |test: &&Test| test.part == Some(part.number) && test.result == Ended::Failed;
    let tests: Vec<&Test> = subject.tests.iter().filter(is_shown).take(MANY).collect();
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

fn last_output(output: &Output) -> Markup {
    let (before, lines) = output.last(SHOWN);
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
