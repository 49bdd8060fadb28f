//! Sums up the experiments of an upgrade.

use super::promises::{ROLLBACK, UPGRADE};
use crate::event::{Cause, Failure};
use crate::explore::results::{Exploration, Trial};
use crate::matrix::{WarningCode, WeakPass};
use crate::verdict::text::count_of;

impl Exploration {
    /// Whether `trial` has kept its promise. `None` if it has no result, or its failure did not repeat.
    pub fn is_safe(&self, trial: &Trial) -> Option<bool> {
        let mut unconfirmed = self.unconfirmed.iter();
        let is_doubtful = unconfirmed.any(|finding| finding.shown_by.contains_key(&trial.name));
        (trial.undecided.is_none() && !is_doubtful).then_some(trial.broken.is_empty())
    }
}

/// Does nothing unless `results` are those of an upgrade.
pub(in crate::explore) fn draw_answers(results: &mut Exploration) {
    let Some(mut upgrade) = results.upgrade.take() else {
        return;
    };
    let of_fault = |fault: &str| {
        results
            .experiments
            .iter()
            .find(|trial| trial.fault == fault)
    };
    upgrade.outage = of_fault(UPGRADE).and_then(|trial| trial.outage);
    upgrade.has_way_back = of_fault(ROLLBACK).and_then(|trial| results.is_safe(trial));
    for order in &mut upgrade.orders {
        let find = |name: &String| results.experiments.iter().find(|trial| trial.name == *name);
        let trials = || order.experiments.iter().map(find);
        let verdicts: Vec<Option<bool>> = trials().map(|trial| results.is_safe(trial?)).collect();
        let outage: Option<f64> = trials().map(|trial| trial?.outage).sum();
        order.is_safe = if verdicts.contains(&Some(false)) {
            Some(false)
        } else {
            verdicts.iter().all(Option::is_some).then_some(true)
        };
        order.outage = outage.map(|seconds| (seconds * 10.0).round() / 10.0);
    }
    results.upgrade = Some(upgrade);
    let advice = results.advise();
    results.upgrade.get_or_insert_default().advice = advice;
}

/// An upgrade that changes nothing has tested nothing.
pub(in crate::explore) fn find_lack_of_changes(results: &Exploration) -> Option<Failure> {
    let upgrade = results.upgrade.as_ref()?;
    let message = format!("the upgrade from {} changes no member", upgrade.from);
    let hint = "The releases differ only in files that the cluster does not use. A tag such as `latest` means the same image in both.";
    let failure = Failure::new(Cause::Config, message).hint(hint);
    // An upgrade with an accepted finding may have failed before it could tell its changes.
    (upgrade.changes.is_empty() && results.accepted.is_empty()).then_some(failure)
}

/// Why a pass does not show that the upgrade is safe.
pub(in crate::explore) fn find_weakness(results: &Exploration) -> Option<WeakPass> {
    results.upgrade.as_ref()?;
    let undecided = results
        .experiments
        .iter()
        .find_map(|trial| Some((trial, trial.undecided.as_ref()?)));
    let not_run = results.not_covered.not_run.len();
    let (code, message, help) = if !results.findings.is_empty() {
        return None;
    } else if let Some((trial, reason)) = undecided {
        (
            WarningCode::FaultNotTried,
            format!("`{}` has no result: {reason}", trial.name),
            "Let the check reach all replicas and pass on both releases, and let the upgrade move all members.",
        )
    } else if not_run > 0 {
        (
            WarningCode::FaultNotTried,
            format!(
                "the budget ended before {}",
                count_of(not_run, "experiment")
            ),
            "Raise `--budget`. If processors are idle, `--concurrency=auto` helps too.",
        )
    } else {
        return None;
    };
    Some(WeakPass::new(code, &[], message, help))
}
