//! The page of an exploration. It has no script: a timeline is shown while the address names it.

use std::io;

use banquet_core::explore::{
    Advice, Exploration, Finding, ServiceMap, Severity, Trial, Upgrade, describe_fault,
};
use banquet_core::record;
use banquet_core::run::EventKind;
use banquet_core::timeline::traffic::FlowTotal;
use banquet_core::timeline::work::Sweep;
use banquet_core::verdict::progress::Progress;
use banquet_core::verdict::{Subject, Verdict};
use banquet_sdk::monitor::Protocol;
use maud::{DOCTYPE, Markup, html};

use super::beats::Plots;
use super::markup::{Clock, Text, result_class, section, took};
use super::observations::{Observations, Tracks};
use super::{document, sequence, timeline, traffic};
use crate::report::exploration::table::{self, Cell, Grade, Table};
use crate::report::exploration::{delays, deployment, diagnosis};
use crate::report::lines::text::capital;
use crate::report::stored::replay::Replay;

pub fn render(replay: &Replay, results: &Exploration) -> io::Result<String> {
    let page = Page {
        results,
        verdict: &replay.verdict,
        program: &replay.program,
    };
    let (plots, observations) = read_measurements(replay)?;
    let (title, class) = (
        table::headline(results),
        result_class(page.verdict.result, false),
    );
    let markup = html! {
        (DOCTYPE)
        html lang="en" {
            (document::head(&format!("{}: {title}", results.cluster), include_str!("exploration.css")))
            body {
                header class=(class) {
                    p class={ "badge " (class) } { (class) }
                    h1 { (title) " " small { (Text(&results.cluster)) ", " (took(results.seconds)) } }
                    @if let Some(error) = &results.error { pre.remark { (Text(&error.message)) "\n" (Text(&error.hints.join("\n"))) } }
                    @for warning in &results.warnings { p.remark { (Text(&format!("{warning}. {}", warning.help))) } }
                }
                main {
                    @for (index, (kind, finding)) in table::group_findings(results).enumerate() {
                        (page.finding(kind, finding, index >= results.findings.len() || finding.severity() == Severity::Delay))
                    }
                    @for finding in &results.gone { (page.finding(table::GONE, finding, true)) }
                    @match &results.upgrade {
                        Some(upgrade) => (section("table", "How to deploy", page.deployment(upgrade))),
                        None => (section("table", "What the cluster did under each fault", page.tables())),
                    }
                    @if !results.delays.is_empty() { (section("delays", "Delays", page.delays())) }
                    @let growth = table::list_growth(results);
                    @if !growth.is_empty() { (section("growth", table::GROWTH, bullets(growth))) }
                    (section("map", "Map", page.map()))
                    @if !results.request.is_empty() {
                        (section("request", "One piece of work", sequence::draw(&Sweep { messages: results.request.clone(), ..Sweep::default() })))
                    }
                    (section("gaps", "Not covered", bullets([table::list_gaps(results), diagnosis::list_gaps(results)].concat())))
                    (section("experiments", "All experiments", page.experiments()))
                    @for (index, subject) in page.verdict.subjects.iter().enumerate() {
                        @if results.experiments.iter().any(|it| it.subject.as_ref() == Some(&subject.name)) {
                            (trial_section(index, subject, &plots, observations.tracks(&subject.name)))
                        }
                    }
                }
            }
        }
        "\n"
    };
    Ok(markup.into_string())
}

fn clock_of(subject: &Subject) -> Clock {
    Clock::new(Some(subject.started), subject.seconds)
}

fn read_measurements(replay: &Replay) -> io::Result<(Plots, Observations)> {
    let (mut plots, mut observations, mut progress) = (
        Plots::default(),
        Observations::default(),
        Progress::default(),
    );
    if let Some(path) = &replay.path {
        observations.advance(path);
        record::read(path, |event| {
            progress.event(&event);
            if let EventKind::HeartbeatSampled { place, .. } = &event.kind
                && let Some(subject) = replay
                    .verdict
                    .subjects
                    .iter()
                    .find(|it| it.name == place.subject)
            {
                plots.event(&event, &progress, clock_of(subject));
            }
        })?;
    }
    Ok((plots, observations))
}

struct Page<'a> {
    results: &'a Exploration,
    verdict: &'a Verdict,
    program: &'a str,
}

