//! The commands `write` and `read` on sandboxes: in `explore`, in a workload and in a sweep.

use banquet_test_kit::find_processes;
use serde_json::{Value, json};

use crate::support::{Project, needs, processes, project_id};

const WRITE: &str = "perl ask {{peers.shop.ports.8080}} POST";
const READ: &str = "perl ask {{peers.shop.ports.8080}} GET";

fn fixture() -> Project {
    Project::copy_of("fixtures/double-charge")
}

/// In `steps`, `COMMANDS` stands for the keys `write` and `read`.
fn with_steps(steps: &[&str]) -> Project {
    let project = fixture();
    let commands = format!("write: '{WRITE}', read: '{READ}'");
    let added = format!(
        "wait bank shop\n  - {}",
        steps.join("\n  - ").replace("COMMANDS", &commands)
    );
    let text = project
        .read("kitchen.yml")
        .replace("wait bank shop", &added);
    project.file("kitchen.yml", &text)
}

/// A workload whose store is a file of the project.
fn with_workload(keys: &str) -> Project {
    let step = format!("workload: {{every: 1ms, keeps: 300ms, recovers: 1s, {keys}}}");
    let config = format!(
        "driver: dummy\nplatforms: [{{name: p}}]\nsuites: [{{name: a}}]\nmultisuites: [{{name: m, steps: [create a, {step}]}}]"
    );
    Project::new()
        .file("kitchen.yml", &config)
        .file("ids", "")
        .script(
            "add",
            "#!/bin/sh\n[ \"$1\" = \"$KITCHEN_ID\" ] && echo $1 >>ids\n",
        )
}

#[needs("sandbox")]
#[test]
fn fixture_charges_twice_and_its_reproducer_passes_after_the_fix() {
    let project = fixture();
    let ran = project.kitchen("explore --fail-fast --budget 5m --format json --html report.html");
    let ran = ran
        .exits(10)
        .complains("|<--X----|  reply to POST  <== lost: a cut connection")
        .complains("|------->|  POST  <== repeated");
    let finding = &serde_json::from_str::<Value>(&ran.out).unwrap()["findings"][0];
    assert_eq!(
        json!([
            finding["rule"],
            finding["members"],
            finding["work"][0]["counts"],
            finding["sweep"]["culprit"]
        ]),
        json!(["once", ["bank", "shop"], [2], {"message": 2, "fault": "cut"}])
    );
    assert_eq!(
        json!([finding["suspects"][0], finding["diagnosis"]["cause"]]),
        json!(["shop", "repeated-request"])
    );
    assert!(
        project
            .read("report.html")
            .contains("A run with a cut connection at message 3 (")
    );
    assert_eq!(processes(&project), 0);

    let project = project.env("KITCHEN_YAML", finding["reproducer"].as_str().unwrap());
    project.env("FIXED", "1").kitchen("test --gate").succeeds();
}

#[needs("sandbox")]
#[test]
fn named_read_is_part_of_the_identity_and_keeps_its_secret() {
    let reads = format!("{{charges: 'PGPASSWORD=battery-staple {READ}'}}");
    let settings = format!("explore: {{read: {reads}, experiments: sweep-cut shop > bank}}");
    let project = fixture().file("kitchen.local.yml", &settings);
    project
        .kitchen("explore --fail-fast")
        .exits(10)
        .prints("once/shop/repeated-request/charges (new)");
    project.kitchen("accept").succeeds();
    for extension in ["yml", "json"] {
        let path = format!("kitchen-findings/once-shop-repeated-request-charges.{extension}");
        let text = project.read(&path);
        assert!(
            text.contains("charges") && !text.contains("staple"),
            "{text}"
        );
    }
    project.kitchen("explore").succeeds().prints("1 known");
}

#[test]
fn workload_ignores_other_lines_and_gives_the_id_only_once() {
    let keys = "write: 'echo $KITCHEN_ID >>ids', read: 'echo id; cat ids; sed s/^/saw./ ids'";
    with_workload(keys)
        .kitchen("test")
        .succeeds()
        .prints("found no damage in 12 writes");
}

#[test]
fn read_may_fail_in_its_pipe_until_there_is_a_line() {
    let write = "(sleep 0.2 && echo id $KITCHEN_ID >>ids) &";
    with_workload(&format!(
        "write: '{write}', read: cat ids | grep id | cut -c 4-"
    ))
    .kitchen("test")
    .succeeds()
    .prints("found no damage in");
}

#[test]
fn client_that_prints_another_encoding_is_undecided() {
    let lines = r"invoke 1 add k \374\nok 1\ninvoke 1 add k \366\nok 1\ninvoke 1 read k\nok 1 read k \374\n";
    let config = "
driver: dummy
platforms: [{name: p}]
suites: [{name: a}]
multisuites: [{name: m, steps: [create a, {workload: {command: ./client}, check: set}]}]";
    Project::new()
        .file("kitchen.yml", config)
        .script("client", &format!("#!/bin/sh\nprintf '{lines}'\n"))
        .kitchen("test")
        .exits(10)
        .prints("has bytes that are not UTF-8");
}

