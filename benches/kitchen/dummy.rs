//! The engine alone: members that cost nothing, and how what they cost grows with their number.

use banquet_test_kit::Project;
use banquet_test_kit::measure::{Table, median, millis, pair, peak, user};

use crate::project;

const PLUGINS: &str = "driver: dummy\ntransport: dummy\nprovisioner: dummy\nverifier: dummy";

/// Create, converge, verify and destroy: the time and largest resident size of `count` members.
/// Twice as many need 4 times the processor time of half as many, if a member costs the same in both.
pub fn measure(table: &mut Table, runs: usize, count: usize) {
    let project = members(count);
    let (times, sizes): (Vec<_>, Vec<_>) = (0..runs)
        .map(|_| peak(&mut project.command("test --destroy=always")))
        .unzip();
    let size = sizes.into_iter().max().unwrap_or_default() / 1024;
    table.plain(
        &format!("{count} dummy members, whole `test`"),
        &format!("{}, at most {size} MiB", millis(median(times))),
    );
    if !cfg!(target_os = "linux") {
        return;
    }
    let [many, few] = [count * 2, count / 2].map(members);
    let test = |project: &Project| user(&mut project.command("test --destroy=always"));
    let found = pair(runs, || test(&many), || test(&few));
    let what = &format!("{} dummy members, processor time of the program", count * 2);
    table.compared(what, &found, &format!("the same with {}", count / 2));
    table.promise(5.0, "", found.ratio);
    table.plain(what, &millis(found.ours));
    table.promise(3.0, "s", found.ours.as_secs_f64());
}

/// Instances outside of clusters, one for each platform and suite.
pub fn instances(platforms: usize, suites: usize) -> Project {
    let (platforms, suites) = (project::names("p", platforms), project::names("s", suites));
    project::with_config(&format!(
        "{PLUGINS}\nplatforms:\n{platforms}suites:\n{suites}"
    ))
}

/// A cluster that converges all members at once, and then verifies them.
pub fn members(count: usize) -> Project {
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
