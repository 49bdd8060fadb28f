//! The same exploration on four copies of a cluster and on one.

use std::collections::BTreeSet;
use std::time::{Duration, Instant};

use banquet_test_kit::measure::{Pair, Table};
use banquet_test_kit::repository;
use serde_json::Value;

use crate::project;

/// The budget lets both run every experiment, which takes minutes. A smoke test runs only the first ones.
pub fn measure(table: &mut Table, is_smoke: bool) {
    let budget = if is_smoke { "10s" } else { "1h" };
    let [(four, with_four), (one, with_one)] = [4, 1].map(|copies| explore(copies, budget));
    assert!(
        is_smoke || with_four == with_one,
        "{with_four:?} differs from {with_one:?}"
    );
    let what = format!(
        "`explore -c 4`: {} experiments on sandboxes",
        with_four.len()
    );
    table.ratio(&what, &Pair::new(four, one), "`-c 1`", 0.35);
}

/// Returns the time, and the names of the experiments.
fn explore(copies: usize, budget: &str) -> (Duration, BTreeSet<String>) {
    println!("Exploring with -c {copies}");
    let project = project::with_config("").env("FIXED", "1");
    project.copy_from(&repository().join("fixtures/explore"));
    let mut command = project.command(&format!(
        "explore -c {copies} --budget {budget} --format json"
    ));
    let started = Instant::now();
    let output = command.output().expect("the kitchen starts");
    let took = started.elapsed();
    assert!(output.status.success(), "{output:?}");
    let results: Value = serde_json::from_slice(&output.stdout).expect("JSON");
    let experiments = results["experiments"].as_array().expect("experiments");
    (
        took,
        experiments
            .iter()
            .map(|it| it["name"].to_string())
            .collect(),
    )
}
