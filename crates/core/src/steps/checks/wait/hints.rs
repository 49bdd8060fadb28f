//! What a wait that has failed can add about its member.

use crate::news::mask_apparent_secrets;
use crate::step::*;

/// A longer line is rather a document than the reason of an error.
const LONGEST_REASON: usize = 300;

/// `reply` is the body of the last answer to a request, which shows that the service runs.
pub(super) async fn explain(cx: StepContext<'_>, failure: Failure, reply: Option<&str>) -> Failure {
    let Some(body) = reply else {
        return hint_at_start(cx, failure).await;
    };
    let reason = body.trim().lines().next();
    let reason = reason.filter(|line| line.len() <= LONGEST_REASON && !line.starts_with('<'));
    let reason = reason.filter(|line| !failure.message.contains(line));
    let hint = reason.map(|line| format!("The answer said: {}", mask_apparent_secrets(line)));
    failure.with_hints(hint)
}

/// Users expect the suite's `start` to run after its converge. A member with a log has started something.
async fn hint_at_start(cx: StepContext<'_>, failure: Failure) -> Failure {
    // Outside of a numbered step, an earlier command may have run it.
    let is_planned = !cx.scope.step.is_empty() && !cx.faults().is_requested();
    if is_planned
        && failure.cause == Cause::Verify
        && let Ok(machine) = cx.machine()
        && !machine.instance().service.start.is_empty()
        && !cx.evidence().has_disturbed(&machine.instance().name)
        && !machine.has_logged().await
    {
        return failure.hint(format!(
            "The `start` of {} runs only when the member comes back, as after `reboot`. Its converge must start the service the first time.",
            machine.instance().suite
        ));
    }
    failure
}
