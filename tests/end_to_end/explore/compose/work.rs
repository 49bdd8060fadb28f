//! Faults at single messages, and full volumes, with the real engine.

use crate::compose::{assert_nothing_is_left, with_keys};
use crate::support::taps::kill_thirty_sweeps;
use crate::support::{Project, ask_docker, needs, project_id, without_route};

const SERVICES: &str = "
x-server: &server {<<: *base, init: true, command: httpd -f -h /www, volumes: ['./www:/www:ro']}
volumes: {data: }
services:
  bank: {<<: *server, volumes: ['./www:/www:ro', 'data:/data']}
  shop: {<<: *server, expose: [80]}
";
const COMMANDS: &str = "write: 'curl -fsS -m 5 {{peers.shop.ports.80}}/cgi-bin/order?$KITCHEN_ID', \
                        read: 'curl -fsS -m 5 {{peers.bank.ports.80}}/cgi-bin/list'";
const APPEND: &str = "echo $QUERY_STRING >>/data/ids";
pub(super) const APPEND_ONCE: &str =
    "grep -qsx $QUERY_STRING /data/ids || echo $QUERY_STRING >>/data/ids";

/// A CGI script that answers with an error if `command` fails.
pub(super) fn script(command: &str) -> String {
    format!(
        "#!/bin/sh\nbody=$({command}) && status=200 || status=500\nprintf 'HTTP/1.0 %s -\\r\\n\\r\\n%s\\n' $status \"$body\"\n"
    )
}

/// The shop repeats a failed call of the bank, which runs `charge`.
fn project(keys: &str, charge: &str, steps: &str) -> Project {
    let call = "timeout 2 wget -qO- bank/cgi-bin/charge?$QUERY_STRING";
    with_keys(keys, SERVICES, &steps.replace("COMMANDS", COMMANDS))
        .script("www/cgi-bin/order", &script(&format!("{call} || {call}")))
        .script("www/cgi-bin/charge", &script(charge))
        .script("www/cgi-bin/list", &script("cat /data/ids"))
}

#[needs("compose", "curl")]
#[test]
fn sweep_works_without_root_and_without_a_route() {
    let project = project("", APPEND, "sweep: {COMMANDS, servers: bank}");
    // Its user namespace gives the kitchen no right to enter a container.
    let project = without_route(project, "");
    project
        .kitchen("test --destroy=always")
        .exits(10)
        .prints("(bank to shop: reply to GET), 1 write is done more than once");
    project.write("www/cgi-bin/charge", &script(APPEND_ONCE));
    let ran = project.start("test --gate").wait_while_it_prints();
    ran.succeeds().prints("[7/7] a kill of bank");
    assert_nothing_is_left(&project);
}

