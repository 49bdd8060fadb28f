//! The report as one HTML file that needs nothing else: readable without scripts, quick with
//! them. The style and the script lie beside this file and are put into the page.

mod beats;
mod document;
pub mod exploration;
mod failures;
mod files;
mod grid;
mod health;
pub(crate) mod live;
mod log;
pub(crate) mod markup;
pub(crate) mod observations;
mod rate;
mod sequence;
mod steps;
mod timeline;
mod traffic;

use std::collections::HashMap;
use std::io;
use std::path::Path;

use banquet_core::plan::and_more;
use banquet_core::record;
use banquet_core::run::EventKind;
use maud::{DOCTYPE, Markup, PreEscaped, html};

use crate::report::lines::renderer::Renderer;
use crate::report::lines::text::{nonzero_counts, path};
use crate::report::stored::replay::Replay;
use banquet_core::verdict::progress::Progress;
use banquet_core::verdict::{Ended, Verdict};
use beats::Plots;
use failures::Failures;
use log::Gathered;
use markup::{Clock, Text, result_class, section, took};
use observations::Observations;

pub(crate) use document::STYLE;

const SCRIPT: &str = include_str!("page.js");

/// The page of a run; its log is read from the record, if there is one.
pub fn html(replay: &Replay) -> io::Result<String> {
    let clock = Clock::of(&replay.verdict);
    let (gathered, plots) = match &replay.path {
        Some(path) => read(path, &replay.verdict, clock)?,
        None => Default::default(),
    };
    let mut observations = Observations::default();
    if let Some(path) = &replay.path {
        observations.advance(path);
    }
    Ok(page(replay, &gathered, &plots, &observations, clock).into_string())
}

/// What of the record at `path` is in no verdict: all that was said, and every beat.
fn read(path: &Path, verdict: &Verdict, clock: Clock) -> io::Result<(Gathered, Plots)> {
    let subjects = verdict.subjects.iter();
    let axes: HashMap<_, _> = subjects
        .map(|subject| (&subject.name, clock.focus(subject)))
        .collect();
    let (mut log, mut plots) = (Gathered::default(), Plots::default());
    let mut progress = Progress::default();
    let mut renderer = Renderer::default();
    record::read(path, |event| {
        progress.event(&event);
        if let EventKind::HeartbeatSampled { place, .. } = &event.kind
            && let Some(axis) = axes.get(&place.subject)
        {
            plots.event(&event, &progress, *axis);
        }
        log.event(&event, &progress, &mut renderer, clock);
    })?;
    Ok((log, plots))
}

fn page(
    replay: &Replay,
    gathered: &Gathered,
    plots: &Plots,
    observations: &Observations,
    clock: Clock,
) -> Markup {
    let verdict = &replay.verdict;
    let title = headline(verdict);
    let log = gathered.log();
    let failures = Failures::new(replay);
    let timeline = timeline::render(verdict, plots, observations, |subject| clock.focus(subject));
    let steps = steps::render(verdict, &failures, &log, clock);
    let sections = [
        ("platforms", "Platforms", grid::render(verdict)),
        ("failures", "What failed", failures.render(&log, clock)),
        ("warnings", "Warnings", warnings(verdict)),
        ("files", "Logs and files", files::render(replay, gathered)),
        (
            "timeline",
            "Timeline",
            Some(section("timeline", "Timeline", timeline)),
        ),
        (
            "traffic",
            "Traffic",
            traffic::render(verdict, observations, clock),
        ),
        ("steps", "Steps", Some(section("steps", "Steps", steps))),
        ("log", "Full log", Some(section("log", "Full log", &log))),
    ];
    let class = result_class(verdict.result, verdict.flaky());
    html! {
        (DOCTYPE)
        html lang="en" {
            (document::head(&format!("{title}: {}", verdict.result.word()), ""))
            body {
                header class={ "run " (class) } {
                    h1 { span class={ "badge " (class) } { (class) } " " (Text(&title)) }
                    (fact_list(replay))
                    nav aria-label="Parts of the report" {
                        @for (id, name, content) in &sections {
                            @if content.is_some() { a href={ "#" (id) } { (name) } " " }
                        }
                    }
                }
                main { @for (_, _, content) in sections { (content.unwrap_or_default()) } }
                script { "\n" (PreEscaped(SCRIPT)) }
            }
        }
        "\n"
    }
}

