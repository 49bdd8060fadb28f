//! Bugs that need no crash, on sandboxes: wrong answers, races and leaks, in steps and in `explore`.

use serde_json::{Value, json};

use crate::support::{Project, needs};

const WRITE: &str = "perl ask {{peers.shop.ports.8080}} POST";
const READ: &str = "perl ask {{peers.shop.ports.8080}} GET";

fn fixture(bug: &str) -> Project {
    Project::copy_of("fixtures/payments").env("BUG", bug)
}

/// In `steps`, `WRITE` and `READ` stand for these commands, and `COMMANDS` for both keys.
fn with_steps(bug: &str, steps: &[&str]) -> Project {
    let project = fixture(bug);
    let steps = steps
        .join("\n  - ")
        .replace("COMMANDS", "write: 'WRITE', read: 'READ'");
    let added = format!(
        "wait provider shop\n  - {}",
        steps.replace("WRITE", WRITE).replace("READ", READ)
    );
    let text = project
        .read("kitchen.yml")
        .replace("wait provider shop", &added);
    project.file("kitchen.yml", &text)
}

/// The rule, the fault, the first suspect and the cause of each finding.
fn explore(project: &Project, options: &str) -> (Value, Value) {
    let ran = project
        .start(&format!("explore --format json {options}"))
        .wait_while_it_prints();
    let results: Value = serde_json::from_str(&ran.out).unwrap();
    let findings = results["findings"].as_array().unwrap().iter();
    let describe = |own: &Value| {
        json!([
            own["rule"],
            own["fault"],
            own["suspects"][0],
            own["diagnosis"]["cause"]
        ])
    };
    (findings.map(describe).collect(), results)
}

#[needs("sandbox")]
#[test]
fn answer_reaches_an_open_connection_before_or_after_the_work() {
    let order = |id: u32, keys: &str| {
        format!(
            "{{during: {{answer: {{servers: provider, clients: shop, method: post, path: /charges/*, count: 1, {keys}}}}}, \
             steps: [{{step: run, command: 'READ; WRITE {id}'}}]}}"
        )
    };
    let steps = [
        "{step: run, command: 'WRITE 1'}",
        &order(2, "with: 429"),
        &order(3, "with: html, after_work: true"),
        &order(4, "with: hang"),
        &order(5, "with: twice"),
        "{step: run, command: 'sleep 0.5; READ >charges'}",
    ];
    let project = with_steps("no-key", &steps);
    project
        .kitchen("test")
        .succeeds()
        .prints("has met 1 request");
    assert_eq!(project.read("charges"), "1\n2\n3\n3\n4\n5\n5\n");
}

#[needs("sandbox")]
#[test]
fn answer_that_meets_no_request_says_so() {
    let step = "{during: {answer: {servers: provider, path: /refunds/*, with: 500}}, steps: [{step: run, command: 'WRITE 1'}]}";
    with_steps("none", &[step])
        .kitchen("test --gate")
        .exits(10)
        .complains("has met no request: it has waited for requests /refunds/* to provider");
}

#[needs("sandbox")]
#[test]
fn writes_together_show_a_race() {
    let write = r#"old=$(cat ids); sleep 0.1; printf "%s\n" $old $KITCHEN_ID >ids"#;
    for (together, code) in [(1, 0), (4, 10)] {
        let step = format!(
            "workload: {{write: '{write}', read: cat ids, together: {together}, count: 4, keeps: 1s}}"
        );
        with_steps("none", &[&step])
            .file("ids", "")
            .kitchen("test")
            .exits(code);
    }
}

#[needs("sandbox")]
#[test]
fn repeated_ids_show_a_missing_key() {
    let step = "workload: {COMMANDS, together: 2, count: 2, repeat: true}";
    with_steps("none", &[step]).kitchen("test").succeeds();
    with_steps("no-key", &[step])
        .kitchen("test")
        .exits(10)
        .complains("`read` shows it 3 times");
}

mod slow {
    use super::*;

    /// An order takes the next free item, and stores that a moment later without a lock.
    const RACING_SHOP: &str = r#"
use IO::Socket::INET;
mkdir "/srv/orders"; $SIG{CHLD} = "IGNORE";
$server = IO::Socket::INET->new(LocalPort => 8080, Listen => 99, ReuseAddr => 1);
while (1) {
    $client = $server->accept or next;
    next if fork;
    $_ = <$client>; @orders = glob "/srv/orders/*";
    if (/POST (\d+)/) { select undef, undef, undef, 0.2; symlink scalar @orders, "/srv/orders/$1" }
    $is_oversold = /AUDIT/ && grep { $taken{+readlink}++ } @orders;
    print $client $is_oversold ? "oversold\n" : join(" ", "done", /GET/ ? map { s{.*/}{}r } @orders : ()) . "\n";
    exit;
}"#;

