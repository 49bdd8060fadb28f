//! The results of an exploration as tables and sentences.

use std::collections::{BTreeMap, BTreeSet};

use banquet_core::explore::{
    Exploration, Finding, ServiceMap, Severity, Trial, list_faults, needs_work,
};
use banquet_core::plan::and_more;
use banquet_core::verdict::text::count_of;

pub const LEGEND: &str = "Seconds of outage / seconds from the end of the fault to the recovery.\nok: nothing failed. -: not measured, or not tried by the search.\nA word in capitals is a broken rule. In parentheses, it fails nothing.";
const MAX_LISTED: usize = 6;

pub struct Table<'a> {
    pub corner: &'static str,
    pub faults: Vec<&'static str>,
    pub rows: Vec<(&'a str, Vec<Option<&'a Trial>>)>,
}

/// The tables of members and of links. A cell has the brief experiment, unless only a variation broke a rule.
pub fn tables(results: &Exploration) -> impl Iterator<Item = Table<'_>> {
    let tables = [("member", false), ("link", true)].map(|(corner, of_links)| {
        let mut faults = list_faults(of_links);
        faults.retain(|fault| {
            !needs_work(fault)
                || results
                    .experiments
                    .iter()
                    .any(|trial| trial.fault == *fault)
        });
        let mut trials: Vec<&Trial> = results.experiments.iter().collect();
        trials.retain(|trial| faults.contains(&&*trial.fault));
        let cell = |target: &str, fault: &str| {
            let own = trials.iter().copied().filter(|trial| {
                trial.target == target && trial.fault == fault && trial.variation != "pair"
            });
            own.min_by_key(|trial| (trial.broken.is_empty(), trial.variation != "brief"))
        };
        let mut targets: BTreeSet<&str> =
            trials.iter().map(|trial| trial.target.as_str()).collect();
        // A service without a fault has an empty row.
        if !of_links && !trials.is_empty() {
            targets.extend(results.not_covered.without_fault.iter().map(String::as_str));
        }
        let row = |target| {
            (
                target,
                faults.iter().map(|fault| cell(target, fault)).collect(),
            )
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

pub fn shown_by<'a>(findings: &'a [Finding], trial: &Trial) -> Option<&'a Finding> {
    findings
        .iter()
        .find(|it| it.shown_by.contains_key(&trial.name))
}

/// A broken rule is in capitals, or in parentheses if it fails nothing.
pub fn describe_cell(results: &Exploration, trial: &Trial) -> String {
    let seconds = |value: Option<f64>| value.map_or("-".into(), |it| format!("{it:.1}"));
    match trial.broken.first() {
        Some(rule) if shown_by(&results.findings, trial).is_some() => rule.to_uppercase(),
        Some(rule) => format!("({rule})"),
        None if trial.undecided.is_some() => "?".into(),
        None if trial.points.is_some() => "ok".into(),
        None if !trial.noticed && (trial.outage.is_some() || trial.recovery.is_none()) => {
            "ok".into()
        }
        None => format!("{}/{}", seconds(trial.outage), seconds(trial.recovery)),
    }
}

pub fn describe_trial(trial: &Trial) -> String {
    if let Some(reason) = &trial.undecided {
        return format!("no result: {reason}");
    }
    let rules: Vec<String> = trial
        .broken
        .iter()
        .map(|rule| format!("`{rule}`"))
        .collect();
    let rules = rules.join(" and ");
    if let Some(seconds) = trial.delay {
        return format!("a delay of {seconds:.0}s breaks {rules}");
    }
    match (trial.outage, trial.recovery) {
        _ if !trial.broken.is_empty() => format!("breaks {rules}"),
        _ if let Some(points) = trial.points => format!("ok at {}", count_of(points, "message")),
        (Some(_), _) if !trial.noticed => "ok".into(),
        (Some(outage), Some(recovery)) => {
            format!("outage {outage:.1}s, recovery {recovery:.1}s")
        }
        (None, Some(recovery)) => format!("recovery {recovery:.1}s"),
        (_, None) => "ok".into(),
    }
}

pub fn describe_map(map: &ServiceMap) -> impl Iterator<Item = String> {
    map.services.iter().map(|service| {
        let servers = Vec::from_iter(map.servers_of(&service.name).cloned());
        let facts = [
            (!service.entrances.is_empty()).then(|| "entrance".into()),
            (service.members.len() > 1).then(|| format!("replicas {}", list(&service.members))),
            service
                .busiest
                .as_ref()
                .map(|_| "one does most of the work".into()),
            (!servers.is_empty()).then(|| format!("uses {}", list(&servers))),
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
        .chain(unconfirmed.map(|finding| ("Unconfirmed", finding)))
}

pub fn describe_severity(finding: &Finding) -> &'static str {
    match finding.severity() {
        Severity::Damage => "damage",
        Severity::Delay => "delay",
    }
}

/// The result, and how much was covered.
pub fn headline(results: &Exploration) -> String {
    if results.experiments.is_empty() {
        return "No experiment ran".into();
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
    if hit == 0 && !results.request.is_empty() {
        return format!(
            "{findings} in {done} of {}, all on links",
            count_of(planned, "experiment")
        );
    }
    let chosen = hit + results.not_covered.without_fault.len();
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
