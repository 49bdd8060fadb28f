//! An exploration on the terminal.

use std::ops::Range;

use banquet_core::explore::{Exploration, Finding, Severity, Update, Upgrade};
use banquet_core::news::choose_telling;
use banquet_core::timeline::sequence::Diagram;
use banquet_core::verdict::duration;

use super::table::{self, Cell, Grade, Table};
use super::{delays, deployment, diagnosis};
use crate::report::lines::text::{elapsed, safe};

const HEADING: &str = "----->";
const ALARM: &str = ">>>>>>";
const WARNING: &str = "$$$$$$";
/// Stands before a result that fails the run.
const FINDING_MARK: &str = "!";
/// A wider table of results continues below, with its other faults.
const TABLE_WIDTH: usize = 110;
/// With the headline, so many lines fill a screen of 40. Longer findings get a digest at their end.
const SCREEN: usize = 39;
/// The most log lines of a finding in that digest.
const DIGESTED_LOGS: usize = 3;

pub fn describe_update(update: &Update, program: &str) -> String {
    match update {
        Update::Phase(text) => block(HEADING, text, []),
        Update::Note(text) => block("", text, []),
        Update::Compared(since) => {
            let (title, lines) = diagnosis::describe_changes(since);
            block(HEADING, &title, lines)
        }
        Update::Mapped(map) => {
            block(HEADING, "Map", table::describe_map(map))
                + "\n"
                + &block(HEADING, "Experiments", [])
        }
        Update::Tried(trial, done, total) => block(
            "",
            &format!(
                "[{done}/{total}] {}: {}",
                trial.name,
                table::describe_trial(trial)
            ),
            [],
        ),
        Update::Suspected(finding) => block(WARNING, &title("Suspicion", finding), []),
        Update::Reduced(finding) => block(
            "",
            &format!(
                "A better test replaces that reproducer: {}",
                finding.message
            ),
            [finding.reproduce_command(program)],
        ),
        // The summary has the finding itself.
        Update::Found(finding) => block(
            ALARM,
            &format!(
                "Found: {}. The summary has the details. To reproduce it:",
                finding.describe_symptom()
            ),
            [finding.reproduce_command(program)],
        ),
    }
}

pub fn summarize(results: &Exploration, program: &str) -> String {
    let mut blocks = Vec::new();
    let mut lines: Vec<String> = table::tables(results)
        .flat_map(|table| draw(&table))
        .collect();
    if !lines.is_empty() {
        lines.extend(table::LEGEND.lines().map(String::from));
        lines.push(format!("Only results with `{FINDING_MARK}` fail the run."));
        blocks.push(block(
            HEADING,
            "What the cluster did under each fault",
            lines,
        ));
    }
    if let Some(upgrade) = &results.upgrade {
        blocks.extend(describe_upgrade(results, upgrade));
    }
    if !results.single_points_of_failure.is_empty() {
        blocks.push(block(
            HEADING,
            &format!(
                "Single points of failure: {}",
                results.single_points_of_failure.join(", ")
            ),
            [],
        ));
    }
    let growth = table::list_growth(results);
    if !growth.is_empty() {
        blocks.push(block(HEADING, table::GROWTH, growth));
    }
    let gaps = [table::list_gaps(results), diagnosis::list_gaps(results)].concat();
    if !gaps.is_empty() {
        blocks.push(block(HEADING, "Not covered", gaps));
    }
    let delays = delays::list_rows(results);
    if !delays.is_empty() {
        let rows = delays.iter().map(|row| row.cells().into());
        let head = delays::TITLES.map(String::from).into();
        let mut lines = align(&[head].into_iter().chain(rows).collect::<Vec<_>>());
        lines.push(delays::LEGEND.into());
        blocks.push(block(HEADING, "Delays", lines));
    }
    for finding in &results.gone {
        let proof = format!("Its reproducer {} passes.", finding.reproducer);
        blocks.push(block(HEADING, &title(table::GONE, finding), [proof]));
    }
    for (kind, finding) in table::group_findings(results).skip(results.findings.len()) {
        let doubts = finding.hint.lines().filter(|_| kind == table::UNCONFIRMED);
        let cause = diagnosis::describe_cause(finding);
        let lines = cause.into_iter().chain(doubts.map(String::from));
        let lines = lines.chain([finding.reproduce_command(program)]);
        blocks.push(block(WARNING, &title(kind, finding), lines));
    }
    blocks.extend(results.warnings.iter().map(|it| {
        block(
            WARNING,
            &if results.findings.is_empty() {
                format!("Weak pass: {it}")
            } else {
                it.to_string()
            },
            [it.help.clone()],
        )
    }));
    blocks.extend(describe_failing(&results.findings, program));
    let counts = diagnosis::count_by_status(results);
    blocks.extend(counts.map(|counts| block(HEADING, &format!("Findings: {counts}"), [])));
    blocks.push(block(
        HEADING,
        &format!(
            "{} ({})",
            table::headline(results),
            elapsed(duration(results.seconds))
        ),
        [],
    ));
    blocks.join("\n")
}