    #[needs("time", "sandbox")]
    #[test]
    fn ignored_error_is_found_and_its_reproducer_passes_after_the_fix() {
        let project = fixture("unchecked");
        let (findings, results) = explore(&project, "--fail-fast");
        assert_eq!(
            findings,
            json!([["keeps", "sweep-answer", "shop", "ignored-error"]])
        );
        let reproducer = results["findings"][0]["reproducer"].as_str().unwrap();
        let project = project.env("KITCHEN_YAML", reproducer).env("BUG", "none");
        project
            .start("test --gate")
            .wait_while_it_prints()
            .succeeds();
    }

    #[needs("time", "sandbox")]
    #[test]
    fn sound_shop_has_no_finding_and_its_mock_no_fault() {
        let (findings, results) = explore(&fixture("none"), "--idempotent --budget 90s");
        assert_eq!(findings, json!([]));
        let trials = results["experiments"].as_array().unwrap();
        let has_run = |name: &str| {
            trials
                .iter()
                .any(|trial| trial["name"] == name && trial["undecided"].is_null())
        };
        for name in [
            "burst shop",
            "repeat shop",
            "soak shop",
            "sweep-answer shop > provider",
            "sweep-hang shop > provider",
        ] {
            assert!(has_run(name), "{name}: {results}");
        }
        assert!(trials.iter().all(|trial| trial["target"] != "provider"));
    }

    #[needs("time", "sandbox")]
    #[test]
    fn same_id_is_repeated_only_if_that_must_be_harmless() {
        let project = fixture("no-key");
        project
            .kitchen("explore --experiment repeat")
            .exits(3)
            .complains("no experiment `repeat`");
        let (findings, _) = explore(&project, "--idempotent --experiment repeat --fail-fast");
        assert_eq!(
            findings,
            json!([["once", "repeat", "shop", "repeated-request"]])
        );
    }

    #[needs("time", "sandbox")]
    #[test]
    fn leak_is_a_finding_with_its_rate() {
        let (findings, results) = explore(&fixture("leak"), "--experiment soak --fail-fast");
        assert_eq!(findings, json!([["steady", "soak", "shop", "file-leak"]]));
        let message = results["findings"][0]["message"].as_str().unwrap();
        assert!(
            message.contains("more open files after each 100 writes"),
            "{message}"
        );
    }

    #[needs("time", "sandbox")]
    #[test]
    fn heartbeat_tells_a_leak_from_a_cache() {
        let step = "heartbeat: {exec: 'WRITE $$', every: 25ms, count: 600, timeout: 30s, concurrency: 4, steady: true}";
        with_steps("none", &[step])
            .start("test")
            .wait_while_it_prints()
            .succeeds()
            .prints("found no leak in 600 requests");
        with_steps("leak", &[step])
            .start("test")
            .wait_while_it_prints()
            .exits(10)
            .complains("more open files after each 100 requests");
    }

    #[needs("time", "sandbox")]
    #[test]
    fn race_is_not_blamed_on_the_restart_beside_it() {
        let settings = json!({"explore": {"check": READ.replace("GET", "AUDIT")}});
        let project = fixture("none")
            .file("app/shop", RACING_SHOP)
            .file("kitchen.local.yml", &settings.to_string());
        let (findings, _) = explore(&project, "--fail-fast");
        assert_eq!(findings, json!([["recovers", "burst", "shop", "race"]]));
    }

    #[needs("time", "sandbox")]
    #[test]
    fn write_that_races_with_itself_is_a_finding() {
        let settings = json!({"explore": {"write": format!("{WRITE} $KITCHEN_ID & {WRITE} $KITCHEN_ID; wait")}});
        let project = fixture("no-key").file("kitchen.local.yml", &settings.to_string());
        let (findings, _) = explore(&project, "--fail-fast");
        assert_eq!(
            json!([findings[0][0], findings[0][1]]),
            json!(["once", "burst"])
        );
    }

    #[needs("time", "sandbox")]
    #[test]
    fn call_to_another_host_ends_the_exploration_unless_it_is_allowed() {
        // No machine has this address of the cluster's own network.
        let call = r#"send IO::Socket::INET->new(PeerAddr => "$1.250:8125", Proto => "udp"), "sold", 0 if shift =~ /(.*)\./"#;
        let check = format!("perl -MIO::Socket -e '{call}' {{{{peers.store.address}}}}");
        let settings = json!({"explore": {"check": check, "from": "web"}});
        let project =
            Project::copy_of("fixtures/explore").file("kitchen.local.yml", &settings.to_string());
        let ran = project.start("explore").wait_while_it_prints();
        ran.exits(3)
            .complains(".250:8125, outside of the cluster")
            .complains("--allow-outside web")
            .prints_no("Experiments");
        let ran = project
            .start("explore --allow-outside web --experiment 'pause store'")
            .wait_while_it_prints();
        ran.prints(".250:8125 outside of the cluster")
            .prints("Experiments");
    }
}
