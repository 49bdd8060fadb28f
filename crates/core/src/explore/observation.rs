//! The verdict, the measurements and the output of one run.

use std::collections::{BTreeMap, HashMap, HashSet};
use std::time::Duration;

use banquet_sdk::Stream;
use banquet_sdk_tools::escapes;
use banquet_sdk_tools::tool::shorten_line;
use indexmap::IndexMap;

use super::script::Role;
use super::template::CURRENT_FILE;
use crate::event::{EventKind, Failure, Outcome};
use crate::run::mask_apparent_secrets;
use crate::timeline::members::{Change, MemberChange};
use crate::timeline::{Entry, Observed, Repetitions};

/// Kinds of lines that are kept, and shown, for each member.
const KEPT_LINES: usize = 200;
const SHOWN_LINES: usize = 4;
const SHOWN_MEMBERS: usize = 4;

/// Lines without the parts that differ between repetitions.
pub(super) type LineShapes = HashSet<String>;

#[derive(Default)]
pub(super) struct Observation {
    /// Its name in the record.
    pub subject: String,
    /// By the numbers of the steps. The user's own steps have none.
    pub roles: BTreeMap<usize, Role>,
    /// Maps each instance name to its suite.
    pub suites: HashMap<String, String>,
    pub entries: Vec<Entry>,
    pub took: Duration,
    failure: Option<Failure>,
    /// The number of the step that began last.
    last_step: usize,
    /// The members on which a step has failed.
    pub failed_members: Vec<String>,
    /// For each suite: its last lines, one of each shape.
    output: BTreeMap<String, IndexMap<String, String>>,
}

impl Observation {
    pub fn add_event(&mut self, event: &EventKind) {
        match event {
            EventKind::SubjectStarted {
                members, suites, ..
            } => self
                .suites
                .extend(members.iter().cloned().zip(suites.iter().cloned())),
            EventKind::StepStarted { place, .. } => {
                self.last_step = place.step.first().copied().unwrap_or_default();
            }
            EventKind::StepFinished {
                place,
                outcome: Outcome::Failed(_),
                ..
            } => {
                self.failed_members.extend(
                    place
                        .instance
                        .as_ref()
                        .and_then(|it| self.suites.get(it))
                        .cloned(),
                );
            }
            EventKind::SubjectFinished {
                outcome, duration, ..
            } => {
                self.took = *duration;
                if let Outcome::Failed(failure) = outcome {
                    self.failure = Some(Failure {
                        message: without_place(&failure.message),
                        ..failure.clone()
                    });
                }
            }
            EventKind::Printed {
                place,
                stream: Stream::Out | Stream::Err,
                text,
            } if !text.trim().is_empty() => {
                let suite = place
                    .instance
                    .as_ref()
                    .and_then(|it| self.suite(it))
                    .unwrap_or("workstation")
                    .to_owned();
                let (lines, text) = (self.output.entry(suite).or_default(), escapes::shown(text));
                let shape = shape(&text);
                if lines.shift_remove(&shape).is_none() && lines.len() == KEPT_LINES {
                    lines.shift_remove_index(0);
                }
                lines.insert(shape, text);
            }
            _ => {}
        }
    }

    pub fn failure(&self) -> Option<&Failure> {
        self.failure.as_ref()
    }

    pub fn has_begun_steps(&self) -> bool {
        self.last_step > 0
    }

    pub fn last_role(&self) -> Role {
        self.roles
            .get(&self.last_step)
            .copied()
            .unwrap_or(Role::Setup)
    }

    pub fn suite(&self, instance: &str) -> Option<&str> {
        self.suites.get(instance).map(String::as_str)
    }

    pub fn role_of(&self, entry: &Entry) -> Option<Role> {
        self.roles.get(entry.step.first()?).copied()
    }

    pub fn repetitions(&self, role: Role) -> Option<&Repetitions> {
        self.entries
            .iter()
            .rev()
            .find_map(|entry| match &entry.observed {
                Observed::Repetitions(it) if self.role_of(entry) == Some(role) => Some(&**it),
                _ => None,
            })
    }

    pub fn last_repetitions(&self) -> Option<&Repetitions> {
        self.repetitions(self.last_role())
    }

    pub fn changes(&self) -> impl Iterator<Item = (&str, &Entry, &MemberChange)> {
        self.entries
            .iter()
            .filter_map(|entry| match &entry.observed {
                Observed::Member(it) => Some((self.suite(&it.member)?, entry, it)),
                _ => None,
            })
    }

    /// Whether a restart policy has acted.
    pub fn has_restarts(&self) -> bool {
        self.changes()
            .any(|it| matches!(it.2.change, Change::Restarted(_)))
    }

    pub fn last_states(&self) -> BTreeMap<&str, &MemberChange> {
        self.changes()
            .map(|(suite, _, state)| (suite, state))
            .collect()
    }

    pub fn line_shapes(&self) -> impl Iterator<Item = String> {
        self.output.values().flat_map(IndexMap::keys).cloned()
    }

    /// The last lines that a healthy cluster does not print, beginning with those of the members `first`.
    pub fn unusual_lines(&self, usual: &LineShapes, first: &[String]) -> Vec<String> {
        let mut members = Vec::from_iter(&self.output);
        members.sort_by_key(|(suite, _)| !first.contains(suite));
        // Replicas print the same.
        let mut shown = HashSet::new();
        let blocks = members.into_iter().map(|(suite, lines)| {
            let unusual = lines
                .iter()
                .rev()
                .filter(|it| !usual.contains(it.0))
                .take(SHOWN_LINES);
            let new = unusual.filter(|it| shown.insert(it.0));
            Vec::from_iter(
                new.map(|it| format!("{suite} | {}", shorten_line(&mask_apparent_secrets(it.1)))),
            )
        });
        blocks
            .filter(|it| !it.is_empty())
            .take(SHOWN_MEMBERS)
            .flat_map(|it| it.into_iter().rev())
            .collect()
    }
}

/// Removes a line and column of the generated file, which does not stay.
fn without_place(message: &str) -> String {
    match message.split_once(&format!(", {CURRENT_FILE}")) {
        Some((before, after)) => {
            before.to_owned()
                + after.trim_start_matches(|it: char| it == ':' || it.is_ascii_digit())
        }
        None => message.into(),
    }
}

/// Leaves out times, ids and addresses. Three digits may be the status of a request.
fn shape(line: &str) -> String {
    let is_stable = |word: &&str| {
        !word.contains(|it: char| it.is_ascii_digit())
            || (word.len() == 3 && word.starts_with(['4', '5']))
    };
    let words = Vec::from_iter(line.split_whitespace().filter(is_stable).take(30));
    if words.is_empty() {
        line.chars()
            .filter(|it| !it.is_ascii_hexdigit())
            .take(200)
            .collect()
    } else {
        words.join(" ")
    }
}
