//! The recipe of fixtures/known-failures that needs a real power cut.

use super::assert_nothing_is_left;
use crate::support::{Project, needs};

#[needs("qemu-nats")]
#[test]
fn nats_loses_acknowledged_messages_unless_it_syncs_them() {
    let runs = std::env::var("BANQUET_RECIPE_RUNS").map_or(1, |it| it.parse().unwrap());
    assert!(runs > 0, "BANQUET_RECIPE_RUNS must be a positive number");
    let mut project = Project::copy_of("fixtures/known-failures/unsynced-writes")
        .env("XDG_STATE_HOME", "")
        .env("XDG_CACHE_HOME", "");
    for _ in 0..runs {
        project = project.env("FIXED", "");
        let ran = project.kitchen("test --gate --destroy=always");
        ran.exits(10).complains("acknowledged writes are lost: ");
        project = project.env("FIXED", "1");
        project
            .kitchen("test --gate")
            .succeeds()
            .prints("check set holds");
    }
    assert_nothing_is_left(&project);
}
