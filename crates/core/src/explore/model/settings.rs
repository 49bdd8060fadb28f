//! The key `explore`. The command line overrides its values.

use std::collections::BTreeMap;
use std::time::Duration;

use super::identity::{Identity, is_plain_name};
use super::results::Severity;
use crate::config::Place;
use crate::matrix::Replicas;
use crate::timeline::work::Answer;

/// The word of a rule, and its limit. `None` switches it off.
pub(crate) type RuleChange = (&'static str, Option<Duration>);

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Concurrency {
    Fixed(usize),
    /// As many copies as the workstation bears.
    Auto,
}

/// `config::file_keys` describes the fields.
#[derive(Clone, Debug, Default)]
pub struct Settings {
    pub prepare: Option<String>,
    pub check: Option<String>,
    pub url: Option<String>,
    pub write: Option<String>,
    pub(crate) read: Vec<String>,
    /// One for each of the reads, or none.
    pub(crate) read_names: Vec<String>,
    /// Whether a second `write` with the same id must be harmless.
    pub idempotent: bool,
    /// The members that stand in for services of others.
    pub outside: Vec<String>,
    /// The members that may call hosts outside of the cluster for each piece of work.
    pub allow_outside: Vec<String>,
    pub(crate) answers: Option<Vec<Answer>>,
    pub from: Option<String>,
    pub upgrade_from: Vec<String>,
    pub upgrade_command: Option<String>,
    /// Only what differs from this release is explored.
    pub since: Option<String>,
    pub check_timeout: Option<Duration>,
    pub budget: Option<Duration>,
    pub fail_fast: bool,
    pub only: Vec<String>,
    /// Names of experiments, faults and variations.
    pub experiments: Vec<String>,
    pub seed: Option<u32>,
    pub concurrency: Option<Concurrency>,
    /// The least severity that fails the run. By default, a delay does only if its rule has a written limit.
    pub fail_on: Option<Severity>,
    pub(crate) start_timeout: Option<Duration>,
    pub(crate) damage_after: Option<Duration>,
    pub(crate) entrance: Vec<String>,
    pub(crate) replicas: Option<Replicas>,
    /// The rules that the file changes.
    pub(crate) rules: Vec<RuleChange>,
    /// Whether each rule of an upgrade is on, if the file says so.
    pub(crate) promises: BTreeMap<&'static str, bool>,
    pub(crate) accept: Vec<Identity>,
    /// Where the file has each word that can name a member.
    pub(crate) places: BTreeMap<String, Place>,
}

impl Settings {
    /// Each of `reads` is a command, or `NAME: COMMAND`.
    pub fn set_reads(&mut self, reads: &[String]) {
        fn split(text: &str) -> Option<(&str, &str)> {
            let (name, command) = text.split_once(": ")?;
            is_plain_name(name).then_some((name, command))
        }
        let commands = reads
            .iter()
            .map(|text| split(text).map_or(&**text, |own| own.1));
        self.read = commands.map(String::from).collect();
        self.read_names.clear();
        if reads.iter().any(|text| split(text).is_some()) {
            let name = |(position, text): (usize, &String)| match split(text) {
                Some((name, _)) => name.into(),
                None => self.name_read(position),
            };
            self.read_names = reads.iter().enumerate().map(name).collect();
        }
    }

    /// A command with arguments can have secrets, so its number stands for it.
    pub(crate) fn name_read(&self, position: usize) -> String {
        let command = self.read.get(position).filter(|text| is_plain_name(text));
        let name = self.read_names.get(position).or(command).cloned();
        name.unwrap_or_else(|| format!("read-{}", position + 1))
    }

    pub(crate) fn seed(&self) -> u32 {
        self.seed.unwrap_or(1)
    }

    pub(crate) fn budget(&self) -> Duration {
        self.budget.unwrap_or(Duration::from_secs(15 * 60))
    }

    pub(crate) fn check_timeout(&self) -> Duration {
        self.check_timeout.unwrap_or(Duration::from_secs(60))
    }
}
