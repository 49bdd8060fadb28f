//! The table of an upgrade, which answers "how can I deploy this?".

use std::collections::BTreeMap;

use banquet_core::explore::{Exploration, Order, Trial, Upgrade};
use banquet_sdk::releases::MOUNTED_CODE;

use super::table::{describe_symptoms, list, shown_by};

pub const TITLES: [&str; 3] = ["question", "answer", "details"];
pub const LEGEND: &str = "UNSAFE in capitals fails the run. The outage is the time in which the check failed or hung.\nLong locks on large tables show only if `--prepare` stores that much data.";

/// The faults of the rows after the orders, each with its question.
const QUESTIONS: [(&str, &str); 6] = [
    ("rollback", "go back"),
    ("forward", "go forward again"),
    (REDEPLOY, "restart a new replica"),
    ("waiting-jobs", "upgrade with waiting jobs"),
    ("slow-migration", "upgrade with a slow migration"),
    (INTERRUPTION, "interrupt the migration"),
];
const INTERRUPTION: &str = "interrupted-migration";
const MIXED: &str = "mixed";
const REDEPLOY: &str = "redeploy";
const IN_TURN: &str = "upgrade in turn";

pub struct Row<'a> {
    pub question: String,
    pub answer: &'static str,
    pub details: String,
    /// The experiment that has decided it.
    pub trial: Option<&'a Trial>,
}

impl Row<'_> {
    pub fn cells(&self) -> [String; 3] {
        [
            self.question.clone(),
            self.answer.into(),
            self.details.clone(),
        ]
    }

    fn without_trial(question: &str, reason: &str) -> Self {
        Self {
            question: question.into(),
            answer: "not tried",
            details: reason.into(),
            trial: None,
        }
    }
}

pub fn describe_title(upgrade: &Upgrade) -> String {
    format!("How to deploy over {}", upgrade.from)
}

/// One line for the members that have the same changes, and one for those that have none.
pub fn describe_changes(upgrade: &Upgrade) -> Vec<String> {
    let mut groups: BTreeMap<&Vec<String>, Vec<String>> = BTreeMap::new();
    for (member, changes) in &upgrade.changes {
        groups.entry(changes).or_default().push(member.clone());
    }
    let describe = |(changes, members): (&Vec<String>, Vec<String>)| {
        format!("{}: {}", list(&members), changes.join(", "))
    };
    let mut lines: Vec<String> = groups.into_iter().map(describe).collect();
    if !upgrade.unchanged.is_empty() {
        // All are named, because the user looks for one that should have changed.
        lines.push(format!("{}: no change", upgrade.unchanged.join(", ")));
    }
    if !upgrade.unversioned_images.is_empty() {
        let images: Vec<String> = upgrade.unversioned_images.iter().cloned().collect();
        lines.push(format!(
            "A tag such as `latest` means the same image in both releases, so no upgrade of {} was tested. To test one, give each release its own tag.",
            images.join(", ")
        ));
    }
    lines
}

/// The kitchen restarts more services than Compose does, and its answers rest on that.
pub fn demand_restarts(upgrade: &Upgrade) -> Option<String> {
    let is_mounted = |change: &String| change.starts_with(MOUNTED_CODE);
    let members: Vec<String> = upgrade
        .changes
        .iter()
        .filter(|(_, changes)| changes.iter().all(is_mounted))
        .map(|(member, _)| member.clone())
        .collect();
    (!members.is_empty()).then(|| {
        format!(
            "Only mounted files change for {}. `docker compose up -d` restarts no running service for that, so your deployment must.",
            list(&members)
        )
    })
}

pub fn list_rows<'a>(results: &'a Exploration, upgrade: &Upgrade) -> Vec<Row<'a>> {
    let list_trials = |fault: &'static str| {
        results
            .experiments
            .iter()
            .filter(move |trial| trial.fault == fault)
    };
    let mut rows = Vec::new();
    for trial in list_trials("upgrade") {
        rows.push(describe_trial(results, "upgrade all at once".into(), trial));
    }
    rows.extend(
        upgrade
            .orders
            .iter()
            .map(|order| describe_order(results, order)),
    );
    rows.extend(
        upgrade
            .skipped
            .get(MIXED)
            .map(|reason| Row::without_trial(IN_TURN, reason)),
    );
    for (fault, question) in QUESTIONS {
        let count = rows.len();
        for trial in list_trials(fault) {
            let question = match trial.target.as_str() {
                "all" => question.into(),
                target => format!("{question}: {target}"),
            };
            rows.push(describe_trial(results, question, trial));
        }
        if rows.len() == count && !upgrade.changes.is_empty() {
            let reason = upgrade
                .skipped
                .get(fault)
                .map_or(explain_gap(results, fault), String::as_str);
            rows.push(Row::without_trial(question, reason));
        }
    }
    rows
}

