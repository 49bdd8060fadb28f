//! `kitchen explore --upgrade-from` beside a Compose file.

use serde_json::{Value, json};

use crate::compose::{ANCHORS, assert_nothing_is_left, free_port};
use crate::support::{Project, needs};

/// `web` asks the two apps in turn, and the other one if that is off.
const PROXY: &str = r#"#!/bin/sh
first=1
rmdir /turn 2>/dev/null || { mkdir /turn; first=2; }
printf '\r\n'
timeout 1 wget -qO- app$first/cgi-bin/page || wget -qO- app$((3 - first))/cgi-bin/page
"#;
const START: &str =
    "trap exit TERM\ncp /data/schema /schema-at-start\nhttpd -h /app\nsleep 999 & wait\n";
const WAITS: &str = "depends_on: {migrate: {condition: service_completed_successfully}}";

fn page(test: &str) -> String {
    format!("#!/bin/sh\nprintf '\\r\\n'\nif {test}; then echo works; else echo broken; fi\n")
}

/// The new release adds the column `b`, and needs it.
fn project() -> Project {
    let port = free_port();
    let services = format!(
        "{ANCHORS}x-app: &app {{<<: *base, command: sh /app/start, volumes: ['./app:/app:ro', 'data:/data'],
  healthcheck: {{test: pidof httpd, interval: 300ms}}, {WAITS}}}
services:
  web: {{<<: *base, init: true, command: httpd -f -h /www, ports: ['127.0.0.1:{port}:80'], volumes: ['./www:/www:ro']}}
  app1: *app
  app2: *app
  migrate: {{<<: *base, restart: 'no', command: sh /app/migrate, volumes: ['./app:/app:ro', 'data:/data']}}
volumes: {{data: }}"
    );
    let settings = "explore: {upgrade_from: old, check: ./smoke, rules: {recovers: 5s}, replicas: {app: [app1, app2]}}";
    let mut project = Project::new().file("kitchen.yml", settings);
    for (directory, columns, needed) in [("old/", "a", "a"), ("", "a b", "b")] {
        let smoke = format!(
            "#!/bin/sh\ncurl -fsS --noproxy '*' localhost:{port}/cgi-bin/page | grep works\n"
        );
        project = project
            .file(&format!("{directory}compose.yaml"), &services)
            .file(&format!("{directory}app/start"), START)
            .file(
                &format!("{directory}app/migrate"),
                &format!("echo {columns} >> /data/schema"),
            )
            .script(
                &format!("{directory}app/cgi-bin/page"),
                &page(&format!("grep -q {needed} /data/schema")),
            )
            .script(&format!("{directory}www/cgi-bin/page"), PROXY)
            .script(&format!("{directory}smoke"), &smoke);
    }
    project
}

/// The worker has no link, as if its queue were in a volume.
fn project_with_worker() -> Project {
    let worker = "services:\n  worker: {<<: *idle, volumes: ['./app:/app:ro']}\n";
    let project = project();
    for path in ["old/compose.yaml", "compose.yaml"] {
        project.write(path, &project.read(path).replace("services:\n", worker));
    }
    project
}

/// The apps ask `store`, and leave the proxy's list before they stop. `last_words` then runs before their exit.
/// A request takes only a small part of a check. The proxy prefers app1, so the hold of app1 always meets a
/// request, and that of app2 never does.
fn project_with_store(last_words: &str, timeout: &str) -> Project {
    let proxy = r#"#!/bin/sh
app=1
[ -e /data/up-app1 ] || app=2
printf '\r\n'
wget -qO- app$app/cgi-bin/page
"#;
    let start = format!(
        "trap 'rm /data/up-$NAME; {last_words}; exit' TERM
httpd -h /app && touch /data/up-$NAME
sleep 999 & wait"
    );
    let request = format!("timeout {timeout} wget -qO /dev/null store/hostname");
    let project = project();
    for directory in ["old/", ""] {
        let path = |name: &str| format!("{directory}{name}");
        let services = project
            .read(&path("compose.yaml"))
            .replace("['./www:/www:ro']", "['./www:/www:ro', 'data:/data']")
            .replace("stop_grace_period: 1s", "stop_grace_period: 5s")
            .replace("app1: *app", "app1: {<<: *app, environment: [NAME=app1]}")
            .replace(
                "app2: *app",
                "app2: {<<: *app, environment: [NAME=app2]}
  store: {<<: *base, init: true, command: httpd -f -h /etc}",
            );
        project.write(&path("compose.yaml"), &services);
        project.write(&path("www/cgi-bin/page"), proxy);
        project.write(&path("app/start"), &start);
        project.write(&path("app/cgi-bin/page"), &page(&request));
    }
    project
}

