//! Faults and workloads against real databases and queues.

use super::trio::TEST;
use crate::support::{Project, require};

fn holds(fixture: &str, check: &str) {
    require("docker-stores");
    Project::copy_of(fixture)
        .start("test --gate --destroy=always")
        .wait_while_it_prints()
        .succeeds()
        .prints(&format!("check {check} holds"));
}

#[test]
#[ignore = "needs docker-stores"]
fn postgres_loses_no_write_in_a_failover() {
    holds("fixtures/postgres", "set");
}

#[test]
#[ignore = "needs docker-stores"]
fn postgres_loses_writes_if_commits_do_not_wait() {
    require("docker-stores");
    Project::copy_of("fixtures/postgres")
        .env("COMMIT", "local")
        .kitchen(TEST)
        .exits(10)
        .complains("acknowledged writes are lost: ")
        .complains("under `partition role:leader | pg`");
}

#[test]
#[ignore = "needs docker-stores"]
fn redis_counts_on_after_sentinel_has_promoted_a_replica() {
    holds("fixtures/sentinel", "counter");
}

#[test]
#[ignore = "needs docker-stores"]
fn rabbitmq_delivers_what_it_has_confirmed() {
    holds("fixtures/rabbitmq", "queue");
}

#[test]
#[ignore = "needs docker-stores"]
fn postgres_has_no_anomaly_under_serializable() {
    holds("fixtures/transactions", "list-append");
}

#[test]
#[ignore = "needs docker-stores"]
fn postgres_under_read_committed_keeps_only_that_level() {
    require("docker-stores");
    let project = Project::copy_of("fixtures/transactions").env("ISOLATION", "read committed");
    let ran = project
        .kitchen(TEST)
        .exits(10)
        .complains("not serializable: ")
        .complains("G-single-item");
    let history = super::workloads::stored_history(&ran);
    project
        .kitchen(&format!("check --isolation read-committed {history}"))
        .succeeds();
}
