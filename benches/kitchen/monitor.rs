//! The cost of monitoring: the same command with it, and with `KITCHEN_MONITOR=off`.

use std::fs;
use std::process::Command;
use std::time::Duration;

use banquet_test_kit::measure::{Pair, Table, pair, time};
use banquet_test_kit::{Project, repository};

use crate::project;

const TEST: &str = "test --destroy=always";
const MAX_TEST_RATIO: f64 = 1.2;
const MAX_TRANSFER_RATIO: f64 = 1.2;

/// Accepts one connection after another, and discards the data.
const SINK: &str = r#"perl -MIO::Socket -e '
    $server = IO::Socket::INET->new(LocalPort => 7000, Listen => 9) or die;
    exit if fork; close STDOUT; close STDERR;
    while ($client = $server->accept) { 1 while sysread $client, $data, 65536; close $client }'"#;

/// Takes a host and a number of MiB, and ends when the sink has read them.
const SOURCE: &str = r#"perl -MIO::Socket -e '
    $sink = IO::Socket::INET->new("$ARGV[0]:7000") or die; $data = "x" x 65536;
    syswrite $sink, $data or die for 1 .. 16 * $ARGV[1];
    shutdown $sink, 1; sysread $sink, $data, 1'"#;

pub fn hello_db(table: &mut Table, runs: usize) {
    let project = project::with_config("");
    project.copy_from(&repository().join("fixtures/hello-db"));
    let times = compare(&project, runs, time);
    add_row(table, "`test` of hello-db", &times, MAX_TEST_RATIO);
}

pub fn containers(table: &mut Table, driver: &str, runs: usize) {
    let project = ring(driver, 3, "httpd -p 7000 -h /etc", |next| {
        format!("wget -q -O- http://{next}:7000/hostname")
    });
    let times = compare(&project, runs, time);
    add_row(table, "`test` of 3 containers", &times, MAX_TEST_RATIO);
}

/// The sender times the transfer, so the rest of the run does not dilute the ratio.
pub fn throughput(table: &mut Table, runs: usize, mebibytes: usize) {
    let project = ring("sandbox", 2, SINK, |next| match next {
        "m2" => format!(
            "start=$(date +%s%N) && {SOURCE} m2 {mebibytes} && echo nanos=$(($(date +%s%N) - start))"
        ),
        _ => "hostname".into(),
    });
    let times = compare(&project, runs, |command| {
        let output = command.output().expect("the kitchen starts");
        assert!(output.status.success(), "{output:?}");
        let log = project.read(".kitchen/logs/m1-host.log");
        let nanos = log
            .lines()
            .rev()
            .find_map(|line| line.split_once("nanos=")?.1.parse().ok());
        Duration::from_nanos(nanos.expect("the sender prints its time"))
    });
    let title = format!("{mebibytes} MiB between two sandboxes");
    add_row(table, &title, &times, MAX_TRANSFER_RATIO);
}

/// Each member has two flows. A cost that grew with the square of the members would raise the ratio.
pub fn growth(table: &mut Table, runs: usize, members: usize) {
    let [small, large] = [members / 10, members].map(|count| {
        let count = count.max(2);
        let project = ring("sandbox", count, SINK, |next| format!("{SOURCE} {next} 0"));
        let times = compare(&project, runs, time);
        let title = format!("`test` of a ring of {count} sandboxes");
        table.compared(&title, &times, "not monitored");
        times.ratio
    });
    let growth = large / small;
    table.plain(
        "the larger ring's ratio by the smaller one's",
        &format!("{growth:.2}"),
    );
    table.promise(MAX_TEST_RATIO, "", growth);
}

/// Every member starts `server`, and then runs `client` with the name of the next member.
fn ring(driver: &str, members: usize, server: &str, client: impl Fn(&str) -> String) -> Project {
    let (mut suites, mut converge, mut verify) = (String::new(), String::new(), String::new());
    for n in 1..=members {
        let command = client(&format!("m{}", n % members + 1));
        suites += &format!("- {{name: m{n}, verifier: {{command: {command:?}}}}}\n");
        converge += &format!("converge m{n}, ");
        verify += &format!("verify m{n}, ");
    }
    project::with_config(&format!(
        "driver: {driver}\nprovisioner: {{name: shell, command: {server:?}}}\n\
         verifier: {{name: shell, remote_exec: true}}\nplatforms: [{{name: host}}]\nsuites:\n{suites}\
         multisuites:\n- name: bench\n  steps:\n  - concurrent: [{converge}]\n  - concurrent: [{verify}]\n"
    ))
}

fn compare(project: &Project, runs: usize, measure: impl Fn(&mut Command) -> Duration) -> Pair {
    let times = pair(
        runs,
        || measure(project.command(TEST).env_remove("KITCHEN_MONITOR")),
        || measure(project.command(TEST).env("KITCHEN_MONITOR", "off")),
    );
    if !has_recorded_flows(project) {
        println!("The next row excludes the counting of packets: no flow was recorded");
    }
    times
}

fn has_recorded_flows(project: &Project) -> bool {
    let runs = fs::read_dir(project.path().join(".kitchen/runs")).expect("runs");
    runs.flatten()
        .filter_map(|run| fs::read_to_string(run.path().join("timeline.jsonl")).ok())
        .any(|timeline| timeline.contains(r#""kind":"flow""#))
}

fn add_row(table: &mut Table, title: &str, times: &Pair, limit: f64) {
    table.ratio(title, times, "not monitored", limit);
}
