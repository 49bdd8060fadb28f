//! The embedded driver: clusters of 3, 10 and 50 members, and one of 500.

use std::fs;

use banquet_test_kit::Project;
use banquet_test_kit::measure::{Table, median, millis, time};

use crate::project;

/// Creation, destruction and memory a member.
pub fn measure(table: &mut Table, runs: usize) {
    for members in [3, 10, 50] {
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
        table.plain(
            &format!("{members} sandbox members"),
            &format!(
                "created in {}, destroyed in {}, {:.1} MiB each",
                millis(median(created)),
                millis(median(destroyed)),
                kib as f64 / 1024.0
            ),
        );
    }
}

/// The memory that 500 members need, in MiB.
const NEEDED: u64 = 4096;

/// Says so if the memory is too small for 500 members.
pub fn has_memory_for_large_cluster() -> bool {
    let available = available_mib();
    if available < NEEDED {
        println!(
            "Large clusters of sandboxes are not measured: {available} MiB of {NEEDED} are free"
        );
    }
    available >= NEEDED
}

/// A cluster of `count` members, each of which resolves the names of the last `resolved` ones.
pub fn resolving(count: usize, resolved: usize) -> Project {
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
