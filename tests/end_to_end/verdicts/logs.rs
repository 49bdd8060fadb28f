//! The logs of real members in a failure, in its record and in `kitchen logs`.
#![cfg(target_os = "linux")]

use crate::support::{Project, needs};

const SYSTEMD: &str = "driver: {name: docker, image: 'banquet/debian-systemd:1', systemd: true}
provisioner: {name: shell, script: shop.sh}
platforms: [{name: debian}]";

/// The number is computed, so that only the journal has it.
const SHOP: &str = r#"cat >/usr/local/bin/shop <<'END'
#!/bin/sh
echo "connecting to db://shop:horse-$((6 * 7))@db"
while sleep 0.2; do echo "ERROR: the database refuses login number $((6 * 7))"; done
END
chmod +x /usr/local/bin/shop
systemd-run --unit shop shop
until journalctl -u shop | grep -q ERROR; do sleep 0.1; done
"#;
const CAUSE: &str = "shop: ERROR: the database refuses login number 42";

fn shop(rest: &str) -> Project {
    Project::new()
        .file("kitchen.yml", &format!("{SYSTEMD}\n{rest}"))
        .file("shop.sh", SHOP)
}

/// The path of a file that the only run has collected from `instance`.
fn find_collected(project: &Project, instance: &str, name: &str) -> String {
    let run = project.read(".kitchen/logs/kitchen.ndjson");
    let first: serde_json::Value = run.lines().last().unwrap().parse().unwrap();
    let id = first["kitchen_run_id"].as_str().unwrap();
    format!(".kitchen/runs/{id}/files/{instance}/{name}")
}

#[needs("docker-systemd")]
#[test]
fn journal_outlives_its_machine() {
    let project = shop(
        "suites: [{name: app, collect: [{unit: [shop, absent]}]}, {name: web, provisioner: dummy}]
multisuites: [{name: m, steps: [converge app, {step: exec web, command: 'false'}]}]",
    );
    let ran = project
        .kitchen("test --destroy=always --html report.html")
        .exits(10)
        .complains(CAUSE);
    let transcript = ran.transcript();
    assert!(transcript.contains("nothing was read from the journal of absent"));
    assert!(!transcript.contains("connecting to"), "{transcript}");
    let unit = find_collected(&project, "app-debian", "unit-shop.log");
    for file in ["report.html", ".kitchen/logs/app-debian.log", &unit] {
        let text = project.read(file);
        assert!(text.contains("connecting to db://shop:"), "{file}");
        assert!(!text.contains("horse-42"), "{file}");
    }
}

#[needs("docker-systemd")]
#[test]
fn single_instance_shows_its_journal() {
    let project =
        shop("verifier: {name: shell, remote_exec: true, command: 'false'}\nsuites: [{name: app}]");
    project.kitchen("converge").succeeds().prints_no("refuses");
    project.kitchen("logs app").succeeds().prints(CAUSE);
    project.kitchen("verify").exits(10).complains(CAUSE);
    let logs = project.kitchen("logs app").succeeds().out;
    assert_eq!(logs.matches("connecting to").count(), 1, "{logs}");
}

#[needs("sandbox")]
#[test]
fn commands_are_collected_and_logs_are_read_from_the_machine() {
    let project = Project::new().file(
        "kitchen.yml",
        "driver: sandbox
platforms: [{name: host}]
suites:
- name: db
  collect:
  - /srv/db.log
  - {command: 'cat /srv/db.log; echo API_TOKEN=horse-$((6 * 7))-staple; exit 3', when: always}
  - {command: hostname}
multisuites:
- {name: m, steps: [{step: exec db, command: echo started $((6 * 7)) >/srv/db.log}]}",
    );
    project.kitchen("test --destroy=never").succeeds();
    let text = project.read(&find_collected(&project, "db-host", "command-1.txt"));
    assert!(
        text.ends_with("started 42\nAPI_TOKEN=******\n(exit code 3)\n"),
        "{text}"
    );
    assert!(!project.has(&find_collected(&project, "db-host", "command-2.txt")));
    project
        .kitchen("logs db-host")
        .succeeds()
        .prints("-----> The end of /srv/db.log on db-host\nstarted 42");
}

#[needs("sandbox")]
#[test]
fn log_of_a_program_is_found_without_collect() {
    let project = Project::new().file(
        "kitchen.yml",
        "driver: sandbox
platforms: [{name: host}]
provisioner:
  name: shell
  command: |
    echo gone with code $((6 * 7)) >/srv/app.log
    echo key number $((6 * 7)) >/srv/app.conf
    echo stuck at item $((6 * 7)) >/tmp/trouble
    sleep 60 >/dev/null 2>>/tmp/trouble &
verifier: {name: shell, remote_exec: true, command: 'false'}
suites: [{name: app}]",
    );
    project
        .kitchen("test --destroy=always")
        .exits(10)
        .complains("app | gone with code 42")
        .complains("app | stuck at item 42")
        .prints_no("item 42");
    assert!(
        !project
            .read(".kitchen/logs/app-host.log")
            .contains("key number 42")
    );
}

#[needs("sandbox")]
#[test]
fn wait_quotes_the_answer_and_names_a_port_on_loopback() {
    let project = Project::copy_of("fixtures/hello-db");
    let on_loopback = "LocalAddr => '127.0.0.1', LocalPort";
    project.write(
        "app/db",
        &project.read("app/db").replace("LocalPort", on_loopback),
    );
    let file = project.read("kitchen.yml");
    let short = "http: :8080/\n    timeout: 3s";
    project.write("kitchen.yml", &file.replace("http: :8080/", short));
    let ran = project
        .kitchen("test --destroy=always")
        .exits(10)
        .complains("The answer said: db:6379 does not answer")
        .complains("db listens there only on its loopback address");
    assert!(!ran.err.contains("The `start` of web1"), "{}", ran.err);
    // The members have logged nothing, and the workstation's /var/log is not theirs.
    assert!(!ran.err.contains("From the logs"), "{}", ran.err);
}

#[needs("compose", "curl")]
#[test]
fn failure_quotes_the_lost_id_and_no_polls() {
    let script = r#"#!/bin/sh
printf 'Content-Type: text/plain\r\n\r\n'
touch /tmp/paid
if [ -z "$QUERY_STRING" ]; then
    cat /tmp/paid
elif [ "$(wc -l </tmp/paid)" = 2 ] && mkdir /tmp/once 2>/dev/null; then
    echo "order $QUERY_STRING: the provider answered 429" >&2
else
    echo "$QUERY_STRING" >>/tmp/paid
fi
"#;
    let project = Project::new()
        .file("orders", script)
        .file(
            "compose.yaml",
            "services:
  web:
    image: banquet/busybox:1
    init: true
    command: sh -c 'mkdir -p /www/cgi-bin && cp /orders /www/cgi-bin && chmod +x /www/cgi-bin/orders && exec httpd -f -vv -h /www'
    volumes: [./orders:/orders:ro]
    expose: [80]",
        )
        .file(
            "kitchen.yml",
            "compose: compose.yaml
multisuites:
- name: m
  steps:
  - {step: wait web, port: 80}
  - workload:
      write: curl -fsS http://{{peers.web.ports.80}}/cgi-bin/orders?$KITCHEN_ID
      read: curl -fsS http://{{peers.web.ports.80}}/cgi-bin/orders
      count: 5
      keeps: 1s",
        );
    let ran = project.kitchen("test --destroy=always").exits(10);
    let transcript = ran.complains("the provider answered 429").transcript();
    assert!(!transcript.contains("response:200"), "{transcript}");
}
