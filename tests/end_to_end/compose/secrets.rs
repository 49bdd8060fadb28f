//! Secrets from all inputs of Compose and of the checks.

use banquet_test_kit::compose_command;

use super::{ANCHORS, Cleanup, multisuite, project, unique_name, with_keys};
use crate::support::needs;

const SERVICES: &str = r#"
include: [{path: part/compose.yaml, env_file: part/values}]
services:
  cache:
    <<: *base
    command: [sh, -c, 'echo "started with $$*"; exec sleep 3600', sh, "${REDIS_PASSWORD}", "${LICENCE}",
              "${OTHER_PASSWORD:-hidden-default}", --requirepass, hidden-literal]
    secrets: [variable, file]
secrets:
  variable: {environment: PHRASE}
  file: {file: phrase.txt}"#;

const INCLUDED: &str = r#"
services:
  part: {image: "banquet/busybox:1", network_mode: none, command: "echo ${PART_TOKEN}"}"#;

#[needs("compose")]
#[test]
fn no_input_reaches_a_log_or_a_report() {
    let steps = multisuite(
        "{step: exec cache, command: cat /run/secrets/*}\n{step: run, command: ./check}",
    );
    let project = project(SERVICES, &format!("secrets: [LICENCE]\n{steps}"))
    .file(".env", "REDIS_PASSWORD=hidden-command\nLICENCE=hidden-declared\nPHRASE=hidden-variable\nAPI_TOKEN=hidden-check")
    .file("phrase.txt", "hidden-file\n")
    .file("part/compose.yaml", INCLUDED)
    .file("part/values", "PART_TOKEN=hidden-included")
    .file("test.env", "ADMIN_PASSWORD=hidden-sourced")
    .script("check", "#!/bin/sh\n. ./.env\n. ./test.env\necho \"404 for $API_TOKEN $ADMIN_PASSWORD\"\nexit 1\n");
    project
        .kitchen("test --destroy=always --html report.html --junit junit.xml")
        .exits(10)
        .prints("404 for ****** ******")
        .prints_no("hidden-");
    project
        .kitchen("logs cache")
        .prints("started with ****** ****** ****** --requirepass ******");
    project.kitchen("create").succeeds();
    project
        .kitchen("exec cache -c 'cat /run/secrets/*'")
        .succeeds()
        .prints("******")
        .prints_no("hidden-");
    project.kitchen("destroy").succeeds();
    let search = [
        "-rho",
        "hidden-[a-z]*",
        ".kitchen",
        "report.html",
        "junit.xml",
    ];
    let found = project.other_command("grep").args(search).output().unwrap();
    assert_eq!(found.status.code(), Some(1), "{found:?}");
}

#[needs("compose")]
#[test]
fn error_of_compose_does_not_quote_a_secret() {
    let project = with_keys("", "services: {a: *idle}", "wait a")
        .file(".env", "DB_PASSWORD=\"hidden-value\n");
    project
        .kitchen("validate")
        .exits(3)
        .prints("unterminated")
        .prints_no("hidden-value");
}

#[needs("compose")]
#[test]
fn password_that_is_a_name_hides_no_member() {
    let services =
        "services: {postgres-main: {<<: *idle, environment: {POSTGRES_PASSWORD: postgres}}}";
    let steps =
        "{step: exec postgres-main, command: 'echo is $POSTGRES_PASSWORD'}\nreboot postgres-main";
    with_keys("", services, steps)
        .kitchen("test")
        .succeeds()
        .prints("is ******")
        .prints("reboot postgres-main")
        .prints_no("******-main");
}

#[needs("compose")]
#[test]
fn stray_byte_in_the_env_file_changes_nothing() {
    let services = "services: {db: {<<: *idle, environment: {OTHER: '${DB_PASSWORD}'}}}";
    let project = with_keys(
        "",
        "services: {unused: *idle}",
        "{step: exec db, command: env}",
    )
    .file("release.yaml", &format!("{ANCHORS}{services}"));
    let variables = b"# f\xfcr den Test\nCOMPOSE_FILE=release.yaml\nDB_PASSWORD=hidden-value\n";
    std::fs::write(project.path().join(".env"), variables).unwrap();
    project
        .kitchen("test")
        .succeeds()
        .prints("OTHER=******")
        .prints_no("hidden-");
}

#[needs("compose")]
#[test]
fn mounted_file_of_credentials_is_known() {
    let services = "services: {db: {<<: *idle, volumes: ['./logins:/root/.pgpass:ro']}}";
    with_keys("", services, "{step: exec db, command: cat /root/.pgpass}")
        .file("logins", "db:5432:shop:ann:hidden-value\n")
        .kitchen("test")
        .succeeds()
        .prints("db:5432:shop:ann:******");
}

#[needs("compose")]
#[test]
fn kitchen_directory_stays_out_of_images_that_a_command_builds() {
    let services = "services: {db: *idle, tool: {build: ., image: '${IMAGE}', profiles: [tools]}}";
    let script = r#"set -ex
check() {
    docker run --rm --network none $IMAGE sh -c 'test -e /app/script && test ! -e /app/.kitchen'
    docker rmi $IMAGE
}
docker build -t $IMAGE .; check
docker image build "$PWD" -qf Dockerfile --tag $IMAGE; check
docker build -t $IMAGE -f - . <Dockerfile; check
$COMPOSE build tool; check
"#;
    let project = with_keys("", services, "{step: run, command: sh script}")
        .file("script", script)
        .file("Dockerfile", "FROM banquet/busybox:1\nCOPY . /app\n")
        .env("COMPOSE", &compose_command().unwrap().join(" "));
    let image = unique_name(&project);
    project.env("IMAGE", &image).kitchen("test").succeeds();
}

#[needs("compose")]
#[test]
fn kitchen_directory_stays_out_of_images() {
    let services = "services: {app: {build: ., network_mode: none, stop_grace_period: 1s, environment: [TOKEN]}}";
    let steps = multisuite(
        "upgrade all
         {step: exec app, command: touch /same-container}
         upgrade all
         {step: exec app, command: 'ls /same-container /app/feature /app/.dockerignore && ! ls -A /app | grep -x -e .kitchen -e .env'}",
    );
    let project = project(services, &format!("{steps}  release: v1\n"))
        .file(
            "Dockerfile",
            "FROM banquet/busybox:1\nCOPY . /app\nCMD [\"sleep\", \"300\"]\n",
        )
        // Buildx notes each build in the home directory, which is a part of the project here.
        .file(".dockerignore", ".git\n.env\nhome\n")
        .file(".gitignore", ".env\n")
        .file(".env", "TOKEN=hidden-value\n");
    let run = |script: &str| {
        let output = project
            .other_command("sh")
            .args(["-c", script])
            .output()
            .unwrap();
        assert!(output.status.success(), "{script}: {output:?}");
    };
    run(
        "git init -q . && git add -A && git -c user.name=Test -c user.email=test@example.com commit -qm v1 && git tag v1",
    );
    project.write("feature", "");
    let _images = Cleanup(|| drop(project.kitchen("gc --yes --all")));
    project.kitchen("test --destroy=always").succeeds();
    // A build of the user's own finds no secret there afterwards.
    run(
        "git diff --exit-code && ls .kitchen/releases/*/*/*/*/Dockerfile && ! grep -r hidden-value .kitchen",
    );
}
