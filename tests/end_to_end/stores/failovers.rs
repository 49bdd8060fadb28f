//! Faults and workloads against real databases and queues.

use crate::faults::resilience::trio::TEST;
use crate::faults::resilience::workloads::stored_history;
use crate::support::{Project, needs};

fn holds(fixture: &str, check: &str) {
    Project::copy_of(fixture)
        .start("test --gate --destroy=always")
        .wait_while_it_prints()
        .succeeds()
        .prints(&format!("check {check} holds"));
}

#[needs("docker-stores")]
#[test]
fn postgres_loses_no_write_in_a_failover() {
    holds("fixtures/postgres", "set");
}

#[needs("docker-stores")]
#[test]
fn postgres_loses_writes_if_commits_do_not_wait() {
    Project::copy_of("fixtures/postgres")
        .env("COMMIT", "local")
        .kitchen(TEST)
        .exits(10)
        .complains("acknowledged writes are lost: ")
        .complains("under `partition role:leader | pg`");
}

#[needs("docker-stores")]
#[test]
fn redis_counts_on_after_sentinel_has_promoted_a_replica() {
    holds("fixtures/sentinel", "counter");
}

#[needs("docker-stores")]
#[test]
fn rabbitmq_delivers_what_it_has_confirmed() {
    holds("fixtures/rabbitmq", "queue");
}

#[needs("docker-stores")]
#[test]
fn postgres_has_no_anomaly_under_serializable() {
    holds("fixtures/transactions", "list-append");
}

#[needs("docker-stores")]
#[test]
fn postgres_under_read_committed_keeps_only_that_level() {
    let project = Project::copy_of("fixtures/transactions").env("ISOLATION", "read committed");
    let ran = project
        .kitchen(TEST)
        .exits(10)
        .complains("not serializable: ")
        .complains("G-single-item");
    let history = stored_history(&ran);
    project
        .kitchen(&format!("check --isolation read-committed {history}"))
        .succeeds();
}
