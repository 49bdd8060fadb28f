//! The report as one HTML file that needs nothing else: readable without scripts, quick with
//! them. The style and the script lie beside this file and are put into the page.

mod beats;
mod escaped;
mod failures;
mod log;
mod markup;
mod steps;
mod timeline;

use std::fmt::{self, Write};
use std::io;
use std::path::Path;

use banquet_core::record;

use super::renderer::Renderer;
use super::replay::Replay;
use banquet_core::verdict::progress::Progress;
use banquet_core::verdict::{Ended, Verdict};
use beats::Plots;
use log::{Gathered, Log};
use markup::{Class, Clock, Safe, took};

const STYLE: &str = include_str!("page.css");
const SCRIPT: &str = include_str!("page.js");

/// Nothing is loaded and nothing is sent, whatever a machine has printed.
const POLICY: &str = "default-src 'none'; style-src 'unsafe-inline'; script-src 'unsafe-inline'; \
                      base-uri 'none'; form-action 'none'";

/// The page of a run; its log is read from the record at `path`, where there is one.
pub fn html(replay: &Replay, path: Option<&Path>) -> io::Result<String> {
    let clock = Clock::of(&replay.verdict);
    let (gathered, plots) = match path {
        Some(path) => read(path, clock)?,
        None => Default::default(),
    };
    let log = gathered.log();
    let mut page = String::with_capacity(log.bytes * 5 / 4 + (256 << 10));
    // Writing to memory cannot fail.
    let _ = write(&mut page, replay, &log, &plots, clock);
    Ok(page)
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

fn write(
    page: &mut String,
    replay: &Replay,
    log: &Log,
    plots: &Plots,
    clock: Clock,
) -> fmt::Result {
    let verdict = &replay.verdict;
    let title = headline(verdict);
    write!(
        page,
        "<!doctype html>\n<html lang=\"en\">\n<head>\n<meta charset=\"utf-8\">\n\
         <meta http-equiv=\"Content-Security-Policy\" content=\"{POLICY}\">\n\
         <meta name=\"viewport\" content=\"width=device-width, initial-scale=1\">\n\
         <meta name=\"color-scheme\" content=\"light dark\">\n\
         <title>{}: {}</title>\n<style>\n{STYLE}</style>\n</head>\n<body data-seconds=\"{:.3}\">\n",
        Safe(&title),
        verdict.result.word(),
        clock.seconds
    )?;
    head(page, verdict, &title)?;
    page.push_str("<main>\n");
    failures::write(page, replay, log, clock)?;
    warnings(page, verdict)?;
    page.push_str("<section id=\"timeline\" aria-labelledby=\"h-timeline\">\n");
    page.push_str("<h2 id=\"h-timeline\">Timeline</h2>\n");
    timeline::legend(page)?;
    for (index, subject) in verdict.subjects.iter().enumerate() {
        timeline::write(page, index, subject, plots, clock)?;
    }
    page.push_str("</section>\n<section id=\"steps\" aria-labelledby=\"h-steps\">\n");
    page.push_str("<h2 id=\"h-steps\">Steps</h2>\n");
    for (index, subject) in verdict.subjects.iter().enumerate() {
        steps::write(page, index, subject, log, clock, &replay.link_base)?;
    }
    page.push_str("</section>\n");
    log.write(page)?;
    page.push_str("</main>\n<script>\n");
    page.push_str(SCRIPT);
    page.push_str("</script>\n</body>\n</html>\n");
    Ok(())
}

fn warnings(page: &mut String, verdict: &Verdict) -> fmt::Result {
    if verdict.warning_count() == 0 {
        return Ok(());
    }
    page.push_str("<section id=\"warnings\" aria-labelledby=\"h-warnings\">\n<h2 id=\"h-warnings\">Warnings</h2>\n");
    for subject in &verdict.subjects {
        for warning in &subject.warnings {
            let text = format!("{}: {warning}", subject.name);
            writeln!(
                page,
                "<pre class=\"message\">{}</pre>\n<p class=\"hint\">{}</p>",
                Safe(&text),
                Safe(&warning.help)
            )?;
        }
    }
    page.push_str("</section>\n");
    Ok(())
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

fn head(page: &mut String, verdict: &Verdict, title: &str) -> fmt::Result {
    let class = Class(verdict.result, verdict.flaky());
    writeln!(
        page,
        "<header class=\"{class}\">\n<p class=\"badge {class}\">{class}</p>"
    )?;
    writeln!(page, "<h1>{}</h1>\n<dl class=\"facts\">", Safe(title))?;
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
    let others = [
        (counts.passed, "passed"),
        (counts.failed, "failed"),
        (counts.skipped, "skipped"),
        (counts.not_run, "not run"),
    ];
    let tested = others.iter().filter(|(count, _)| *count > 0);
    let tested: Vec<String> = tested
        .map(|(count, word)| format!("{count} {word}"))
        .collect();
    let tests = verdict.subjects.iter().flat_map(|it| &it.tests);
    let flaky = parts().filter(|it| it.flaky).count() + tests.filter(|it| it.flaky).count();
    for (name, value) in [
        ("Command", format!("kitchen {command}")),
        ("Began", began.unwrap_or_default()),
        ("Took", took(verdict.seconds)),
        ("Members", members.to_string()),
        ("Steps", steps),
        ("Tests", tested.join(", ")),
        ("Flaky", flaky.to_string()),
        ("Warnings", verdict.warning_count().to_string()),
        ("Run", verdict.run.clone()),
    ] {
        if !value.is_empty() && value != "0" {
            writeln!(page, "<div><dt>{name}</dt><dd>{}</dd></div>", Safe(&value))?;
        }
    }
    page.push_str("</dl>\n");
    if verdict.result == Ended::Unfinished {
        page.push_str(
            "<p class=\"remark\">The record of this run has no end: it was killed, its disk was \
             full, or it goes on. It is shown as far as it goes.</p>\n",
        );
    }
    page.push_str(
        "<nav aria-label=\"Parts of the report\"><a href=\"#failures\">Failures</a> \
         <a href=\"#timeline\">Timeline</a> <a href=\"#steps\">Steps</a> \
         <a href=\"#log\">Log</a></nav>\n</header>\n",
    );
    Ok(())
}
