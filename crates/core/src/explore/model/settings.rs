//! The key `explore`. The command line overrides its values.

use std::collections::BTreeMap;
use std::time::Duration;

use super::results::Severity;
use crate::config::Place;
use crate::matrix::Replicas;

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
    pub read: Vec<String>,
    pub from: Option<String>,
    pub upgrade_from: Vec<String>,
    pub upgrade_command: Option<String>,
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
    pub(crate) accept: Vec<Acceptance>,
    /// Where the file has each word that can name a member.
    pub(crate) places: BTreeMap<String, Place>,
}

#[derive(Clone, Debug)]
pub(crate) struct Acceptance {
    pub rule: &'static str,
    pub member: String,
    pub fault: Option<&'static str>,
}

impl Settings {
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
