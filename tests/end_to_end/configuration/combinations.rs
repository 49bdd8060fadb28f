//! Clusters whose members are on different platforms: their results, and networks that do not fit.

use crate::support::{Project, needs};

/// `exec` runs on the workstation, so `failing` decides by the platforms which clusters fail.
fn project(keys: &str, failing: &str) -> Project {
    let text = format!(
        "driver: exec
platforms: [{{name: alma}}, {{name: debian}}, {{name: fedora}}]
suites: [{{name: server}}, {{name: client}}, {{name: db}}]
multisuites:
- name: acceptance
  {keys}
  steps:
  - {{step: exec all, command: 'case {{{{cluster.platform}}}} in {failing}) exit 1;; esac'}}
"
    );
    Project::new().file("kitchen.yml", &text)
}

const BOTH: &str = "platforms: {server: [alma, debian], client: all}";

#[test]
fn grid_is_in_the_summary_and_in_reports() {
    let keys = format!("{BOTH}\n  excludes: {{server: alma, client: debian}}");
    let project = project(&keys, "*client-fedora");
    let sentence = "Both failures have client on fedora.";
    let lines = [
        "Results of acceptance",
        r"server \ client  alma    debian  fedora",
        "alma             passed  -       FAILED",
        "debian           passed  passed  FAILED",
        sentence,
    ];
    let ran = project.kitchen("test --concurrency 3 --destroy=always");
    ran.exits(10)
        .prints_in_order(&lines)
        .complains("> and 2 more.");
    project.kitchen("report").prints_in_order(&lines);
    project.kitchen("report -f html").prints_in_order(&[
        sentence,
        r#"title="acceptance-server-alma-client-fedora">failed</a>"#,
    ]);
}

#[test]
fn shards_merge_into_one_grid() {
    let project = project(BOTH, "server-alma*");
    for part in 1..=2 {
        project.kitchen(&format!("test --partition {part}/2 --destroy=always"));
    }
    project
        .kitchen("report --merge .kitchen/runs")
        .prints_in_order(&[
            "alma             FAILED  FAILED  FAILED",
            "debian           passed  passed  passed",
            "All 3 failures have server on alma.",
        ]);
}

#[test]
fn only_a_platform_that_all_failures_share_is_named() {
    for (keys, failing, expected) in [
        (BOTH, "*alma*", "All 4 failures have a member on alma."),
        (
            BOTH,
            "*alma*fedora",
            "The only failure has server on alma and client on fedora.",
        ),
        (
            BOTH,
            "*alma-client-[df]*",
            "Both failures have server on alma, with which 1 passed too.",
        ),
        (BOTH, "*alma-client-alma|*debian-client-debian", ""),
        (BOTH, "*", ""),
    ] {
        let ran = project(keys, failing)
            .kitchen("test --destroy=always")
            .exits(10);
        let transcript = ran.transcript();
        let mut lines = transcript.lines().map(str::trim);
        let found =
            lines.find(|line| line.contains("failures have") || line.contains("failure has"));
        assert_eq!(found.unwrap_or_default(), expected, "{transcript}");
    }
}

#[test]
fn pairs_of_three_keys_are_a_list() {
    let keys = "platforms: {db: all, server: all, client: all}\n  combinations: pairs";
    project(keys, "db-debian*")
        .kitchen("test --destroy=always")
        .prints_in_order(&[
            "db      server  client  result",
            "alma    alma    alma    passed",
            "All 3 failures have db on debian.",
        ]);
}

#[needs("sandbox")]
#[test]
fn machines_of_a_combination_know_each_other() {
    let text = "
driver: sandbox
provisioner: {name: shell, command: 'echo $KITCHEN_PLATFORM_NAME >/etc/own'}
platforms: [{name: debian-12.1}, {name: a-platform-with-a-name-that-is-rather-long}]
suites: [{name: server}, {name: client}]
multisuites:
- name: acceptance
  platforms: {server: all, client: all}
  steps:
  - converge server client
  - {step: exec server, command: 'grep -x {{peers.server.platform}} /etc/own'}
  - {step: exec client, command: 'grep -x {{platform.name}} /etc/own && getent hosts server'}
";
    let project = Project::new().file("kitchen.yml", text);
    project.kitchen("test --concurrency 4").succeeds();
    project
        .kitchen("list --bare debian-12.1")
        .prints("acceptance-server-debian-121-client-debian-121")
        .prints_no("long-client-a-platform");
}

#[test]
fn members_that_cannot_reach_each_other_are_refused() {
    let proxy = "{name: proxy, host: 192.0.2.1}";
    for (server, client, reason) in [
        (
            "sandbox",
            "docker",
            "driver sandbox puts server on a network that has only its own machines",
        ),
        (proxy, "sandbox", "and server has driver proxy"),
        (
            "docker",
            "{name: docker, socket: 'ssh://me@lab'}",
            "the Docker engine at lab",
        ),
        ("docker", proxy, ""),
        ("docker", "exec", ""),
        ("{name: sandbox, internet: true}", proxy, ""),
        ("{name: sandbox, internet: true}", "sandbox", ""),
    ] {
        let text = format!(
            "platforms: [{{name: a, driver: {server}}}, {{name: b, driver: {client}}}]
suites: [{{name: server}}, {{name: client}}]
multisuites: [{{name: m, platforms: {{server: a, client: all}}, steps: [{{step: exec all, command: id}}]}}]"
        );
        let project = Project::new().file("kitchen.yml", &text);
        let ran = project.kitchen("validate");
        let words = ran.transcript().replace('│', "");
        let words = words.split_whitespace().collect::<Vec<_>>().join(" ");
        if reason.is_empty() {
            ran.succeeds();
        } else if cfg!(target_os = "linux") {
            assert!(words.contains(reason), "{words}");
            ran.exits(3)
                .prints("server on a and client on b cannot reach each other");
            project.kitchen("create").exits(3);
        }
    }
}

#[test]
fn name_of_an_instance_and_of_a_column_is_refused() {
    let project = project(BOTH, "*");
    let plain = "- {name: plain, steps: [{step: exec client, command: id}]}\n";
    project.write("kitchen.yml", &(project.read("kitchen.yml") + plain));
    let ran = project.kitchen("test client-alma");
    ran.exits(2).complains("acceptance-.*client-alma");
    let ran = project.kitchen("test acceptance-.*client-alma --destroy=always");
    ran.exits(10).prints("Results of acceptance");
}

#[needs("sandbox")]
#[test]
fn shared_settings_are_checked_on_each_platform() {
    let text = "
driver: sandbox
platforms: [{name: debian}, {name: windows}]
suites: [{name: server}, {name: client}]
multisuites: [{name: m, platforms: {server: debian, client: windows}, steps: [{step: exec all, command: id}]}]
";
    let project = Project::new().file("kitchen.yml", text);
    project.kitchen("test").exits(3).complains("POSIX shell");
}
