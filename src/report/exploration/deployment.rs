//! "How to deploy": the advice on an upgrade, and the table of the experiments on which it rests.

use std::collections::BTreeMap;

use banquet_core::explore::{Advice, Exploration, Order, Trial, Upgrade};

use super::table::{list, shown_by};

pub const WAY_BACK: &str = "To go back:";
pub const TITLES: [&str; 3] = ["question", "answer", "details"];
/// Those of SQL Server, Oracle, MySQL, PostgreSQL, PgBouncer and CockroachDB.
const DATABASE_PORTS: [u16; 6] = [1433, 1521, 3306, 5432, 6432, 26257];

/// The faults of the rows after the orders, each with its question.
const QUESTIONS: [(&str, &str); 6] = [
    (ROLLBACK, "go back"),
    (FORWARD, "go forward again"),
    (REDEPLOY, "restart a new replica"),
    ("waiting-jobs", "upgrade with waiting jobs"),
    ("slow-migration", "upgrade with a slow migration"),
    (INTERRUPTION, "interrupt the migration"),
];
const FORWARD: &str = "forward";
const ROLLBACK: &str = "rollback";
const INTERRUPTION: &str = "interrupted-migration";
const IDLE: &str = "idle";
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
    let services = upgrade.list_overlooked();
    (!services.is_empty()).then(|| {
        format!(
            "Only mounted files change for {}. `docker compose up -d` restarts no running service for that, so your deployment must.",
            list(&services)
        )
    })
}

/// The lines below the summary. Commands are indented.
pub fn describe_advice(advice: &Advice) -> Vec<String> {
    let indent = |commands: &[String]| -> Vec<String> {
        let lines = commands.iter().flat_map(|command| command.lines());
        lines.map(|line| format!("  {line}")).collect()
    };
    let mut lines = indent(&advice.commands);
    lines.extend(advice.notes.clone());
    if !advice.commands_back.is_empty() {
        lines.push(WAY_BACK.into());
        lines.extend(indent(&advice.commands_back));
    }
    lines
}

/// The sentences below the table, as far as they concern these `rows`.
pub fn explain_rows(results: &Exploration, upgrade: &Upgrade, rows: &[Row<'_>]) -> Vec<String> {
    let mut lines = Vec::new();
    if rows.iter().any(|row| row.answer == "UNSAFE") {
        lines.push("UNSAFE in capitals fails the run.".into());
    }
    if rows.iter().any(|row| row.details.starts_with("outage")) {
        lines.push("The outage is the time in which the check failed or hung.".into());
    }
    let mut ports = results.map.edges.iter().flat_map(|edge| &edge.ports);
    let has_database = ports.any(|(port, _)| DATABASE_PORTS.contains(port));
    if has_database && rows.iter().any(|row| row.answer == "safe") {
        lines.push(
            "Long locks on large tables show only if `--prepare` stores that much data.".into(),
        );
        if let Some(reason) = upgrade.skipped.get(INTERRUPTION) {
            lines.push(format!(
                "If a server migrates when it starts, that was not interrupted: {reason}."
            ));
        }
    }
    lines
}

/// It leaves out the experiments that cannot apply to the cluster, or after a failure.
pub fn list_rows<'a>(results: &'a Exploration, upgrade: &Upgrade) -> Vec<Row<'a>> {
    let list_trials = |fault: &'static str| {
        let all = results.experiments.iter();
        let plain = all.filter(move |trial| trial.fault == fault && trial.variation != IDLE);
        plain.map(|trial| find_failed_twin(results, trial).unwrap_or(trial))
    };
    let mut rows = Vec::new();
    for trial in list_trials("upgrade") {
        rows.push(describe_trial(results, "upgrade all at once".into(), trial));
    }
    let orders = upgrade.orders.iter();
    rows.extend(orders.filter_map(|order| describe_order(results, order)));
    for (fault, question) in QUESTIONS {
        let count = rows.len();
        for trial in list_trials(fault) {
            let question = match trial.target.as_str() {
                "all" => question.into(),
                target => format!("{question}: {target}"),
            };
            rows.push(describe_trial(results, question, trial));
        }
        if rows.len() == count
            && !upgrade.changes.is_empty()
            && !upgrade.skipped.contains_key(fault)
        {
            rows.extend(describe_gap(results, question, fault));
        }
    }
    rows
}

