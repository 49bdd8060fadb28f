//! `kitchen serve` with many clients, stored runs and sites.

use std::io::{self, BufRead};
use std::time::{Duration, Instant};

use banquet_test_kit::Project;
use banquet_test_kit::chromium::{Chromium, is_there};
use banquet_test_kit::measure::{Table, median, pair};
use banquet_test_kit::memory::read_peak_kib;
use banquet_test_kit::serve::{Server, eventually};

use crate::project;

fn running(script: &str) -> Project {
    let config = "driver: dummy\nplatforms: [{name: host}]\nsuites: [{name: a}]\n\
                  multisuites: [{name: bench, steps: [setup a, {step: run, command: perl print.pl}]}]\n";
    project::with_config(config).file("print.pl", &format!("$| = 1; {script}"))
}

/// The printer pauses for a fixed time, so it cannot catch up after it was held up.
pub fn clients(table: &mut Table, runs: usize, count: usize) {
    let project = running(
        r#"for (1..500) { print "line $_: fetched a package of some length in 12 ms\n" x 100; select undef, undef, undef, 0.01 }"#,
    );
    let server = Server::start(&project, "");
    let seconds = |count: usize| {
        let run = server.queue("test");
        std::thread::scope(|scope| {
            for _ in 0..count {
                let mut events = server.open("GET", &format!("{run}/events"), &[], "");
                scope.spawn(move || {
                    assert!(io::copy(&mut events, &mut io::sink()).expect("events") > 2_000_000);
                });
            }
        });
        let seconds = server.await_end(&run)["seconds"].as_f64();
        Duration::from_secs_f64(seconds.expect("a duration"))
    };
    let found = pair(runs, || seconds(count), || seconds(0));
    table.ratio(
        &format!("serve: 10,000 lines a second with {count} clients"),
        &found,
        "no client",
        1.1,
    );
    let megabytes = read_peak_kib(server.id()).unwrap_or_default() as f64 * 1024.0 / 1e6;
    table.plain("serve: its peak memory", &format!("{megabytes:.0} MB"));
    table.promise(90.0, "MB", megabytes);
}

/// From the moment at which a command prints a line until the page has it.
pub fn latency(table: &mut Table, lines: usize) {
    if let Err(reason) = is_there() {
        return println!("The page is not measured: {reason}");
    }
    let project = running(&format!(
        r#"use Time::HiRes qw(time sleep); print "waiting\n"; sleep 0.05 until -e "go";
           for (1..{lines}) {{ sleep 0.137; printf "at %.0f\n", 1000 * time }} print "done\n""#
    ));
    let server = Server::start(&project, "");
    let run = server.queue("test");
    let mut page = Chromium::visit(
        &server.link.replace('#', &format!("?run={}#", &run[5..])),
        true,
    );
    page.wait_for("document.getElementById('output').textContent.includes('waiting')");
    page.eval(
        r"const pre = document.getElementById('output'); window.delays = new Map(); new MutationObserver(() => {
            for (const [, at] of pre.textContent.matchAll(/at (\d+)/g)) if (!delays.has(at)) delays.set(at, Date.now() - at);
        }).observe(pre, {childList: true})",
    );
    project.write("go", "");
    server
        .open("GET", &format!("{run}/events"), &[], "")
        .lines()
        .for_each(drop);
    page.wait_for(&format!("delays.size == {lines}"));
    let slowest = page
        .eval("Math.max(...delays.values())")
        .as_f64()
        .expect("a number");
    table.plain(
        &format!("serve: the slowest of {lines} lines to reach the page"),
        &format!("{slowest} ms"),
    );
    table.promise(300.0, "ms", slowest);
}

pub fn list(table: &mut Table, runs: usize, stored: usize) {
    let project = running("");
    project.kitchen("test").succeeds();
    project::copy_run(&project, stored - 1);
    let server = Server::start(&project, "");
    // Each page is another one, so that no summary is in memory.
    let page = |number: usize| {
        let started = Instant::now();
        let page = server
            .get(&format!("runs?offset={}", number * 20))
            .json(200);
        assert_eq!(page["total"], stored);
        started.elapsed()
    };
    let first = page(0);
    let usual = median((1..=runs).map(page).collect());
    table.timed(
        &format!("serve: a page of {stored} stored runs"),
        usual,
        40.0,
    );
    table.timed("serve: the first such page after a start", first, 300.0);
}

/// Two central servers share 15 sites. The other five of the first are frozen after they have answered.
pub fn sites(table: &mut Table, runs: usize) {
    let projects = Vec::from_iter((0..25).map(|_| running("")));
    let sites = Vec::from_iter(projects.iter().map(|it| Server::start(it, "")));
    let homes = [&sites[..20], &sites[5..]].map(|sites| {
        let entries = sites.iter().enumerate().map(|(number, it)| {
            format!(
                "  s{number}: {{url: 'http://{}', token: {}}}\n",
                it.address, it.token
            )
        });
        Project::new().file(
            "sites.yml",
            &format!("sites:\n{}", String::from_iter(entries)),
        )
    });
    let [hanging, healthy] = homes
        .each_ref()
        .map(|it| Server::start(it, "--config sites.yml"));
    let count =
        |central: &Server, text: &str| central.get("/api/v1/projects").body.matches(text).count();
    for central in [&hanging, &healthy] {
        eventually("all sites", || {
            (count(central, "\"site\"") == 20).then_some(())
        });
    }
    let list = |central: &Server| {
        let started = Instant::now();
        for _ in 0..100 {
            assert_eq!(count(central, "\"site\""), 20);
        }
        started.elapsed()
    };
    for site in &sites[..5] {
        site.signal("STOP");
    }
    for (moment, noticed) in [("before", 0), ("after", 5)] {
        eventually("the outage", || {
            (count(&hanging, "unreachable_since") >= noticed).then_some(())
        });
        let found = pair(runs, || list(&hanging), || list(&healthy));
        table.ratio(
            &format!("serve: 100 lists of 20 sites, {moment} it notices that 5 hang"),
            &found,
            "none hangs",
            1.6,
        );
    }
}
