//! A kitchen that is killed at any moment leaves nothing after `destroy`.

use super::{assert_nothing_is_left, with_steps};
use crate::support::{ask_docker, needs, project_id};

const SERVICES: &str = "
services:
  db: {<<: *idle, volumes: ['data:/data', /anonymous], networks: [back]}
  web: {<<: *idle, deploy: {replicas: 2}, depends_on: [db], networks: [front, back]}
volumes: {data: }
networks: {front: , back: }";

const STEPS: &str = "
{step: converge db, environment: {VERSION: 2}}
{step: kill web-1, for: 100ms}
wait all";

/// `BANQUET_COMPOSE_KILLS` sets the number of kills, which are spread evenly over a test.
#[needs("compose")]
#[test]
fn destroy_after_a_kill_leaves_nothing() {
    let kills: u32 = std::env::var("BANQUET_COMPOSE_KILLS").map_or(4, |it| it.parse().unwrap());
    let project = with_steps(SERVICES, STEPS);
    let whole = project.kitchen("test").succeeds().took;
    let mut hits = 0;
    for round in 0..kills {
        let running = project.start("test");
        std::thread::sleep(whole * (2 * round + 1) / (2 * kills));
        hits += u32::from(running.signal("KILL").wait().code.is_none());
        project.kitchen("destroy").succeeds();
        assert_nothing_is_left(&project);
    }
    println!("{hits} of {kills} kills hit the kitchen");
    assert!(hits > 0);
    let filter = format!("label=org.banquet.project={}", project_id(project.path()));
    assert_eq!(ask_docker(&["images", "--quiet", "--filter", &filter]), "");
}
