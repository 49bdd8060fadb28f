//! Counts the packets that were exposed to each fault.

use super::index::Measurements;
use crate::timeline::Period;
use crate::timeline::traffic::{FaultClass, FaultProperties, FaultTotal, Gap, Link};
use crate::verdict::rules::evidence::{Evidence, FaultSpan};

/// The totals of all faults, each with its step.
pub(crate) fn count_fault_packets(evidence: &Evidence) -> Vec<(Vec<usize>, FaultTotal)> {
    let measurements = std::cell::LazyCell::new(|| Measurements::new(evidence));
    let count = |span: &FaultSpan| {
        let properties = span.properties.clone();
        let links = list_exposed_links(&measurements, span, &properties);
        let total = FaultTotal {
            text: span.text.clone(),
            class: span.class,
            groups: span.groups.clone(),
            began: span.from,
            ended: span.until,
            packets: match span.class {
                FaultClass::Dns => links
                    .as_ref()
                    .and_then(|_| count_lookups(&measurements, span)),
                _ => links
                    .as_ref()
                    .map(|all| all.iter().map(|it| it.packets).sum()),
            },
            links: links.unwrap_or_default(),
            properties,
        };
        (span.step.clone(), total)
    };
    let faults = evidence
        .faults
        .iter()
        .filter(|span| span.class != FaultClass::Converge);
    faults.map(count).collect()
}

fn count_lookups(measurements: &Measurements<'_>, span: &FaultSpan) -> Option<u64> {
    let lookups = measurements.activity(span.period())?.lookups;
    let own = span
        .groups
        .iter()
        .flatten()
        .filter_map(|it| lookups.get(&Some(it.as_str())));
    Some(own.map(|it| it.local + it.remote).sum())
}

fn list_exposed_links<'a>(
    measurements: &Measurements<'a>,
    span: &'a FaultSpan,
    properties: &FaultProperties,
) -> Option<Vec<Link>> {
    let activity = measurements.activity(span.period())?;
    let is_sender = |from| {
        !properties.is_one_way
            || span
                .groups
                .iter()
                .take(1)
                .flatten()
                .any(|it| from == Some(it.as_str()))
    };
    let links = activity.links.iter().filter(|((from, to), _)| {
        from != to
            && is_sender(*from)
            && measurements.is_exposed(span, *from, *to)
            && measurements.uses_ports(
                (*from, *to),
                properties,
                Period::new(0, span.period().ended),
            )
    });
    let links = Vec::from_iter(links.map(|((from, to), count)| Link {
        from: from.map(String::from),
        to: to.map(String::from),
        packets: count.packets,
        attempts: count.attempts,
        messages: count.messages,
    }));
    let has_gap = activity.gaps.iter().any(|(node, gap)| match gap {
        Gap::All => true,
        Gap::Off => measurements.is_exposed(span, None, *node),
        Gap::Local => false,
    });
    (!links.is_empty() || !has_gap).then_some(links)
}
