//! The results of an exploration as tables and sentences.

use std::collections::{BTreeMap, BTreeSet};

use banquet_core::explore::{Exploration, Fault, Finding, ServiceMap, Trial, Variation};
use banquet_core::plan::and_more;
use banquet_core::verdict::text::count_of;

pub const LEGEND: &str = "Seconds of outage / seconds from the end of the fault to the recovery.\nok: nothing failed. -: not tried, or not measured.\nA word in capitals is a broken rule. In parentheses, it is accepted or unconfirmed.";
const MAX_LISTED: usize = 6;

pub struct Table<'a> {
    pub corner: &'static str,
    pub faults: &'static [Fault],
    pub rows: Vec<(&'a str, Vec<Option<&'a Trial>>)>,
}

/// The tables of members and of links. A cell has the brief experiment, unless only a variation broke a rule.
pub fn tables(results: &Exploration) -> impl Iterator<Item = Table<'_>> {
    let kinds: [(_, &'static [Fault]); 2] =
        [("member", &Fault::OF_MEMBERS), ("link", &Fault::OF_EDGES)];
    let tables = kinds.map(|(corner, faults)| {
        let trials = || {
            results
                .experiments
                .iter()
                .filter(|it| faults.contains(&it.fault))
        };
        let cell = |target: &str, fault: &Fault| {
            let own = trials().filter(|it| {
                it.target == target && it.fault == *fault && it.variation != Variation::Pair
            });
            own.min_by_key(|it| (it.broken.is_empty(), it.variation != Variation::Brief))
        };
        let targets = BTreeSet::from_iter(trials().map(|it| it.target.as_str())).into_iter();
        let rows =
            targets.map(|target| (target, faults.iter().map(|it| cell(target, it)).collect()));
        Table {
            corner,
            faults,
            rows: rows.collect(),
        }
    });
    tables.into_iter().filter(|it| !it.rows.is_empty())
}

pub fn shown_by<'a>(findings: &'a [Finding], trial: &Trial) -> Option<&'a Finding> {
    findings
        .iter()
        .find(|it| it.shown_by.contains_key(&trial.name))
}

/// A broken rule is in capitals, or in parentheses if it is accepted or unconfirmed.
pub fn describe_cell(results: &Exploration, trial: &Trial) -> String {
    let seconds = |value: Option<f64>| value.map_or("-".into(), |it| format!("{it:.1}"));
    match trial.broken.first() {
        Some(rule) if shown_by(&results.findings, trial).is_some() => rule.word().to_uppercase(),
        Some(rule) => format!("({})", rule.word()),
        None if trial.undecided.is_some() => "?".into(),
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
    match (trial.outage, trial.recovery) {
        _ if !trial.broken.is_empty() => format!(
            "breaks {}",
            Vec::from_iter(trial.broken.iter().map(|it| format!("`{}`", it.word()))).join(" and ")
        ),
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

/// The findings under their headings.
pub fn group_findings(results: &Exploration) -> impl Iterator<Item = (&'static str, &Finding)> {
    let groups = [
        ("Finding", &results.findings),
        ("Accepted", &results.accepted),
        ("Unconfirmed", &results.unconfirmed),
    ];
    groups
        .into_iter()
        .flat_map(|(kind, findings)| findings.iter().map(move |it| (kind, it)))
}

pub fn headline(results: &Exploration) -> String {
    if results.experiments.is_empty() {
        return "No experiment ran".into();
    }
    let findings = match results.findings.len() {
        0 if results.accepted.is_empty() => "No finding".into(),
        0 => "No new finding".into(),
        count => count_of(count, "finding"),
    };
    format!(
        "{findings} in {}",
        count_of(results.experiments.len(), "experiment")
    )
}

pub fn list(names: &[String]) -> String {
    let (listed, others) = names.split_at(names.len().min(MAX_LISTED));
    listed.join(", ") + &and_more(others.len())
}
