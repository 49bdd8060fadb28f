//! The time until Kubernetes counts the standby of `kitchen serve` as ready, after the active replica
//! has ended during a run. It needs the `kitchen` of the same profile. `--smoke` measures once.

#[allow(dead_code, reason = "the tests use the rest")]
#[path = "../tests/kubernetes/deployment.rs"]
mod deployment;
#[allow(dead_code, reason = "the tests use the rest")]
#[path = "../tests/kubernetes/support.rs"]
mod support;

use std::time::{Duration, Instant};

use banquet_test_kit::measure::{Table, millis};
use deployment::{Deployment, Replica};
use support::{Project, kitchen, until};

fn main() {
    let smoke = std::env::args().any(|argument| argument == "--smoke");
    let kubernetes = match banquet_chaos::Kubernetes::shared(&kitchen()) {
        Ok(kubernetes) => kubernetes,
        Err(reason) => return println!("The standby is not measured: {reason}"),
    };
    let project = Project::new(&kubernetes).steps("create db, approve go on?");
    let deployment = Deployment::with_standby(&project);
    let delete =
        |it: &Replica| drop(project.sh(&format!("kubectl delete pod {} --wait=false", it.pod)));
    let kill = |it: &Replica| deployment.signal(it, "KILL");
    let mut table = Table::default();
    for (cause, end) in [
        ("a deleted pod", &delete as &dyn Fn(&Replica)),
        ("`kill -9`", &kill),
    ] {
        let times = (0..if smoke { 1 } else { 3 }).map(|_| time_takeover(&deployment, end));
        let slowest = times.max().unwrap();
        table.plain(
            &format!("the slowest takeover after {cause}"),
            &millis(slowest),
        );
        table.promise(30.0, "s", slowest.as_secs_f64());
    }
    println!("{table}");
    assert!(smoke || table.broken.is_empty(), "promises are not kept");
}

fn time_takeover(deployment: &Deployment<'_>, end: &dyn Fn(&Replica)) -> Duration {
    let (active, _) = (deployment.active(), deployment.standby());
    let run = deployment.queue(&active, &banquet_sdk_testing::unique());
    until(|| deployment.json(&active, &run)["pending_approvals"][0].is_object());
    let started = Instant::now();
    end(&active);
    let successor = deployment.active();
    let took = started.elapsed();
    until(|| deployment.json(&successor, &run)["status"] == "interrupted");
    took
}
