//! The conclusions from all experiments together: single points of failure, and gaps.

use super::experiment::{Fault, Variation};
use super::results::{Exploration, Trial};
use super::stack::Stack;
use crate::matrix::{WarningCode, WeakPass};

impl Exploration {
    /// Adds the results of another part of `--partition`.
    #[must_use]
    pub fn join(mut self, other: Self) -> Self {
        for finding in other.findings {
            match self.findings.iter_mut().find(|it| it.explains(&finding)) {
                Some(known) => known.shown_by.extend(finding.shown_by),
                None => self.findings.push(finding),
            }
        }
        self.accepted.extend(other.accepted);
        self.unconfirmed.extend(other.unconfirmed);
        self.experiments.extend(other.experiments);
        self.not_covered.not_run.extend(other.not_covered.not_run);
        self.not_covered
            .unsupported
            .extend(other.not_covered.unsupported);
        self.warnings.retain(|_| !other.warnings.is_empty());
        (self.error, self.seconds) = (self.error.or(other.error), self.seconds.max(other.seconds));
        if self.map.services.is_empty() || other.map.edges.len() > self.map.edges.len() {
            self.map = other.map;
        }
        classify_members(&mut self);
        self
    }
}

pub(super) fn conclude(results: &mut Exploration, stack: &Stack) {
    classify_members(results);
    results.warnings = Vec::from_iter(find_weakness(results, stack));
}

fn classify_members(results: &mut Exploration) {
    let outages = |target: &str| {
        let is_outage = |it: &&Trial| {
            it.target == target
                && it.survived.is_some()
                && !matches!(it.variation, Variation::Pair | Variation::InTurn)
        };
        Vec::from_iter(results.experiments.iter().filter(is_outage))
    };
    let is_vital = |member: &&String| {
        // The check may still reach a member that is isolated from the others.
        let mut losses = outages(member)
            .into_iter()
            .filter(|it| it.fault != Fault::Isolate)
            .peekable();
        losses.peek().is_some() && losses.all(|it| it.survived == Some(false))
    };
    let is_unnoticed = |service: &&String| {
        !outages(service).is_empty()
            && results
                .experiments
                .iter()
                .all(|it| it.target != **service || !it.noticed || it.variation == Variation::Pair)
    };
    let services = || results.map.services.iter();
    results.single_points_of_failure = services()
        .flat_map(|it| &it.members)
        .filter(is_vital)
        .cloned()
        .collect();
    results.not_covered.unnoticed = services()
        .map(|it| &it.name)
        .filter(is_unnoticed)
        .cloned()
        .collect();
}

fn find_weakness(results: &Exploration, stack: &Stack) -> Option<WeakPass> {
    let (code, message, help) = if results.error.is_some() {
        return None;
    } else if results.experiments.iter().all(|it| it.undecided.is_some()) {
        (
            WarningCode::FaultNotTried,
            "no experiment has a result",
            "Raise `--budget`, or see what was not covered.",
        )
    } else if stack.check.is_none() {
        (
            WarningCode::CheckNeverFailed,
            "only health checks and ports were asked. That proves little: they pass with lost data, dead connections and hanging requests",
            "Give a command that uses the whole system with `--check`, or a page with `--url`.",
        )
    } else if results.findings.is_empty() && !results.experiments.iter().any(|it| it.noticed) {
        (
            WarningCode::CheckNeverFailed,
            "the check never failed, whatever was broken",
            "Let it use these members, and exit with an error if the answer is wrong.",
        )
    } else {
        return None;
    };
    Some(WeakPass::new(code, &[], message.into(), help))
}
