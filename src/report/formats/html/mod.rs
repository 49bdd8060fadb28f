//! The report as one HTML file that needs nothing else: readable without scripts, quick with
//! them. The style and the script lie beside this file and are put into the page.

mod beats;
mod document;
pub mod exploration;
mod failures;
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

use std::io;
use std::path::Path;

use banquet_core::record;
use maud::{DOCTYPE, Markup, PreEscaped, html};

use crate::report::lines::renderer::Renderer;
use crate::report::lines::text::nonzero_counts;
use crate::report::stored::replay::Replay;
use banquet_core::verdict::progress::Progress;
use banquet_core::verdict::{Ended, Verdict};
use beats::Plots;
use log::{Gathered, Log};
use markup::{Clock, Text, result_class, section, took};
use observations::Observations;

pub(crate) use document::STYLE;

const SCRIPT: &str = include_str!("page.js");

/// The page of a run; its log is read from the record, if there is one.
pub fn html(replay: &Replay) -> io::Result<String> {
    let clock = Clock::of(&replay.verdict);
    let (gathered, plots) = match &replay.path {
        Some(path) => read(path, clock)?,
        None => Default::default(),
    };
    let mut observations = Observations::default();
    if let Some(path) = &replay.path {
        observations.advance(path);
    }
    Ok(page(replay, &gathered.log(), &plots, &observations, clock).into_string())
}

/// What of the record at `path` is in no verdict: all that was said, and every beat.
fn read(path: &Path, clock: Clock) -> io::Result<(Gathered, Plots)> {
    let (mut log, mut plots) = (Gathered::default(), Plots::default());
    let mut progress = Progress::default();
    let mut renderer = Renderer::default();
    record::read(path, |event| {
        progress.event(&event);
        plots.event(&event, &progress, clock);
        log.event(&event, &progress, &mut renderer, clock);
    })?;
    Ok((log, plots))
}

fn page(
    replay: &Replay,
    log: &Log,
    plots: &Plots,
    observations: &Observations,
    clock: Clock,
) -> Markup {
    let verdict = &replay.verdict;
    let title = headline(verdict);
    let traffic = traffic::render(verdict, observations, clock);
    html! {
        (DOCTYPE)
        html lang="en" {
            (document::head(&format!("{title}: {}", verdict.result.word()), ""))
            body data-seconds=(format!("{:.3}", clock.seconds)) {
                (page_header(replay, &title, traffic.is_some()))
                main {
                    (section("failures", "Failures", failures::render(replay, log, clock)))
                    @if verdict.warning_count() > 0 {
                        (section("warnings", "Warnings", warnings(verdict)))
                    }
                    (section("timeline", "Timeline", timeline::render(verdict, plots, observations, clock)))
                    (traffic.unwrap_or_default())
                    (section("steps", "Steps", steps::render(replay, log, clock)))
                    (section("log", "Log", log))
                }
                script { "\n" (PreEscaped(SCRIPT)) }
            }
        }
        "\n"
    }
}

fn warnings(verdict: &Verdict) -> Markup {
    html! {
        @for subject in &verdict.subjects {
            @for warning in &subject.warnings {
                pre.message { (Text(&format!("{}: {warning}", subject.name))) }
                p.hint { (Text(&warning.help)) }
            }
        }
    }
}

/// `web-centos-7`, `3 of 12 did not pass`.
fn headline(verdict: &Verdict) -> String {
    let result = verdict.result.word();
    let bad = verdict
        .subjects
        .iter()
        .filter(|it| it.result > Ended::NotRun);
    match (&verdict.subjects[..], bad.count()) {
        ([], _) => format!("Nothing was done: {result}"),
        ([only], _) => only.name.clone(),
        (all, 0) => format!("All {} {result}", all.len()),
        (all, bad) => format!("{bad} of {} did not pass", all.len()),
    }
}

fn page_header(replay: &Replay, title: &str, has_traffic: bool) -> Markup {
    let verdict = &replay.verdict;
    let class = result_class(verdict.result, verdict.flaky());
    html! {
        header class=(class) {
            p class={ "badge " (class) } { (class) }
            h1 { (Text(title)) }
            dl.facts {
                @for (name, value) in facts(verdict).into_iter().chain([("Tested", replay.describe_provenance())]) {
                    @if !value.is_empty() && value != "0" {
                        div { dt { (name) } dd { (Text(&value)) } }
                    }
                }
            }
            @if verdict.result == Ended::Unfinished {
                p.remark {
                    "The record of this run has no end: it was killed, its disk was full, or it "
                    "goes on. It is shown as far as it goes."
                }
            }
            nav aria-label="Parts of the report" {
                a href="#failures" { "Failures" } " "
                a href="#timeline" { "Timeline" } " "
                @if has_traffic { a href="#traffic" { "Traffic" } " " }
                a href="#steps" { "Steps" } " "
                a href="#log" { "Log" }
            }
        }
    }
}

fn facts(verdict: &Verdict) -> [(&'static str, String); 9] {
    let command = verdict.subjects.first().map_or("", |it| &it.command);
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
    let tested = nonzero_counts([
        (counts.passed, "passed"),
        (counts.failed, "failed"),
        (counts.skipped, "skipped"),
        (counts.not_run, "not run"),
    ]);
    let tests = verdict.subjects.iter().flat_map(|it| &it.tests);
    let flaky = parts().filter(|it| it.flaky).count() + tests.filter(|it| it.flaky).count();
    [
        ("Command", format!("kitchen {command}")),
        ("Began", began.unwrap_or_default()),
        ("Took", took(verdict.seconds)),
        ("Members", members.to_string()),
        ("Steps", steps),
        ("Tests", tested),
        ("Flaky", flaky.to_string()),
        ("Warnings", verdict.warning_count().to_string()),
        ("Run", verdict.run.clone()),
    ]
}