#[test]
fn workload_begins_no_write_after_its_time() {
    with_workload("write: ./add, read: cat ids, for: 100ms, count: 1000000")
        .kitchen("test")
        .succeeds()
        .prints("found no damage in");
}

#[test]
fn workload_names_the_ids_that_are_damaged() {
    for (read, rule, story) in [
        (
            "sed 3d ids",
            "1 acknowledged write is lost",
            "acknowledged; `read` lacks it",
        ),
        ("sed 3p ids", "rule `once`", "`read` shows it 2 times"),
        (
            "[cat ids, sed 3d ids]",
            "rule `agrees`",
            "`cat ids` shows it; `sed 3d ids` lacks it",
        ),
    ] {
        let project = with_workload(&format!("write: ./add, read: {read}"));
        let ran = project.kitchen("test").exits(10);
        ran.prints_in_order(&[rule, project.read("ids").lines().nth(2).unwrap(), story]);
    }
}

#[test]
fn commands_that_break_their_contract_are_not_taken_for_lost_work() {
    for (keys, message) in [
        ("write: 'true', read: cat ids", "no written id appears"),
        ("write: ./missing, read: cat ids", "`write` could not run"),
        (
            "write: ./add, read: exit 4 | cat",
            "`read` fails: exit code 4",
        ),
        (
            "write: 'false; echo $KITCHEN_ID >>ids', read: cat ids",
            "`write` fails",
        ),
        ("write: ./add, read: exit 4", "`read` fails: exit code 4"),
        (
            "write: ./add, read: 'printf \"no option -T\\nsee --help\\n\" >&2; exit 2'",
            "`read` fails: no option -T … see --help",
        ),
        (
            "write: ./add, read: sed s/^/id=/ ids",
            "only among other text: id=",
        ),
        (
            "write: ./add, read: cat ids ids",
            "more than once, even without a fault",
        ),
        ("write: ./add, read: tail -n 5 ids", "returns only a page"),
        (
            "write: ./add, read: head -n 5 ids",
            "undecided: `read` stays at 5 lines",
        ),
    ] {
        with_workload(keys)
            .kitchen("test")
            .exits(10)
            .complains(message)
            .prints_no("(rule `");
    }
}

#[test]
fn explore_needs_both_commands() {
    let project = Project::copy_of("fixtures/explore");
    project
        .kitchen("explore --write ./order")
        .exits(3)
        .complains("need each other");
}

mod slow {
    use super::*;
    use crate::support::taps::kill_thirty_sweeps;

    #[needs("time")]
    #[test]
    fn read_may_print_a_million_ids() {
        let keys = "write: ./add, read: 'seq 1000000; sed 3d ids'";
        with_workload(keys)
            .kitchen("test")
            .exits(10)
            .prints("1 acknowledged write is lost");
    }

    #[needs("time", "sandbox")]
    #[test]
    fn page_ends_an_exploration_without_a_finding() {
        for page in ["head -n 100", "tail -n 8"] {
            let settings = format!("explore: {{read: '{READ} | {page}', budget: 10m}}");
            let project = fixture()
                .env("FIXED", "1")
                .file("kitchen.local.yml", &settings);
            let ran = project.start("explore").wait_while_it_prints();
            ran.exits(3)
                .complains("returns only a page")
                .prints_no("Finding");
        }
    }

    #[needs("time", "user-sandbox")]
    #[test]
    fn all_faults_reach_their_messages_without_root() {
        let project = with_steps(&["sweep: {COMMANDS}"])
            .env("FIXED", "1")
            .as_ordinary_user();
        let last = "[12/12] a kill of shop at message 4 (shop to (write): reply to POST): ok";
        project
            .kitchen("test --gate")
            .succeeds()
            .prints(last)
            .prints_no("give up");
    }

    #[needs("time", "sandbox")]
    #[test]
    fn held_reply_makes_the_shop_charge_again() {
        let project = with_steps(&["sweep: {COMMANDS, faults: [hold], servers: bank}"]);
        project
            .kitchen("test")
            .exits(10)
            .prints("after a held reply at message 3");
    }

    #[needs("time", "sandbox")]
    #[test]
    fn reply_in_the_packet_that_closes_the_connection_is_cut() {
        let project = with_steps(&["sweep: {COMMANDS, faults: [cut], servers: bank}"]);
        // With MSG_MORE, the kernel keeps the reply until it sends the FIN.
        let bank = project.read("app/bank").replace(
            "print {$client} answer(split q{ }, $request);",
            "send $client, answer(split q{ }, $request), 0x8000; last;",
        );
        assert!(bank.contains("0x8000"));
        let shop = project.read("app/shop").replace("$bank //=", "$bank =");
        project
            .file("app/bank", &bank)
            .file("app/shop", &shop)
            .kitchen("test")
            .exits(10)
            .prints("after a cut connection at message 3");
    }

