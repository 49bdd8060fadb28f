//! Finds the messages that all clean runs have in common.

use std::collections::HashMap;

use indexmap::IndexSet;

use super::naming::{Name, Named};
use crate::steps::taps::network::Link;

pub(super) const CLEAN_RUNS: usize = 5;
const MOST_RUNS: usize = 4;
/// Enough for a message with the id, because work can take one of two ways.
const SOME_RUNS: usize = 2;

pub(super) struct StableMessage {
    pub name: Name,
    pub sample: Named,
}

pub(super) struct Learnt {
    /// In their order.
    pub messages: Vec<StableMessage>,
    /// The links on which most runs have a message without a stable name.
    pub unstable: Vec<Link>,
}

impl Learnt {
    /// A link occurs once for each of its messages.
    pub fn stable_links(&self) -> impl Iterator<Item = &Link> {
        self.messages.iter().map(|message| &message.sample.link)
    }
}

pub(super) fn learn(runs: &[Vec<Named>]) -> Learnt {
    let counts = count_names(runs.iter().flatten().flat_map(|message| &message.names));
    let links: IndexSet<&Link> = runs.iter().flatten().map(|message| &message.link).collect();
    let mut countable = links.clone();
    countable.retain(|link| has_constant_anchors(runs, link));
    let choose_name = |message: &Named| {
        let names = || {
            message
                .names
                .iter()
                .filter(|name| !name.is_position() || countable.contains(&message.link))
        };
        let usual = names().find(|name| counts[name] >= MOST_RUNS);
        usual
            .or_else(|| names().find(|name| name.follows_id() && counts[name] >= SOME_RUNS))
            .cloned()
    };

    // A stray message can have the second name of a stable one, but only in few runs.
    let chosen: Vec<Name> = runs.iter().flatten().filter_map(choose_name).collect();
    let votes = count_names(chosen.iter());
    let is_common = |name: &Name| {
        2 * votes[name] > CLEAN_RUNS || (name.follows_id() && votes[name] >= SOME_RUNS)
    };
    let messages = merge_runs(runs, |message| choose_name(message).filter(is_common));
    let is_unstable = |link: &&Link| {
        let has_stray =
            |run: &&Vec<Named>| list_anchors(run, link).any(|anchor| choose_name(anchor).is_none());
        runs.iter().filter(has_stray).count() >= MOST_RUNS
    };
    Learnt {
        messages,
        unstable: links.into_iter().filter(is_unstable).cloned().collect(),
    }
}

fn count_names<'a>(names: impl Iterator<Item = &'a Name>) -> HashMap<&'a Name, usize> {
    let mut counts = HashMap::new();
    for name in names {
        *counts.entry(name).or_default() += 1;
    }
    counts
}

/// A message that earlier runs lack goes behind the one that it has followed.
fn merge_runs(
    runs: &[Vec<Named>],
    stable_name: impl Fn(&Named) -> Option<Name>,
) -> Vec<StableMessage> {
    let mut messages: Vec<StableMessage> = Vec::new();
    for run in runs {
        let mut position = 0;
        for message in run {
            if let Some(known) = messages
                .iter()
                .position(|known| message.names.contains(&known.name))
            {
                position = known + 1;
            } else if let Some(name) = stable_name(message) {
                messages.insert(
                    position,
                    StableMessage {
                        name,
                        sample: message.clone(),
                    },
                );
                position += 1;
            }
        }
    }
    messages
}

fn list_anchors<'a>(run: &'a [Named], link: &'a Link) -> impl Iterator<Item = &'a Named> {
    run.iter()
        .filter(move |message| message.is_anchor && message.link == *link)
}

fn has_constant_anchors(runs: &[Vec<Named>], link: &Link) -> bool {
    let counts: Vec<usize> = runs
        .iter()
        .map(|run| list_anchors(run, link).count())
        .collect();
    counts
        .iter()
        .any(|count| counts.iter().filter(|other| *other == count).count() >= MOST_RUNS)
}

#[cfg(test)]
mod tests {
    use banquet_network::links::tap::Message;

    use super::super::naming::{Idle, Namer};
    use super::*;
    use crate::steps::taps::network::Sighting;

    /// Each word is a request with its reply, on one connection. One that ends with `#` has the id.
    fn exchange(words: &str) -> Vec<Sighting> {
        let sight = |word: &str, is_reply: bool| Sighting {
            link: Link::default(),
            client: "app".into(),
            server: "db".into(),
            message: Message {
                at: 0,
                connection: 1,
                client: [10, 0, 0, 1].into(),
                length: 10,
                shape: word
                    .bytes()
                    .fold(0, |hash, byte| hash * 31 + u64::from(byte)),
                is_reply,
                has_id: word.ends_with('#') && !is_reply,
                is_continuation: false,
                verb: word.into(),
                first_line: Vec::new(),
                is_repeatable: false,
            },
        };
        words
            .split_whitespace()
            .flat_map(|word| [sight(word, false), sight(word, true)])
            .collect()
    }

    /// The stable requests, and whether the link is unstable.
    fn learn_from(idle_words: &str, runs: [&str; CLEAN_RUNS]) -> (String, bool) {
        let mut idle = Idle::default();
        for sighting in exchange(idle_words) {
            idle.add(&sighting);
        }
        let learnt = learn(&runs.map(|words| {
            let mut namer = Namer::new(&idle);
            exchange(words)
                .iter()
                .filter_map(|sighting| namer.name(sighting))
                .collect()
        }));
        let requests = learnt
            .messages
            .iter()
            .filter(|message| !message.sample.is_reply);
        let labels: Vec<&str> = requests
            .map(|message| message.sample.label.as_str())
            .collect();
        assert_eq!(learnt.messages.len(), 2 * labels.len());
        (labels.join(" "), !learnt.unstable.is_empty())
    }

    #[test]
    fn commit_of_the_work_is_told_from_those_of_a_poller() {
        let runs = [
            "ADD# COMMIT",
            "POLL COMMIT ADD# COMMIT",
            "ADD# COMMIT POLL COMMIT",
            "POLL COMMIT POLL COMMIT ADD# COMMIT",
            "ADD# COMMIT",
        ];
        assert_eq!(
            learn_from("POLL COMMIT", runs),
            ("ADD# COMMIT".into(), false)
        );
    }

    #[test]
    fn timer_that_the_idle_time_has_missed_adds_no_point() {
        let plain = "ADD# COMMIT";
        let timed = "TIMER COMMIT ADD# COMMIT";
        assert_eq!(
            learn_from("", [timed, plain, timed, plain, plain]),
            (plain.into(), false)
        );
    }

    #[test]
    fn encrypted_messages_of_varying_length_are_counted() {
        assert_eq!(
            learn_from("", ["a z", "b z", "c z", "d z", "e z"]),
            ("a z".into(), false)
        );
    }

    #[test]
    fn link_without_a_pattern_is_unstable() {
        assert_eq!(
            learn_from("", ["a", "b c", "d e f", "g", "h i"]),
            (String::new(), true)
        );
    }
}
