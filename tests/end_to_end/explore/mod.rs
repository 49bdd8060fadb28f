//! `kitchen explore` on sandboxes. `compose` has the tests with Compose.
#![cfg(target_os = "linux")]

mod compose;
mod copies;
mod no_crash;
mod upgrade;
mod work;

use banquet_test_kit::chromium::Chromium;
use serde_json::{Value, json};

use crate::support::{Project, is_junit, needs, processes};

fn fixture() -> Project {
    Project::copy_of("fixtures/explore")
}

#[needs("sandbox")]
#[test]
fn fixture_has_a_finding_whose_reproducer_passes_after_the_fix() {
    let project = fixture();
    let ran = project
        .kitchen("explore --fail-fast --budget 5m --format json --junit junit.xml")
        .exits(10);
    let finding = &serde_json::from_str::<Value>(&ran.out).unwrap()["findings"][0];
    assert_eq!(
        json!([finding["rule"], finding["members"]]),
        json!(["recovers", ["store"]])
    );
    assert_eq!(
        json!([finding["suspects"][0], finding["diagnosis"]["cause"]]),
        json!(["web", "no-reconnection"])
    );
    assert!(
        finding["logs"]
            .to_string()
            .contains("web | the store does not answer"),
        "{finding}"
    );
    assert_eq!(processes(&project), 0);
    assert_eq!(project.read("junit.xml").matches("<failure").count(), 1);
    project.kitchen("runs").prints_in_order(&[
        "explore",
        "shop-host  ",
        "failed: 1 store does not rec",
    ]);

    let reproducer = project.read(finding["reproducer"].as_str().unwrap());
    let elsewhere = fixture()
        .file("tests/bug.yml", &reproducer)
        .env("KITCHEN_YAML", "tests/bug.yml");
    elsewhere
        .kitchen("test --destroy=always")
        .exits(10)
        .prints("Run again: KITCHEN_YAML=tests/bug.yml kitchen test");
    elsewhere
        .env("FIXED", "1")
        .kitchen("test --gate")
        .succeeds();
}

#[needs("time", "sandbox")]
#[test]
fn copies_run_side_by_side_and_an_interruption_removes_them() {
    let project = fixture().env("FIXED", "1");
    let running = project.start("explore -c 2").until("[2/");
    assert!(project.has(".kitchen/web-host-x1.yml"));
    project.kitchen("explore").exits(20);
    running
        .signal("INT")
        .wait()
        .exits(130)
        .prints("No finding in");
    assert_eq!(processes(&project), 0);
    project
        .kitchen("explore --resume --budget 1s")
        .succeeds()
        .prints("are not tested again")
        .prints_no("No experiment ran");
    project
        .env("FIXED", "0")
        .kitchen("explore --resume --budget 1s")
        .exits(3)
        .prints("The code has changed (the kitchen file)");
}

#[needs("time", "sandbox")]
#[test]
fn copies_of_a_killed_exploration_are_listed_and_removed() {
    for (removal, code) in [("destroy", 0), ("gc --yes", 0), ("explore --budget 1s", 3)] {
        let project = fixture().env("FIXED", "1");
        let running = project.start("explore -c 2").until("[2/");
        running.signal("KILL").wait();
        project.kitchen("list").succeeds().prints("shop-host-x1");
        project.kitchen(removal).exits(code);
        assert_eq!(processes(&project), 0, "{removal}");
        project.kitchen("list").succeeds().prints_no("shop-host-x1");
    }
}

#[needs("time", "sandbox")]
#[test]
fn reproducer_has_no_secret_and_still_runs() {
    let seed =
        "#!/bin/sh\n[ \"$1\" = \"$API_TOKEN\" ] && [ \"$2\" = 'db://ann:battery-staple@db' ]\n";
    let settings = "explore: {prepare: PGPASSWORD=battery-staple ./seed <%= ENV['API_TOKEN'] %> db://ann:battery-staple@db}";
    let project = fixture()
        .env("API_TOKEN", "correct-horse")
        .script("seed", seed)
        .file("kitchen.local.yml", settings);
    let ran = project
        .kitchen("explore --fail-fast --format json")
        .exits(10);
    let results: Value = serde_json::from_str(&ran.out).unwrap();
    let path = results["findings"][0]["reproducer"].as_str().unwrap();
    let reproducer = project.read(path);
    assert!(
        !reproducer.contains("horse") && !reproducer.contains("staple"),
        "{reproducer}"
    );
    assert!(
        reproducer.contains("%> ./seed <%") && !reproducer.contains("KITCHEN_SECRET_2"),
        "{reproducer}"
    );
    let project = project.env("FIXED", "1").env("KITCHEN_YAML", path);
    project.kitchen("test").succeeds();

    let elsewhere = fixture().script("seed", seed).file("bug.yml", &reproducer);
    let elsewhere = elsewhere
        .env("KITCHEN_YAML", "bug.yml")
        .env("FIXED", "1")
        .env("API_TOKEN", "another-horse");
    elsewhere
        .kitchen("test")
        .exits(3)
        .complains("needs a secret: set the variable KITCHEN_SECRET_1");
    elsewhere
        .env("KITCHEN_SECRET_1", "battery-staple")
        .kitchen("test")
        .succeeds();
}

