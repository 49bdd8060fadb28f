//! Reports how a member ended when it was asked to, and checks `graceful`.

use banquet_sdk::power_control::Shutdown;
use banquet_sdk::wording::time;

use crate::event::{Cause, Failure};
use crate::plan::and_more;
use crate::run::api::handles::FaultTarget;
use crate::run::observers::clock::micros;
use crate::timeline::Observed;

const MAX_LISTED_PROCESSES: usize = 5;
/// After this request, the driver sees only that the machine goes off, and not how its processes end.
const POWER_BUTTON: &str = "the power button";

/// `ending` is `None` if the member was off already.
pub(in crate::run) async fn report(
    target: &FaultTarget<'_>,
    ending: Option<Shutdown>,
    must_be_graceful: bool,
) {
    let (machine, suite) = (&target.machine, &target.machine.instance().suite);
    let Some(ending) = ending else {
        if must_be_graceful {
            let message = format!("{suite} was off already, so `graceful` has nothing to check");
            fail_step(target, &message, "Start it before this step.");
        }
        return;
    };
    let message = format!("{suite} {}", describe(&ending));
    if ending.forced_by.is_none() {
        machine.report().note(message).await;
        if must_be_graceful && ending.request == POWER_BUTTON {
            let gap = format!("not measured: whether the init system of {suite} killed a process");
            machine.report().note(gap).await;
        }
    } else {
        if must_be_graceful {
            let hint = "The step has `graceful: true`. Let the service end on this request, or give it \
                        more time: see docs/reference/power.md.";
            fail_step(target, &message, hint);
        }
        machine.report().warn(message).await;
    }
    machine.evidence().record(Observed::Shutdown {
        member: machine.instance().name.clone(),
        request: ending.request,
        took: micros(ending.took),
        exit_code: ending.exit_code,
        forced_by: ending.forced_by,
        is_checked: must_be_graceful,
    });
}

fn fail_step(target: &FaultTarget<'_>, message: &str, hint: &str) {
    target.machine.scope.capture(None, message);
    if let Some(first) = target.late_failure {
        first.get_or_init(|| {
            Failure::new(Cause::Verify, message)
                .prefixed(target.text)
                .hint(hint)
        });
    }
}

/// Continues a sentence that begins with the member.
fn describe(ending: &Shutdown) -> String {
    let (request, took) = (&ending.request, time(ending.took));
    let mut text = match &ending.forced_by {
        None => format!("ended {took} after {request}"),
        Some(force) if force == request => {
            format!("had no time to shut down, because its stop signal is {force}")
        }
        Some(force) => format!("still ran {took} after {request}, and needed {force}"),
    };
    let names = &ending.forced_processes;
    if !names.is_empty() {
        let (listed, others) = names.split_at(names.len().min(MAX_LISTED_PROCESSES));
        text += &format!(" for {}{}", listed.join(", "), and_more(others.len()));
    }
    if let Some(code) = ending.exit_code {
        text += &format!(" (exit code {code})");
    }
    text
}
