//! Chooses the way to deploy. It advises only what an experiment has shown to be safe.

use super::commands::Deployment;
use crate::explore::model::{
    Advice, Exploration, FORWARD, IDLE_SUFFIX, INTERRUPTED_MIGRATION, MIXED, Order, REDEPLOY,
    ROLLBACK, SLOW_MIGRATION, UPGRADE, Upgrade, WAITING_JOBS, Way,
};

/// The result of all experiments with one fault.
#[derive(PartialEq, Eq)]
enum Answer {
    Safe,
    /// With its symptom. It also stands for an accepted finding, and for a rule that is off.
    Unsafe(String),
    Unknown,
    /// The cluster has no use for the fault.
    Skipped,
}

impl Exploration {
    /// Returns `None` unless the plain upgrade has run.
    pub fn advise(&self) -> Option<Advice> {
        let (results, upgrade) = (self, self.upgrade.as_ref()?);
        let plain = self.list_trials(UPGRADE).next()?;
        Some(Adviser { results, upgrade }.advise(plain.omissions.clone()))
    }
}

struct Adviser<'a> {
    results: &'a Exploration,
    upgrade: &'a Upgrade,
}

impl Adviser<'_> {
    fn advise(&self, omissions: Vec<String>) -> Advice {
        let order = self.choose_order();
        if let Some(summary) = self.refuse(order) {
            return Advice {
                summary,
                ..Advice::default()
            };
        }
        let script = Deployment::forward(self.upgrade);
        let (way, commands) = match order {
            Some(order) => (Way::InTurn, script.write_in_turn(order)),
            None if self.upgrade.tooling.own_command.is_some() => {
                (Way::OwnCommand, script.write_all_at_once())
            }
            None => (Way::AllAtOnce, script.write_all_at_once()),
        };
        let mut sentences = vec![self.describe_way(way), self.describe_way_back()];
        sentences.extend(self.list_warnings());
        if !omissions.is_empty() {
            sentences.push("The command leaves a part of the release out.".into());
        }
        let mut advice = Advice {
            summary: sentences.join(" "),
            way: Some(way),
            commands,
            notes: omissions,
            ..Advice::default()
        };
        if self.answer(ROLLBACK) == Answer::Safe {
            advice.commands_back = Deployment::write_way_back(self.upgrade);
        }
        if let Some(order) = order {
            if advice.commands.is_empty() {
                let services = order.services.join(", ");
                advice.notes.push(format!("The order is: {services}."));
            }
            let split = script.list_split_services(order).join(", ");
            if !split.is_empty() {
                advice.notes.push(format!(
                    "The test replaced one replica of {split} before the others. `docker compose up` does not replace replicas one by one, so expect an outage unless your deployment does."
                ));
            }
        }
        advice
    }

    fn answer(&self, fault: &str) -> Answer {
        let results = self.results;
        let mut verdicts = Vec::new();
        for trial in results.list_trials(fault) {
            let verdict = results.is_safe(trial);
            if let (Some(false), Some(rule)) = (verdict, trial.broken.first()) {
                return Answer::Unsafe(trial.describe_symptom(rule));
            }
            verdicts.push(verdict);
        }
        let is_own = |name: &String| name.starts_with(fault) && !name.ends_with(IDLE_SUFFIX);
        let is_unfinished = results.not_covered.not_run.iter().any(is_own);
        // The confirmation of another experiment can have found it.
        match results.list_known().find(|own| own.fault == fault) {
            Some(finding) => Answer::Unsafe(finding.describe_symptom()),
            None if self.upgrade.skipped.contains_key(fault) => Answer::Skipped,
            None if verdicts.is_empty() || verdicts.contains(&None) || is_unfinished => {
                Answer::Unknown
            }
            None => Answer::Safe,
        }
    }

    fn is_unsafe(&self, fault: &str) -> bool {
        matches!(self.answer(fault), Answer::Unsafe(_))
    }

    /// The best of the safe orders, if it is better than one move of all members. In turn, no service overtakes a job.
    fn choose_order(&self) -> Option<&Order> {
        let outage = |order: &Order| order.outage.unwrap_or(f64::INFINITY);
        let orders = self.upgrade.orders.iter();
        let best = orders
            .filter(|order| order.is_safe == Some(true))
            .min_by(|one, other| outage(one).total_cmp(&outage(other)))?;
        let is_shorter = self.upgrade.outage.is_some_and(|all| outage(best) < all);
        let may_overtake = !matches!(self.answer(SLOW_MIGRATION), Answer::Safe | Answer::Skipped);
        (is_shorter || may_overtake).then_some(best)
    }

    /// The summary, if no way is safe.
    fn refuse(&self, order: Option<&Order>) -> Option<String> {
        let mut deciding = vec![
            (UPGRADE, "The upgrade fails"),
            (WAITING_JOBS, "The upgrade fails if jobs wait in a queue"),
        ];
        if order.is_none() {
            deciding.push((SLOW_MIGRATION, "The upgrade fails if the migration is slow"));
        }
        for (fault, reason) in deciding {
            if let Answer::Unsafe(symptom) = self.answer(fault) {
                return Some(format!("Do not deploy. {reason}: {symptom}."));
            }
        }
        if self.answer(UPGRADE) != Answer::Safe {
            Some("Do not deploy yet. The test of the upgrade has no result.".into())
        } else if self.upgrade.changes.is_empty() {
            Some("There is nothing to deploy: no member changes.".into())
        } else {
            None
        }
    }

    fn describe_way(&self, way: Way) -> String {
        let orders = &self.upgrade.orders;
        let has_order = |is_safe| orders.iter().any(|order| order.is_safe == Some(is_safe));
        let words = match way {
            Way::OwnCommand => "with your command",
            Way::InTurn if has_order(false) || self.is_unsafe(SLOW_MIGRATION) => {
                "in turn, and only in this order"
            }
            Way::InTurn => "in turn",
            Way::AllAtOnce if self.is_unsafe(MIXED) && !has_order(true) => {
                "all at once, and not in turn"
            }
            Way::AllAtOnce => "all at once",
        };
        format!("Deploy {words}.")
    }

    fn describe_way_back(&self) -> String {
        match (self.answer(ROLLBACK), self.answer(FORWARD)) {
            (Answer::Safe, Answer::Safe) => "You can go back.".into(),
            (Answer::Safe, Answer::Unsafe(symptom)) => {
                format!("If you go back, you cannot go forward again: {symptom}.")
            }
            (Answer::Safe, _) => "You can go back, but going forward again is untested.".into(),
            (Answer::Unsafe(_), _) => "You cannot go back.".into(),
            _ => "Going back is untested.".into(),
        }
    }

    fn list_warnings(&self) -> Vec<String> {
        let mut warnings = Vec::new();
        if self.is_unsafe(INTERRUPTED_MIGRATION) {
            warnings.push("Do not interrupt the migration.".into());
        }
        if self.is_unsafe(REDEPLOY) {
            warnings.push("A restart of a new replica is unsafe.".into());
        }
        let risks = [
            WAITING_JOBS,
            SLOW_MIGRATION,
            INTERRUPTED_MIGRATION,
            REDEPLOY,
        ];
        let answers = risks.map(|fault| self.answer(fault));
        let mut not_run = self.results.not_covered.not_run.iter();
        if self.results.map.lacks_check {
            warnings.push("Without a check, only the start of the members was tested.".into());
        } else if answers.contains(&Answer::Unknown)
            || not_run.any(|name| name.ends_with(IDLE_SUFFIX))
        {
            warnings.push("Some risks are untested.".into());
        }
        warnings
    }
}