fn describe_upgrade(results: &Exploration, upgrade: &Upgrade) -> Vec<String> {
    let mut blocks = Vec::new();
    let mut changes = deployment::describe_changes(upgrade);
    changes.extend(deployment::demand_restarts(upgrade));
    if !changes.is_empty() {
        blocks.push(block(HEADING, "What changes", changes));
    }
    if let Some(advice) = results.advise() {
        let rows = deployment::list_rows(results, upgrade);
        let mut cells = vec![deployment::TITLES.map(String::from).into()];
        cells.extend(rows.iter().map(|row| row.cells().into()));
        let mut lines = vec![advice.summary.clone()];
        lines.extend(deployment::describe_advice(&advice));
        lines.push(String::new());
        lines.extend(align(&cells));
        lines.extend(deployment::explain_rows(results, upgrade, &rows));
        blocks.push(block(HEADING, &deployment::describe_title(upgrade), lines));
    }
    blocks
}

/// For `kitchen report`.
pub fn report(results: &Exploration, program: &str) -> String {
    let map = block(
        HEADING,
        &format!("Exploration of {}", results.cluster),
        table::describe_map(&results.map),
    );
    let error = results
        .error
        .as_ref()
        .map(|it| block(ALARM, &it.message, it.hints.clone()) + "\n");
    format!(
        "{map}\n{}\n{}",
        summarize(results, program),
        error.unwrap_or_default()
    )
}

pub fn describe_finding(finding: &Finding, program: &str) -> Vec<String> {
    let mut lines = table::describe_work(finding);
    if let Some(sweep) = &finding.sweep {
        lines.extend(Diagram::new(sweep).to_lines());
        lines.extend(quote_logs(finding).next().map(|_| "From the logs:".into()));
    }
    lines.extend(quote_logs(finding));
    lines.extend(finding.hint.lines().map(String::from));
    for (label, texts) in diagnosis::list_parts(finding) {
        let labels = std::iter::once(format!("{label}:")).chain(std::iter::repeat(String::new()));
        lines.extend(
            labels
                .zip(texts)
                .map(|(label, text)| format!("{label:10} {text}")),
        );
    }
    let experiments: Vec<String> = finding
        .shown_by
        .keys()
        .map(|name| format!("`{name}`"))
        .collect();
    lines.extend([
        format!("Symptom:   {}", finding.describe_symptom()),
        format!("Severity:  {}", table::describe_severity(finding)),
        format!("Shown by:  {}", table::list(&experiments)),
        format!("Reproduce: {}", finding.reproduce_command(program)),
    ]);
    let runs = finding.describe_runs();
    lines.extend(runs.map(|runs| format!("           It has {runs}.")));
    if !finding.id.is_empty() {
        let id = shell_words::quote(&finding.id);
        lines.push(format!("Accept:    {program} accept {id}"));
    }
    let verb = if finding.id.is_empty() {
        "To accept it,"
    } else {
        "           Or"
    };
    lines.push(format!(
        "{verb} add {} to `accept` of `explore` in kitchen.yml.",
        finding.accept
    ));
    lines
}

/// The lines of a cluster that only waits say nothing.
fn quote_logs(finding: &Finding) -> impl Iterator<Item = String> {
    let logs = match finding.severity() {
        Severity::Damage => &finding.logs[..],
        Severity::Delay => &[],
    };
    logs.iter().map(|line| format!("  {line}"))
}

