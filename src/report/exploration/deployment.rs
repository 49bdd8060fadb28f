//! The table of an upgrade, which answers "how can I deploy this?".

use std::collections::BTreeMap;

use banquet_core::explore::{Exploration, Order, Trial, Upgrade};
use banquet_sdk::releases::MOUNTED_CODE;

use super::table::{list, shown_by};

pub const TITLES: [&str; 3] = ["question", "answer", "details"];
pub const LEGEND: &str = "An answer in capitals is a finding. The outage is the time in which the check failed or hung.\nLong locks on large tables show only if `--prepare` stores that much data.";

/// The faults of the rows after the orders, each with its question.
const QUESTIONS: [(&str, &str); 6] = [
    ("rollback", "go back"),
    ("forward", "go forward again"),
    ("redeploy", "restart a new replica"),
    ("waiting-jobs", "upgrade with waiting jobs"),
    ("slow-migration", "upgrade with a slow migration"),
    (INTERRUPTION, "interrupt the migration"),
];
const INTERRUPTION: &str = "interrupted-migration";
const MIXED: &str = "mixed";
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

/// One line for the members that have the same changes.
pub fn describe_changes(upgrade: &Upgrade) -> Vec<String> {
    let mut groups: BTreeMap<&Vec<String>, Vec<String>> = BTreeMap::new();
    for (member, changes) in &upgrade.changes {
        groups.entry(changes).or_default().push(member.clone());
    }
    let describe = |(changes, members): (&Vec<String>, Vec<String>)| {
        format!("{}: {}", list(&members), changes.join(", "))
    };
    groups.into_iter().map(describe).collect()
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
    if gaps.not_run.iter().any(has_fault) {
        "the run has ended before it"
    } else if gaps.unsupported.is_empty() {
        "an experiment before it has failed"
    } else {
        "see what was not covered"
    }
}

fn describe_trial<'a>(results: &Exploration, question: String, trial: &'a Trial) -> Row<'a> {
    let rules = trial.broken.join(", ");
    let (answer, details) = match results.is_safe(trial) {
        Some(true) if trial.fault == INTERRUPTION => {
            ("safe", "as far as kills at its replies can show".into())
        }
        Some(true) => ("safe", describe_outage(trial.outage)),
        Some(false) if shown_by(&results.findings, trial).is_some() => {
            ("UNSAFE", format!("breaks `{rules}`"))
        }
        Some(false) if shown_by(&results.accepted, trial).is_some() => {
            ("unsafe", "accepted".into())
        }
        Some(false) => ("unsafe", format!("the rule `{rules}` is off")),
        None => (
            "unknown",
            trial
                .undecided
                .clone()
                .unwrap_or("it failed once, and not on new machines".into()),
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
