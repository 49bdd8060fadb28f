//! The results of an exploration as tables and sentences.

use std::collections::{BTreeMap, BTreeSet};

use banquet_core::explore::{
    Exploration, Finding, ServiceMap, Severity, Trial, is_only_work, is_optional, list_faults,
};
use banquet_core::plan::and_more;
use banquet_core::timeline::growth::Growth;
use banquet_core::timeline::work::Message;
use banquet_core::verdict::text::count_of;

/// Each line has a result, a colon and its meaning. The terminal and the page each add how they mark a finding.
pub const LEGEND: &str = "\
ok: the check never failed.
back in 2s: it passed again 2s after the fault had ended.
down for 2s: it failed for 2s, and passed again during the fault.
-: not tried.";
pub const UNCONFIRMED: &str = "Unconfirmed";
pub const GONE: &str = "Gone";
const MAX_LISTED: usize = 6;

pub struct Table<'a> {
    pub corner: &'static str,
    pub faults: Vec<&'static str>,
    pub rows: Vec<(&'a str, Vec<Option<Cell<'a>>>)>,
}

/// What the cluster did under one fault.
pub struct Cell<'a> {
    pub text: String,
    pub grade: Grade,
    /// `None` if only the confirmation of a finding has tried the fault.
    pub trial: Option<&'a Trial>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Grade {
    /// It fails the run.
    Finding,
    /// It has broken a rule or has no result, but does not fail the run.
    Tolerated,
    Passed,
}

/// The tables of members and of links.
pub fn tables(results: &Exploration) -> impl Iterator<Item = Table<'_>> {
    let tables = [("member", false), ("link", true)].map(|(corner, of_links)| {
        let mut faults = list_faults(of_links);
        faults.retain(|fault| {
            !is_optional(fault)
                || results
                    .experiments
                    .iter()
                    .any(|trial| trial.fault == *fault)
        });
        let mut trials: Vec<&Trial> = results.experiments.iter().collect();
        trials.retain(|trial| faults.contains(&&*trial.fault));
        let mut targets: BTreeSet<&str> =
            trials.iter().map(|trial| trial.target.as_str()).collect();
        // A service without a fault has an empty row.
        if !of_links && !trials.is_empty() {
            targets.extend(results.not_covered.without_fault.iter().map(String::as_str));
        }
        let row = |target| {
            let cells = faults.iter().map(|fault| find_cell(results, target, fault));
            (target, cells.collect())
        };
        let rows = targets.into_iter().map(row).collect();
        Table {
            corner,
            faults,
            rows,
        }
    });
    tables.into_iter().filter(|table| !table.rows.is_empty())
}

/// A cell has the brief experiment, unless a variation has broken a rule.
fn find_cell<'a>(results: &'a Exploration, target: &str, fault: &str) -> Option<Cell<'a>> {
    let trials = results.experiments.iter().filter(|trial| {
        trial.target == target && trial.fault == fault && trial.variation != "pair"
    });
    let trial = trials.min_by_key(|trial| {
        let is_finding = grade(results, trial) == Grade::Finding;
        let is_brief = trial.variation == "brief";
        (!is_finding, trial.broken.is_empty(), !is_brief)
    });
    if let Some(trial) = trial {
        return Some(Cell {
            text: describe_cell(results, trial),
            grade: grade(results, trial),
            trial: Some(trial),
        });
    }
    let name = format!("{fault} {target}");
    let mut findings = results.findings.iter();
    let finding = findings.find(|finding| finding.shown_by.contains_key(&name))?;
    Some(Cell {
        text: finding.describe_symptom(),
        grade: Grade::Finding,
        trial: None,
    })
}

pub fn shown_by<'a>(findings: &'a [Finding], trial: &Trial) -> Option<&'a Finding> {
    findings
        .iter()
        .find(|it| it.shown_by.contains_key(&trial.name))
}

pub fn grade(results: &Exploration, trial: &Trial) -> Grade {
    if shown_by(&results.findings, trial).is_some() {
        Grade::Finding
    } else if !trial.broken.is_empty() || trial.undecided.is_some() || trial.missing_writes > 0 {
        Grade::Tolerated
    } else {
        Grade::Passed
    }
}