/// None if there are no warnings.
fn warnings(verdict: &Verdict) -> Option<Markup> {
    let list = html! {
        @for subject in &verdict.subjects {
            @for warning in &subject.warnings {
                article.failure.warning {
                    h3 { (Text(&warning.message)) }
                    p.where {
                        @if !warning.step.is_empty() { "step " (path(&warning.step)) " of " }
                        (Text(&subject.name))
                        span.cause title="The name of this warning in kitchen.yml and in JSON" { (Text(&warning.code)) }
                    }
                    p.hint { (Text(&warning.help)) }
                }
            }
        }
    };
    (verdict.warning_count() > 0).then(|| section("warnings", "Warnings", list))
}

/// `web-centos-7`, or `2 of 12 did not pass: web-centos-7, db-centos-7`.
fn headline(verdict: &Verdict) -> String {
    const NAMED: usize = 4;
    let result = verdict.result.word();
    let subjects = verdict.subjects.iter();
    let bad: Vec<&str> = subjects
        .filter(|subject| subject.result > Ended::NotRun)
        .map(|subject| subject.name.as_str())
        .collect();
    let (named, others) = bad.split_at(bad.len().min(NAMED));
    let names = named.join(", ") + &and_more(others.len());
    match (&verdict.subjects[..], bad.len()) {
        ([], _) => format!("Nothing was done: {result}"),
        ([only], _) => only.name.clone(),
        (all, 0) => format!("All {} {result}", all.len()),
        (all, bad) => format!("{bad} of {} did not pass: {names}", all.len()),
    }
}

fn fact_list(replay: &Replay) -> Markup {
    html! {
        dl.facts {
            @for (name, value) in facts(replay) {
                @if !value.is_empty() && value != "0" {
                    div { dt { (name) } dd { (Text(&value)) } }
                }
            }
        }
        @if replay.verdict.result == Ended::Unfinished {
            p.remark {
                "The record of this run has no end: it was killed, its disk was full, or it "
                "goes on. It is shown as far as it goes."
            }
        }
    }
}

fn facts(replay: &Replay) -> [(&'static str, String); 11] {
    let verdict = &replay.verdict;
    let tested = replay.tested.clone().unwrap_or_default();
    let mut command = vec!["kitchen"];
    command.extend(verdict.subjects.first().map(|subject| &*subject.command));
    command.extend(tested.gate.then_some("--gate"));
    command.extend(tested.partial.iter().map(String::as_str));
    let began = verdict
        .started
        .map(|it| it.strftime("%Y-%m-%d %H:%M:%S UTC").to_string());
    let parts = || verdict.subjects.iter().flat_map(|it| &it.parts);
    let members = verdict.subjects.iter().flat_map(|it| &it.members).count();
    let steps = || parts().filter(|it| !it.step.is_empty());
    let bad = steps().filter(|it| it.result == Ended::Failed && !it.block);
    let steps = match (steps().count(), bad.count()) {
        (all, 0) => all.to_string(),
        (all, bad) => format!("{all}, {bad} failed"),
    };
    let counts = verdict.tests;
    let results = nonzero_counts([
        (counts.passed, "passed"),
        (counts.failed, "failed"),
        (counts.skipped, "skipped"),
        (counts.not_run, "not run"),
    ]);
    let tests = verdict.subjects.iter().flat_map(|it| &it.tests);
    let flaky = parts().filter(|it| it.flaky).count() + tests.filter(|it| it.flaky).count();
    [
        ("Tests", results),
        ("Flaky", flaky.to_string()),
        ("Warnings", verdict.warning_count().to_string()),
        ("Steps", steps),
        ("Members", members.to_string()),
        ("Took", took(verdict.seconds)),
        ("Began", began.unwrap_or_default()),
        ("Command", command.join(" ")),
        (
            "Commit",
            format!("{:.12}", tested.commit.as_deref().unwrap_or_default()),
        ),
        ("Build", tested.build.clone().unwrap_or_default()),
        ("Run", verdict.run.clone()),
    ]
}
