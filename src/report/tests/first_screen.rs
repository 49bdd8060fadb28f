//! The beginning of the HTML report: what failed and why, and the logs and files.

use std::fs;
use std::path::Path;

use banquet_core::run::Outcome;
use banquet_sdk::TestCase;

use super::super::sample::{SampleRun, failure, instance, place};
use super::super::stored::merge::Merge;
use super::super::*;
use super::again::again;

/// A cluster with one member whose step prints and fails.
struct Broken<'a> {
    platform: &'a str,
    output: &'a str,
    logged: &'a str,
    tests: &'a [(&'a str, &'a str)],
}

const BROKEN: Broken<'static> = Broken {
    platform: "alpine",
    output: "",
    logged: "started",
    tests: &[],
};

fn run(clusters: &[Broken<'_>]) -> SampleRun {
    let mut sample = SampleRun::new(&[]);
    for broken in clusters {
        let cluster = format!("shop-{}", broken.platform);
        let member = format!("web-{}", broken.platform);
        let at = || place(&cluster, &member, &[1]);
        let mut failure = failure(Cause::Verify, &format!("exit code 1 on {member}"));
        failure.hints = vec!["Logged:".into(), format!("  web | {}", broken.logged)];
        sample
            .subject(&cluster, "test", &[&member], &["verify web"])
            .step(at(), "verify web", 1)
            .prints(at(), broken.output)
            .prints(place(&cluster, &member, &[]), "a line of the journal");
        for (name, message) in broken.tests {
            let case = TestCase::failed(*name, *message);
            sample.add(EventKind::TestFinished { place: at(), case });
        }
        sample
            .stepped(at(), "verify web", 1, Outcome::Failed(failure.clone()))
            .finished(&cluster, Outcome::Failed(failure));
    }
    sample.over();
    sample
}

fn section(page: &str, id: &str) -> String {
    let (_, rest) = page.split_once(&format!("<section id=\"{id}\"")).unwrap();
    rest.split_once("</section>").unwrap().0.into()
}

fn page(sample: &SampleRun) -> String {
    again(sample).1.text(Format::Html).unwrap()
}

/// The text of the failures that a reader sees without a click.
fn visible_failures(page: &str) -> String {
    let mut text = String::new();
    let mut folds = 0;
    for piece in section(page, "failures").split('<').skip(1) {
        let (tag, content) = piece.split_once('>').unwrap();
        match tag.split(' ').next().unwrap() {
            "details" | "/summary" => folds += 1,
            "summary" => folds -= 1,
            _ => {}
        }
        if tag == "/details" {
            folds -= 1;
        }
        if folds == 0 {
            let is_end = ["/h2", "/h3", "/h4", "/p", "/pre", "/li"].contains(&tag);
            let is_start = ["pre", "summary"].iter().any(|name| tag.starts_with(name));
            text += if is_end || is_start || tag == "/details" {
                "\n"
            } else {
                ""
            };
            text += content;
        }
    }
    let lines = text.lines().map(str::trim).filter(|line| !line.is_empty());
    lines.collect::<Vec<_>>().join("\n")
}

#[test]
fn equal_failures_share_an_entry_and_other_causes_stay_visible() {
    let page = page(&run(&[
        Broken {
            output: "order 3f2a: refused by 10.0.0.3",
            logged: "wrong password",
            ..BROKEN
        },
        Broken {
            platform: "centos",
            output: "no space left",
            ..BROKEN
        },
        Broken {
            platform: "debian",
            output: "order 77b0: refused by 10.0.0.4",
            logged: "out of memory",
            ..BROKEN
        },
    ]));
    assert!(page.contains("3 of 3 did not pass: shop-alpine, shop-centos, shop-debian</h1>"));
    assert_eq!(page.matches("<article").count(), 2);
    insta::assert_snapshot!(visible_failures(&page));
}

#[test]
fn equal_tracebacks_are_shown_once_and_folded() {
    let traceback = |name: &str, status: u16| {
        let frames = format!("  in {name}\n").repeat(30);
        format!("HTTPError: {status}\ndef {name}():\n{frames}api.py:{status}: HTTPError")
    };
    let tests = [
        ("test_pay", &*traceback("test_pay", 500)),
        ("test_ship", &*traceback("test_ship", 500)),
        ("test_list", &*traceback("test_list", 503)),
        ("test_sum", "the sum is wrong"),
    ];
    let page = page(&run(&[Broken {
        tests: &tests,
        ..BROKEN
    }]));
    assert_eq!(
        section(&page, "failures").matches("in test_ship").count(),
        30
    );
    insta::assert_snapshot!(visible_failures(&page));
}

#[test]
fn each_cluster_has_the_log_of_its_members_and_an_axis_of_its_own() {
    let page = page(&run(&[
        BROKEN,
        Broken {
            platform: "debian",
            ..BROKEN
        },
    ]));
    let files = section(&page, "files");
    assert!(files.contains("Log of web-alpine") && files.contains("Log of web-debian"));
    assert_eq!(files.matches("a line of the journal").count(), 2);
    let timeline = section(&page, "timeline");
    let starts: Vec<_> = timeline.split("style=\"left:").collect();
    let bars: Vec<_> = starts
        .iter()
        .filter(|rest| rest.contains("--row:"))
        .collect();
    assert_eq!(bars[0][..6], bars[1][..6], "{timeline}");
}

#[test]
fn page_of_a_pass_has_no_empty_sections() {
    let page = page(&instance());
    assert!(!page.contains("#failures") && !page.contains("#files"));
}

/// Stores a collected file and its masked copy as a run does.
fn store(run: &Path, name: &str, copy: &str) {
    let file = run.join("files").join(name);
    fs::create_dir_all(file.parent().unwrap()).unwrap();
    fs::write(file, "the bytes of the file").unwrap();
    fs::create_dir_all(run.join("masked")).unwrap();
    let hash = blake3::hash(name.as_bytes()).to_hex();
    fs::write(run.join("masked").join(&hash[..32]), copy).unwrap();
}

#[test]
fn merged_reports_have_the_files_from_beside_the_records() {
    let mut sample = run(&[BROKEN]);
    let end = sample.events.split_off(sample.events.len() - 2);
    for name in ["short.log", "long.log", "lost.log"] {
        sample.add(EventKind::Collected {
            place: place("shop-alpine", "web-alpine", &[]),
            path: format!("/agent/.kitchen/runs/r1/files/web/{name}"),
        });
    }
    sample.events.extend(end);
    let (directory, replay) = again(&sample);
    let record = replay.path.unwrap();
    let stored = record.parent().unwrap();
    store(stored, "web/short.log", "<b>refused</b>");
    store(
        stored,
        "web/long.log",
        &format!("the start\n{}the end", "line\n".repeat(100_000)),
    );

    let merge = Merge::read(std::slice::from_ref(&record), &Default::default(), true).unwrap();
    let joined = directory.path().join(record::EVENTS);
    merge.write(&joined).unwrap();
    let mut merged = merge.replay(&joined).unwrap();
    merged.link_base = banquet_system::os::real_path(directory.path()).unwrap();

    let files = section(&merged.text(Format::Html).unwrap(), "files");
    for part in [
        "&lt;b&gt;refused",
        "the end",
        "only the last 256 KiB",
        "not found beside",
    ] {
        assert!(files.contains(part), "{part}");
    }
    assert!(!files.contains("the start") && !files.contains("the bytes"));
    let links: Vec<_> = files.split("href=\"").skip(1).collect();
    assert!(links.len() == 1 && links[0].starts_with("runs/r1/files/web/long.log\""));
    let junit = merged.text(Format::Junit).unwrap();
    assert!(
        junit.contains("[[ATTACHMENT|runs/r1/files/web/short.log]]"),
        "{junit}"
    );
}
