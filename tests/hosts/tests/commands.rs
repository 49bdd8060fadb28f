//! Commands that need no machine.

use banquet_system::os;
use serde_json::{Value, json};

use crate::support::{Project, assert_has};

#[test]
fn list_and_validate_read_a_file_with_a_template() {
    let config = "# <%= Socket.gethostname %>\r\ndriver: dummy\r\nplatforms: [{name: p}]\r\n\
                  suites:\r\n- name: <%= File.basename(__FILE__, '.yml') %>\r\n  \
                  attributes: {here: \"<%= Dir.pwd %>\", size: <%= ENV.fetch('PATH').size %>}\r\n";
    let project = Project::new(config);
    assert_eq!(project.kitchen(&["list", "--bare"], 0), "kitchen-p\n");
    project.kitchen(&["validate"], 0);
    let project = project.file(
        "kitchen.yml",
        "driver: dumy\nplatforms: [{name: p}]\nsuites: [{name: a}]",
    );
    assert_has(&project.kitchen(&["validate"], 3), "did you mean \"dummy\"");
}

#[test]
fn a_dummy_cluster_writes_its_reports() {
    let project = Project::dummies("verify a\nverify b");
    project.kitchen(
        &[
            "test",
            "--junit",
            "out/junit.xml",
            "--html",
            "out/report.html",
        ],
        0,
    );
    assert_has(&project.read("out/junit.xml"), "failures=\"0\"");
    assert_has(&project.read("out/report.html"), "pair-p");
    let report = project.kitchen(&["report", "-f", "json"], 0);
    assert!(serde_json::from_str::<Value>(&report).is_ok(), "{report}");
    assert_has(&report, "verify b");
    let state = project.path().join(".kitchen");
    assert!(!os::is_open_to_others(&state, &state.metadata().unwrap()));
}

#[test]
fn a_local_command_keeps_its_quotes_and_its_exit_code() {
    let words = [
        "a b",
        "x&y|z",
        r"C:\my tests\",
        "say \"hi\"",
        "100%",
        "$HOME",
        "",
    ];
    let line = format!("banquet-probe print {} && exit 7", os::join(words));
    let project = Project::dummies(&json!({"step": "run", "command": line}).to_string());
    let output = project.kitchen(&["test"], 10);
    assert_has(&output, &format!("{words:?}"));
    assert_has(&output, "exit code 7");
}

#[test]
fn failure_before_a_pipe_does_not_pass() {
    let project = Project::dummies("{step: run, command: '(exit 7) | sort'}");
    project.kitchen(&["test"], if os::IS_WINDOWS { 3 } else { 10 });
}

#[test]
fn a_step_can_call_the_running_kitchen() {
    let project = Project::dummies("{step: run, command: 'kitchen step pair-p \"sleep 10ms\"'}");
    project.kitchen(&["test"], 0);
    assert_has(
        &project.kitchen(&["report", "-f", "json"], 0),
        "\"sleep 10ms\"",
    );
}

#[test]
fn a_plugin_can_be_a_script() {
    let config = "driver: dummy\ntransport: dummy\nprovisioner: dummy\nplatforms: [{name: p}]\n\
                  suites: [{name: a, verifier: {name: dummy2, fail: true}}]";
    let mut scripts = vec![("", "#!/usr/bin/env -S banquet-probe verifier\n")];
    if os::IS_WINDOWS {
        scripts.push((".cmd", "@banquet-probe verifier\r\n"));
    }
    for (extension, text) in scripts {
        let name = format!("bin/kitchen-verifier-dummy2{extension}");
        let project = Project::new(config).file(&name, text);
        os::set_mode(&project.path().join(name), 0o755).unwrap();
        assert_has(&project.kitchen(&["plugin", "list"], 0), "dummy2 ");
        assert_has(&project.kitchen(&["test"], 10), "Verify failed");
    }
}

#[test]
fn a_new_cluster_has_a_driver_that_exists_here() {
    let project = Project::empty();
    project.kitchen(&["init", "--cluster"], 0);
    let driver = if os::IS_LINUX { "sandbox" } else { "docker" };
    assert_has(&project.read("kitchen.yml"), &format!("name: {driver}"));
    project.kitchen(&["validate"], 0);
}
