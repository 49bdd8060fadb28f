//! Docker without a route to the containers: the kitchen runs in an empty network namespace, and
//! cannot see the processes of the engine.

use std::process::Command;

use banquet_test_kit::Project;
use banquet_test_kit::measure::{Table, pair, time};

use crate::docker::IMAGE;
use crate::faults::events;
use crate::project;

const WHOLE: &str = "
  - concurrent: [converge m1, converge m2, converge m3]
  - {step: wait m1, port: 8080}
  - {step: wait m2, http: ':8080/hostname'}
  - heartbeat: {http: 'http://m3:8080/hostname', every: 10ms, count: 20}
  - concurrent: [verify m1, verify m2, verify m3]
";
const PARTITION: &str = "  - partition m1 | m2\n  - heal\n";
const HEARTBEAT: &str = "
  - converge m1 m2 m3
  - heartbeat: {http: 'http://m1:8080/hostname', every: 5ms, count: 1000}
  - verify m1 m2 m3
";

fn project(steps: &str) -> Project {
    project::with_config(&format!(
        "driver: {{name: docker, image: '{IMAGE}', pull: never}}\n\
         provisioner: {{name: shell, command: httpd -p 8080 -h /etc}}\n\
         verifier: {{name: shell, remote_exec: true, command: pidof httpd}}\n\
         platforms: [{{name: linux}}]\nsuites: [{{name: m1}}, {{name: m2}}, {{name: m3}}]\n\
         multisuites:\n- name: bench\n  steps:{steps}"
    ))
}

fn test(project: &Project) -> Command {
    project.command("test --destroy=always")
}

fn test_without_route(project: &Project) -> Command {
    let (kitchen, mut command) = (test(project), Command::new("unshare"));
    command
        .args([
            "--map-root-user",
            "--net",
            "--pid",
            "--fork",
            "--mount-proc",
        ])
        .args(["sh", "-c", "ip link set lo up && \"$@\"", "sh"])
        .arg(kitchen.get_program())
        .args(kitchen.get_args())
        .current_dir(project.path());
    command
}

pub fn measure(table: &mut Table, runs: usize) {
    for (what, steps, limit) in [
        ("waits and a heartbeat", WHOLE.to_owned(), 1.25),
        ("a partition too", [WHOLE, PARTITION].concat(), 1.45),
    ] {
        let project = project(&steps);
        let whole = pair(
            runs,
            || time(&mut test_without_route(&project)),
            || time(&mut test(&project)),
        );
        let what = format!("whole `test` of 3 Docker members without a route, with {what}");
        table.ratio(&what, &whole, "the direct path", limit);
    }

    let project = project(HEARTBEAT);
    time(&mut test_without_route(&project));
    let events = events(&project);
    let ended = events.iter().find(|it| it["event"] == "heartbeat_finished");
    let summary = &ended.expect("the heartbeat ended")["summary"];
    let late = summary["late_p99"].as_f64().expect("seconds") * 1000.0;
    let (sent, lost) = (&summary["sent"], &summary["lost"]);
    table.plain(
        &format!("200 requests a second without a route, {lost} of {sent} lost: 99% asked within"),
        &format!("{late:.1} ms"),
    );
    table.promise(15.0, "ms", late);
}
