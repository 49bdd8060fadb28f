//! Clusters with a Windows member.

use banquet_test_kit::stand_ins::windows::StandIn;

use super::on;
use crate::support::{Project, needs};

fn steps(machine: &StandIn, steps: &str) -> Project {
    on(
        machine,
        &format!("multisuites: [{{name: c, steps: [{steps}]}}]"),
    )
}

/// The fixture with more steps at its end.
fn fixture(machine: &StandIn, more: &str) -> Project {
    let project = Project::copy_of("fixtures/windows-cluster");
    project.write("kitchen.yml", &(project.read("kitchen.yml") + more));
    machine
        .variables
        .iter()
        .fold(project, |it, (name, value)| it.env(name, value))
}

#[needs("docker", "winrm")]
#[test]
fn the_fixture_passes_with_a_heartbeat_and_a_partition() {
    let machine = StandIn::start("");
    let project = fixture(
        &machine,
        r#"
  - heartbeat: {http: {url: "http://{{peers.web.address}}/", body: ^hello}, from: client, count: 1, timeout: 60s}
  - partition web | client
  - {step: exec client, command: 'Get-Content C:\Firewall\*', expect: {contains: "Block Outbound {{peers.web.address}}"}}
"#,
    );
    project
        .kitchen("test")
        .succeeds()
        .prints("has the page of the Linux member");
    assert_eq!(machine.path("Firewall").read_dir().unwrap().count(), 0);
    let hosts =
        std::fs::read_to_string(machine.path("Windows/System32/drivers/etc/hosts")).unwrap();
    assert!(
        hosts.starts_with("# of Windows\r\n# BEGIN kitchen\r\n")
            && hosts.matches("BEGIN").count() == 1,
        "{hosts}"
    );
}

#[needs("docker", "winrm")]
#[test]
fn a_fault_that_would_have_no_effect_is_refused() {
    let machine = StandIn::start("");
    fixture(&machine, "  - {step: delay web | client, by: 1s}")
        .kitchen("test")
        .exits(3)
        .complains("has Windows");
    std::fs::write(machine.path("firewall-off"), "").unwrap();
    fixture(&machine, "  - partition web | client")
        .kitchen("test")
        .exits(20)
        .complains("it is off (Public)");
}

#[needs("winrm")]
#[test]
fn a_shell_that_the_machine_reaped_is_replaced() {
    let machine = StandIn::start("--idle-seconds 3");
    steps(
        &machine,
        r"sleep 4s, {step: wait a, log: {file: 'C:\users', matches: jörg}}",
    )
    .kitchen("test")
    .succeeds();
    assert!(
        machine
            .requests()
            .iter()
            .filter(|it| it.0 == "Create")
            .count()
            > 1
    );
}

#[needs("winrm")]
#[test]
fn a_mistake_in_powershell_is_no_expected_failure() {
    let machine = StandIn::start("");
    for (command, code) in [("throw 1", 0), ("if (", 10), ("Get-Nothing", 10)] {
        steps(
            &machine,
            &format!("{{step: exec a, command: '{command}', expect_failure: true}}"),
        )
        .kitchen("test")
        .exits(code);
    }
}

#[needs("opentofu", "winrm")]
#[test]
fn a_module_gives_the_login_of_a_windows_member() {
    let machine = StandIn::start("");
    let settings = machine.settings();
    let login = serde_json::json!({
        "address": "127.0.0.1", "port": settings["port"], "password": settings["password"],
    });
    let module = serde_json::json!({"output": {"kitchen_members": {"value": {"a": login}, "sensitive": true}}});
    let config = "driver: terraform\nplatforms: [{name: windows}]\nsuites: [{name: a}]\n\
                  multisuites: [{name: m, steps: [{step: exec a, command: 'Write-Output (6 * 7)', expect: {contains: '42'}}]}]\n";
    let project = banquet_test_kit::opentofu::offline(Project::new())
        .file("kitchen.yml", config)
        .file("main.tf.json", &module.to_string())
        .env("no_proxy", "127.0.0.1");
    project.kitchen("test").succeeds();
}

#[needs("winrm")]
#[test]
fn command_of_a_multisuite_stops_at_its_first_failure() {
    let machine = StandIn::start("");
    let step =
        |command: &str, more: &str| format!("{{step: exec a, command: {command:?}, {more}}},");
    let mut all = String::new();
    for (command, code) in [
        ("sh -c 'exit 3'; 'after'", 3),
        ("if ($true) { $a = sh -c 'exit 4' }; 'after'", 4),
        ("Get-Item /none; 'after'", 1),
        ("Test-Path /none; 'after'", 1),
        ("1 -eq 2", 1),
    ] {
        all += &step(command, &format!("expect_failure: {{exit_code: {code}}}"));
    }
    for command in [
        "sh -c 'exit 3'; if ($LASTEXITCODE -ne 3) { exit 1 }; 'handled'",
        "function f { 1 -eq 2 }; $a = f; 1..3 | Where-Object { $_ -eq 2 }",
    ] {
        all += &step(command, "");
    }
    all += &step("Test-Path /none", "expect: {contains: 'False'}");
    steps(&machine, &all).kitchen("test").succeeds();
}
