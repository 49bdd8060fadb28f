//! Shows that a killed sweep leaves nothing in the network stacks of its members.

use std::process::Command;
use std::time::Duration;

use banquet_test_kit::serve::eventually;

use super::Project;

/// Kills `command` at thirty moments of its sweep, and then lets it pass. `members` has a process of each member.
pub fn kill_thirty_sweeps(project: &Project, command: &str, members: &[u32]) {
    let list_taps = || members.iter().map(describe_taps).collect::<String>();
    for round in 0..30 {
        let running = project.start(command);
        eventually("the first rule", || {
            list_taps().contains("banquet_tap").then_some(())
        });
        std::thread::sleep(Duration::from_millis(200) * round);
        running.signal("KILL").wait();
        eventually("the end of all taps", || {
            list_taps().is_empty().then_some(())
        });
    }
    project.kitchen(command).succeeds();
}

/// The tables of taps and all packet queues in the network of `process`.
fn describe_taps(process: &u32) -> String {
    let script = "nft list tables | grep banquet_tap; cat /proc/net/netfilter/nfnetlink_queue";
    let output = Command::new("nsenter")
        .args(["--net", "--target", &process.to_string()])
        .args(["sh", "-c", script])
        .output()
        .unwrap();
    String::from_utf8(output.stdout).unwrap()
}
