//! The engine alone: members that cost nothing, and how what they cost grows with their number.

use banquet_test_kit::Project;
use banquet_test_kit::measure::{Table, median, millis, pair, peak, user};

use crate::project;

/// Create, converge, verify and destroy: the time and largest resident size of `count` members, and
/// of ten times as many. Twice as many need 4 times the processor time of half as many, if a member
/// costs the same in both.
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
    let many = members(count * 10);
    let (took, kib) = peak(&mut many.command("test --destroy=always"));
    let megabytes = kib as f64 * 1024.0 / 1e6;
    table.plain(
        &format!("{} dummy members, whole `test`", count * 10),
        &format!("{}, at most {megabytes:.0} MB", millis(took)),
    );
    table.promise(300.0, "MB", megabytes);
}

fn members(count: usize) -> Project {
    let plugins = "driver: dummy\ntransport: dummy\nprovisioner: dummy\nverifier: dummy";
    let suites: String = (1..=count).map(|n| format!("- name: m{n}\n")).collect();
    let block = |action: &str| -> String {
        let steps = (1..=count).map(|n| format!("    - {action} m{n}\n"));
        format!("  - concurrent:\n{}", steps.collect::<String>())
    };
    project::with_config(&format!(
        "{plugins}\nplatforms:\n- name: host\nsuites:\n{suites}multisuites:\n- name: bench\n  \
         steps:\n{}{}",
        block("converge"),
        block("verify")
    ))
}