impl Page<'_> {
    fn link(&self, trial: &Trial) -> Option<String> {
        let index = self
            .verdict
            .subjects
            .iter()
            .position(|it| Some(&it.name) == trial.subject.as_ref())?;
        Some(format!("#t{index}"))
    }

    fn finding(&self, kind: &str, finding: &Finding, is_minor: bool) -> Markup {
        let trials = self
            .results
            .experiments
            .iter()
            .filter(|it| finding.shown_by.contains_key(&it.name));
        html! {
            article.failure.minor[is_minor] {
                h3 { span.symptom { (Text(&capital(&finding.describe_symptom()))) "." } " " (Text(&finding.message)) }
                p.where { (kind) " (rule " code { (Text(&finding.rule)) } "): " (table::describe_severity(finding)) "." }
                dl.diagnosis {
                    @for (label, lines) in diagnosis::list_parts(finding) {
                        dt { (label) }
                        dd { @for line in lines { div { (with_code(&line)) } } }
                    }
                }
                @if !finding.work.is_empty() { (bullets(table::describe_work(finding))) }
                @if let Some(sweep) = &finding.sweep { (sequence::draw(sweep)) }
                @if !finding.logs.is_empty() { pre.output { (Text(&finding.logs.join("\n"))) } }
                @for hint in finding.hint.lines() { p.hint { (with_code(hint)) } }
                p.hint { "Reproduce: " code { (Text(&finding.reproduce_command(self.program))) } }
                @if let Some(runs) = finding.describe_runs() { p.hint { "It has " (runs) "." } }
                p.ways { "Shown by: " @for (index, trial) in trials.enumerate() { @if index > 0 { " · " } a href=[self.link(trial)] { (Text(&trial.name)) } } }
            }
        }
    }

    fn delays(&self) -> Markup {
        let link = |name: &str| {
            let mut trials = self.results.experiments.iter();
            self.link(trials.find(|trial| trial.name == name)?)
        };
        html! {
            div.wide {
                table {
                    thead { tr { @for title in delays::TITLES { th scope="col" { (title) } } } }
                    tbody {
                        @for row in delays::list_rows(self.results) {
                            @let [symptom, rule, service, experiment] = row.cells();
                            tr {
                                td { (Text(&symptom)) } td { code { (Text(&rule)) } } td { (Text(&service)) }
                                td { a href=[link(&row.longest.experiment)] { (Text(&experiment)) } }
                            }
                        }
                    }
                }
            }
            p.note { (with_code(delays::LEGEND)) }
        }
    }

    fn deployment(&self, upgrade: &Upgrade) -> Markup {
        let rows = deployment::list_rows(self.results, upgrade);
        let notes = deployment::explain_rows(self.results, upgrade, &rows);
        html! {
            @if let Some(advice) = self.results.advise() { (draw_advice(&advice)) }
            p { "What changes since " code { (Text(&upgrade.from)) } ":" }
            (bullets(deployment::describe_changes(upgrade)))
            @if let Some(demand) = deployment::demand_restarts(upgrade) { p { (with_code(&demand)) } }
            div.wide.faults.deployment {
                table {
                    thead { tr { @for title in deployment::TITLES { th scope="col" { (title) } } } }
                    tbody {
                        @for row in &rows {
                            tr {
                                th scope="row" { (Text(&row.question)) }
                                td {
                                    @match row.trial {
                                        Some(trial) => a class=(class_of(table::grade(self.results, trial))) href=[self.link(trial)] { (row.answer) },
                                        None => span { (row.answer) },
                                    }
                                }
                                td { (with_code(&row.details)) }
                            }
                        }
                    }
                }
            }
            p.note { (with_code(&notes.join(" "))) " Each answer opens its timeline." }
        }
    }

    fn tables(&self) -> Markup {
        let vital = &self.results.single_points_of_failure;
        html! {
            @for Table { corner, faults, rows } in table::tables(self.results) {
                div.wide.faults {
                    table {
                        thead { tr { th scope="col" { (corner) } @for fault in faults { th scope="col" { (describe_fault(fault)) code { (fault) } } } } }
                        tbody {
                            @for (target, cells) in rows {
                                tr { th scope="row" { (Text(target)) } @for cell in cells { td { (self.cell(cell.as_ref())) } } }
                            }
                        }
                    }
                }
            }
            p.note {
                "Only red results fail the run. Each result opens its timeline." br;
                @for (result, meaning) in table::LEGEND.lines().filter_map(|line| line.split_once(": ")) {
                    " " span { b { (result) } ": " (meaning) }
                }
            }
            @if !vital.is_empty() { p { "Single points of failure: " b { (Text(&vital.join(", "))) } } }
        }
    }

    fn cell(&self, cell: Option<&Cell<'_>>) -> Markup {
        let Some(cell) = cell else {
            return html! { span { "-" } };
        };
        let class = class_of(cell.grade);
        let Some(trial) = cell.trial else {
            return html! { span class=(class) { (Text(&cell.text)) } };
        };
        let title = format!("{}: {}", trial.name, table::describe_trial(trial));
        html! { a class=(class) href=[self.link(trial)] title=(Text(&title)) { (Text(&cell.text)) } }
    }

    fn map(&self) -> Markup {
        let map = &self.results.map;
        let members = map.services.iter().map(|it| it.name.clone()).collect();
        let subject = self
            .verdict
            .subjects
            .first()
            .filter(|_| !map.edges.is_empty())
            .map(|it| Subject {
                members,
                ..it.clone()
            });
        html! {
            figure.traffic {
                (bullets(table::describe_map(map).collect()))
                @if let Some(subject) = subject { (traffic::draw(&subject, &to_tracks(map), "The services, as in the list above.")) }
            }
        }
    }

    fn experiments(&self) -> Markup {
        html! {
            ol {
                @for trial in &self.results.experiments {
                    li { a href=[self.link(trial)] { (Text(&trial.name)) } ": " (with_code(&table::describe_trial(trial))) }
                }
            }
        }
    }
}