    #[needs("time", "sandbox")]
    #[test]
    fn loss_in_an_upgrade_fails_although_it_does_not_repeat() {
        // Only the second cluster is unlucky. It is the first one that is upgraded.
        let config = r#"
driver: sandbox
platforms: [{name: p}]
suites:
- name: app
  provisioner:
    name: shell
    data_path: data
    command: 'echo <%= ENV.fetch("VERSION", "2") %>; if grep -x 2 /tmp/kitchen/data/count; then : >/srv/ids; fi'
multisuites:
- name: shop
  steps: [converge app, {step: run, command: 'echo >>starts; wc -l <starts >data/count'}]
explore:
  from: app
  write: echo $KITCHEN_ID >>/srv/ids
  read: cat /srv/ids
  rules: {keeps: 1s, recovers: 3s}"#;
        Project::new()
            .file("kitchen.yml", config)
            .file("data/count", "0")
            .start("explore --upgrade-from VERSION=1 -c 1")
            .wait_while_it_prints()
            .exits(10)
            .prints_in_order(&["UNSAFE", "Finding (keeps)", "It did not repeat"]);
    }

    #[needs("time", "sandbox")]
    #[test]
    fn sweep_that_reaches_nothing_fails_even_if_a_failure_is_expected() {
        let project = with_steps(&["{sweep: {COMMANDS, clients: bank}, expect_failure: true}"]);
        project
            .kitchen("test")
            .exits(10)
            .prints("has reached no message");
    }

    #[needs("time", "sandbox")]
    #[test]
    fn sweep_can_outlive_its_link() {
        let project = with_steps(&["sweep: {COMMANDS, servers: queue, or_all: true}"]);
        project
            .kitchen("test")
            .exits(10)
            .prints_in_order(&["all others are swept", "rule `once`"]);
    }

    #[needs("time", "sandbox")]
    #[test]
    fn sweep_begins_at_the_given_message_and_knows_named_replicas() {
        let keys = "faults: cut, first: 3, replicas: {banks: [bank]}, servers: banks";
        with_steps(&[&format!("sweep: {{COMMANDS, {keys}}}")])
            .kitchen("test")
            .exits(10)
            .prints("message 3 (banks to shop")
            .prints_no("at message 2");
    }

    #[needs("time", "sandbox")]
    #[test]
    fn cut_finds_a_bug_that_only_one_replica_has() {
        for broken in ["shop", "shop2"] {
            let write = "write: './either {{peers.shop.ports.8080}} {{peers.shop2.ports.8080}}'";
            let sweep = format!("sweep: {{{write}, read: '{READ}', servers: bank, faults: cut}}");
            let project = with_steps(&["converge shop2", "wait shop2", &sweep]);
            let config = project.read("kitchen.yml").replace(
                "\nsuites:",
                "\nsuites:\n- {name: shop2, ready: {port: 8080}}",
            );
            let install = project.read("install.sh").replace(
                "set -eu",
                &format!("[ $KITCHEN_SUITE_NAME = {broken} ] || set -- 1"),
            );
            let program = project.read("app/shop");
            let either = "#!/bin/sh\n[ $(($3 % 2)) = 0 ] || shift\nperl ask $1 POST $KITCHEN_ID\n";
            project
                .file("kitchen.yml", &config)
                .file("install.sh", &install)
                .file("app/shop2", &program)
                .script("either", either)
                .kitchen("test")
                .exits(10)
                .prints("rule `once`");
        }
    }

    #[needs("time", "sandbox")]
    #[test]
    fn writers_show_data_that_a_plain_fault_loses() {
        let project = fixture().env("FIXED", "1");
        project.write(
            "kitchen.yml",
            &project
                .read("kitchen.yml")
                .replace(", driver: {volumes: [/data]}", ""),
        );
        project.write(
            "install.sh",
            &(project.read("install.sh") + "mkdir -p /data\n"),
        );
        let ran = project
            .start("explore --fail-fast --only bank --budget 10m")
            .wait_while_it_prints();
        ran.exits(10)
            .prints("keeps-recreate-bank.yml")
            .prints("it was there earlier");
    }

    #[needs("time", "sandbox", "root", "nftables", "nsenter")]
    #[test]
    fn thirty_kills_of_the_kitchen_leave_no_rule_and_no_held_packet() {
        let project = with_steps(&["sweep: {COMMANDS, faults: [hold, cut]}"]).env("FIXED", "1");
        project.kitchen("converge").succeeds();
        let members = find_processes(&format!("--project={}", project_id(project.path())));
        let members: Vec<u32> = members.iter().map(|(process, _)| *process).collect();
        kill_thirty_sweeps(&project, "test --from 3 --destroy=never", &members);
    }
}
