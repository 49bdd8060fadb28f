//! Decides which texts say the same, apart from names, numbers and ids.

use std::collections::HashSet;

use banquet_core::verdict::{Test, Verdict};

/// The names of the clusters, members, suites and platforms of a run.
pub struct Names<'a>(HashSet<&'a str>);

impl<'a> Names<'a> {
    pub fn new(verdict: &'a Verdict) -> Self {
        let names = verdict.subjects.iter().flat_map(|subject| {
            let own = [&subject.name, &subject.suite, &subject.platform];
            own.into_iter()
                .chain(&subject.members)
                .chain(&subject.suites)
                .chain(subject.combination.iter().map(|choice| &choice.platform))
        });
        Self(names.map(String::as_str).collect())
    }

    /// The words of `text`, without names and without those that have a digit.
    pub fn shape(&self, text: &str) -> String {
        self.shape_without(text, &HashSet::new())
    }

    fn shape_without(&self, text: &str, more_names: &HashSet<&str>) -> String {
        let stays = |word: &&str| {
            !self.0.contains(word)
                && !more_names.contains(word)
                && !word.contains(|letter: char| letter.is_ascii_digit())
        };
        words(text).filter(stays).collect::<Vec<_>>().join(" ")
    }

    /// The shape of the two ends of a test's message. The middle of a traceback has the test's own code.
    pub fn shape_of_test(&self, test: &Test) -> String {
        const FIRST_LINES: usize = 2;
        let identifiers = words(&test.name).filter(|word| word.contains('_'));
        let message = test.message.as_deref().unwrap_or_default();
        let mut lines = message.lines().filter(|line| !line.trim().is_empty());
        let mut ends: Vec<&str> = lines.by_ref().take(FIRST_LINES).collect();
        ends.extend(lines.next_back());
        self.shape_without(&ends.join("\n"), &identifiers.collect())
    }
}

fn words(text: &str) -> impl Iterator<Item = &str> {
    text.split(|letter: char| !letter.is_alphanumeric() && !"-_.".contains(letter))
        .map(|word| word.trim_matches(['-', '.']))
        .filter(|word| !word.is_empty())
}