#[needs("xmllint", "sandbox")]
#[test]
fn parts_are_merged_into_one_report() {
    let parts = [1, 2].map(|number| {
        let project = fixture();
        project
            .kitchen(&format!(
                "explore --only store --fail-fast --partition {number}/2"
            ))
            .exits(10);
        project
    });
    is_junit(&parts[0].kitchen("report -f junit").out);
    let merged = parts[0].kitchen(&format!("report --merge . {}", parts[1].path().display()));
    merged
        .exits(10)
        .prints("! does not recover")
        .prints("Not covered")
        .prints_no("in 1 experiment");
    parts[0]
        .kitchen("report --merge . -f junit")
        .exits(20)
        .prints("missing shard: 2/2");
}

#[needs("time", "sandbox")]
#[test]
fn check_that_never_reaches_the_cluster_is_refused() {
    fixture()
        .kitchen("explore --check true")
        .exits(3)
        .complains("never reaches the cluster");
}

#[test]
fn wrong_input_is_refused_before_anything_starts() {
    Project::new()
        .kitchen("explore")
        .exits(3)
        .complains("no cluster to explore");
    Project::new()
        .kitchen("explore web")
        .exits(2)
        .complains("needs no name");
    fixture()
        .kitchen("explore --only stoer")
        .exits(3)
        .complains("store, web");
    fixture()
        .file(
            "kitchen.local.yml",
            "explore:\n  accept:\n  - {rule: stops, member: stoer}\n",
        )
        .kitchen("explore")
        .exits(3)
        .complains("kitchen.local.yml:3");
    fixture()
        .kitchen("explore --url localhost")
        .exits(3)
        .complains("is not a URL");
    fixture()
        .kitchen("explore --resume")
        .exits(3)
        .complains("no exploration to resume");
    let hosts = "driver: {name: proxy, host: 127.0.0.1, port: 1}\nplatforms: [{name: p}]\nsuites: [{name: a}]\nmultisuites: [{name: m, steps: [converge a]}]";
    Project::new()
        .file("kitchen.yml", hosts)
        .kitchen("explore")
        .exits(2)
        .complains("--yes");
}

#[needs("chromium", "sandbox")]
#[test]
fn cell_of_the_report_opens_its_timeline() {
    let project = fixture().env("API_TOKEN", "correct-horse");
    project.write(
        "check",
        &project
            .read("check")
            .replace("$lines[0] // \"no answer", "\"<img src=x> correct-horse"),
    );
    project
        .kitchen("explore --fail-fast -c 1 --budget 5m --html report.html")
        .exits(10)
        .prints_no("correct-horse");
    assert!(!project.read("report.html").contains("correct-horse"));
    let mut page = Chromium::open(&project.path().join("report.html"), true);
    let visible = |selector: &str| {
        format!(
            "[...document.querySelectorAll('{selector}')].filter(it => it.checkVisibility()).map(it => it.textContent.trim())"
        )
    };
    assert_eq!(
        page.eval(&visible("#map .host text")),
        json!(["store", "web"])
    );
    assert!(
        page.eval(&visible(".failure .output"))
            .to_string()
            .contains("<img src=x>")
    );
    assert_eq!(page.eval(&visible("img, .timeline")), json!([]));
    assert_eq!(
        page.eval(&visible(".faults a")),
        json!(["does not recover"])
    );
    for link in [".faults a", ".trial .bar"] {
        page.eval(&format!("document.querySelector('{link}').click()"));
        assert_eq!(
            page.eval(&visible(".timeline figcaption")),
            json!(["kill store"])
        );
    }
    assert_ne!(page.eval(&visible(".trial .outage")), json!([]));
}

#[needs("sandbox")]
#[test]
fn results_of_a_newer_kitchen_are_not_replaced() {
    let newer = r#"{"format": 99}"#;
    let project = fixture().file(".kitchen/explore/last.json", newer);
    project
        .kitchen("explore --budget 1s")
        .exits(3)
        .complains("format 99");
    assert_eq!(project.read(".kitchen/explore/last.json"), newer);
}
