//! Faults are set by steps, on every driver, and always undone.

use crate::support::Project;

const DUMMIES: &str = "driver: {name: dummy, journal: journal}
transport: dummy
provisioner: {name: dummy, journal: journal}
verifier: {name: dummy, journal: journal}
platforms: [{name: host}]
suites: [{name: web1, roles: [web]}, {name: web2, roles: [web]}, {name: lb}]
multisuites:
- name: web
  steps:
  - converge lb
  - converge web1
  - converge web2
";

/// A cluster that is machines in name only, with these steps behind a converge of each.
pub fn dummies(steps: &str) -> Project {
    Project::new().file("kitchen.yml", &format!("{DUMMIES}{steps}"))
}

/// What dummies' drivers were asked to do with power and links, in order.
fn events(project: &Project) -> Vec<String> {
    let words = [
        "stop", "start", "kill", "reboot", "pause", "resume", "cut", "mend",
    ];
    let text = project.read("journal");
    let lines = text
        .lines()
        .filter(|line| words.iter().any(|word| line.starts_with(word)));
    lines.map(|line| line.replace("-host", "")).collect()
}

#[test]
fn an_interrupted_run_heals_on_its_way_out() {
    let project = dummies("  - kill web1\n  - sleep 600s\n");
    let ran = project
        .start("test --destroy=never")
        .until("sleep 600s")
        .signal("INT")
        .wait();
    assert_eq!(ran.code, Some(130), "{}", ran.transcript());
    assert_eq!(events(&project), ["kill web1", "start web1"]);
}

#[test]
fn after_a_kill_9_the_next_command_says_what_is_broken_and_heals_it() {
    for next in ["heal", "verify", "heal lb-host"] {
        let project =
            dummies("  - verify lb\n  - partition web1 | lb\n  - kill web2\n  - sleep 600s\n");
        project
            .start("test --destroy=never")
            .until("sleep 600s")
            .signal("KILL")
            .wait();
        assert!(
            project
                .read(".kitchen/clusters/web-host.yml")
                .contains("broken")
        );
        let ran = project.kitchen(next).succeeds();
        let said = ran.transcript();
        assert!(
            said.contains("left `kill web2` in force on web2-host"),
            "{said}"
        );
        assert!(
            said.contains("left `partition web1 | lb` in force"),
            "{said}"
        );
        let events = events(&project);
        assert!(events.contains(&"start web2".into()), "{events:?}");
        assert!(events.contains(&"mend web1".into()), "{events:?}");
        assert!(events.contains(&"mend lb".into()), "{events:?}");
        project
            .kitchen("heal")
            .succeeds()
            .prints("nothing is broken");
    }
}

#[test]
fn what_no_driver_can_do_is_refused_before_anything_runs() {
    let text = "driver: {name: proxy, host: 192.0.2.1}\nplatforms: [{name: host}]\n\
        suites: [{name: a}, {name: b}]\nmultisuites:\n- name: pair\n  steps:\n  - converge b\n  - kill a\n";
    let project = Project::new().file("kitchen.yml", text);
    let ran = project.kitchen("test").exits(3);
    let ran = ran
        .complains("driver proxy cannot kill: its setting `power` has no command `kill`")
        .complains("Write `power: {kill: COMMAND, start: COMMAND}`");
    assert!(!project.has(".kitchen/a-host.yml"), "{}", ran.transcript());

    let text = text.replace("proxy, host: 192.0.2.1", "exec");
    Project::new()
        .file("kitchen.yml", &text)
        .kitchen("test")
        .exits(3)
        .complains("driver exec cannot kill: a-host is the workstation itself");

    dummies("  - step: delay web1\n    by: 10ms\n")
        .kitchen("test")
        .exits(3)
        .complains("driver dummy cannot delay packets");
}