fn describe_cell(results: &Exploration, trial: &Trial) -> String {
    match (shown_by(&results.findings, trial), trial.broken.first()) {
        (Some(finding), _) if trial.broken.contains(&finding.rule) => {
            return trial.describe_symptom(&finding.rule);
        }
        (_, Some(rule)) => return trial.describe_symptom(rule),
        (Some(finding), None) => return finding.describe_symptom(),
        (None, None) => {}
    }
    match (trial.outage, trial.recovery) {
        _ if trial.undecided.is_some() => "no result".into(),
        _ if trial.missing_writes > 0 => {
            format!("lacks {}", count_of(trial.missing_writes, "write"))
        }
        _ if trial.points.is_some() => "ok".into(),
        (Some(_), _) if !trial.noticed => "ok".into(),
        (Some(outage), _) if trial.survived == Some(true) => format!("down for {outage:.1}s"),
        (_, Some(recovery)) => format!("back in {recovery:.1}s"),
        (_, None) => "ok".into(),
    }
}

/// What the cluster did in `trial`, with the names of the rules that it broke.
fn describe_symptoms(trial: &Trial) -> String {
    let describe = |rule: &String| format!("{} (rule `{rule}`)", trial.describe_symptom(rule));
    let symptoms: Vec<String> = trial.broken.iter().map(describe).collect();
    symptoms.join(" and ")
}

pub fn describe_trial(trial: &Trial) -> String {
    if let Some(reason) = &trial.undecided {
        return format!("no result: {reason}");
    }
    match (trial.outage, trial.recovery) {
        _ if !trial.broken.is_empty() => describe_symptoms(trial),
        _ if trial.missing_writes > 0 => {
            format!(
                "`read` lacks {} so far",
                count_of(trial.missing_writes, "write")
            )
        }
        _ if let Some(points) = trial.points => format!("ok at {}", count_of(points, "message")),
        (Some(_), _) if !trial.noticed => "ok".into(),
        (Some(outage), _) if trial.survived == Some(true) => {
            format!("down for {outage:.1}s, back while the fault lasted")
        }
        (Some(outage), Some(recovery)) => {
            format!("down for {outage:.1}s, back {recovery:.1}s after the fault")
        }
        (None, Some(recovery)) => format!("back {recovery:.1}s after the fault"),
        (_, None) => "ok".into(),
    }
}

pub const GROWTH: &str = "Growth under steady work";

pub fn describe_map(map: &ServiceMap) -> impl Iterator<Item = String> {
    map.services.iter().map(|service| {
        let servers = Vec::from_iter(map.servers_of(&service.name).cloned());
        let own_hosts = service
            .members
            .iter()
            .filter_map(|member| map.outside_hosts.get(member));
        let hosts: BTreeSet<String> = own_hosts.flatten().cloned().collect();
        let hosts: Vec<String> = hosts.into_iter().collect();
        let facts = [
            service
                .is_outside
                .then(|| "stands in for an outside service".into()),
            (!service.entrances.is_empty() && !map.lacks_check)
                .then(|| "used by the check (entrance)".into()),
            (service.members.len() > 1).then(|| format!("replicas {}", list(&service.members))),
            service
                .busiest
                .as_ref()
                .map(|_| "one does most of the work".into()),
            (!servers.is_empty()).then(|| format!("uses {}", list(&servers))),
            (!hosts.is_empty()).then(|| format!("calls {} outside of the cluster", list(&hosts))),
        ];
        let facts = Vec::from_iter(facts.into_iter().flatten()).join("; ");
        if facts.is_empty() {
            service.name.clone()
        } else {
            format!("{}: {facts}", service.name)
        }
    })
}

pub fn list_gaps(results: &Exploration) -> Vec<String> {
    let gaps = &results.not_covered;
    let lists = [
        ("The check never noticed the loss of", &gaps.unnoticed),
        (
            "Links and hangs may be missed, because no traffic was measured for",
            &gaps.not_measured,
        ),
        ("Finished jobs got no faults:", &gaps.finished_jobs),
    ];
    let mut lines = Vec::from_iter(
        lists
            .iter()
            .filter(|it| !it.1.is_empty())
            .map(|(text, names)| format!("{text} {}.", names.join(", "))),
    );
    let mut by_fault = BTreeMap::new();
    for (name, reason) in &gaps.unsupported {
        by_fault
            .entry(name.split(' ').next())
            .or_insert((name, reason, 0))
            .2 += 1;
    }
    lines.extend(by_fault.values().map(|(name, reason, count)| {
        format!("Not possible: {name}{}: {reason}", and_more(count - 1))
    }));
    lines.extend(
        results
            .experiments
            .iter()
            .filter(|it| it.undecided.is_some())
            .map(|it| format!("{}: {}", it.name, describe_trial(it))),
    );
    for (name, reasons) in &gaps.messages {
        lines.push(format!("{name}: {}.", list(reasons)));
    }
    let opaque: BTreeSet<String> = results
        .request
        .iter()
        .filter_map(Message::describe_opacity)
        .collect();
    lines.extend(opaque.iter().map(|gap| format!("{gap}.")));
    if !gaps.not_run.is_empty() {
        let names = Vec::from_iter(gaps.not_run.iter().map(|it| format!("`{it}`")));
        lines.push(format!(
            "{} did not run: {}. To go on, repeat `explore` with `--resume`.",
            count_of(names.len(), "experiment"),
            list(&names)
        ));
    }
    lines
}