const DRAIN: &str = "sleep 1; while pidof wget; do sleep 0.1; done; sleep 0.2";

fn explore(project: &Project, options: &str, code: i32) -> Value {
    let ran = project
        .kitchen(&format!("explore --format json {options}"))
        .exits(code);
    assert_nothing_is_left(project);
    serde_json::from_str(&ran.out).unwrap()
}

fn find_trial<'a>(results: &'a Value, fault: &str) -> &'a Value {
    let mut experiments = results["experiments"].as_array().unwrap().iter();
    experiments.find(|trial| trial["fault"] == fault).unwrap()
}

/// Returns the path of the reproducer.
fn assert_finding(project: &Project, rule: &str, fault: &str) -> String {
    let finding = &explore(project, "--fail-fast", 10)["findings"][0];
    assert_eq!(
        json!([finding["rule"], finding["fault"]]),
        json!([rule, fault]),
        "{finding}"
    );
    finding["reproducer"].as_str().unwrap().into()
}

#[needs("compose", "curl")]
#[test]
fn sound_release_has_a_safe_order_and_a_way_back() {
    let project = project_with_worker();
    let results = explore(&project, "--gate --html page.html", 0);
    let experiments = results["experiments"].as_array().unwrap();
    assert!(
        experiments
            .iter()
            .any(|trial| trial["name"] == "waiting-jobs worker"),
        "{results}"
    );
    // With one copy, a short budget must still cover the way back.
    let position = |fault: &str| experiments.iter().position(|trial| trial["fault"] == fault);
    assert!(position("rollback").unwrap() < position("mixed").unwrap());
    assert!(
        project
            .read("page.html")
            .contains("Only mounted files change for")
    );
    let upgrade = &results["upgrade"];
    let changed: Vec<&String> = upgrade["changes"].as_object().unwrap().keys().collect();
    assert_eq!(changed, ["app1", "app2", "migrate", "worker"]);
    assert_eq!(upgrade["unchanged"], json!(["web"]));
    let gap = &results["not_covered"]["unsupported"]["redeploy app with an open request"];
    assert!(gap.as_str().unwrap().contains("not seen to call a server"));
    let orders = upgrade["orders"].as_array().unwrap();
    let mut orders: Vec<String> = orders
        .iter()
        .map(|order| order["services"].to_string())
        .collect();
    orders.sort();
    assert_eq!(
        orders,
        [
            r#"["migrate","app","worker"]"#,
            r#"["migrate","worker","app"]"#
        ]
    );
    assert_eq!(
        json!([upgrade["orders"][0]["is_safe"], upgrade["has_way_back"]]),
        json!([true, true])
    );
}

#[needs("compose", "curl")]
#[test]
fn migration_that_breaks_the_old_app_is_a_finding_only_with_replicas() {
    // The way back adds the old column again.
    let project = project().file("app/migrate", "echo b > /data/schema");
    let reproducer = assert_finding(&project, "coexists", "mixed");
    let title = "After an upgrade of migrate and not of app1, app2,";
    assert!(project.read(&reproducer).contains(title));
    project.write(
        "kitchen.local.yml",
        "explore: {rules: {coexists: false, drains: false}}",
    );
    assert_eq!(
        explore(&project, "", 0)["upgrade"]["orders"][0]["is_safe"],
        false
    );
    project.write("kitchen.local.yml", "");
    project.write(
        "kitchen.yml",
        "explore: {upgrade_from: old, check: ./smoke, rules: {recovers: 5s}, replicas: {}}",
    );
    assert_eq!(
        explore(&project, "", 0)["upgrade"]["orders"][0]["is_safe"],
        false
    );
}

#[needs("compose", "curl")]
#[test]
fn replica_that_fails_requests_while_it_stops_is_found() {
    let start = START.replace("trap exit", "trap 'touch /closed; sleep 0.9; exit'");
    let project = project()
        .file("app/start", &start)
        .script("app/cgi-bin/page", &page("test ! -e /closed"));
    assert_finding(&project, "drains", "redeploy");
}

