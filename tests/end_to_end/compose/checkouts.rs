//! The checkout of an old release, and the files that its commands share with those of the working tree.

use super::{Cleanup, assert_nothing_is_left, multisuite, project};
use crate::support::{Project, needs};

const COMMIT: &str = "git init -q . && git add -A && \
    git -c user.name=Test -c user.email=test@example.com commit -qm change";

fn shell(project: &Project, script: &str) -> String {
    let mut command = project.other_command("sh");
    let output = command.args(["-ec", script]).output().unwrap();
    assert!(output.status.success(), "{script}: {output:?}");
    String::from_utf8(output.stdout).unwrap()
}

fn starting_at_v1(steps: &str) -> String {
    format!("{}  release: v1\n", multisuite(steps))
}

#[needs("compose", "git")]
#[test]
fn old_scripts_have_their_own_repository_also_below_a_hook() {
    let steps = "
        {step: run, release: v1, command: sh deploy}
        {step: exec app, command: ls /git/objects/*/* /git/packed-refs && grep v1 /git/packed-refs}
        upgrade all";
    let services = "services: {app: {<<: *idle, volumes: ['./.git:/git:ro', './data:/data:ro']}}";
    let deploy = r#"set -ex
        cd "$(git rev-parse --show-toplevel)"
        git pull origin main
        git reset --hard origin/main
        test "$(git describe --tags --dirty)" = v1
        git clean -fdx
        grep old data"#;
    let project = project(services, &starting_at_v1(steps))
        .file("deploy", deploy)
        .file(".gitignore", "home\n")
        .file("data", "old");
    shell(&project, &format!("{COMMIT} && git tag v1"));
    project.write("data", "new");
    project.write("draft", "");
    let git_directory = project.path().join(".git");
    let project = project.env("GIT_DIR", &git_directory.to_string_lossy());
    project.kitchen("test --destroy=always").succeeds();
    assert_eq!(shell(&project, "git status --short"), " M data\n?? draft\n");
    assert_nothing_is_left(&project);
}

#[needs("compose", "git")]
#[test]
fn old_release_uses_the_files_beside_the_repository() {
    let services = "
include: [../common/db.yaml]
services:
  api:
    build: ../api
    extends: {file: ../common/base.yaml, service: base}
    env_file: [../common/api.env, env/own.env]
    volumes: ['../tools:/tools:ro']";
    let steps = r#"
        {step: exec api, command: 'test "$VERSION$COMMON$OWN$EXTRA" = 1234 && ls /built /tools/seed'}
        {step: run, release: v1, command: sh ../tools/seed}
        upgrade all
        {step: exec api, command: 'test "$VERSION" = 2'}"#;
    let config = format!(
        "compose: {{files: [compose.yaml, version.yaml, ../common/extra.yaml]}}\n{}",
        starting_at_v1(steps)
    );
    let idle = "network_mode: none, stop_grace_period: 1s, command: sleep 3600";
    let set = |variable: &str| format!("services: {{api: {{environment: [{variable}]}}}}");
    let project = Project::new()
        .file("api/Dockerfile", "FROM banquet/busybox:1\nCOPY built /\n")
        .file("api/built", "")
        .file("common/api.env", "COMMON=2")
        .file(
            "common/base.yaml",
            &format!("services: {{base: {{{idle}}}}}"),
        )
        .file(
            "common/db.yaml",
            &format!("services: {{db: {{image: 'banquet/busybox:1', {idle}}}}}"),
        )
        .file("common/extra.yaml", &set("EXTRA=4"))
        .file("tools/seed", "grep VERSION=1 version.yaml")
        .file("shop/.gitignore", "*.env\n")
        .file("shop/env/own.env", "OWN=3")
        .file("shop/compose.yaml", services)
        .file("shop/version.yaml", &set("VERSION=1"))
        .file("shop/kitchen.yml", &config);
    shell(&project, &format!("cd shop && {COMMIT} && git tag v1"));
    project.write("shop/version.yaml", &set("VERSION=2"));
    let images = Cleanup(|| drop(project.kitchen("-C shop gc --yes --all")));
    project.kitchen("-C shop test --destroy=always").succeeds();
    let left = "find shop/.kitchen/releases -type l -o -name own.env";
    assert_eq!(shell(&project, left), "");
    drop(images);
    assert!(!project.has("shop/.kitchen/releases") && project.has("api/built"));
}

#[needs("compose", "git")]
#[test]
fn commands_of_both_releases_share_a_token_but_spare_the_users_files() {
    let steps = "
        {step: run, release: v1, command: echo old | tee token && echo old > .env.test}
        {probe: {write: 'grep -q old token && echo $KITCHEN_ID >> ids', read: cat ids}}
        upgrade all
        {step: run, command: echo new > token}
        {probe: {release: v1, command: grep new token && test -s ids, within: 5s}}";
    let project = project("services: {app: {<<: *idle}}", &starting_at_v1(steps))
        .file(".gitignore", "home\n.env.test\n")
        .file(".env.test", "mine");
    shell(&project, &format!("{COMMIT} && git tag v1"));
    project.write(
        "compose.yaml",
        &project.read("compose.yaml").replace("3600", "3601"),
    );
    for _ in 0..2 {
        let ran = project.kitchen("test --destroy=always").succeeds();
        ran.prints("has saved .env.test")
            .prints_no("runs in the working tree");
        assert_eq!(project.read(".env.test"), "mine");
        assert_eq!(project.read("token"), "new\n");
    }
}
