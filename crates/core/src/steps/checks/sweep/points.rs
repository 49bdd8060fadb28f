//! Finds the messages that all clean runs have in common.

use std::collections::HashMap;

use indexmap::IndexSet;

use super::naming::{Link, Name, Named};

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

pub(super) fn learn(runs: &[Vec<Named>]) -> Learnt {
    let mut counts: HashMap<&Name, usize> = HashMap::new();
    for name in runs.iter().flatten().flat_map(|message| &message.names) {
        *counts.entry(name).or_default() += 1;
    }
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

    let mut messages: Vec<StableMessage> = Vec::new();
    for run in runs {
        let mut position = 0;
        for message in run {
            if let Some(known) = messages
                .iter()
                .position(|known| message.names.contains(&known.name))
            {
                position = known + 1;
            } else if let Some(name) = choose_name(message)
                && !messages
                    .iter()
                    .any(|known| known.sample.names.contains(&name))
            {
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