fn draw_advice(advice: &Advice) -> Markup {
    let draw = |commands: &[String]| html! { pre.output { (Text(&commands.join("\n"))) } };
    html! {
        p { strong { (with_code(&advice.summary)) } }
        @if !advice.commands.is_empty() { (draw(&advice.commands)) }
        @for note in &advice.notes { p { (with_code(note)) } }
        @if !advice.commands_back.is_empty() { p { (deployment::WAY_BACK) } (draw(&advice.commands_back)) }
    }
}

fn to_tracks(map: &ServiceMap) -> Tracks {
    let flows = map.edges.iter().flat_map(|edge| {
        edge.ports.iter().map(|(port, protocol)| FlowTotal {
            from: Some(edge.from.clone()),
            to: Some(edge.to.clone()),
            protocol: if protocol == "udp" {
                Protocol::Udp
            } else {
                Protocol::Tcp
            },
            port: Some(*port),
            attempts: 0,
            refused: 0,
        })
    });
    Tracks {
        flows: flows.collect(),
        ..Tracks::default()
    }
}

fn class_of(grade: Grade) -> &'static str {
    match grade {
        Grade::Finding => "failed",
        Grade::Tolerated => "allowed",
        Grade::Passed => "passed",
    }
}

/// Shows the parts of `text` between backticks as code.
fn with_code(text: &str) -> Markup {
    let is_balanced = text.matches('`').count().is_multiple_of(2);
    html! {
        @if is_balanced {
            @for (index, part) in text.split('`').enumerate() {
                @if index.is_multiple_of(2) { (Text(part)) } @else { code { (Text(part)) } }
            }
        } @else {
            (Text(text))
        }
    }
}

fn bullets(lines: Vec<String>) -> Markup {
    html! {
        @if lines.is_empty() { p.none { "Nothing." } } @else { ul { @for line in lines { li { (with_code(&line)) } } } }
    }
}

fn trial_section(index: usize, subject: &Subject, plots: &Plots, tracks: &Tracks) -> Markup {
    html! {
        section.trial id={ "t" (index) } {
            h2 { (Text(&subject.name)) " " small { a href="#table" { "back to the table" } } }
            (timeline::legend())
            (timeline::figure(index, subject, plots, tracks, clock_of(subject)))
            ul {
                @for part in subject.parts.iter().filter(|it| it.started.is_some()) {
                    li id={ "s" (index) "p" (part.number) } {
                        (Text(&part.title)) " " small { (took(part.seconds)) }
                        @if let Some(failure) = &part.failure { pre.message { (Text(&failure.message)) } }
                    }
                }
            }
        }
    }
}
