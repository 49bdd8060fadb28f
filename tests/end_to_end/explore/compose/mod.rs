//! `kitchen explore` beside a Compose file.

mod advice;
mod since;
mod triggers;
mod upgrade;
mod work;

use banquet_test_kit::compose_command;
use serde_json::{Value, json};

use crate::compose::{ANCHORS, assert_nothing_is_left, free_port};
use crate::support::{Project, needs, without_route};

/// `worker` exits when it loses `web`.
fn project(port: u16) -> Project {
    let services = format!("{ANCHORS}services:
  web: {{<<: *base, init: true, command: httpd -f -h /www, ports: ['127.0.0.1:{port}:80'], volumes: ['./www:/www'],
    healthcheck: {{test: wget -qO- 127.0.0.1, interval: 300ms}}}}
  worker: {{<<: *base, init: true, command: 'sh -c \"while timeout 1 wget -qO- web; do sleep 0.2; done; echo giving up; exit 1\"',
    depends_on: {{web: {{condition: service_healthy}}}}}}
  job: {{<<: *base, command: 'true'}}");
    Project::new()
        .env("COMPOSE", &compose_command().unwrap().join(" "))
        .file("compose.yaml", &services)
        .file("www/index.html", "hello\n")
}

#[needs("compose", "curl")]
#[test]
fn lost_data_is_not_blamed_on_a_finished_job() {
    let port = free_port();
    let config = format!(
        "explore: {{prepare: $COMPOSE exec -T web touch /www/tmp/a, url: 'http://localhost:{port}/tmp/a', rules: {{recovers: 3s}}}}"
    );
    let project = project(port).file("kitchen.yml", &config).file(
        "compose.override.yaml",
        "services: {web: {tmpfs: /www/tmp}, worker: {scale: 0}}",
    );
    project
        .kitchen("explore --fail-fast")
        .exits(10)
        .prints("Finding (recovers)")
        .prints("404");
}

/// `web` uses `db`, and yet keeps data of its own: it saves `/memory` in its volume only when it is asked to stop.
#[needs("compose", "curl")]
#[test]
fn client_with_a_volume_is_killed_before_a_stop_can_save_its_data() {
    let port = free_port();
    let services = format!("{ANCHORS}services:
  db: {{<<: *base, init: true, command: httpd -f -h /www, volumes: ['./www:/www:ro']}}
  web: {{<<: *base, init: true, command: sh /www/start, ports: ['127.0.0.1:{port}:80'], tmpfs: /memory,
    volumes: ['./www:/www:ro', 'saved:/saved']}}
volumes: {{saved: }}");
    let start = "trap 'cp /memory/* /saved; exit' TERM
cp /saved/* /memory
httpd -h /www
sleep 999 & wait
";
    let page = "#!/bin/sh
[ \"$QUERY_STRING\" != write ] || touch /memory/order
[ -e /memory/order ] && wget -qO/dev/null db/start || printf 'Status: 500 Error\\r\\n'
printf '\\r\\n'
";
    let url = format!("http://localhost:{port}/cgi-bin/home");
    let settings = format!(
        "explore: {{prepare: curl -fsS {url}?write, url: '{url}', only: web, rules: {{recovers: 3s}}}}"
    );
    Project::new()
        .file("compose.yaml", &services)
        .file("kitchen.yml", &settings)
        .file("www/start", start)
        .script("www/cgi-bin/home", page)
        .kitchen("explore --fail-fast")
        .exits(10)
        .prints("recovers-kill-web.yml");
}

#[needs("compose", "curl")]
#[test]
fn own_kitchen_file_gets_private_mounts_and_host_ports() {
    let port = free_port();
    let config = format!(
        "compose: compose.yaml\nexplore: {{prepare: $COMPOSE exec -T web touch /www/seeded, url: 'http://localhost:{port}/seeded', budget: 1s}}"
    );
    let project = without_route(project(port).file("kitchen.yml", &config), "");
    project
        .kitchen("explore")
        .exits(3)
        .prints("web: used by the check (entrance)")
        .prints("worker: uses web")
        .complains("the budget ended before the first one");
    assert!(!project.has("www/seeded"));
}

/// `db` keeps its socket when `app` dies without a sign. The engine gives the lowest free address to the container that starts.
#[needs("compose")]
#[test]
fn heir_of_an_address_does_not_inherit_its_links() {
    let services = format!("{ANCHORS}services:
  db: {{<<: *base, init: true, command: nc -ll -p 80 -e cat, healthcheck: {{test: netstat -tln | grep :80, interval: 300ms}}}}
  app: {{<<: *base, init: true, command: sh -c 'sleep 3600 | nc db 80', cap_add: [NET_ADMIN],
    depends_on: {{db: {{condition: service_healthy}}}}}}
  heir: {{<<: *idle, init: true, depends_on: [app]}}");
    let swap_addresses = "#!/bin/sh -e
address=$($COMPOSE exec -T app hostname -i)
until $COMPOSE exec -T db netstat -tn | grep \"$address:\"; do sleep 0.2; done
$COMPOSE exec -T app ip link set eth0 down
$COMPOSE kill app heir
$COMPOSE up -d --no-deps heir
test \"$($COMPOSE exec -T heir hostname -i)\" = \"$address\"
";
    Project::new()
        .env("COMPOSE", &compose_command().unwrap().join(" "))
        .file("compose.yaml", &services)
        .script("swap", swap_addresses)
        .kitchen("explore --prepare ./swap --budget 1s")
        .exits(3)
        .prints("app: uses db")
        .prints(" heir\n");
}

#[needs("compose")]
#[test]
fn direct_health_check_does_not_wait_for_the_interval() {
    let services = format!("{ANCHORS}services:
  web: {{<<: *base, init: true, command: sleep 999, healthcheck: {{test: test ! -e /broken, interval: 8s}}}}");
    let steps = "[stop web, {step: start web, wait: false}, {step: wait web, timeout: 5s}]";
    let file = |health: &str, steps: &str| {
        format!("compose: {{health: {health}}}\nmultisuites: [{{name: m, steps: {steps}}}]")
    };
    let project = Project::new().file("compose.yaml", &services);
    let broken = steps.replace("[stop", "[{step: exec web, command: touch /broken}, stop");
    for (health, steps, exit_code, text) in [
        ("direct", steps, 0, "wait web"),
        ("direct", &broken, 10, "its health check exits with 1"),
        ("engine", steps, 10, "is not healthy yet"),
    ] {
        project.write("kitchen.yml", &file(health, steps));
        project
            .kitchen("test --destroy=always")
            .exits(exit_code)
            .prints(text);
    }
}

#[needs("compose")]
#[test]
fn without_a_check_it_says_how_little_that_proves() {
    project(free_port())
        .kitchen("explore --fail-fast")
        .exits(10)
        .prints("proves little")
        .prints("worker exited with code 1");
}

#[needs("compose")]
#[test]
fn stack_that_cannot_start_is_not_a_finding_and_leaves_nothing() {
    let listener = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    let project = project(listener.local_addr().unwrap().port());
    project
        .kitchen("explore")
        .exits(20)
        .complains("is in use by");
    drop(listener);
    project.write(
        "compose.override.yaml",
        "services: {job: {command: echo migrated}}",
    );
    let failed = project
        .kitchen("explore --prepare 'rm /missing'")
        .exits(11)
        .complains("`--prepare` failed");
    let position = |text: &str| failed.err.find(text).expect(text);
    assert!(position("workstation | rm") < position("job | migrated"));
    let failed = project.kitchen("explore --check smoke").exits(3);
    assert_eq!(
        failed.err.matches("job | migrated").count(),
        1,
        "{}",
        failed.err
    );
    project.write("kitchen.yml", "explore: {rules: {recovers: 1s}}");
    project
        .kitchen("explore --check false")
        .exits(3)
        .complains("The host ports of the file are");
    project.write("compose.override.yaml", "services: [");
    let refused = project.kitchen("explore").exits(3).complains("cannot read");
    assert!(!refused.err.contains(".kitchen/explore"), "{}", refused.err);
    project.write(
        "compose.override.yaml",
        "services: {web: {command: cat /missing}}",
    );
    project.kitchen("explore").exits(11).complains("/missing");
    assert_nothing_is_left(&project);
}

/// `web` forgets its installation in a new container, and then redirects.
fn blog(port: u16) -> Project {
    let services = format!("{ANCHORS}services:
  web: {{<<: *base, init: true, command: httpd -f -h /www, ports: ['127.0.0.1:{port}:80'], volumes: ['./www:/www:ro']}}");
    let page = "#!/bin/sh
[ \"$QUERY_STRING\" != install ] || cat /proc/sys/kernel/random/uuid >/installed
[ -e /installed ] || printf 'Status: 302 Found\\r\\nLocation: /install\\r\\n'
printf '\\r\\n'
cat /installed
";
    Project::new()
        .file("compose.yaml", &services)
        .script("www/cgi-bin/home", page)
}

#[needs("compose", "curl")]
#[test]
fn new_redirect_of_the_url_is_lost_data() {
    let port = free_port();
    let url = format!("http://localhost:{port}/cgi-bin/home");
    let settings = format!(
        "explore: {{prepare: curl -fsS {url}?install, url: '{url}', rules: {{recovers: 3s}}}}"
    );
    let project = blog(port).file("kitchen.yml", &settings);
    project
        .kitchen("explore --fail-fast")
        .exits(10)
        .prints("recovers-recreate-web.yml");
}

#[needs("compose", "curl")]
#[test]
fn each_copy_has_the_host_port_and_a_kill_leaves_nothing() {
    let port = free_port();
    // A second installation in one copy would mean that the port has led to the wrong one.
    let seed = format!(
        "#!/bin/sh
url=http://localhost:{port}/cgi-bin/home
[ -z \"$(curl -sS $url)\" ] || echo twice >>installations
curl -fsS \"$url?install\" >>installations
"
    );
    let project = blog(port)
        .script("seed", &seed)
        .file("kitchen.yml", "explore: {rules: {recovers: 3s}}");
    let command = format!("explore --prepare ./seed --url http://localhost:{port}/cgi-bin/home");
    let running = project.start(&command).until("[2/");
    assert!(std::net::TcpStream::connect(("127.0.0.1", port)).is_err());
    // The finding under `recreate` needs new machines, even if the load allows no second copy.
    let running = running.until("Confirming");
    let deadline = std::time::Instant::now() + std::time::Duration::from_secs(120);
    while project.read("installations").lines().count() < 2 {
        assert!(std::time::Instant::now() < deadline);
        std::thread::sleep(std::time::Duration::from_millis(100));
    }
    running.signal("KILL").wait();
    assert!(!project.read("installations").contains("twice"));
    project
        .kitchen("list")
        .succeeds()
        .prints("exploration-compose");
    project.kitchen("destroy").succeeds();
    assert_nothing_is_left(&project);
    project
        .kitchen("gc")
        .succeeds()
        .prints("Nothing was left behind");
}

mod smoke {
    use super::*;

    #[needs("compose", "curl")]
    #[test]
    fn reproducer_passes_once_the_service_has_a_restart_policy() {
        let port = free_port();
        let project = project(port).script(
            "seed",
            "#!/bin/sh\n$COMPOSE exec -T web touch /www/seeded\n",
        );
        let ran = project.kitchen(&format!("explore --prepare ./seed --url http://localhost:{port}/seeded -c 2 --fail-fast --format json"));
        let results: Value =
            serde_json::from_str(&ran.exits(10).complains("run in turn").out).unwrap();
        let finding = &results["findings"][0];
        assert_eq!(
            json!([finding["rule"], finding["members"]]),
            json!(["returns", ["web", "worker"]])
        );
        assert!(
            finding["logs"].to_string().contains("worker | giving up"),
            "{finding}"
        );
        assert_eq!(results["not_covered"]["finished_jobs"], json!(["job"]));
        assert!(!project.has("www/seeded"));
        assert_nothing_is_left(&project);

        let project = project.env("KITCHEN_YAML", finding["reproducer"].as_str().unwrap());
        project.kitchen("test --destroy=always").exits(10);
        project.write(
            "compose.override.yaml",
            "services: {worker: {restart: always}}",
        );
        project.kitchen("test").succeeds();
    }
}
