//! The verifier, with the real tool and a stand-in for InSpec that notes what it was given.

use banquet_test_kit::needs;
use serde_json::{Value, json};

use super::*;

fn verified_project(keys: &str) -> Project {
    let verifier = format!("verifier: {{name: terraform, inspec: ./stand-in, {keys}}}");
    let project = project("variables: {text: hello}", &verifier);
    let project = project.file(
        "module/hosts.tf",
        "output \"hosts\" { value = [\"one\", \"two\"] }\n",
    );
    project.write_script(
        "stand-in",
        include_str!("../../../plugins/inspec/tests/stand-in"),
    );
    let profiles = ["test/integration/app", "bad"].into_iter();
    profiles.fold(project, |project, it| {
        project.file(&format!("{it}/controls/a.rb"), "")
    })
}

#[needs("python3", "opentofu")]
#[test]
fn outputs_are_inputs_and_hosts() {
    let systems = "systems: [{name: web, backend: ssh, hosts_output: hosts, user: tester, password: hunter22, \
                   attrs_outputs: {greeting: text}, controls: [only]}]";
    let project = verified_project(systems);
    project
        .kitchen("verify")
        .succeeds()
        .prints_in_order(&["ok: web on one: only", "ok: web on two: only"]);
    let seen: Value = serde_json::from_str(&project.read("seen.json")).unwrap();
    let options =
        ["backend", "host", "user", "password", "controls"].map(|it| &seen["options"][it]);
    assert_eq!(
        json!(options),
        json!(["ssh", "two", "tester", "hunter22", ["only"]])
    );
    let inputs = ["text", "output_text", "input_text", "greeting"].map(|it| &seen["inputs"][0][it]);
    assert_eq!(json!(inputs), json!(vec!["hello"; 4]));
}

#[needs("python3", "opentofu")]
#[test]
fn fail_fast_skips_the_later_systems() {
    let systems =
        "systems: [{name: a, backend: local, profile_locations: [bad]}, {name: b, backend: local}]";
    let project = verified_project(systems);
    project.kitchen("verify").exits(10).prints_no("verifying b");
    let slow = project
        .read("kitchen.yml")
        .replace("systems:", "fail_fast: false, systems:");
    project.write("kitchen.yml", &slow);
    project
        .kitchen("verify")
        .exits(10)
        .prints("2 tests: 1 passed, 1 failed");
}

#[needs("serverspec", "opentofu")]
#[test]
fn awspec_runs_rspec_on_the_workstation() {
    let verifier = "verifier: {name: awspec, patterns: [test/basic.rb], additional_awspec_command: touch prepared}";
    let project = project("", verifier);
    let test = "describe('module') { it('is applied') { expect(Dir['module/made/*', 'prepared'].size).to eq 2 } }";
    project.write("test/basic.rb", test);
    project
        .kitchen("test")
        .succeeds()
        .prints("ok: module is applied");
}

#[needs("python3", "opentofu")]
#[test]
fn a_missing_output_is_a_mistake_in_the_files() {
    let project = verified_project("systems: [{name: a, backend: ssh, hosts_output: host}]");
    project
        .kitchen("verify")
        .exits(3)
        .complains("`systems.0.hosts_output` (")
        .complains("the module has no output `host`")
        .complains("It has hosts, text.");
}
