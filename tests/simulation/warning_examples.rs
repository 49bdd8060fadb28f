//! Runs the example of each warning code in docs/guides/gate-warnings.md, before and after its fix.

use std::path::Path;

use banquet_core::matrix::WarningCode;
use banquet_test_kit::Ran;

use crate::harness::Simulation;

/// The programs of the examples, and what the simulated machines do in their place.
const STAND_INS: [(&str, &str); 20] = [
    ("curl -fsS -m 1", "curl"),
    (
        "{name: docker, image: busybox}",
        "{name: simulation, unprepared: true}",
    ),
    (
        "{name: docker, image: busybox, prepare: false}",
        "simulation",
    ),
    (
        "LD_PRELOAD=libfaketime.so.1 shop start",
        "echo 7 service cache shop >> /clocks",
    ),
    (
        "LD_PRELOAD=libfaketime.so.1 FAKETIME_NO_CACHE=1 shop start",
        "echo 7 service fault shop >> /clocks",
    ),
    ("name: ansible", "name: playbooks"),
    (
        "driver: sandbox",
        "driver: {name: simulation, measure: true}",
    ),
    ("shop start --listen 127.0.0.1", "service loopback"),
    ("shop start --listen 0.0.0.0", "service start"),
    ("shop start --memory 1M", "later 2 service stop"),
    ("shop start --memory 1G", "service start"),
    ("shop start --log", "echo ready >>"),
    ("shop stop-worker 2", "lose-every 2"),
    ("shop drain-worker 2", "echo drained"),
    ("shop load-test", "sleep 60"),
    ("shop login guest", "echo denied; exit 1"),
    ("shop status", "fail-on 1"),
    (
        "shop client",
        "echo invoke 1 add k 1; echo ok 1 add k 1; echo invoke 1 read k;",
    ),
    (
        "--read-from replica",
        "echo ok 1 read k; cat; echo invoke 1 read k; echo ok 1 read k 1",
    ),
    (
        "--read-from leader",
        "echo ok 1 read k 1; cat; echo invoke 1 read k; echo ok 1 read k 1",
    ),
];

/// The simulated shell cannot run the scripts of these examples. Their plans show the warnings.
const ONLY_PLANNED: [WarningCode; 4] = [
    WarningCode::IgnoredNegation,
    WarningCode::IgnoredSetting,
    WarningCode::NoDriver,
    WarningCode::TestsNotRun,
];

/// One side of `diff` as a whole file. `omitted` marks the lines of the other side.
fn build_file(diff: &str, omitted: char) -> String {
    let lines = diff
        .split_inclusive('\n')
        .filter(|it| !it.starts_with(omitted));
    let (steps, mut file): (String, String) =
        lines.map(|it| &it[1..]).partition(|it| it.starts_with(' '));
    for (key, value) in [
        ("driver", "sandbox"),
        ("suites", "[{name: web}, {name: db}]"),
    ] {
        if !file.contains(key) {
            file += &format!("{key}: {value}\n");
        }
    }
    if !steps.is_empty() {
        file += &format!("multisuites:\n- name: shop\n  steps:\n{steps}");
    }
    STAND_INS.iter().fold(file, |file, (real, simulated)| {
        file.replace(real, simulated)
    })
}

fn run_example(code: WarningCode, file: &str) -> Ran {
    let mut sim = Simulation::default();
    sim.project(file).file("install.sh", "true");
    match code {
        WarningCode::TestsNotRun => {
            sim.file("test/integration/web/bash/shop_test.sh", "true");
        }
        WarningCode::StaleSnapshot => {
            sim.edit("restore clean", "snapshot clean")
                .kitchen("test")
                .succeeds();
            let saving = sim.files().read("kitchen.yml");
            let (start, end) = saving.rsplit_once("snapshot clean").unwrap();
            sim.file("kitchen.yml", &format!("{start}restore clean{end}"));
        }
        WarningCode::ChangedInput => {
            sim.kitchen("test --until 1 --destroy=never").succeeds();
            sim.file("install.sh", "echo edited");
        }
        _ => {}
    }
    let command = file.lines().find_map(|it| it.strip_prefix("# kitchen "));
    let default = if ONLY_PLANNED.contains(&code) {
        "plan"
    } else {
        "test"
    };
    sim.kitchen(command.unwrap_or(default))
}

#[test]
fn each_example_warns_only_before_its_fix() {
    let page = Path::new(env!("CARGO_MANIFEST_DIR")).join("docs/guides/gate-warnings.md");
    let (page, mut wrong) = (std::fs::read_to_string(page).unwrap(), Vec::new());
    for code in WarningCode::ALL {
        let name = code.name();
        let section = page
            .split("\n### ")
            .find(|it| it.starts_with(&format!("`{name}`")));
        let diff = section.and_then(|it| it.split_once("```diff\n")?.1.split("```").next());
        let diff =
            diff.unwrap_or_else(|| panic!("docs/guides/gate-warnings.md has no example of {name}"));
        let before = run_example(*code, &build_file(diff, '+'));
        if !before.out.contains(&format!("warning[{name}]")) {
            wrong.push(format!("{name}, before the fix:\n{}", before.out));
        }
        let after = run_example(*code, &build_file(diff, '-'));
        if after.code != Some(0) || after.out.contains("warning[") {
            wrong.push(format!("{name}, after the fix:\n{}", after.out));
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}
