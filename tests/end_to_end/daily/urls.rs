//! Waits and heartbeats take ordinary URLs, on each path that a request can travel.

use banquet_test_kit::repository;

use super::{case, cluster};
use crate::support::{Project, needs, without_route};

const HEAD: &str = "
provisioner: {name: shell, data_path: app, command: 'cd /tmp/kitchen/data; nohup python3 server.py >/dev/null 2>&1 &'}
suites: [{name: web}, {name: client}]";

const STEPS: &str = r#"
- converge web
- step: wait web
  http: &trusted {url: "https://me:open%2Fsesame@web:8443?ready=1", ca_file: app/web.pem, body: hello}
- {step: wait client, http: *trusted}
- {step: wait client, http: "http://me:open%2Fsesame@web:8080?ready=1"}
- {step: wait client, http: {url: "https://{{peers.web.address}}:8443/", insecure: true, status: 401}}
- {step: wait web, http: {url: "https://[::1]:8444/", insecure: true, status: 401}}
- heartbeat: {http: *trusted, count: 3, every: 50ms, timeout: 20s}
- heartbeat: {http: *trusted, from: client, count: 3, every: 50ms, timeout: 20s}
- heartbeat: {tcp: "[::1]:8444", from: web, count: 1, timeout: 20s}
- heartbeat: {http: {url: "https://web:8443/", status: 401}, from: client, count: 1, timeout: 20s}
  expect_failure: true
- heartbeat: {http: {url: "https://web-host:8443/", ca_file: app/web.pem, status: 401}, from: client, count: 1, timeout: 20s}
  expect_failure: true
"#;

const CONTAINERS: &str = "driver: {name: docker, image: 'banquet/debian-ssh:1', run_options: --sysctl net.ipv6.conf.lo.disable_ipv6=0}";

fn with_server(plugins: &str) -> Project {
    let project = cluster(&format!("{plugins}{HEAD}"), STEPS);
    project.copy_from(&repository().join("tests/data/daily/https"));
    let arguments = "req -x509 -newkey rsa:2048 -nodes -subj /CN=web -addext subjectAltName=DNS:web -keyout app/web.key -out app/web.pem";
    let made = project
        .other_command("openssl")
        .args(arguments.split(' '))
        .output()
        .unwrap();
    assert!(made.status.success(), "{made:?}");
    project
}

fn assert_passes(project: &Project) {
    project
        .kitchen("test --verbose")
        .succeeds()
        .prints("certificate")
        .prints_no("sesame");
}

#[needs("openssl", "python3", "sandbox")]
#[test]
fn from_sandboxes() {
    assert_passes(&with_server("driver: sandbox"));
}

#[needs("docker-ssh", "openssl")]
#[test]
fn through_the_helper_of_an_engine() {
    assert_passes(&without_route(with_server(CONTAINERS), ""));
}

#[needs("sandbox")]
#[test]
fn user_and_query_are_not_parts_of_the_host() {
    for url in ["http://guest:guest@web:8080/", "http://web:8080?ready=1"] {
        case("wait-misreads-ordinary-urls")
            .env("URL", url)
            .kitchen("test")
            .succeeds();
    }
}

#[needs("time", "sandbox")]
#[test]
fn https_fails_against_a_server_without_tls() {
    case("wait-misreads-ordinary-urls")
        .env("URL", "https://web:8080/")
        .kitchen("test")
        .exits(10);
}

#[test]
fn validate_refuses_bad_urls_and_idle_keys() {
    let head = "driver: exec\nsuites: [{name: web, ready: {http: 'web:80/'}}]";
    let steps = "- {step: wait web, http: 'http://{{peers.web.address}}:http/'}
- {step: wait web, http: {url: 'https://web/', ca_file: no.pem}}
- {step: wait web, http: {url: 'http://web/', insecure: true}}
- heartbeat: {http: /health, count: 1}
- heartbeat: {tcp: 'http://web:80', count: 1}";
    cluster(head, steps)
        .kitchen("validate")
        .exits(3)
        .prints("6 errors");
}
