//! Says in a few words what a broken rule means for the user's system, such as "loses 19 writes".
//!
//! Each rule has its own words, in which `{}` stands for the damaged writes or for the length of a delay.

use std::time::Duration;

use banquet_sdk::wording::time;

use crate::explore::model::{Delay, Finding, Severity, Trial};
use crate::explore::rules::{self, Symptom};
use crate::verdict::duration;
use crate::verdict::text::count_of;

const AMOUNT: &str = "{}";

/// `writes` is 0 if their number is not known.
fn describe_damage(rule: &str, writes: usize) -> String {
    let words = rules::find(rule).and_then(|rule| rule.damage);
    let words = words.unwrap_or("fails");
    match writes {
        0 => words.replace(AMOUNT, "writes"),
        _ => words.replace(AMOUNT, &count_of(writes, "write")),
    }
}

fn describe_delay(rule: &str, lasted: Duration, is_lower_bound: bool) -> String {
    let bound = if is_lower_bound { "over " } else { "" };
    // Fractions of a second matter only in a short delay.
    let lasted = match lasted.as_secs() {
        0..10 => Duration::from_millis(lasted.as_millis() as u64 / 100 * 100),
        seconds => Duration::from_secs(seconds),
    };
    delay_words(rule).replace(AMOUNT, &format!("{bound}{}", time(lasted)))
}

fn delay_words(rule: &str) -> &'static str {
    let words = rules::find(rule).and_then(|rule| rule.delay);
    words.unwrap_or("fails for {}")
}

/// For the results of earlier releases, which have no words.
fn describe_unmeasured(rule: &str, severity: Severity) -> String {
    let worst = rules::find(rule).map_or(severity, |rule| rule.worst);
    match severity.min(worst) {
        Severity::Damage => describe_damage(rule, 0),
        Severity::Delay => delay_words(rule).replace(AMOUNT, "a long time"),
    }
}

impl Symptom {
    pub fn describe(&self) -> String {
        let Self { rule, breach } = self;
        let writes = breach.problem.as_ref().map_or(0, |problem| problem.count);
        match breach.severity {
            Severity::Damage if let Some(words) = breach.symptom => words.into(),
            Severity::Damage => describe_damage(rule.word, writes),
            Severity::Delay => describe_delay(rule.word, breach.lasted, breach.is_lower_bound),
        }
    }
}

impl Finding {
    pub fn describe_symptom(&self) -> String {
        let stored = self.symptom.clone();
        stored.unwrap_or_else(|| describe_unmeasured(&self.rule, self.severity()))
    }
}

impl Trial {
    /// `rule` is one of those that it has broken.
    pub fn describe_symptom(&self, rule: &str) -> String {
        let severity = self.delay.map_or(Severity::Damage, |_| Severity::Delay);
        let stored = self.symptoms.get(rule).cloned();
        stored.unwrap_or_else(|| describe_unmeasured(rule, severity))
    }
}

impl Delay {
    pub fn describe_symptom(&self) -> String {
        describe_delay(&self.rule, duration(self.seconds), self.is_lower_bound)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_rule_has_words_for_its_worst_breach() {
        let mut lines = Vec::new();
        for rule in rules::ALL {
            assert_eq!(rule.damage.is_some(), rule.worst == Severity::Damage);
            assert_eq!(
                rule.delay.is_none(),
                rule.is_about_work() || rule.word == rules::STEADY.word
            );
            let word = rule.word;
            if rule.damage.is_some() {
                lines.push(format!("{word}: {}", describe_damage(word, 19)));
            }
            if rule.delay.is_some() {
                let delay = describe_delay(word, Duration::from_millis(45_300), false);
                lines.push(format!("{word}: {delay}"));
            }
        }
        for promise in rules::promises::ALL {
            let word = promise.word;
            lines.push(format!("{word}: {}", describe_damage(word, 0)));
        }
        insta::assert_snapshot!(lines.join("\n"));
    }

    #[test]
    fn results_of_earlier_releases_get_words_without_a_number() {
        let describe = |rule| describe_unmeasured(rule, Severity::Damage);
        assert_eq!(describe("keeps"), "loses writes");
        assert_eq!(describe("answers"), "hangs for a long time");
    }
}