/// The growth that is no finding.
pub fn list_growth(results: &Exploration) -> Vec<String> {
    if results.growth.iter().any(Growth::is_leak) {
        return Vec::new();
    }
    results.growth.iter().map(Growth::to_string).collect()
}

/// The findings under their headings. An unconfirmed delay is only in the table of delays.
pub fn group_findings(results: &Exploration) -> impl Iterator<Item = (&'static str, &Finding)> {
    let failing = results.findings.iter().map(|finding| ("Finding", finding));
    let accepted = results.accepted.iter().map(|finding| ("Accepted", finding));
    let unconfirmed = results
        .unconfirmed
        .iter()
        .filter(|finding| finding.severity() == Severity::Damage || finding.doubt.is_some());
    failing
        .chain(accepted)
        .chain(unconfirmed.map(|finding| (UNCONFIRMED, finding)))
}

pub fn describe_severity(finding: &Finding) -> &'static str {
    match finding.severity() {
        Severity::Damage => "damage that does not end by itself",
        Severity::Delay => "delay that ends by itself",
    }
}

/// The result, and how much was covered.
pub fn headline(results: &Exploration) -> String {
    if results.experiments.is_empty() {
        return match (&results.since, results.findings.len()) {
            (Some(since), 0) if results.error.is_none() => {
                format!(
                    "No new finding: no experiment concerns a change since {}",
                    since.release
                )
            }
            (_, 0) => "No experiment ran".into(),
            (_, count) => format!("{} of an earlier run", count_of(count, "finding")),
        };
    }
    let mut trials = results.experiments.iter();
    if results.findings.is_empty() && trials.all(|trial| trial.undecided.is_some()) {
        return "No experiment has a result".into();
    }
    let all = &results.findings;
    let delays = all
        .iter()
        .filter(|finding| finding.severity() == Severity::Delay)
        .count();
    let findings = match all.len() {
        0 if results.accepted.is_empty() => "No finding".into(),
        0 => "No new finding".into(),
        count if delays == 0 => count_of(count, "finding"),
        count if delays == count => format!("{} (no damage)", count_of(count, "finding")),
        count => format!(
            "{} ({} with damage)",
            count_of(count, "finding"),
            count - delays
        ),
    };
    let done = results.experiments.len();
    let planned = done + results.not_covered.not_run.len();
    if let Some(upgrade) = &results.upgrade {
        let planned = count_of(planned, "experiment");
        return format!(
            "{findings} in {done} of {planned} on the upgrade from {}",
            upgrade.from
        );
    }
    let hit = results.list_hit_services().len();
    let is_on_link = |trial: &Trial| list_faults(true).contains(&&*trial.fault);
    if hit == 0 && results.experiments.iter().any(is_on_link) {
        return format!(
            "{findings} in {done} of {}, so far only on links between services",
            count_of(planned, "experiment")
        );
    }
    let chosen = hit + results.not_covered.without_fault.len();
    if chosen == 0
        && results
            .experiments
            .iter()
            .all(|trial| is_only_work(&trial.fault))
    {
        return format!(
            "{findings} in {done} of {}, without a fault",
            count_of(planned, "experiment")
        );
    }
    format!(
        "{findings} in {done} of {}, on {hit} of {}",
        count_of(planned, "experiment"),
        count_of(chosen, "service")
    )
}

pub fn list(names: &[String]) -> String {
    let (listed, others) = names.split_at(names.len().min(MAX_LISTED));
    listed.join(", ") + &and_more(others.len())
}

/// The ids of a finding, each with what happened to it.
pub fn describe_work(finding: &Finding) -> Vec<String> {
    let mut lines: Vec<String> = finding
        .work
        .iter()
        .take(MAX_LISTED)
        .map(ToString::to_string)
        .collect();
    if finding.work.len() > MAX_LISTED {
        lines.push("The JSON results have more of the ids.".into());
    }
    lines
}
