//! A kitchen that is killed at any moment leaves no process and no overlay after `destroy`.

use serde_json::json;

use super::{assert_nothing_is_left, pair};
use crate::support::needs;

const STEPS: &str = "
{step: partition a | b, for: 100ms, accept_warnings: fault-not-observed}
{step: pause a, for: 100ms, accept_warnings: fault-not-observed}
snapshot first
restore first
{step: kill b, accept_warnings: fault-not-observed}";

/// `BANQUET_QEMU_KILLS` sets the number of kills, which are spread evenly over a test. Every fourth one
/// begins without cached boots, and every third one loses `.kitchen` too.
#[needs("qemu")]
#[test]
fn destroy_after_a_kill_leaves_nothing() {
    let kills: u32 = std::env::var("BANQUET_QEMU_KILLS").map_or(4, |it| it.parse().unwrap());
    let project = pair(&json!({}), STEPS);
    let (cold, warm) = [(); 2]
        .map(|()| project.kitchen("test").succeeds().took)
        .into();
    let cache = project.path().join("home/.cache/banquet/qemu/boots");
    let mut hits = 0;
    for round in 0..kills {
        let (is_cold, aside) = (round % 4 == 1, cache.with_extension("aside"));
        if is_cold {
            std::fs::rename(&cache, &aside).unwrap();
        }
        let running = project.start("test");
        std::thread::sleep(if is_cold { cold } else { warm } * (2 * round + 1) / (2 * kills));
        hits += u32::from(running.signal("KILL").wait().code.is_none());
        if round % 3 == 2 {
            std::fs::remove_dir_all(project.path().join(".kitchen")).unwrap();
        }
        project.kitchen("destroy").succeeds();
        assert_nothing_is_left(&project);
        if is_cold {
            std::fs::remove_dir_all(&cache).unwrap();
            std::fs::rename(&aside, &cache).unwrap();
        }
    }
    println!("{hits} of {kills} kills hit the kitchen");
    assert!(hits > 0);
}