/// The findings that fail the run. The worst is the last, so that it stays on the screen.
fn describe_failing(findings: &[Finding], program: &str) -> Vec<String> {
    let describe = |finding: &Finding| {
        let details = describe_finding(finding, program);
        block(ALARM, &title("Finding", finding), details)
    };
    let mut blocks: Vec<String> = findings.iter().rev().map(describe).collect();
    let length: usize = blocks.iter().map(|text| text.lines().count()).sum();
    if length > SCREEN {
        let digest = findings.iter().rev().flat_map(|finding| {
            let logs = choose_telling(quote_logs(finding), &finding.message, DIGESTED_LOGS);
            let cause = diagnosis::describe_cause(finding).map(|text| format!("  {text}"));
            std::iter::once(finding.message.clone())
                .chain(cause)
                .chain(logs)
        });
        blocks.push(block(ALARM, "In short:", digest));
    }
    blocks
}

pub fn title(kind: &str, finding: &Finding) -> String {
    format!("{kind} ({}): {}", finding.rule, finding.message)
}

fn block(marker: &str, title: &str, lines: impl IntoIterator<Item = String>) -> String {
    let text = Vec::from_iter(std::iter::once(title.to_owned()).chain(lines)).join("\n");
    let markers = std::iter::once(marker).chain(std::iter::repeat(""));
    let lines = markers.zip(text.lines()).map(|(marker, line)| {
        format!("{marker:6} {}", safe(line, false))
            .trim_end()
            .to_owned()
    });
    Vec::from_iter(lines).join("\n")
}

/// The lines of a table, with an empty one after each of its parts.
fn draw(table: &Table<'_>) -> Vec<String> {
    let head = std::iter::once(table.corner).chain(table.faults.iter().copied());
    let mut rows: Vec<Vec<String>> = vec![head.map(String::from).collect()];
    for (target, cells) in &table.rows {
        let cells = cells.iter().map(|cell| draw_cell(cell.as_ref()));
        rows.push(std::iter::once(target.to_string()).chain(cells).collect());
    }
    let draw_part = |columns: Range<usize>| {
        let select = |row: &Vec<String>| [&row[..1], &row[columns.clone()]].concat();
        align(&rows.iter().map(select).collect::<Vec<_>>())
    };
    let count = rows[0].len();
    let mut lines = Vec::new();
    let mut start = 1;
    while start < count {
        let fits = |end: &usize| draw_part(start..*end)[0].len() <= TABLE_WIDTH;
        let end = (start + 1..=count).rfind(fits).unwrap_or(start + 1);
        lines.extend(draw_part(start..end));
        lines.push(String::new());
        start = end;
    }
    lines
}

fn draw_cell(cell: Option<&Cell<'_>>) -> String {
    match cell {
        Some(cell) if cell.grade == Grade::Finding => format!("{FINDING_MARK} {}", cell.text),
        Some(cell) => cell.text.clone(),
        None => "-".into(),
    }
}

fn align(rows: &[Vec<String>]) -> Vec<String> {
    let width = |column: usize| rows.iter().map(|row| row[column].len()).max().unwrap_or(0);
    let widths: Vec<usize> = (0..rows[0].len()).map(width).collect();
    let pad = |row: &Vec<String>| {
        let cells = row.iter().zip(&widths);
        cells
            .map(|(text, width)| format!("{text:width$}  "))
            .collect()
    };
    rows.iter().map(pad).collect()
}

#[cfg(test)]
mod tests {
    use serde_json::{from_value, json};

    use super::*;

    #[test]
    fn delay_shows_its_hint_but_no_logs() {
        let finding = from_value(json!({
            "rule": "recovers", "severity": "delay", "members": ["db"], "fault": "stop",
            "reproducer": "a.yml", "confirmed": true, "message": "It is slow.",
            "hint": "It was overloaded.", "logs": ["db | waiting"],
            "accept": "", "shown_by": {}, "causes": [],
        }));
        let lines = describe_finding(&finding.unwrap(), "kitchen");
        assert_eq!(lines[0], "It was overloaded.");
    }
}
