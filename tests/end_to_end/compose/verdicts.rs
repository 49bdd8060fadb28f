//! Naive tests of services must not pass without evidence.

use super::{project, with_steps};
use crate::support::needs;

const SERVERS: &str = "
x-server: &server {<<: *base, command: httpd -f -p 80 -h /etc}
services:
  api: *server
  admin: {<<: *server, depends_on: [api]}
  client: {<<: *idle, depends_on: [admin]}";

fn during_heartbeat(max_outage: &str, steps: &str) -> String {
    let heartbeat = format!(
        "{{http: 'http://api/passwd', from: client, every: 100ms, max_outage: {max_outage}}}"
    );
    format!(
        "{{step: wait api, port: 80}}\n{{during: {{heartbeat: {heartbeat}}}, steps: [sleep 500ms, {steps}]}}"
    )
}

/// The engine gives the lowest free address to the container that starts.
#[needs("compose")]
#[test]
fn heartbeat_is_not_answered_by_the_heir_of_an_address() {
    let steps = during_heartbeat("5s", "kill api, {step: kill admin, for: 100ms}, sleep 5s");
    let project = with_steps(SERVERS, &steps);
    project.kitchen("test").exits(10).prints("another address");
}

#[needs("compose")]
#[test]
fn wait_does_not_trust_an_old_health_check() {
    let services = "services: {app: {<<: *idle, healthcheck: {test: test ! -e /broken, interval: 500ms, retries: 1000}}}";
    let steps = "wait app\n{step: exec app, command: touch /broken}\n{step: wait app, timeout: 5s}";
    let ran = with_steps(services, steps).kitchen("test").exits(10);
    ran.prints("Finished step 2")
        .complains("its health check exits with 1");
}

#[needs("compose")]
#[test]
fn service_that_crashes_soon_after_a_restart_has_not_recovered() {
    let command = "sh -c 'mkdir /lock || { sleep 1; exit 7; }; sleep 3600'";
    let services = format!("services: {{app: {{<<: *base, command: \"{command}\"}}}}");
    let steps = "{step: wait app, file: /lock}\n{step: kill app, for: 100ms}";
    with_steps(&services, steps)
        .kitchen("test")
        .exits(10)
        .complains("exit code 7");
}

#[needs("compose")]
#[test]
fn upgrade_that_changes_nothing_fails_the_gate() {
    let project = with_steps(
        "services: {app: *idle}",
        "{step: converge app, image: 'banquet/busybox:1'}\nwait app",
    );
    project
        .kitchen("test --gate")
        .exits(10)
        .complains("`converge app` has no effect");
}

#[needs("compose")]
#[test]
fn variable_that_no_file_uses_is_reported() {
    let platforms = "platforms: [{name: a, compose: {environment: {VERISON: 1, TAG: 1}}}]";
    let project = project(
        "services: {app: {image: 'app:${VERSION:-1}-$TAG'}}",
        platforms,
    );
    let transcript = project.kitchen("validate --strict").exits(3).transcript();
    assert!(
        transcript.contains("does not use the variable `VERISON`"),
        "{transcript}"
    );
    assert!(!transcript.contains("variable `TAG`"), "{transcript}");
}

#[needs("compose")]
#[test]
fn services_are_measured_beside_a_finished_job_and_a_sidecar() {
    let services = "
services:
  job: {<<: *base, command: 'true'}
  db: {<<: *base, command: httpd -f -p 80 -h /etc, depends_on: {job: {condition: service_completed_successfully}}}
  sidecar: {<<: *image, command: sleep 3600, network_mode: 'service:db'}
  web: *idle";
    let fetch = "{step: exec web, command: 'wget -qO- http://db/hostname'}";
    let blocked = "{step: exec web, command: nc -w 1 db 80, expect_failure: true}";
    let steps = [fetch, "partition web | db", blocked, "heal", fetch];
    let project = with_steps(services, &steps.join("\n"));
    project.kitchen("test --gate").succeeds();
    let runs = std::fs::read_dir(project.path().join(".kitchen/runs")).unwrap();
    let mut files = runs.flatten().map(|run| run.path().join("timeline.jsonl"));
    let timeline = files
        .find_map(|file| std::fs::read_to_string(file).ok())
        .unwrap();
    let has_line = |parts: &[&str]| {
        timeline
            .lines()
            .any(|line| parts.iter().all(|part| line.contains(part)))
    };
    assert!(
        has_line(&[
            r#""flow""#,
            r#""from":"main-web"#,
            r#""to":"main-db"#,
            r#""port":80"#
        ]),
        "{timeline}"
    );
    assert!(
        has_line(&[r#""member":"main-db"#, r#""ports":[80]"#]),
        "{timeline}"
    );
    assert!(
        has_line(&[r#""member":"main-sidecar"#, r#""ports":null"#]),
        "{timeline}"
    );
}

mod smoke {
    use super::*;

    #[needs("compose")]
    #[test]
    fn heartbeat_follows_a_service_to_its_new_address() {
        let steps = during_heartbeat(
            "90s",
            "kill api admin, start admin, start api, kill admin, sleep 2s",
        );
        with_steps(SERVERS, &steps)
            .kitchen("test")
            .succeeds()
            .prints("another address");
    }
}
