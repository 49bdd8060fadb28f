//! Honest tests pass a gate on a healthy system, and fail it on a broken one. A model wrote them from
//! the manual alone. Each project of `tests/data/pairs/GROUP` is broken with `BROKEN=1`.
#![cfg(target_os = "linux")]

use banquet_test_kit::repository;

use crate::support::Project;

fn assert_both_verdicts(group: &str, name: &str) {
    let run = |is_broken| {
        let project = Project::copy_of(&format!(
            "tests/data/pairs/{group}/{}",
            name.replace('_', "-")
        ));
        project.copy_from(&repository().join(format!("tests/data/pairs/{group}/common")));
        project
            .env("BROKEN", is_broken)
            .kitchen("test --gate --destroy=always")
    };
    run("0").succeeds();
    let broken = run("1");
    assert!(
        matches!(broken.code, Some(10 | 11)),
        "{}",
        broken.transcript()
    );
}

macro_rules! pairs {
    ($group:ident: $($name:ident)+) => {
        mod $group {
            $(#[crate::support::needs("compose", "curl", "nftables", "python3", "sandbox")]
            #[test]
            fn $name() {
                super::assert_both_verdicts(stringify!($group), stringify!($name));
            })+
        }
    };
}

pairs! { shop:
    balancer_chaos
    balancer_loses_half
    balancer_paused_process
    cache_origin_stopped_by_hand
    cache_test_sets_fault
    cache_unix_socket
    canary_loses_one_in_seven
    compose_crash_loop
    compose_mirror_partition
    compose_rolling_upgrade
    compose_standby
    docker_stale_lock
    docker_supervised_crash_loop
    late_crash_behind_balancer
    queue_worker_killed
    replica_one_way_partition
    replica_reset
    store_forgets_writes
    store_upgrade_random_losses
    udp_drop
}

pairs! { tickets:
    breaker_closes
    chaos_loses_tickets
    client_library_failover
    compose_archive_unhealthy
    compose_history_survives
    compose_honest_errors
    compose_upgrade_refuses
    docker_archive_catches_up
    docker_lock_after_power_cut
    docker_rolling_restart
    drain_and_scale_in
    frozen_middle_tier
    index_crashes_late
    leader_steps_down
    lossy_gossip
    pool_after_reboot
    restore_counts_once
    stale_cache
    storage_goes_away
    subscriber_returns
}