/// Why an experiment that was planned has not run.
fn explain_gap(results: &Exploration, fault: &str) -> &'static str {
    let gaps = &results.not_covered;
    let has_fault = |name: &String| name.split(' ').next() == Some(fault);
    // No other experiment follows a `redeploy` on its machines.
    let can_explain = |name: &String| has_fault(name) || !name.starts_with(REDEPLOY);
    if gaps.not_run.iter().any(has_fault) {
        "the run has ended before it"
    } else if gaps.unsupported.keys().any(can_explain) {
        "see what was not covered"
    } else {
        "an experiment before it has failed"
    }
}

fn describe_trial<'a>(results: &Exploration, question: String, trial: &'a Trial) -> Row<'a> {
    let symptoms = describe_symptoms(trial);
    let (answer, details) = match results.is_safe(trial) {
        Some(true) if trial.fault == INTERRUPTION => {
            ("safe", "as far as kills at its replies can show".into())
        }
        Some(true) => ("safe", describe_outage(trial.outage)),
        Some(false) if shown_by(&results.findings, trial).is_some() => ("UNSAFE", symptoms),
        Some(false) if shown_by(&results.accepted, trial).is_some() => {
            ("unsafe", format!("accepted: {symptoms}"))
        }
        Some(false) => ("unsafe", format!("{symptoms}, but that rule is off")),
        None => (
            "unknown",
            trial
                .undecided
                .clone()
                .unwrap_or("it failed once, and that is not confirmed on new machines".into()),
        ),
    };
    Row {
        question,
        answer,
        details,
        trial: Some(trial),
    }
}

fn describe_order<'a>(results: &'a Exploration, order: &Order) -> Row<'a> {
    let question = format!("{IN_TURN}: {}", order.services.join(", "));
    let find = |name: &String| results.experiments.iter().find(|trial| trial.name == *name);
    let trials: Vec<&Trial> = order.experiments.iter().filter_map(find).collect();
    let deciding = trials
        .iter()
        .rfind(|trial| results.is_safe(trial) == order.is_safe);
    let Some(trial) = deciding else {
        return Row::without_trial(&question, explain_gap(results, MIXED));
    };
    let mut row = describe_trial(results, question, trial);
    row.details = match order.is_safe {
        Some(true) => describe_outage(order.outage),
        _ => format!("after {}: {}", trial.target, row.details),
    };
    row
}

fn describe_outage(outage: Option<f64>) -> String {
    match outage {
        Some(seconds) if seconds > 0.0 => format!("outage {seconds:.1}s"),
        Some(_) => "no outage".into(),
        None => String::new(),
    }
}

#[cfg(test)]
mod tests {
    use serde_json::{from_value, json};

    use super::*;

    #[test]
    fn unchanged_members_are_named_with_their_unversioned_images() {
        let keys = json!({"changes": {"web": ["environment"]}, "unchanged": ["api", "db"]});
        let mut upgrade: Upgrade = from_value(keys).unwrap();
        assert_eq!(
            describe_changes(&upgrade),
            ["web: environment", "api, db: no change"]
        );
        upgrade.unversioned_images.insert("app:latest".into());
        assert!(describe_changes(&upgrade)[2].contains("no upgrade of app:latest was tested"));
    }

    #[test]
    fn gap_of_a_redeploy_does_not_explain_another_experiment() {
        let mut results = Exploration::default();
        let gaps = &mut results.not_covered.unsupported;
        gaps.insert("redeploy app with an open request".into(), String::new());
        assert_eq!(
            explain_gap(&results, "forward"),
            "an experiment before it has failed"
        );
    }
}
