//! Workloads, their checks, and faults of processes.

use std::process::Command;
use std::time::Duration;

use banquet_test_kit::Project;
use banquet_test_kit::measure::{Table, median, pair, processor, time};

use crate::faults::events;
use crate::project;

/// 5,000 operations a second for four seconds. Each value is the time at which it was printed.
const STEADY: &str = "import os, time
start = time.time()
for n in range(20000):
    time.sleep(max(0, start + n / 5000 - time.time()))
    os.write(1, f'invoke 1 add k {time.time():.6f}\\nok 1 add k\\n'.encode())";

/// 10,000 operations of ten processes on one register.
const REGISTER: &str = "import random
value, begun = 'nil', {}
for _ in range(20000):
    p = random.randrange(10)
    if p in begun:
        print('ok', p, begun.pop(p))
        continue
    name, value = random.choice([('read', value), ('write', random.randrange(5))])
    begun[p] = f'{name} k {value}'
    print('invoke', p, begun[p])";

/// 2,000 operations of 50 processes with unique values. Of 5 % the result is unknown, and half of
/// those have taken effect.
const UNIQUE_REGISTER: &str = "import random
random.seed(1)
value, begun, count = 'nil', {}, 0
while count < 2000 or begun:
    p = random.randrange(50)
    if p not in begun and count < 2000:
        count += 1
        begun[p] = random.choice([['read', 'k'], ['write', 'k', count], ['cas', 'k', value, count]])
        print('invoke', p, *begun[p])
    elif p in begun:
        operation, chance = begun.pop(p), random.random()
        works = chance > 0.025 and (operation[0] != 'cas' or operation[2] == value)
        if operation[0] == 'read':
            operation.append(value)
        elif works:
            value = operation[-1]
        print('info' if chance < 0.05 else 'ok' if works else 'fail', p, *operation)";

const KEEP_HISTORY: &str = "{command: cp $KITCHEN_HISTORY history}";

fn project(driver: &str, steps: &str) -> Project {
    project::with_config(&format!(
        "driver: {driver}\nplatforms: [{{name: p}}]\nsuites: [{{name: a}}]\nmultisuites: [{{name: c, steps: [setup a, {steps}]}}]\n"
    ))
}

fn client(code: &str, check: &str) -> Project {
    let project = project(
        "sandbox",
        &format!("{{workload: {{command: python3 client; times >times}}, check: {check}}}"),
    );
    std::fs::write(project.path().join("client"), code).expect("written");
    project
}

/// The processor seconds of a `test` without those of its client.
fn cost(code: &str) -> f64 {
    let project = client(code, KEEP_HISTORY);
    let all = processor(&mut project.command("test")).as_secs_f64();
    let times = std::fs::read_to_string(project.path().join("times")).expect("a file");
    all - sum_times(&times)
}

/// The seconds in the output of the shell's `times`, all of which are below a minute.
fn sum_times(output: &str) -> f64 {
    output
        .split(['m', 's'])
        .filter_map(|it| it.parse::<f64>().ok())
        .sum()
}

/// The processor time of a reader that only wakes for each operation, as it must to know its time.
fn cost_of_reading() -> Duration {
    let script = r#"python3 -c "$0" | { cat >/dev/null; times; }"#;
    let output = Command::new("sh")
        .args(["-c", script, STEADY])
        .output()
        .expect("sh runs");
    Duration::from_secs_f64(sum_times(&String::from_utf8_lossy(&output.stdout)))
}

/// The p99 error of the times in a history, in microseconds. The client and the kitchen share a processor,
/// because the host of a virtual machine can stop the kitchen's while the client's goes on.
fn error_of_times() -> f64 {
    let project = client(STEADY, KEEP_HISTORY);
    time(&mut project::on_one_processor(&project, "test"));
    let history = std::fs::read_to_string(project.path().join("history")).expect("a file");
    let delay = |line: &str| {
        Some(
            line.split(' ').next()?.parse::<f64>().ok()?
                - line.split(' ').nth(5)?.parse::<f64>().ok()?,
        )
    };
    let mut delays: Vec<_> = history.lines().filter_map(delay).collect();
    delays.sort_by(f64::total_cmp);
    (delays[delays.len() * 99 / 100] - delays[0]) * 1e6
}

pub fn measure(table: &mut Table, runs: usize) {
    let one_operation = STEADY.replace("20000", "1");
    let ours = || Duration::from_secs_f64((cost(STEADY) - cost(&one_operation)).max(0.0));
    let costs = pair(runs, ours, cost_of_reading);
    let percent = costs.ours.as_secs_f64() / 4.0 * 100.0;
    let what = format!("workload of 5,000 operations a second, {percent:.1}% of a processor");
    table.ratio(&what, &costs, "`cat` of its output", 4.5);

    let error = error_of_times();
    table.plain("error of 99 in 100 of its times", &format!("{error:.0} µs"));
    table.promise(3000.0, " µs", error);

    let took = time(&mut client(REGISTER, "register").command("test"));
    table.timed(
        "whole `test` with a register of 10,000 operations",
        took,
        700.0,
    );

    let project = project::with_config("").file("client", UNIQUE_REGISTER);
    time(
        Command::new("sh")
            .args(["-c", "python3 client >history"])
            .current_dir(project.path()),
    );
    let took = time(&mut project.command("check history"));
    table.timed(
        "`check` of 2,000 operations by 50 processes, unique values",
        took,
        25.0,
    );
}

/// The time until a process is paused must be at most `most` starts of a process.
pub fn process_fault(table: &mut Table, driver: &str, name: &str, most: f64) {
    let project = project(
        driver,
        "{step: exec a, command: 'tail -f /dev/null >/dev/null 2>&1 &'}, {step: pause a, process: tail, for: 1ms, repeat: 11, retries: 3}",
    );
    time(&mut project.command("test"));
    let set = events(&project)
        .into_iter()
        .filter(|it| it["event"] == "fault_set");
    let took = median(
        set.filter_map(|it| it["took"].as_f64())
            .map(Duration::from_secs_f64)
            .collect(),
    );
    table.timed(&format!("pause of a process in force, {name}"), took, most);
}
