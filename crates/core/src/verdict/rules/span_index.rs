//! Finds the faults that one check must be compared with. A step in many rounds sets many faults, and
//! comparing each with the checks of all rounds would take time with their square.

use std::collections::{HashMap, HashSet};

use super::spans::{FaultSpan, Observation};
use crate::timeline::checks::Timing;

/// The faults of one step.
pub(super) struct SpanIndex<'a> {
    /// In the order in which they were set, each with the latest end of it and those before it.
    spans: Vec<(&'a FaultSpan, u64)>,
    /// The first fault of each kind on the same members. To a check, those that are over all look like it.
    firsts: Vec<&'a FaultSpan>,
    by_number: HashMap<usize, &'a FaultSpan>,
}

impl<'a> SpanIndex<'a> {
    pub fn new(spans: &[&'a FaultSpan]) -> Self {
        let mut sorted = spans.to_vec();
        sorted.sort_by_key(|span| span.from);
        let mut seen = HashSet::new();
        let is_first = |span: &&'a FaultSpan| seen.insert((&span.properties.word, &span.groups));
        let mut latest_end = 0;
        let with_latest_end = |span: &&'a FaultSpan| {
            latest_end = span.period().ended.max(latest_end);
            (*span, latest_end)
        };
        Self {
            spans: sorted.iter().map(with_latest_end).collect(),
            firsts: sorted.iter().copied().filter(is_first).collect(),
            by_number: spans
                .iter()
                .map(|span| (span.properties.index, *span))
                .collect(),
        }
    }

    /// The faults during `check`, and samples of those before it. Some may come twice.
    pub fn relevant_to(&self, check: &'a Observation) -> impl Iterator<Item = &'a FaultSpan> {
        let start = self.spans.partition_point(|(_, end)| *end < check.began);
        let during = self.spans[start..].iter().map(|(span, _)| *span);
        let during = during.take_while(move |span| span.from <= check.ended);
        let before = self.firsts.iter().copied();
        let before = before.take_while(move |span| span.from < check.began);
        let met = match &check.timing {
            Timing::Continuous(numbers) => Some(numbers),
            Timing::Once | Timing::LastProbe | Timing::Recovery => None,
        };
        let met = met.into_iter().flatten();
        let met = met.filter_map(|number| self.by_number.get(number).copied());
        before.chain(during).chain(met)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::timeline::traffic::FaultClass;

    fn fault(member: &str, from: u64, until: u64) -> FaultSpan {
        FaultSpan {
            step: vec![1],
            text: "kill".into(),
            class: FaultClass::Machine,
            groups: vec![vec![member.into()]],
            from,
            undo_began: None,
            until: Some(until),
            properties: Default::default(),
        }
    }

    fn find_starts(faults: &[FaultSpan], began: u64, ended: u64) -> Vec<u64> {
        let check = Observation {
            step: vec![2],
            viewpoint: Default::default(),
            timing: Timing::Once,
            began,
            ended,
            failure: None,
            properties: Default::default(),
        };
        let faults: Vec<_> = faults.iter().collect();
        let index = SpanIndex::new(&faults);
        index.relevant_to(&check).map(|span| span.from).collect()
    }

    #[test]
    fn check_gets_the_faults_of_its_time_and_one_earlier_fault_of_each_member() {
        let member = |round: u64| if round == 7 { "db" } else { "web" };
        let faults: Vec<_> = (0..1000)
            .map(|round| fault(member(round), round * 10, round * 10 + 5))
            .collect();
        assert_eq!(find_starts(&faults, 5005, 5010), [0, 70, 5000, 5010]);
    }

    #[test]
    fn long_fault_is_found_behind_shorter_ones() {
        let faults = [
            fault("web", 0, 5),
            fault("web", 10, 99),
            fault("web", 20, 25),
        ];
        assert!(find_starts(&faults, 50, 60).contains(&10));
    }
}
