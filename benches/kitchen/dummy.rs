//! The engine alone: members that cost nothing, and how what they cost grows with their number.

use banquet_test_kit::Project;
use banquet_test_kit::measure::{Table, pair, peak, user};

use crate::project;

const PLUGINS: &str = "driver: dummy\ntransport: dummy\nprovisioner: dummy\nverifier: dummy";

/// A whole test of ten times `count` members, and the growth from half of `count` to twice as many.
pub fn measure(table: &mut Table, runs: usize, count: usize) {
    let (took, kib) = peak(&mut members(count * 10).command("test --destroy=always"));
    let what = format!("`test` of {} dummy members", count * 10);
    table.timed(&what, took, 15_000.0);
    let megabytes = kib as f64 * 1024.0 / 1e6;
    table.plain(
        &format!("{what}, peak memory"),
        &format!("{megabytes:.0} MB"),
    );
    table.promise(370.0, "MB", megabytes);
    if !cfg!(target_os = "linux") {
        return;
    }
    let [many, few] = [count * 2, count / 2].map(members);
    let test = |project: &Project| user(&mut project.command("test --destroy=always"));
    let found = pair(runs, || test(&many), || test(&few));
    let what = &format!("{} dummy members, processor time of the program", count * 2);
    table.ratio(what, &found, &format!("the same with {}", count / 2), 6.0);
}

/// A cluster that converges all members at once, and then verifies them.
fn members(count: usize) -> Project {
    let suites = project::names("m", count);
    let block = |action: &str| -> String {
        let steps = (1..=count).map(|n| format!("    - {action} m{n}\n"));
        format!("  - concurrent:\n{}", steps.collect::<String>())
    };
    project::with_config(&format!(
        "{PLUGINS}\nplatforms:\n- name: host\nsuites:\n{suites}multisuites:\n- name: bench\n  \
         steps:\n{}{}",
        block("converge"),
        block("verify")
    ))
}
