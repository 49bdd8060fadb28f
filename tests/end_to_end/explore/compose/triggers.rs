//! The scenarios of `--write` that need two conditions at once, each with a bug that no single fault shows every time.

use super::work::{APPEND_ONCE, script};
use crate::compose::{ANCHORS, assert_nothing_is_left};
use crate::support::{Project, Ran, needs};

const SERVER: &str = "x-server: &server {<<: *base, init: true, command: httpd -f -h /www, expose: [80], \
                      volumes: ['./www:/www:ro']}";
const BANK: &str = "volumes: {data: }
services:
  bank: {<<: *server, volumes: ['./www:/www:ro', 'data:/data']}";

/// `write` runs the script `order` of `entrance`, and `read` the script `list` of `bank`.
fn project(services: &str, entrance: &str, order: &str) -> Project {
    let settings = format!(
        "explore:
  write: 'curl -fsS -m 5 {{{{peers.{entrance}.ports.80}}}}/cgi-bin/order?$KITCHEN_ID'
  read: 'curl -fsS -m 5 {{{{peers.bank.ports.80}}}}/cgi-bin/list'
  rules: {{keeps: 3s, recovers: 3s, returns: 5s, stops: false}}
  start_timeout: 20s
  fail_on: damage"
    );
    Project::new()
        .file("kitchen.yml", &settings)
        .file(
            "compose.yaml",
            &format!("{ANCHORS}{SERVER}\n{BANK}\n{services}"),
        )
        .script("www/cgi-bin/order", &script(order))
        .script("www/cgi-bin/charge", &script(APPEND_ONCE))
        .script("www/cgi-bin/list", &script("cat /data/ids"))
}

fn explore(project: &Project) -> Ran {
    let ran = project.start("explore --fail-fast").wait_while_it_prints();
    assert_nothing_is_left(project);
    ran
}

#[needs("compose", "curl")]
#[test]
fn failed_first_load_is_remembered() {
    let order = "[ -e /dev/shm/rate ] || timeout 2 wget -qO- bank/rate >/dev/shm/rate
                 [ -s /dev/shm/rate ] && timeout 2 wget -qO- bank/cgi-bin/charge?$QUERY_STRING";
    let project = project("  shop: *server", "shop", order).file("www/rate", "1\n");
    explore(&project)
        .exits(10)
        .prints("recovers-cold-start-shop-bank.yml");
}

#[needs("compose", "curl")]
#[test]
fn queue_in_memory_forgets_waiting_work() {
    let services = "  queue: *server
  worker: {<<: *server, command: sh /www/worker}";
    let worker = "ask() { timeout 2 wget -qO- $1; }
while sleep 0.05; do
    for id in $(ask queue/cgi-bin/jobs); do
        ask bank/cgi-bin/charge?$id && ask queue/cgi-bin/done?$id
    done
done >/dev/null 2>&1";
    let project = project(services, "queue", "touch /dev/shm/$QUERY_STRING")
        .file("www/worker", worker)
        .script("www/cgi-bin/jobs", &script("ls /dev/shm"))
        .script("www/cgi-bin/done", &script("rm /dev/shm/$QUERY_STRING"));
    explore(&project)
        .exits(10)
        .prints("keeps-waiting-work-queue-for-worker.yml")
        .prints("queue acknowledges data that it has only in memory");
}

/// The bank accepts a torn record only at the end of its log.
#[needs("compose", "curl")]
#[test]
fn torn_record_shows_at_the_next_start() {
    let order = format!("printf '%0999d\\n' 0 >>/data/log && {{ {APPEND_ONCE}; }}");
    let start = "touch /data/log
head -n -1 /data/log | grep -vx '0\\{999\\}' >/dev/null && echo the log is damaged && exit 1
exec httpd -f -h /www";
    let project = project("", "bank", &order).file("www/start", start).file(
        "compose.override.yaml",
        "services: {bank: {command: sh /www/start}}",
    );
    explore(&project).exits(10).prints_in_order(&[
        "After a full volume of bank and its restart",
        "the log is damaged",
    ]);
}

#[needs("compose", "curl")]
#[test]
fn data_that_does_not_fit_into_memory_is_not_covered() {
    let project = project("", "bank", APPEND_ONCE).file(
        "kitchen.local.yml",
        "explore: {prepare: 'curl -fsS {{peers.bank.ports.80}}/cgi-bin/seed'}",
    );
    let project = project.script(
        "www/cgi-bin/seed",
        &script("fallocate -l 600000000 /data/large"),
    );
    let running = project.start("explore");
    running
        .until("No volume is filled")
        .signal("INT")
        .wait()
        .exits(130)
        .prints("does not start with `volumes: memory`");
    assert_nothing_is_left(&project);
}
