//! The embedded driver: clusters of 3, 10 and 50 members, and one of 500.

use std::fs;

use banquet_test_kit::Project;
use banquet_test_kit::measure::{Table, median, pair, time};

use crate::project;

/// Creation, destruction and memory a member.
pub fn measure(table: &mut Table, runs: usize) {
    for (members, limit) in [(3, 65.0), (10, 130.0), (50, 450.0)] {
        let project = project::cluster("driver: sandbox", members, "exec {}");
        let project = with_commands(project);
        let mut created = Vec::new();
        let mut destroyed = Vec::new();
        let mut kib = 0;
        for _ in 0..runs {
            created.push(time(&mut project.command("create")));
            kib = resident_kib(&project) / members as u64;
            destroyed.push(time(&mut project.command("destroy")));
        }
        table.timed(
            &format!("{members} sandboxes created"),
            median(created),
            limit,
        );
        table.timed(
            &format!("{members} sandboxes destroyed"),
            median(destroyed),
            limit,
        );
        let mebibytes = kib as f64 / 1024.0;
        table.plain(
            &format!("memory of each of {members} sandboxes"),
            &format!("{mebibytes:.1} MiB"),
        );
        table.promise(4.0, "MiB", mebibytes);
    }
}

/// The memory that 500 members need, in MiB.
const NEEDED: u64 = 4096;

/// A whole test of `count` members that resolve ten names each, against a tenth of them.
pub fn growth(table: &mut Table, runs: usize, count: usize) {
    let available = available_mib();
    if available < NEEDED {
        return println!(
            "Large clusters of sandboxes are not measured: {available} MiB of {NEEDED} are free"
        );
    }
    let few = count.div_ceil(10);
    let [large, small] = [count, few].map(|count| resolving(count, count.min(10)));
    let test = |project: &Project| time(&mut project.command("test --destroy=always"));
    let times = pair(runs, || test(&large), || test(&small));
    let what = format!("`test` of {count} sandboxes that resolve ten names each");
    table.ratio(&what, &times, &format!("{few} sandboxes"), 15.0);
}

/// A cluster of `count` members, each of which resolves the names of the last `resolved` ones.
fn resolving(count: usize, resolved: usize) -> Project {
    let names: String = (count - resolved + 1..=count)
        .map(|n| format!(" m{n}"))
        .collect();
    let file = "driver: sandbox\nverifier: dummy\nprovisioner: dummy";
    let step = format!(
        "{{step: 'exec {{}}', command: 'getent hosts{names} | wc -l', expect: {{matches: '^{resolved}$'}}}}"
    );
    project::cluster(file, count, &step)
}

fn available_mib() -> u64 {
    let output = fs::read_to_string("/proc/meminfo").unwrap_or_default();
    let line = output
        .lines()
        .find_map(|line| line.strip_prefix("MemAvailable:"));
    let kib = line.and_then(|line| line.split_whitespace().next()?.parse::<u64>().ok());
    kib.unwrap_or_default() / 1024
}

/// Proportional size of all processes of the sandbox that belong to this project, in KiB.
fn resident_kib(project: &Project) -> u64 {
    let label =
        banquet_core::state::project_id(project.path(), &banquet_core::Environment::default());
    let processes = fs::read_dir("/proc").into_iter().flatten().flatten();
    let ours = processes.filter(|entry| {
        let line = fs::read(entry.path().join("cmdline")).unwrap_or_default();
        let line = String::from_utf8_lossy(&line).into_owned();
        line.contains("__sandbox") && line.contains(&label)
    });
    ours.filter_map(|entry| {
        let sizes = fs::read_to_string(entry.path().join("smaps_rollup")).ok()?;
        let line = sizes.lines().find_map(|line| line.strip_prefix("Pss:"))?;
        line.split_whitespace().next()?.parse::<u64>().ok()
    })
    .sum()
}

/// `exec` needs a command; this rewrites the project's steps with one.
fn with_commands(project: Project) -> Project {
    let file = project.path().join("kitchen.yml");
    let text = fs::read_to_string(&file).expect("the project was just written");
    let text = text.replace("- exec ", "- command: \"true\"\n      step: exec ");
    fs::write(&file, text).expect("the project can be written");
    project
}
