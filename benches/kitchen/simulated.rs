//! Large clusters on a simulated engine: dummies that answer as slowly as pods of Kubernetes.

use banquet_test_kit::measure::{Table, pair, time};

use crate::project;

/// Seconds that a pod takes to start or to vanish, and that a command takes.
const PLUGINS: &str = "driver: {name: dummy, sleep: 1.8}\ntransport: {name: dummy, sleep: 0.08}\n\
    provisioner: {name: shell, command: 'true'}\nverifier: dummy";

/// The engine has no limit, so what a large cluster takes longer than one member is the kitchen's.
/// The limits are for that difference, because one member only sleeps and is no slower on a slow machine.
pub fn measure(table: &mut Table, sizes_and_limits: &[(usize, f64)]) {
    let test = |members| {
        let project = project::cluster(PLUGINS, members, "converge {}");
        time(&mut project.command("test --destroy=always --concurrency=10000"))
    };
    for &(size, limit) in sizes_and_limits {
        let found = pair(1, || test(size), || test(1));
        let what = format!("{size} members on a simulated Kubernetes, whole `test`");
        table.compared(&what, &found, "one member");
        let what = format!("the kitchen's time for these {size} members");
        table.timed(&what, found.ours.saturating_sub(found.theirs), limit);
    }
}
