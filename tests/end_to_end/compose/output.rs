//! The terminal output for Compose projects.

use super::with_steps;
use crate::support::needs;

#[needs("compose")]
#[test]
fn idle_phases_are_only_in_the_logs() {
    let services = "services: {a: {<<: *idle, ulimits: {core: 0}, memswap_limit: -1}}";
    let project = with_steps(services, "{step: exec a, command: ulimit -Hc | grep -x 0}");
    for command in ["plan", "list", "test --destroy=never"] {
        project
            .kitchen(command)
            .succeeds()
            .prints_no("gossip")
            .prints_no("usser")
            .prints_no("Destroying")
            .prints_no("Test Kitchen");
    }
    assert!(
        project
            .read(".kitchen/logs/main-a-compose.log")
            .contains("Destroying")
    );
    project.kitchen("destroy").succeeds().prints("Destroying");
}

#[needs("compose")]
#[test]
fn failure_to_start_is_reported_once() {
    let project = with_steps(
        "services: {a: *idle, b: {<<: *idle, image: 'banquet/missing:1'}, c: *idle}",
        "wait all",
    );
    let text = project.kitchen("test").exits(3).transcript();
    assert_eq!(text.matches("Please see").count(), 1, "{text}");
    assert!(
        text.contains("<main-b-compose>:") && !text.contains("did not start"),
        "{text}"
    );
}
