//! Services that rely on their restart policy.

use super::with_steps;
use crate::support::{Project, needs};

/// `app` exits if it cannot reach `db`, or finds /crash. `db` needs three seconds to listen.
const SERVICES: &str = "
services:
  db:
    <<: *base
    command: sh -c 'sleep 3; exec httpd -f -h /etc'
    healthcheck: {test: 'wget -qO- 127.0.0.1/group', interval: 1s, retries: 30}
  other: *idle
  app:
    <<: *base
    restart: always
    HEALTH
    command: sh -c 'httpd -h /etc; while timeout 2 wget -qO /dev/null db/group && ! rm /crash 2>/dev/null; do sleep 0.3; done; exit 1'
networks: {default: {internal: true}}";
const HEALTH: &str = "healthcheck: {test: 'wget -qO- db/group', interval: 1s, retries: 30}";
const CRASH: &str = "{step: exec app, command: '(sleep 1; touch /crash) >/dev/null 2>&1 &'}";

fn project(health: &str, steps: &str) -> Project {
    with_steps(&SERVICES.replace("HEALTH", health), steps)
}

#[needs("compose")]
#[test]
fn restarts_pass_at_the_start_and_while_a_dependency_recovers() {
    for health in [HEALTH, ""] {
        project(
            health,
            "{step: kill db, for: 2s}\n{step: exec other, command: wget -qO- db/group}",
        )
        .kitchen("test")
        .succeeds()
        .prints("which a fault can have caused")
        .prints_no("member-down");
    }
}

#[needs("compose")]
#[test]
fn fault_explains_no_restart_of_a_stranger_or_after_the_recovery() {
    for steps in [
        format!("kill other\n{CRASH}\nsleep 3s"),
        format!("{{step: kill db, for: 1s}}\nwait app\nsleep 2s\n{CRASH}\nsleep 3s"),
    ] {
        project(HEALTH, &steps)
            .kitchen("test --destroy=always")
            .exits(10)
            .prints("no fault explains that");
    }
}

#[needs("compose")]
#[test]
fn service_that_never_stays_up_is_a_crash_loop() {
    let services =
        "services: {app: {<<: *base, restart: always, command: sh -c 'sleep 0.2; exit 1'}}";
    with_steps(services, "wait app")
        .kitchen("test")
        .exits(10)
        .complains("app crashes in a loop");
}
