//! The files, variables, images and hooks that Compose would choose.

use banquet_system::dotenv;
use serde_json::Value;

use super::{assert_nothing_is_left, compose, with_keys};
use crate::support::{Project, ask_docker, needs};

#[needs("compose")]
#[test]
fn kitchen_and_init_choose_the_files_that_compose_does() {
    for variables in [
        "COMPOSE_FILE=compose.yaml:dev.yaml",
        "STAGE=dev\r\nexport COMPOSE_FILE=\"${STAGE}.yaml,deploy/inner.yaml\" # mine\r\nCOMPOSE_PATH_SEPARATOR=,",
        "COMPOSE_FILE=deploy/inner.yaml\nCOMPOSE_PROFILES=extra",
    ] {
        let project = Project::new()
            .file("compose.yaml", "services: {base: {image: a}}")
            .file("dev.yaml", "services: {dev: {image: a}}")
            .file(
                "deploy/inner.yaml",
                "services: {inner: {image: a}, extra: {image: a, profiles: [extra]}}",
            )
            .file(".env", variables);
        project.kitchen("init --compose").succeeds();
        assert!(!project.read("kitchen.yml").contains("files:"));
        for variables in [variables, ""] {
            project.write(".env", variables);
            let expected = compose(&project, &["config", "--services"]).unwrap();
            let listed = project.kitchen("list").out;
            for name in ["base", "dev", "inner", "extra"] {
                assert_eq!(
                    listed.contains(name),
                    expected.contains(name),
                    "{name}: {variables}"
                );
            }
            project.write("kitchen.yml", "compose: {}");
        }
    }
}

#[needs("compose")]
#[test]
fn variables_are_read_as_compose_reads_them() {
    let text = "\u{feff}A=two words # remark\r\nexport B = 'it\\'s $A\nmore'\nC: \"\\\"$A\\\"\\n\\$x\\\\\"\nD=${NO_SUCH:-${A}}#$$1\n";
    let model = "services: {a: {image: a, environment: [A, B, C, D]}}";
    let project = Project::new()
        .file(".env", text)
        .file("compose.yaml", model);
    let printed = compose(&project, &["config", "--format=json"]).unwrap();
    let printed: Value = serde_json::from_str(&printed.replace("$$", "$")).unwrap();
    let parsed: Value = dotenv::parse(text, &|_| None).into_iter().collect();
    assert_eq!(parsed, printed["services"]["a"]["environment"]);
}

#[needs("compose")]
#[test]
fn pull_policy_chooses_the_image_unless_it_cannot_be_pulled() {
    let services = "services:
  published: {<<: *idle, pull_policy: missing, build: ./absent}
  own: {<<: *idle, image: UNIQUE, build: .}
  unpublished: {<<: *idle, image: '127.0.0.1:1/none', pull_policy: always, build: .}";
    let steps = "{step: exec published, command: test ! -e /built}\n{step: 'exec own, unpublished', command: test -e /built}";
    let project = with_keys("", services, steps)
        .file("Dockerfile", "FROM banquet/busybox:1\nRUN touch /built");
    let ran = project.kitchen("test --destroy=always");
    project.kitchen("gc --yes --all").succeeds();
    ran.succeeds();
}

#[needs("compose")]
#[test]
fn image_that_was_built_here_is_built_again_under_another_tag() {
    let services = "services: {app: {<<: *idle, image: UNIQUE, pull_policy: missing, build: .}}";
    let project = with_keys("", services, "{step: exec app, command: grep new /version}")
        .file(
            "Dockerfile",
            "FROM banquet/busybox:1\nCOPY version /version",
        )
        .file("version", "old");
    let name = super::unique_name(&project);
    let find_id = || ask_docker(&["images", "--quiet", &name]);
    let _remove = super::Cleanup(|| drop(ask_docker(&["rmi", &name])));
    ask_docker(&["build", "--tag", &name, project.path().to_str().unwrap()]);
    let id = find_id();
    project.write("version", "new");
    let ran = project.kitchen("test --destroy=always");
    project.kitchen("gc --yes --all").succeeds();
    ran.succeeds();
    assert_eq!(find_id(), id);
}

#[needs("compose")]
#[test]
fn hook_that_fails_is_reported_and_leaves_nothing() {
    for (hook, exit_code, text) in [
        (
            "pre_stop: [{command: 'false'}]",
            0,
            "the `pre_stop` hook of a exits with 1",
        ),
        (
            "post_start: [{command: mkdir /once}]",
            20,
            "the `post_start` hook of a exits with 1",
        ),
        ("pre_start: [{command: 'false'}]", 20, "pre_start"),
    ] {
        let services = format!(
            "services: {{a: {{<<: *idle, volumes: ['data:/data'], {hook}}}}}\nvolumes: {{data: }}"
        );
        let project = with_keys("", &services, "reboot a");
        project
            .kitchen("test --destroy=always")
            .exits(exit_code)
            .prints(text);
        assert_nothing_is_left(&project);
    }
}
