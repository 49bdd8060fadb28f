//! Chooses the member for `busiest:S` from the measured traffic.

use crate::timeline::traffic::FaultClass;
use crate::timeline::{Observed, Period, count_messages};
use crate::verdict::rules::evidence::Evidence;

/// The one of `instances` that exchanged the most messages during the last check that passed before the
/// faults that are in force. So the step that ends a fault chooses the same member as the one that set it.
pub(super) fn find_busiest<'a>(evidence: &Evidence, instances: &[&'a str]) -> Option<&'a str> {
    let faults = evidence.faults.iter();
    let in_force =
        faults.filter(|fault| fault.until.is_none() && fault.class != FaultClass::Converge);
    let deadline = in_force.map(|fault| fault.from).min().unwrap_or(u64::MAX);
    let earlier = evidence.entries.iter().filter(|entry| entry.at <= deadline);
    let mut checks = earlier.rev().filter_map(|entry| match &entry.observed {
        Observed::Check(check) if check.passed => Some(Period::new(check.began, entry.at)),
        _ => None,
    });
    let messages = count_messages(&evidence.entries, checks.next()?);
    // Of equal ones, `max_by_key` takes the last.
    let measured = instances.iter().rev().copied();
    measured
        .filter(|instance| messages.contains_key(instance))
        .max_by_key(|instance| messages[instance])
}
