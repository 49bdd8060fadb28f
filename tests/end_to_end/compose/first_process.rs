//! Services whose server is process 1: it inherits nothing from the kitchen, and `pause` reaches it.

use banquet_test_kit::compose_command;

use super::{multisuite, with_steps};
use crate::support::{Project, needs, without_route};

const POSTGRES: &str =
    "image: 'banquet/service-postgres:1', environment: {POSTGRES_PASSWORD: not-a-secret},
    healthcheck: {test: pg_isready -h 127.0.0.1, interval: 1s, retries: 120}";
const NGINX: &str = "image: 'banquet/service-nginx:1'";
const REDIS: &str = "image: 'banquet/service-redis:1'";
/// As in the images on Alpine.
const WITHOUT_PERL: &str = "volumes: ['/dev/null:/usr/bin/perl:ro']";

const ENDLESS_COMMANDS: [&str; 7] = [
    "sleep 999; touch /tmp/went-on",
    "sleep 999 | cat | cat",
    "sh -c 'x=$(sleep 999); touch /tmp/went-on'",
    "while :; do /bin/true; done",
    "sleep 999 & sleep 999 & wait; touch /tmp/went-on",
    "trap '' HUP INT TERM; while :; do sleep 999; done",
    "(sleep 999; :) & sleep 999",
];

const OTHER_ENDS: &str = r#"
    {step: stress app, cpu: 2, memory: 1MB, for: 100ms}
    {step: wait app, command: sleep 999 | cat, timeout: 1s, allow_failure: true}
    {during: {heartbeat: {exec: sleep 999 | cat, from: app, every: 500ms, timeout: 300ms}}, steps: [sleep 1s], allow_failure: true}
    {during: {workload: {command: 'printf "%s\n" "invoke 1 write k 1" "ok 1 write k 1" "invoke 1 read k" "ok 1 read k 1"; sleep 999 | cat', from: app, grace: 3s}, check: register}, steps: [sleep 2s]}"#;

/// These processes lose their parent whatever the order of the kills.
const NEED_REAPER: &str = "
    {step: exec app, command: (sleep 999 &); sleep 999 & exec sleep 999, timeout: 1s, allow_failure: true}
    {step: exec app, command: 'sleep 999 & echo $! >/tmp/id; printf begun; exit 4', expect: {exit_code: 4, contains: begun}}
    {step: exec app, command: kill -9 $(cat /tmp/id)}";

const NOTHING_IS_LEFT: &str = "
    {step: wait app, command: '! grep -asE \"sleep.99[9]|kitchen-faul[t]|[)] [ZT] \" /proc/[0-9]*/cmdline /proc/[0-9]*/stat | grep -a .', timeout: 20s}
    {step: exec app, command: test ! -e /tmp/went-on}";

fn with_app(keys: &str, steps: &str) -> Project {
    with_steps(&format!("services:\n  app: {{<<: *base, {keys}}}"), steps)
}

/// Ends commands and faults in every way, and returns what the service has printed.
fn end_everything(keys: &str, further_steps: &str) -> String {
    let commands = ENDLESS_COMMANDS.map(|command| {
        format!("{{step: exec app, command: {command:?}, timeout: 1s, allow_failure: true}}")
    });
    let compose = compose_command().unwrap().join(" ");
    let steps = format!(
        "reboot app\n{}{OTHER_ENDS}{further_steps}{NOTHING_IS_LEFT}
        {{step: run, command: {compose} logs app >app.log 2>&1}}",
        commands.join("\n")
    );
    let project = with_app(keys, &steps);
    project.kitchen("test --destroy=always").succeeds();
    project.read("app.log")
}

#[needs("compose", "service-postgres")]
#[test]
fn postgres_sees_no_crash() {
    let log = end_everything(POSTGRES, NEED_REAPER);
    assert!(log.contains("ready to accept connections"), "{log}");
    assert!(!log.contains("terminating any other"), "{log}");
}

#[needs("compose", "service-nginx")]
#[test]
fn nginx_sees_no_unknown_child() {
    for log in [
        end_everything(NGINX, NEED_REAPER),
        end_everything(&format!("{NGINX}, {WITHOUT_PERL}"), ""),
    ] {
        assert!(log.contains("start worker process"), "{log}");
        assert!(!log.contains("unknown process"), "{log}");
    }
}

#[needs("compose")]
#[test]
fn busybox_without_root_collects_no_zombies() {
    end_everything("command: sleep 3600, user: guest", "");
}

#[needs("compose")]
#[test]
fn interrupted_or_killed_kitchen_leaves_no_zombies() {
    let project = with_app("command: sleep 3600", NOTHING_IS_LEFT);
    project.kitchen("create").succeeds();
    for signal in ["INT", "KILL"] {
        let running =
            project.start("exec main-app -c 'sleep 999 | { echo begun-$((1 + 1)); cat; }'");
        running.until("begun-2").signal(signal).wait();
    }
    for step in NOTHING_IS_LEFT.trim().lines() {
        project
            .kitchen(&shell_words::join(["step", "main", step.trim()]))
            .succeeds();
    }
}

/// Steps that expect `query` to hang exactly while `process` is paused.
fn pause_steps(process: &str, query: &str) -> String {
    let rounds = ["heal", "resume app"].map(|end| {
        format!(
            "{{step: wait app, command: {query}}}
            {{step: pause app, process: {process}}}
            {{step: exec app, command: timeout 2 {query}, expect: {{exit_code: 124}}}}
            {end}
            {{step: exec app, command: timeout 30 {query}}}"
        )
    });
    rounds.join("\n")
}

#[needs("compose", "service-postgres")]
#[test]
fn pause_reaches_postgres() {
    let project = with_app(POSTGRES, &pause_steps("postgres", "psql -U postgres -l"));
    project.kitchen("test --gate").succeeds();
}

#[needs("compose", "root", "service-redis")]
#[test]
fn helper_pauses_redis_by_its_command_line() {
    let project = with_app(REDIS, &pause_steps("redis", "redis-cli ping"));
    without_route(project, "").kitchen("test").succeeds();
}

#[needs("service-redis")]
#[test]
fn pause_reaches_the_run_command_of_the_driver_docker() {
    let config = format!(
        "driver: {{name: docker, {REDIS}, prepare: false, run_command: redis-server}}
provisioner: dummy
platforms: [{{name: debian}}]
suites: [{{name: app}}]
{}",
        multisuite(&pause_steps("redis-server", "redis-cli ping"))
    );
    Project::new()
        .file("kitchen.yml", &config)
        .kitchen("test")
        .succeeds();
}

#[needs("compose", "service-redis")]
#[test]
fn pause_of_a_killed_run_is_undone() {
    let steps = "{step: wait app, port: 6379}\n{step: pause app, process: redis-server}\nsleep 10m";
    let project = with_app(REDIS, steps);
    project
        .start("test")
        .until("In force")
        .signal("KILL")
        .wait();
    project.kitchen("heal").succeeds();
    project
        .kitchen("exec main-app -c 'timeout 30 redis-cli ping'")
        .succeeds();
}

#[needs("compose", "service-nginx")]
#[test]
fn wait_refuses_a_log_that_is_a_link_to_the_output() {
    let steps =
        "reboot app\n{step: wait app, log: {file: /var/log/nginx/access.log, matches: GET}}";
    with_app(NGINX, steps)
        .kitchen("test --destroy=always")
        .exits(10)
        .complains("access.log is not a regular file")
        .complains("`log` without `file`");
}
