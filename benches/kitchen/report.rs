//! What a run costs that is recorded, and what its page costs: to make, to open, to filter.

use std::path::Path;
use std::time::Duration;

use banquet_test_kit::Project;
use banquet_test_kit::chromium::{Chromium, is_there};
use banquet_test_kit::measure::{Table, first_byte, median, millis, processor, sums, time};
use banquet_test_kit::stand_ins::large_record::large;

use crate::project;

/// An instance that prints 100,000 lines.
const LINES: &str = "seq -f \"line %.0f: fetched a package of some length in 12 ms\" 100000";

/// An instance that converges by `command`.
fn talkative(command: &str) -> String {
    format!(
        "driver: exec\nverifier: dummy\nprovisioner: {{name: shell, command: '{command}'}}\n\
         platforms: [{{name: host}}]\nsuites: [{{name: a}}]\n"
    )
}

/// The same run with a record and without: the processor time, which other work does not change.
pub fn record(table: &mut Table, runs: usize) {
    let recorded = project::with_config(&talkative(LINES));
    let without = talkative(LINES) + "report: {record: false}\n";
    let without = project::with_config(&without);
    let converge = |project: &Project| processor(&mut project.command("converge"));
    for project in [&recorded, &without] {
        converge(project);
    }
    let first = || {
        std::fs::remove_dir_all(recorded.path().join(".kitchen/runs")).expect("records");
        converge(&recorded)
    };
    let found = sums(runs, first, || converge(&without));
    table.ratio(
        "converge that prints 100,000 lines, recorded, processor time",
        &found,
        "the same with `report: {record: false}`",
        1.1,
    );
    let found = sums(runs, || converge(&recorded), || converge(&without));
    table.ratio(
        "the next one, which also compresses that record",
        &found,
        "the same with `report: {record: false}`",
        1.15,
    );
}

/// What a run that prints so many megabytes leaves in `.kitchen`, by what it printed, and how soon it is reported
/// again.
pub fn much(table: &mut Table, megabytes: usize) {
    let (lines, line) = (
        megabytes * 2000,
        "fetched a package of some length, and said so. ".repeat(10),
    );
    let command = format!("yes \"{line}\" | head -n {lines}");
    let project = project::with_config(&talkative(&command));
    time(&mut project.command("converge"));
    let printed = lines * (line.len() + 1);
    let ratio = size(&project.path().join(".kitchen")) as f64 / printed as f64;
    table.plain(
        &format!("logs and record of a converge that prints {megabytes} MB"),
        &format!("{ratio:.2} times what it prints"),
    );
    table.promise(0.15, "times", ratio);
    for (command, limit) in [
        ("report -f terminal", 600.0),
        ("report -f json", 600.0),
        ("report -f tap", 600.0),
        ("report -f junit", 600.0),
        ("report -f html", 1600.0),
        ("logs", 12.0),
    ] {
        let took = first_byte(&mut project.command(command));
        table.timed(&format!("`{command}` of it begins"), took, limit);
    }
}

fn size(path: &Path) -> u64 {
    let entries = std::fs::read_dir(path).expect("a directory").flatten();
    let sizes = entries.map(|entry| match entry.file_type() {
        Ok(kind) if kind.is_dir() => size(&entry.path()),
        _ => entry.metadata().map_or(0, |about| about.len()),
    });
    sizes.sum()
}

/// The page of a hundred members and a hundred thousand lines.
pub fn page(table: &mut Table, runs: usize) {
    let project = project::with_config(&talkative(LINES));
    let record = project.path().join(".kitchen/runs/large/events.ndjson");
    std::fs::create_dir_all(record.parent().expect("a parent")).expect("a directory");
    std::fs::write(&record, large()).expect("a record");
    let page = project.path().join("page.html");
    let path = page.display().to_string();
    let make = || time(project.command("report -f html -o").arg(&path));
    let made = median((0..runs).map(|_| make()).collect());
    let size = std::fs::metadata(&page).expect("a page").len() as f64 / f64::from(1 << 20);
    table.timed(
        &format!("HTML report of 100 members and 100,000 lines, {size:.1} MiB"),
        made,
        600.0,
    );
    match is_there() {
        Ok(()) => browser(table, &page, runs),
        Err(reason) => println!("the page is not opened: {reason}"),
    }
}

/// The same page in a browser, a new one each time.
fn browser(table: &mut Table, page: &Path, runs: usize) {
    let (mut paints, mut filters) = (Vec::new(), Vec::new());
    for _ in 0..runs {
        let mut page = Chromium::open(page, true);
        paints.push(milliseconds(&mut page, PAINT));
        filters.push(milliseconds(&mut page, FILTER));
    }
    let [paint, filter] = [paints, filters].map(median);
    table.plain(
        "the same in headless Chromium",
        &format!(
            "first paint after {}, filtered in {}",
            millis(paint),
            millis(filter)
        ),
    );
}

/// When something of the page was seen first.
const PAINT: &str = "new Promise((done) => new PerformanceObserver((list) =>
    done(list.getEntries()[0].startTime)).observe({type: 'paint', buffered: true}))";

/// From a word typed to the lines that have it, laid out.
const FILTER: &str = "(() => { const find = document.querySelector('input[type=search]');
    const began = performance.now(); find.value = 'package 97 ';
    find.dispatchEvent(new Event('input', {bubbles: true})); document.body.offsetHeight;
    return performance.now() - began; })()";

fn milliseconds(page: &mut Chromium, expression: &str) -> Duration {
    let millis = page.eval(expression).as_f64().expect("a number");
    Duration::from_secs_f64(millis / 1000.0)
}
