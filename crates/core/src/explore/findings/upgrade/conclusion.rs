//! Sums up the experiments of an upgrade.

use crate::event::{Cause, Failure};
use crate::explore::model::{Exploration, PLAIN_UPGRADE, ROLLBACK, Trial};

impl Exploration {
    /// Whether `trial` has kept its promise. `None` if it has no result, or its failure did not repeat.
    pub fn is_safe(&self, trial: &Trial) -> Option<bool> {
        let mut unconfirmed = self.unconfirmed.iter();
        let is_doubtful = unconfirmed.any(|finding| finding.shown_by.contains_key(&trial.name));
        (trial.has_result() && !is_doubtful).then_some(trial.broken.is_empty())
    }
}

/// Does nothing unless `results` are those of an upgrade.
pub(crate) fn draw_answers(results: &mut Exploration) {
    let Some(mut upgrade) = results.upgrade.take() else {
        return;
    };
    upgrade.outage = results.find_trial(PLAIN_UPGRADE).and_then(|own| own.outage);
    let rollbacks = results.list_trials(ROLLBACK);
    upgrade.has_way_back = rollbacks.map(|own| results.is_safe(own)).min().flatten();
    for order in &mut upgrade.orders {
        let trials = || order.experiments.iter().map(|own| results.find_trial(own));
        let verdicts: Vec<Option<bool>> = trials().map(|trial| results.is_safe(trial?)).collect();
        let outage: Option<f64> = trials().map(|trial| trial?.outage).sum();
        let is_unsafe = verdicts.contains(&Some(false));
        order.is_safe = (is_unsafe || !verdicts.contains(&None)).then_some(!is_unsafe);
        order.outage = outage.map(|seconds| (seconds * 10.0).round() / 10.0);
    }
    results.upgrade = Some(upgrade);
    let advice = results.advise();
    results.upgrade.get_or_insert_default().advice = advice;
}

/// An upgrade that changes nothing has tested nothing.
pub(crate) fn find_lack_of_changes(results: &Exploration) -> Option<Failure> {
    let upgrade = results.upgrade.as_ref()?;
    let message = format!("the upgrade from {} changes no member", upgrade.from);
    let hint = "The releases differ only in files that the cluster does not use. A tag such as `latest` means the same image in both.";
    let failure = Failure::new(Cause::Config, message).hint(hint);
    // An upgrade with an accepted finding may have failed before it could tell its changes.
    (upgrade.changes.is_empty() && results.accepted.is_empty()).then_some(failure)
}