#[needs("compose", "curl")]
#[test]
fn request_that_only_a_later_stop_loses_is_found() {
    let start = START.replace(
        "trap exit",
        "trap 'mkdir /stopped || { touch /closed; sleep 3; rm /closed; }; exit'",
    );
    let project = project()
        .file("app/start", &start)
        .script("app/cgi-bin/page", &page("test ! -e /closed"));
    // The proxy chooses by chance, so the one stop that fails must last for many requests.
    let services = project.read("compose.yaml");
    project.write(
        "compose.yaml",
        &services.replace(
            "command: sh /app/start,",
            "command: sh /app/start, stop_grace_period: 5s,",
        ),
    );
    assert_finding(&project, "drains", "redeploy");
}

#[needs("compose", "curl")]
#[test]
fn replica_that_exits_with_an_open_request_is_found_and_draining_mends_it() {
    let project = project_with_store("true", "5");
    let reproducer = assert_finding(&project, "drains", "redeploy");
    let steps = project.read(&reproducer);
    assert!(
        steps.contains("\n    - {during: {step: delay store > app1"),
        "{steps}"
    );
    let sound = project_with_store(DRAIN, "5");
    project.write("app/start", &sound.read("app/start"));
    let project = project.env("KITCHEN_YAML", &reproducer);
    project.kitchen("test --gate").succeeds();
}

#[needs("compose", "curl")]
#[test]
fn request_that_only_the_hold_fails_is_a_gap_and_not_a_finding() {
    // The connection and the answer are both late, so only some requests exceed this timeout.
    let project = project_with_store(DRAIN, "1");
    let results = explore(&project, "", 0);
    let gap = &results["not_covered"]["unsupported"]["redeploy app with an open request"];
    assert!(gap.as_str().unwrap().contains("a short delay"), "{results}");
    assert_eq!(find_trial(&results, "redeploy")["broken"], json!([]));
    assert_eq!(results["unconfirmed"], json!([]));
}

#[needs("compose", "curl")]
#[test]
fn service_that_overtakes_a_slow_migration_is_found_and_depends_on_mends_it() {
    let project = project().script("app/cgi-bin/page", &page("grep -q b /schema-at-start"));
    let sound = project.read("compose.yaml");
    project.write(
        "compose.yaml",
        &sound.replace(WAITS, "depends_on: [migrate]"),
    );
    // Like many frameworks, it waits until there is a schema, but not for the right one.
    project.write(
        "app/start",
        &format!("until [ -s /data/schema ]; do sleep 0.1; done\n{START}"),
    );
    let reproducer = assert_finding(&project, "upgrades", "slow-migration");
    let project = project.env("KITCHEN_YAML", &reproducer);
    project.kitchen("test --destroy=always").exits(10);
    project.write("compose.yaml", &sound);
    project.kitchen("test").succeeds();
}

#[needs("compose", "curl")]
#[test]
fn migration_that_leaves_its_lock_is_found_and_waiting_jobs_are_not_blamed() {
    let job = "mkdir /data/lock || exit 9; sleep 1; echo a b >> /data/schema; rmdir /data/lock";
    let project = project_with_worker().file("app/migrate", job);
    let results = explore(&project, "", 10);
    let resumed = explore(&project, "--resume", 10);
    for results in [&results, &resumed] {
        let broken_by = |fault: &str| &find_trial(results, fault)["broken"];
        assert_eq!(*broken_by("interrupted-migration"), json!(["upgrades"]));
        assert_eq!(*broken_by("waiting-jobs"), json!([]));
        assert_eq!(results["findings"].as_array().unwrap().len(), 1);
        assert_eq!(results["not_covered"]["not_run"], json!([]));
    }
    // Only an experiment that has run again has a subject.
    assert_eq!(find_trial(&resumed, "waiting-jobs")["subject"], Value::Null);
}

#[needs("compose", "curl")]
#[test]
fn old_release_without_the_check_gets_the_new_one_and_idle_variables_are_refused() {
    let project = project();
    std::fs::remove_file(project.path().join("old/smoke")).unwrap();
    project
        .kitchen("explore --budget 1s")
        .exits(3)
        .prints("the release `old` has no ./smoke")
        .complains("no experiment has a result");
    project
        .kitchen("explore --upgrade-from TAG=1")
        .exits(3)
        .complains("its variables change no member");
    assert_nothing_is_left(&project);
}
