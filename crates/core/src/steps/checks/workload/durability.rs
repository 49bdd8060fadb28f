//! Says beside a passed workload that its kills could not lose unsynced writes.

use std::collections::BTreeMap;
use std::time::Duration;

use banquet_sdk::power_control::PowerControl;
use banquet_sdk::{Exec, Shell};

use crate::step::*;
use crate::timeline::Observed;

const ASK_KERNEL: &str = "readlink /proc/self/ns/pid";
/// The processes outside of containers have this namespace in every Linux kernel.
const FIRST_NAMESPACE: &str = "pid:[4026531836]";
const ASK_LIMIT: Duration = Duration::from_secs(5);

pub(super) async fn note_kept_writes(cx: StepContext<'_>, began: u64) {
    let kills = BTreeMap::from_iter(cx.evidence().select_since(began, |it| match it {
        Observed::Killed {
            member,
            text,
            is_process,
        } => Some(((*is_process, member.clone()), text.clone())),
        _ => None,
    }));
    for ((is_process, member), step) in kills {
        let (reason, kill) = if is_process {
            (
                "the kernel outlives the process",
                "a `kill` without `process`",
            )
        } else if shares_kernel(cx, &member).await == Some(true) {
            ("the host's kernel outlives the member", "`kill`")
        } else {
            continue;
        };
        let text = format!(
            "`{step}` keeps unsynced writes, because {reason}. To find a missing fsync, use {kill} with the driver `qemu`."
        );
        cx.report().note(text.clone()).await;
        cx.evidence().record(Observed::Caveat { text });
        return;
    }
}

/// Asks the member if its driver does not tell: a pod, a box or a host of `proxy` can be a container.
async fn shares_kernel(cx: StepContext<'_>, instance: &str) -> Option<bool> {
    let machine = cx.cluster().machine_named(instance)?;
    let driver = machine.driver().ok()?;
    if let Some(keeps) = driver.power().and_then(PowerControl::keeps_unsynced_writes) {
        return Some(keeps);
    }
    if machine.silenced_by().is_some()
        || !machine.member.lives()
        || machine.instance().shell() != Shell::Posix
    {
        return None;
    }
    let opening = cx.dialer().open_runner(Some(machine.member), cx.scope);
    let runner = tokio::time::timeout(ASK_LIMIT, opening).await.ok()?.ok()?;
    let namespace = runner.ask(Exec::new(ASK_KERNEL), ASK_LIMIT).await.ok()?;
    Some(namespace.contains("pid:[") && !namespace.contains(FIRST_NAMESPACE))
}