/// The shop charges only if the bank has no such charge, and begins a second attempt beside a slow one.
#[needs("compose", "curl")]
#[test]
fn late_reply_lets_two_attempts_charge() {
    let order = "ask() { timeout 8 wget -qO- bank/cgi-bin/$1?$QUERY_STRING; }
ended=/tmp/$QUERY_STRING
attempt() { found=$(ask find) && { [ -n \"$found\" ] || ask charge; } && touch $ended; }
attempt &
for _ in $(seq 30); do [ -e $ended ] || sleep 0.1; done
[ -e $ended ] || attempt
wait
[ -e $ended ]";
    project("", APPEND, "sweep: {COMMANDS, servers: bank, faults: hold}")
        .script("www/cgi-bin/order", &script(order))
        .script(
            "www/cgi-bin/find",
            &script("grep -sx $QUERY_STRING /data/ids || true"),
        )
        .kitchen("test")
        .exits(10)
        .prints("after a held reply at message 3")
        .prints("rule `once`");
}

#[needs("compose", "curl")]
#[test]
fn sweep_cuts_connections_of_ipv6() {
    let network =
        "networks: {default: {enable_ipv6: true, ipam: {config: [{subnet: 'fd00:93::/64'}]}}}
services: {bank: {networks: {default: {ipv6_address: 'fd00:93::b'}}}}";
    let project = project("", APPEND, "sweep: {COMMANDS, clients: shop, faults: cut}")
        .file("compose.override.yaml", network);
    let order = project.read("www/cgi-bin/order");
    project.write(
        "www/cgi-bin/order",
        &order.replace("bank/", "http://[fd00:93::b]/"),
    );
    project
        .kitchen("test")
        .exits(10)
        .prints("(bank to shop: reply to GET), 1 write is done more than once");
}

#[needs("compose", "curl", "root", "nftables", "nsenter")]
#[test]
fn thirty_kills_of_the_kitchen_leave_no_rule_and_no_held_packet() {
    let steps = "wait all
                 sweep: {COMMANDS, faults: [hold, cut], hold: 3s}";
    let project = project("", APPEND_ONCE, steps);
    project.kitchen("create").succeeds();
    let label = format!("label=org.banquet.project={}", project_id(project.path()));
    let containers = ask_docker(&["ps", "-q", "-f", &label, "-f", "ancestor=banquet/busybox:1"]);
    let find_process = |id| ask_docker(&["inspect", "--format", "{{.State.Pid}}", id]);
    let members: Vec<u32> = containers
        .lines()
        .map(|id| find_process(id).trim().parse().unwrap())
        .collect();
    assert_eq!(members.len(), 2);
    kill_thirty_sweeps(&project, "test --from 2 --destroy=never", &members);
    project.kitchen("destroy").succeeds();
    assert_nothing_is_left(&project);
}

#[needs("compose", "curl")]
#[test]
fn full_volume_that_few_writes_meet_is_a_weak_pass() {
    let steps = "{during: {workload: {COMMANDS}}, steps: [{step: fill-volumes bank, for: 1s}]}";
    project("volumes: memory", APPEND, steps)
        .kitchen("test")
        .succeeds()
        .prints("and none has failed. A file can still grow");
}

#[needs("compose", "curl")]
#[test]
fn volume_in_memory_keeps_its_data_and_is_freed_while_its_service_is_off() {
    let steps = "
        {step: exec bank, command: echo kept >/data/old}
        {during: fill-volumes bank, steps: [{step: exec bank, command: echo 1 >/data/new, expect_failure: {contains: No space}}, kill bank]}
        start bank
        {step: exec bank, command: grep kept /data/old && echo 1 >/data/new}";
    project("", APPEND, steps)
        .kitchen("test")
        .exits(3)
        .complains("volumes: memory");
    let project = project("volumes: memory", APPEND, steps);
    project.kitchen("test").succeeds();
    assert_nothing_is_left(&project);
}

#[needs("compose", "curl")]
#[test]
fn writers_show_work_that_an_upgrade_loses() {
    let project = project("", APPEND_ONCE, "wait all")
        .file(
            "compose.override.yaml",
            "volumes: {data: {name: 'data-${VERSION:-2}'}}",
        )
        .file(
            "kitchen.yml",
            &format!("explore: {{{COMMANDS}, rules: {{keeps: 2s}}}}"),
        );
    let ran = project
        .start("explore --upgrade-from VERSION=1 --fail-fast")
        .wait_while_it_prints();
    ran.exits(10)
        .prints("Finding (keeps): After the upgrade from VERSION=1");
}

mod smoke {
    use super::*;

    #[needs("compose", "curl")]
    #[test]
    fn job_is_killed_between_two_requests() {
        let steps = "{step: upgrade job, to: ID=7, interrupt_jobs: 1m}
                 {step: exec bank, command: 'test $(grep -c 7 /data/ids) = 3'}";
        let job = "services: {job: {image: 'banquet/busybox:1', dns: 127.0.0.1, depends_on: [bank], command: \
               \"sh -c 'until wget -qO- bank/cgi-bin/charge?${ID:-1}; do sleep 1; done; wget -qO- bank/cgi-bin/list'\"}, \
               shop: {depends_on: {job: {condition: service_completed_successfully}}}}";
        let project = project("", APPEND, steps).file("compose.override.yaml", job);
        project
            .kitchen("test")
            .succeeds()
            .prints("2 of the kills came at a reply");
        assert_nothing_is_left(&project);
    }
}