/// The same experiment without requests decides the answer, if it has failed.
fn find_failed_twin<'a>(results: &'a Exploration, plain: &Trial) -> Option<&'a Trial> {
    let name = format!("{}, {IDLE}", plain.name);
    let mut trials = results.experiments.iter();
    trials.find(|trial| trial.name == name && results.is_safe(trial) != Some(true))
}

/// The row of an experiment that was planned and has not run. None if it needs one that has failed.
fn describe_gap<'a>(results: &Exploration, question: &str, fault: &str) -> Option<Row<'a>> {
    let gaps = &results.not_covered;
    let has_fault = |name: &String| name.split(' ').next() == Some(fault);
    // No other experiment follows a `redeploy` on its machines.
    let can_explain = |name: &String| has_fault(name) || !name.starts_with(REDEPLOY);
    let reason = if gaps.not_run.iter().any(has_fault) {
        "the run has ended before it"
    } else if has_failed(results, "upgrade") || (fault == FORWARD && has_failed(results, ROLLBACK))
    {
        return None;
    } else if gaps.unsupported.keys().any(can_explain) {
        "see what was not covered"
    } else {
        "the run did not get to it"
    };
    Some(Row {
        question: question.into(),
        answer: "not tried",
        details: reason.into(),
        trial: None,
    })
}

fn has_failed(results: &Exploration, fault: &str) -> bool {
    let mut trials = results.experiments.iter();
    trials.any(|trial| trial.fault == fault && results.is_safe(trial) == Some(false))
}

fn describe_trial<'a>(results: &Exploration, question: String, trial: &'a Trial) -> Row<'a> {
    let broken = trial.broken.iter();
    let symptoms: Vec<String> = broken.map(|rule| trial.describe_symptom(rule)).collect();
    let symptoms = symptoms.join(" and ");
    let (answer, details) = match results.is_safe(trial) {
        Some(true) if trial.fault == INTERRUPTION => {
            ("safe", "as far as kills at its replies can show".into())
        }
        Some(true) if trial.fault == ROLLBACK && has_failed(results, FORWARD) => {
            ("safe", "only if you never go forward again".into())
        }
        Some(true) => ("safe", describe_outage(trial.outage)),
        Some(false) if shown_by(&results.findings, trial).is_some() => ("UNSAFE", symptoms),
        Some(false) if shown_by(&results.accepted, trial).is_some() => {
            ("unsafe", format!("accepted: {symptoms}"))
        }
        Some(false) => ("unsafe", format!("{symptoms}, but its rule is off")),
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

fn describe_order<'a>(results: &'a Exploration, order: &Order) -> Option<Row<'a>> {
    let question = format!("{IN_TURN}: {}", order.services.join(", "));
    let find = |name: &String| results.experiments.iter().find(|trial| trial.name == *name);
    let trials: Vec<&Trial> = order.experiments.iter().filter_map(find).collect();
    let deciding = trials
        .iter()
        .rfind(|trial| results.is_safe(trial) == order.is_safe);
    let Some(trial) = deciding else {
        return describe_gap(results, &question, MIXED);
    };
    let mut row = describe_trial(results, question, trial);
    row.details = match order.is_safe {
        Some(true) if order.experiments.len() > order.services.len() => {
            let outage = describe_outage(order.outage);
            format!("{outage}, with one replica before the others")
        }
        Some(true) => describe_outage(order.outage),
        _ => format!("after {}: {}", trial.target, row.details),
    };
    Some(row)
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
        let row = describe_gap(&results, "", FORWARD).unwrap();
        assert_eq!(row.details, "the run did not get to it");
    }
}
