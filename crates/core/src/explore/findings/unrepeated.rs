//! Files the suspicions that no confirmation has repeated, for faults and for upgrades.
//!
//! A check can fail by itself, so most of them stay unconfirmed. Damaged work is a fact, and a race seldom repeats.

use crate::explore::results::{Exploration, Finding};
use crate::explore::shared::{Shared, Update};
use crate::explore::stack::Stack;

const NOT_REPEATED: &str = "It did not repeat on new machines, as is usual for a rare race. So its reproducer may pass although the bug is there.";
const NOT_TRIED: &str =
    "The run ended before it was tried on new machines, so its reproducer is untested.";

/// Call it when the confirmation of `suspicion` has ended without a failure. With a `doubt`, it could not run.
pub(in crate::explore) fn file(shared: &Shared<'_>, suspicion: &Finding, doubt: Option<String>) {
    let could_not_run = doubt
        .as_ref()
        .map(|doubt| format!("The confirmation could not run: {doubt}"));
    shared.note(match &could_not_run {
        Some(text) => text,
        None if suspicion.has_damaged_work() => "It did not repeat, but the damage was seen.",
        None => "It did not repeat, so it is listed as unconfirmed.",
    });
    let mut results = shared.results.borrow_mut();
    let mut all = results.unconfirmed.iter();
    // Another copy may have merged it into its own finding.
    let Some(index) = all.position(|other| other.reproducer == suspicion.reproducer) else {
        return;
    };
    results.unconfirmed[index].doubt = doubt;
    if !suspicion.has_damaged_work() {
        return;
    }
    let finding = results.unconfirmed.remove(index);
    let caveat = could_not_run.as_deref().unwrap_or(NOT_REPEATED);
    if let Some(finding) = add_damaged_work(&mut results, shared.stack, finding, caveat) {
        (shared.report)(Update::Found(finding));
        if shared.stack.settings.fail_fast {
            shared.ending.cancel();
        }
    }
}

/// Files the damaged work whose confirmation has not ended.
pub(in crate::explore) fn file_waiting(results: &mut Exploration, stack: &Stack) {
    let waiting: Vec<Finding> = results
        .unconfirmed
        .extract_if(.., |finding| finding.has_damaged_work())
        .collect();
    for finding in waiting {
        add_damaged_work(results, stack, finding, NOT_TRIED);
    }
}

/// Returns it if it is a new finding that fails the run.
fn add_damaged_work<'r>(
    results: &'r mut Exploration,
    stack: &Stack,
    mut finding: Finding,
    caveat: &str,
) -> Option<&'r Finding> {
    let mut known = results.findings.iter_mut().chain(&mut results.accepted);
    if let Some(known) = known.find(|known| stack.may_merge(known, &finding)) {
        known.absorb(&finding);
        return None;
    }
    finding.add_caveats([caveat.to_owned()]);
    if stack.accepts(&finding) {
        results.accepted.push(finding);
        return None;
    }
    let findings = &mut results.findings;
    let index = findings.partition_point(|other| other.severity() >= finding.severity());
    findings.insert(index, finding);
    findings.get(index)
}
