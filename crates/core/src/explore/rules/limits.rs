//! The times that the settings give each rule.

use std::time::Duration;

use super::recovers::RECOVERS;
use super::rule::Rule;
use super::work::ONCE;
use crate::explore::model::{Settings, Severity};

/// With the default limits, a failure that lasts for this time is damage.
const DAMAGE_AFTER: Duration = Duration::from_secs(120);
const START_TIMEOUT: Duration = Duration::from_secs(5 * 60);

impl Settings {
    pub(crate) fn is_on(&self, rule: &Rule) -> bool {
        !self.rules.contains(&(rule.word, None))
    }

    fn written_limit(&self, rule: &Rule) -> Option<Duration> {
        self.rules.iter().find(|(word, _)| *word == rule.word)?.1
    }

    pub(crate) fn has_limit(&self, rule: &Rule) -> bool {
        self.written_limit(rule).is_some()
    }

    pub(crate) fn limit(&self, rule: &Rule) -> Duration {
        self.written_limit(rule)
            .or_else(|| self.written_limit(rule.inherits_limit_of?))
            .or(rule.default_limit)
            .unwrap_or_default()
    }

    /// The time after which a failure is damage, if `rule` has this `limit`. A low limit says that the
    /// cluster is quick, so the time shrinks with it.
    pub(crate) fn patience(&self, rule: &Rule, limit: Duration) -> Duration {
        let Some(usual) = rule.default_limit.filter(|_| self.is_on(rule)) else {
            return limit;
        };
        let share = limit.div_duration_f64(usual).min(1.0);
        let extra = DAMAGE_AFTER.saturating_sub(usual).mul_f64(share);
        let default = limit + Duration::from_secs_f64(extra.as_secs_f64().round());
        self.damage_after.unwrap_or(default).max(limit)
    }

    /// The same for the limit of the settings. A double is damage as soon as that limit has passed.
    pub(crate) fn time_for_damage(&self, rule: &Rule) -> Duration {
        match self.limit(rule) {
            limit if rule.word == ONCE.word => limit,
            limit => self.patience(rule, limit),
        }
    }

    pub(crate) fn start_timeout(&self) -> Duration {
        let limit = self.limit(&RECOVERS);
        let default = START_TIMEOUT.min(limit.saturating_mul(10)).max(limit);
        self.start_timeout.unwrap_or(default)
    }

    /// Whether a breach of the rule with this word fails the run.
    pub(crate) fn fails_on(&self, rule: &str, severity: Severity) -> bool {
        let has_limit = self
            .rules
            .iter()
            .any(|(word, limit)| *word == rule && limit.is_some());
        let usual = severity == Severity::Damage || has_limit;
        self.fail_on.map_or(usual, |least| severity >= least)
    }
}
