//! The table of the delays: one row for each rule and service.

use std::collections::BTreeMap;

use banquet_core::explore::{Delay, Exploration};
use banquet_core::plan::and_more;

pub const TITLES: [&str; 4] = ["at worst", "rule", "faulty service", "experiment"];
pub const LEGEND: &str =
    "These failures ended by themselves. With `--fail-on any`, each fails the run.";

pub struct Row<'a> {
    pub longest: &'a Delay,
    /// The number of further experiments that showed it.
    others: usize,
}

impl Row<'_> {
    pub fn cells(&self) -> [String; 4] {
        let delay = self.longest;
        let services: Vec<&str> = delay.causes.iter().map(String::as_str).collect();
        [
            delay.describe_symptom(),
            delay.rule.clone(),
            services.join(", "),
            format!("{}{}", delay.experiment, and_more(self.others)),
        ]
    }
}

/// The longest comes first.
pub fn list_rows(results: &Exploration) -> Vec<Row<'_>> {
    let mut rows: BTreeMap<_, Row<'_>> = BTreeMap::new();
    for delay in &results.delays {
        rows.entry((&delay.rule, &delay.causes))
            .and_modify(|row| {
                row.others += 1;
                if delay.seconds > row.longest.seconds {
                    row.longest = delay;
                }
            })
            .or_insert(Row {
                longest: delay,
                others: 0,
            });
    }
    let mut rows: Vec<Row<'_>> = rows.into_values().collect();
    rows.sort_by(|first, second| second.longest.seconds.total_cmp(&first.longest.seconds));
    rows
}
