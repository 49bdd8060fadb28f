//! Commands that only read, beside a process that does nothing.

use std::process::Command;

use banquet_test_kit::measure::{Table, pair, time};

use crate::project::{self, names};

/// Ten suites on ten platforms, and the same as ten clusters.
pub fn measure(table: &mut Table, runs: usize) {
    let matrix = format!("platforms:\n{}suites:\n{}", names("p", 10), names("s", 10));
    let steps: String = (1..=10).map(|n| format!("  - converge s{n}\n")).collect();
    let clusters = format!("driver: dummy\n{matrix}multisuites:\n- name: all\n  steps:\n{steps}");
    let [hundred, clusters] = [matrix, clusters].map(|text| project::with_config(&text));
    let many = project::with_config(&format!(
        "platforms:\n{}suites:\n{}",
        names("p", 100),
        names("s", 100)
    ));
    let as_found = project::with_config(&format!(
        "platforms:\n{}suites:\n{}",
        names("p", 40),
        names("s", 43)
    ));
    for (what, project, command, most) in [
        ("`list` of 100 instances", &hundred, "list", 8.0),
        ("`plan` of 100 instances", &clusters, "plan", 12.0),
        ("`list` of 10,000 instances", &many, "list", 70.0),
        ("`validate` of 1,720 instances", &as_found, "validate", 15.0),
    ] {
        let found = pair(
            runs * 3,
            || time(&mut project.command(command)),
            || time(&mut Command::new("true")),
        );
        table.ratio(what, &found, "an empty process", most);
    }
    complete(table, runs);
    pairs(table, runs);
    warnings(table, runs);
}

/// All pairs of four roles on five platforms, beside as many clusters with one platform each.
fn pairs(table: &mut Table, runs: usize) {
    let choice = "  platforms: {s1: all, s2: all, s3: all, s4: all}\n  combinations: pairs\n";
    let [mixed, plain] = [(5, choice), (25, "")].map(|(platforms, keys)| {
        project::with_config(&format!(
            "driver: dummy\nplatforms:\n{}suites:\n{}multisuites:\n- name: m\n{keys}  steps: [converge all]\n",
            names("p", platforms),
            names("s", 4)
        ))
    });
    let found = pair(
        runs * 3,
        || time(&mut mixed.command("plan")),
        || time(&mut plain.command("plan")),
    );
    table.ratio(
        "`plan` of all pairs of four roles",
        &found,
        "25 clusters on one platform each",
        1.5,
    );
}

/// Ten times as many warnings may take about ten times as long.
fn warnings(table: &mut Table, runs: usize) {
    for (what, setting, separator) in [
        ("unknown keys", "atributes: 1", "\n  "),
        (
            "unknown keys of a plugin, in one line",
            "driver: {slep: 1}",
            " ",
        ),
    ] {
        let [many, few] = [10_000, 1000].map(|count| {
            let suite = |n| format!("{{name: s{n}, {setting}}},{separator}");
            let suites: String = (0..count).map(suite).collect();
            project::with_config(&format!(
                "driver: dummy\nplatforms: [{{name: p}}]\nsuites: [{suites}]\n"
            ))
        });
        let found = pair(
            runs.min(3),
            || time(&mut many.command("validate")),
            || time(&mut few.command("validate")),
        );
        table.ratio(
            &format!("`validate` of 10,000 {what}"),
            &found,
            "1,000",
            15.0,
        );
    }
}

/// A shell that asks for names, in a project as large as the largest that people wrote.
fn complete(table: &mut Table, runs: usize) {
    let (suites, platforms) = (names("s", 43), names("p", 40));
    let project = project::with_config(&format!("platforms:\n{platforms}suites:\n{suites}"));
    let ask = || project::complete(&project);
    let output = ask().output().expect("names");
    let output = String::from_utf8_lossy(&output.stdout).into_owned();
    assert!(output.contains("s1-p1"), "{output}");
    let found = pair(
        runs * 3,
        || time(&mut ask()),
        || time(&mut Command::new("true")),
    );
    let what = "a name completed, of 1,720 instances";
    table.ratio(what, &found, "an empty process", 15.0);
}
