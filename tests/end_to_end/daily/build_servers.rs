//! The parts of `--partition`, and the reports that a build server reads.

use banquet_test_kit::repository;

use super::{case, cluster, edit};
use crate::support::{is_junit, needs};

/// Jenkins itself does not run here: this runs the pipeline's script, and checks what its step `junit` needs.
#[needs("sandbox", "xmllint")]
#[test]
fn each_part_of_the_documented_pipeline_has_a_case_and_its_own_files() {
    let page = std::fs::read_to_string(repository().join("docs/guides/ci.md")).unwrap();
    let script = page.split("'''").nth(1).unwrap();
    let project = case("empty-part-fails-in-jenkins");
    let mut empty_parts = 0;
    for part in 1..=4 {
        let output = project
            .script_command(script)
            .env("PART", part.to_string())
            .output()
            .unwrap();
        assert!(output.status.success(), "{output:?}");
        let report = project.read(&format!("junit-{part}.xml"));
        is_junit(&report);
        assert!(report.contains("<testcase"), "{report}");
        assert!(project.has(&format!("report-{part}.html")));
        empty_parts += report.matches("<skipped message=\"This part").count();
    }
    assert_eq!(empty_parts, 3);
}

#[needs("sandbox")]
#[test]
fn destroy_of_a_part_keeps_the_snapshots_of_the_other() {
    let project = cluster("driver: sandbox\nsuites: [{name: web}]", "- setup web");
    edit(
        &project,
        "multisuites:\n",
        "multisuites:\n- {name: other, steps: [setup web]}\n",
    );
    project.kitchen("create").succeeds();
    project.kitchen("snapshot create clean").succeeds();
    project
        .kitchen("destroy --snapshots --partition 1/2")
        .succeeds();
    let name_in = |part| {
        project
            .kitchen(&format!("list --bare --partition {part}/2"))
            .out
    };
    project
        .kitchen("snapshot list")
        .prints(name_in(2).trim())
        .prints_no(name_in(1).trim());
}

#[test]
fn unnoticed_mutation_is_a_failure_in_the_junit_report() {
    let project = cluster(
        "driver: exec\nprovisioner: {name: shell, command: 'true'}\nsuites: [{name: web}]",
        "- converge web\n- {step: run, command: 'true'}",
    );
    project.kitchen("test --mutate --junit junit.xml").exits(10);
    let report = project.read("junit.xml");
    for text in [
        "name=\"run true\"",
        "name=\"without step 1 (converge web)\"",
        "failures=\"1\"",
        " timestamp=",
    ] {
        assert!(report.contains(text), "{text} in {report}");
    }
}
