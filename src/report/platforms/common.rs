//! Finds the platform that sets the failed clusters and instances apart from those that passed.

use std::collections::HashSet;

use banquet_core::verdict::{Ended, Subject, Verdict};

/// A subject has this platform for `key`, or for any member.
#[derive(Clone, Copy, PartialEq)]
struct Fact<'a> {
    key: Option<&'a str>,
    platform: &'a str,
}

/// A sentence, if all failures share a platform that some passed subject of their suites lacks.
pub fn describe_common_platform(verdict: &Verdict) -> Option<String> {
    let with_result = |result: Ended| {
        let subjects = verdict.subjects.iter();
        subjects.filter(move |subject| subject.result == result)
    };
    let failed: Vec<&Subject> = with_result(Ended::Failed).collect();
    let is_combination = failed.iter().any(|subject| !subject.combination.is_empty());
    // The name of a single failure says its platform.
    if failed.len() < 2 && !is_combination {
        return None;
    }
    let suites: HashSet<&str> = failed.iter().map(|subject| &*subject.suite).collect();
    let comparable = with_result(Ended::Passed).filter(|subject| suites.contains(&*subject.suite));
    let passed: Vec<Vec<Fact<'_>>> = comparable.map(list_facts).collect();
    let count_passed = |shared: &[Fact<'_>]| {
        let has_all = |facts: &&Vec<Fact<'_>>| shared.iter().all(|fact| facts.contains(fact));
        passed.iter().filter(has_all).count()
    };

    let mut shared = list_facts(failed.first()?);
    for subject in &failed {
        let facts = list_facts(subject);
        shared.retain(|fact| facts.contains(fact));
    }
    shared.retain(|fact| count_passed(&[*fact]) < passed.len());
    if shared.iter().any(|fact| count_passed(&[*fact]) == 0) {
        shared.retain(|fact| count_passed(&[*fact]) == 0);
    }
    if shared.iter().any(|fact| fact.key.is_some()) {
        shared.retain(|fact| fact.key.is_some());
    }
    shared.first()?;

    let parts = shared.iter().map(|Fact { key, platform }| match key {
        Some(key) => format!("{key} on {platform}"),
        None if is_combination => format!("a member on {platform}"),
        None => format!("the platform {platform}"),
    });
    let parts = parts.collect::<Vec<_>>().join(" and ");
    let start = match failed.len() {
        1 => "The only failure has".to_owned(),
        2 => "Both failures have".to_owned(),
        count => format!("All {count} failures have"),
    };
    Some(match count_passed(&shared) {
        0 => format!("{start} {parts}."),
        count => format!("{start} {parts}, with which {count} passed too."),
    })
}

fn list_facts(subject: &Subject) -> Vec<Fact<'_>> {
    if subject.combination.is_empty() {
        let platform = &subject.platform;
        return vec![Fact {
            key: None,
            platform,
        }];
    }
    let mut facts = Vec::new();
    for choice in &subject.combination {
        for key in [Some(choice.key.as_str()), None] {
            let platform = &choice.platform;
            if !facts.contains(&Fact { key, platform }) {
                facts.push(Fact { key, platform });
            }
        }
    }
    facts
}
