//! Processes that run beside steps, and `--concurrency`.

use crate::faults::undoing::dummies;
use crate::support::{Project, needs};

#[test]
fn what_runs_beside_steps_ends_with_them_and_either_failure_counts() {
    let block = |beside: &str, step: &str| {
        format!(
            "  - during: {{step: run, command: {beside}}}\n    steps:\n    - step: run\n      command: {step}\n"
        )
    };
    let ran = dummies(&block("sleep 600", "'true'")).kitchen("test");
    ran.succeeds().prints("during run sleep 600: run true");
    dummies(&block("sleep 600", "'false'"))
        .kitchen("test")
        .exits(10);
    dummies(&block("'false'", "sleep 600"))
        .kitchen("test")
        .exits(10);
    dummies(&format!(
        "{}    timeout: 100ms\n",
        block("sleep 600", "sleep 600")
    ))
    .kitchen("test")
    .exits(10);
}

#[needs("time")]
#[test]
fn concurrency_raises_how_many_members_are_created_at_once() {
    let each = |line: &str| String::from_iter((1..=20).map(|n| format!("{line}{n}\n")));
    let file = format!(
        "driver: {{name: dummy, sleep: 1}}\ntransport: dummy\nprovisioner: dummy\nplatforms: [{{name: host}}]\n\
         suites:\n{}multisuites:\n- name: many\n  steps:\n{}",
        each("- name: m"),
        each("  - converge m"),
    );
    for (arguments, most) in [("create", 16), ("create --concurrency 18", 18)] {
        let said = Project::new()
            .file("kitchen.yml", &file)
            .kitchen(arguments)
            .succeeds()
            .transcript();
        let running = said.lines().scan(0, |count, line| {
            *count += i32::from(line.contains("Creating <m"))
                - i32::from(line.contains("Finished creating <m"));
            Some(*count)
        });
        assert_eq!(running.max(), Some(most), "{said}");
    }
}
