//! Counts the system calls and allocations of one small run. Unlike times, counts do not depend on the
//! speed of the machine. docs/design/performance.md says how to change the expected ones.

use std::collections::BTreeMap;

use banquet_test_kit::{Project, needs};

const EXPECTED_SYSTEM_CALLS: u64 = 2_500;
const EXPECTED_ALLOCATIONS: u64 = 74_500;

/// Calls whose number depends on the scheduler and on the layout of memory.
const NOT_COUNTED: &str = "futex,sched_yield,clock_nanosleep,?epoll_wait,epoll_pwait,%memory";

/// Output is written in batches, and the speed of the machine decides their number.
const BATCHED: [&str; 4] = ["pipe:", "/logs/", "/events.ndjson", "[eventfd]"];

/// Ten instances by themselves, and a cluster of ten.
fn project() -> Project {
    let members = (1..=10).map(|n| format!("member{n}"));
    let solo = (1..=10).map(|n| format!("solo{n}"));
    let suites = members.clone().chain(solo);
    let suites: String = suites.map(|name| format!("- name: {name}\n")).collect();
    let steps: String = members
        .map(|name| format!("  - converge {name}\n  - verify {name}\n"))
        .collect();
    let config = format!(
        "driver: dummy\nprovisioner: dummy\nverifier: dummy\nplatforms: [{{name: p}}]\n\
         suites:\n{suites}multisuites:\n- name: all\n  steps:\n{steps}"
    );
    let project = Project::new().file("kitchen.yml", &config);
    // `destroy` makes more calls if other tests have left a directory in the shared one.
    let temporary = project.path().join("home");
    project
        .no_other_env()
        .env("TMPDIR", temporary.to_str().unwrap())
        .env("PATH", "/usr/bin:/bin")
        .env("TZ", "UTC")
        .env("TOKIO_WORKER_THREADS", "2")
}

fn run(project: &Project) -> String {
    let ran = project.kitchen("test all-p solo").succeeds();
    ran.prints("<solo10-p>").prints("<member10-p>").err
}

fn count_system_calls() -> u64 {
    let command = format!("strace -f -y -o calls -e trace=!{NOT_COUNTED}");
    let project = project().behind(command.split(' '));
    run(&project);
    let trace = project.read("calls");
    let mut counts = BTreeMap::<&str, u64>::new();
    for name in trace.lines().filter_map(counted_call) {
        *counts.entry(name).or_default() += 1;
    }
    println!("{counts:?}");
    counts.values().sum()
}

/// The name of the call that begins in a line of strace, such as `7 close(3</etc/hosts>) = 0`.
fn counted_call(line: &str) -> Option<&str> {
    let (head, arguments) = line.split_once('(')?;
    let name = head.split_once(' ')?.1.trim_start();
    let is_name = name.chars().all(|it| it.is_alphanumeric() || it == '_');
    let file = arguments.split(',').next()?;
    let is_batched = name == "write" && BATCHED.iter().any(|part| file.contains(part));
    (is_name && !is_batched).then_some(name)
}

fn count_allocations() -> u64 {
    let report = run(&project().env("LD_PRELOAD", "libmemusage.so"));
    let calls = |function: &str| -> u64 {
        let (_, row) = report.split_once(&format!("{function}|")).expect(&report);
        let mut words = row.split_whitespace();
        words.find_map(|word| word.parse().ok()).expect(&report)
    };
    calls("malloc") + calls("realloc") + calls("calloc")
}

/// A busy machine only adds to a count, because timers fire more often. So the lowest one decides.
fn assert_count(what: &str, expected: u64, count: fn() -> u64) {
    let limit = expected + expected / 10;
    let mut lowest = u64::MAX;
    for _ in 0..3 {
        lowest = lowest.min(count());
        if lowest <= limit {
            break;
        }
    }
    println!("{lowest} {what}");
    assert!(
        lowest <= limit,
        "the run makes {lowest} {what}, which is more than a tenth above the expected {expected}"
    );
    assert!(
        lowest >= expected - expected / 5,
        "the run makes only {lowest} {what}: lower the expected {expected}, so that growth is noticed"
    );
}

#[needs("memusage")]
#[test]
fn allocations_have_not_grown() {
    assert_count("allocations", EXPECTED_ALLOCATIONS, count_allocations);
}

mod smoke {
    use super::*;

    #[needs("strace")]
    #[test]
    fn system_calls_have_not_grown() {
        assert_count("system calls", EXPECTED_SYSTEM_CALLS, count_system_calls);
    }
}
