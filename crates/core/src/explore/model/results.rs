//! The results of an exploration: the content of `--format json`, of the reports and of `--resume`.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::{fmt, io};

use banquet_system::Secrets;
use banquet_system::files::if_exists;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use super::advice::{Advice, Tooling};
use super::diagnosis::{Diagnosis, UNKNOWN};
use super::map::ServiceMap;
use crate::event::{Cause, Failure};
use crate::matrix::WeakPass;
use crate::state::Format;
use crate::timeline::growth::Growth;
use crate::timeline::work::{Message, Piece, Sweep};
use crate::verdict::text::count_of;

/// The directory of the reproducers, relative to the project.
pub(crate) const DIRECTORY: &str = ".kitchen/explore";
/// The directory of `kitchen accept`, which the user commits.
pub(crate) const ACCEPTED_DIRECTORY: &str = "kitchen-findings";
/// The keys of the results below which a secret can stand.
const TEXT_KEYS: &str = "message hint hints help logs doubt story undecided symptoms omissions unsupported skipped own_command program explanation evidence release";

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Exploration {
    pub format: u32,
    pub run: String,
    pub cluster: String,
    pub seconds: f64,
    /// Those that fail the run: not accepted, and confirmed unless they have damaged work. Damage comes first.
    pub findings: Vec<Finding>,
    pub accepted: Vec<Finding>,
    pub unconfirmed: Vec<Finding>,
    /// Those of earlier runs whose reproducers have passed.
    #[serde(default)]
    pub gone: Vec<Finding>,
    /// Those of earlier runs that are neither found again nor gone.
    #[serde(default)]
    pub not_retested: Vec<Finding>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub since: Option<Since>,
    /// Each failure that ended by itself, also if it is a finding.
    #[serde(default)]
    pub delays: Vec<Delay>,
    /// Whether it has `fail_on: damage`. In release b765bae6, only this says that its delays were allowed.
    #[serde(default)]
    pub(crate) allows_delays: bool,
    /// The number of copies that took part.
    #[serde(default)]
    pub copies: usize,
    pub map: ServiceMap,
    pub experiments: Vec<Trial>,
    pub single_points_of_failure: Vec<String>,
    /// Set for `--upgrade-from`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub upgrade: Option<Upgrade>,
    /// The messages of one piece of work, if a sweep has run.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub request: Vec<Message>,
    /// What has grown under steady work, whether it is a leak or not.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub growth: Vec<Growth>,
    pub not_covered: NotCovered,
    pub warnings: Vec<WeakPass>,
    /// Why it ended early, or failed a gate.
    pub error: Option<Failure>,
    /// A hash of the settings that `--resume` must not change.
    pub settings: String,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Severity {
    /// It ends by itself.
    Delay,
    /// It lasts.
    Damage,
}

/// What `--since` has compared, and what it has left out.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct Since {
    /// As the user gave it.
    pub release: String,
    /// What differs, by service or suite.
    pub changes: BTreeMap<String, Vec<String>>,
    /// The changed files that no service uses.
    pub unused_files: Vec<String>,
    pub unchanged: Vec<String>,
    /// The experiments that concern no change.
    pub left_out: Vec<String>,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Status {
    #[default]
    New,
    /// It is accepted, or an earlier run has found it.
    Known,
    Gone,
}

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Finding {
    /// The same in each run that finds this bug. Earlier releases did not store it.
    #[serde(default)]
    pub id: String,
    #[serde(default)]
    pub status: Status,
    /// The services that may have the bug, the most likely first.
    #[serde(default)]
    pub suspects: Vec<String>,
    /// `None` while the failure still lasts, and in the results of earlier releases.
    #[serde(default)]
    pub diagnosis: Option<Diagnosis>,
    /// The names of the reads that show the damage, if there are several or they have names.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub reads: Vec<String>,
    pub rule: String,
    /// Such as "loses 19 writes". Earlier releases did not store it, so ask [`Self::describe_symptom`].
    #[serde(default)]
    pub(crate) symptom: Option<String>,
    /// Release d0ead41d did not measure it. Ask the method of this name.
    #[serde(default)]
    pub(crate) severity: Option<Severity>,
    /// The suites that were hit or broke.
    pub members: Vec<String>,
    pub fault: String,
    /// Relative to the project.
    pub reproducer: String,
    /// Whether the reproducer has failed on new machines. It does not run for an accepted finding.
    pub confirmed: bool,
    /// How often the reproducer has run on new machines, and how often it has failed.
    #[serde(default)]
    pub runs: usize,
    #[serde(default)]
    pub failed_runs: usize,
    /// Whether the failure still lasts, and has time to end by itself.
    #[serde(skip)]
    pub(crate) is_open: bool,
    pub message: String,
    /// Further measurements, as text. It can be empty.
    pub hint: String,
    pub logs: Vec<String>,
    /// The item of `accept` that matches it, or several with commas between them.
    pub accept: String,
    /// The experiments that showed it, with their faults.
    pub shown_by: BTreeMap<String, String>,
    /// The services whose loss causes it.
    pub causes: BTreeSet<String>,
    /// Whether its reproducer needs several faults, one after another.
    #[serde(default)]
    pub cumulative: bool,
    /// Why its confirmation could not run.
    #[serde(default)]
    pub doubt: Option<String>,
    /// The first of the pieces of work that are damaged.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub work: Vec<Piece>,
    /// Set if a fault at one message has caused it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub sweep: Option<Sweep>,
    #[serde(default)]
    pub(crate) evidence: Evidence,
}

/// The facts by which findings are merged. Lines are hashes of their shapes.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Evidence {
    /// The fault, the variation and the services of its experiment.
    pub kind: String,
    /// That kind, and all milder ones.
    pub includes: BTreeSet<String>,
    pub hazards: BTreeSet<String>,
    pub is_distinct: bool,
    /// The services whose processes the fault has ended.
    pub restarted: BTreeSet<String>,
    /// The services that did not come back.
    pub broken: BTreeSet<String>,
    /// The last lines of the check. It is empty if the check hung.
    pub errors: BTreeSet<u32>,
    /// The last new lines of the members.
    pub lines: BTreeSet<u32>,
    /// The cure that has ended the damage, and those that have not.
    pub cure: Option<String>,
    pub failed_cures: BTreeSet<String>,
}

/// A broken rule whose failure ended by itself.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Delay {
    pub rule: String,
    pub experiment: String,
    /// The suites that were hit.
    pub members: Vec<String>,
    /// The services that were lost.
    pub causes: BTreeSet<String>,
    pub seconds: f64,
    /// Whether the kitchen has stopped waiting after that time.
    pub is_lower_bound: bool,
    pub message: String,
    /// Whether the settings let it pass. It is then not confirmed.
    #[serde(default)]
    pub(crate) is_allowed: bool,
}

/// One experiment that has run. Times are seconds.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Trial {
    pub name: String,
    /// Its name in the record. `None` if it is from the run before `--resume`.
    pub subject: Option<String>,
    /// A member, a service, or an edge as `CLIENT > SERVER`.
    pub target: String,
    pub fault: String,
    pub variation: String,
    /// The services of its targets.
    #[serde(default)]
    pub services: Vec<String>,
    pub broken: Vec<String>,
    /// By rule. Earlier releases did not store them, so ask [`Self::describe_symptom`].
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub(crate) symptoms: BTreeMap<String, String>,
    /// The longest of its failures, if it broke rules only by delays.
    #[serde(default)]
    pub delay: Option<f64>,
    /// Its writes that were still missing at the last read, before their time was up.
    #[serde(default)]
    pub missing_writes: usize,
    /// Why it has no result.
    pub undecided: Option<String>,
    /// Warnings about services that the user's command for an upgrade has not restarted or removed.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(crate) omissions: Vec<String>,
    /// How long the check failed, if it was watched and came back.
    pub outage: Option<f64>,
    /// From the end of the fault to the end of the first of the steady passes.
    pub recovery: Option<f64>,
    /// Whether the check failed at least once.
    pub noticed: bool,
    /// Whether a restart policy has acted.
    pub restarted: bool,
    /// Whether the last check during the fault passed.
    pub survived: Option<bool>,
    /// For a sweep: the number of its faults.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub points: Option<usize>,
    pub seconds: f64,
}

/// How the working tree can be deployed. Times are seconds, and `None` stands for what is not known.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct Upgrade {
    /// The old release, as the user gave it.
    pub from: String,
    /// By suite. It lacks the members that stay as they are.
    pub changes: BTreeMap<String, Vec<String>>,
    /// The suites that stay as they are.
    pub unchanged: Vec<String>,
    /// The images of those suites whose tags name no version, like `latest`.
    pub unversioned_images: BTreeSet<String>,
    /// How long the check failed or hung when all members moved at once.
    pub outage: Option<f64>,
    pub orders: Vec<Order>,
    pub has_way_back: Option<bool>,
    /// Why the cluster has no use for a kind of experiment, by its fault.
    pub skipped: BTreeMap<String, String>,
    /// Whether the old check fails on the new release.
    pub(crate) needs_new_check: bool,
    /// A copy of [`Exploration::advise`] for the JSON. An unfinished exploration lacks it.
    pub(crate) advice: Option<Advice>,
    pub(crate) tooling: Tooling,
}

/// A deployment that moves one service after another.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct Order {
    pub services: Vec<String>,
    /// The names of its stages.
    pub experiments: Vec<String>,
    /// The suites that each stage moves.
    pub(crate) turns: Vec<Vec<String>>,
    pub is_safe: Option<bool>,
    /// The sum over its stages.
    pub outage: Option<f64>,
}

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct NotCovered {
    /// Services whose loss never failed the check.
    pub unnoticed: Vec<String>,
    /// The reason, by experiment.
    pub unsupported: BTreeMap<String, String>,
    pub not_run: Vec<String>,
    /// Chosen services whose first fault did not run.
    #[serde(default)]
    pub without_fault: BTreeSet<String>,
    pub finished_jobs: Vec<String>,
    /// Members whose traffic is unknown.
    pub not_measured: Vec<String>,
    /// The points and links that each sweep has left out, and the gaps of a soak, by experiment.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub messages: BTreeMap<String, Vec<String>>,
    /// The sweeps that can reach no message.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub unreached: BTreeSet<String>,
}

impl Exploration {
    /// Its file beside the record.
    pub const FILE: &str = "exploration.json";

    /// Returns `None` if the file does not exist.
    ///
    /// # Errors
    /// The file is damaged, or has a newer format.
    pub fn read(path: &Path) -> io::Result<Option<Self>> {
        let Some(json) = if_exists(std::fs::read(path))? else {
            return Ok(None);
        };
        Format::EXPLORATION.check_json(&json)?;
        Ok(Some(serde_json::from_slice(&json)?))
    }

    pub(crate) fn find_trial(&self, name: &str) -> Option<&Trial> {
        self.experiments.iter().rfind(|trial| trial.name == name)
    }

    pub(crate) fn list_known(&self) -> impl Iterator<Item = &Finding> {
        self.findings.iter().chain(&self.accepted)
    }

    pub(crate) fn list_trials<'a>(&'a self, fault: &'a str) -> impl Iterator<Item = &'a Trial> {
        self.experiments
            .iter()
            .filter(move |trial| trial.fault == fault)
    }

    /// The first experiment without a result, with the reason.
    pub(crate) fn find_undecided(&self) -> Option<(&String, &String)> {
        let mut trials = self.experiments.iter();
        trials.find_map(|trial| Some((&trial.name, trial.undecided.as_ref()?)))
    }

    /// The report draws the request as the first sweep has seen it.
    pub(crate) fn add_request(&mut self, sweep: &Sweep) {
        if self.request.is_empty() {
            self.request.clone_from(&sweep.messages);
        }
    }

    pub(crate) fn add_sweep(&mut self, experiment: &str, sweep: &Sweep) {
        self.add_request(sweep);
        let mut gaps = sweep.gaps.clone();
        gaps.extend(sweep.describe_outlasted());
        if !gaps.is_empty() {
            self.not_covered.messages.insert(experiment.into(), gaps);
        }
    }

    /// Names stay, because they identify members and files.
    pub(crate) fn to_masked(&self, secrets: &Secrets) -> Value {
        let mut json = json!(self);
        mask_texts(&mut json, secrets, false);
        json
    }

    /// Decides the exit code. A finding stands even if the infrastructure failed later.
    pub fn cause(&self) -> Option<Cause> {
        match self.error.as_ref().map(|it| it.cause) {
            cause if cause == Some(Cause::Interrupted) || self.findings.is_empty() => cause,
            _ => Some(Cause::Verify),
        }
    }
}

/// A failure that the user's settings or commands have caused.
pub(crate) fn refuse(message: impl fmt::Display) -> Failure {
    Failure::new(Cause::Config, message.to_string())
}

/// The same on every machine, and in every version.
pub(crate) fn hash(text: &str) -> u32 {
    let [first, second, third, fourth, ..] = *blake3::hash(text.as_bytes()).as_bytes();
    u32::from_le_bytes([first, second, third, fourth])
}

fn mask_texts(json: &mut Value, secrets: &Secrets, is_text: bool) {
    match json {
        Value::String(text) if is_text => *text = secrets.mask(text).into_owned(),
        Value::Array(items) => items
            .iter_mut()
            .for_each(|item| mask_texts(item, secrets, is_text)),
        Value::Object(entries) => {
            for (key, value) in entries {
                mask_texts(
                    value,
                    secrets,
                    is_text || TEXT_KEYS.split(' ').any(|own| own == key),
                );
            }
        }
        _ => {}
    }
}

impl Trial {
    pub(crate) fn has_result(&self) -> bool {
        self.undecided.is_none() && self.missing_writes == 0
    }
}

impl NotCovered {
    pub(crate) fn is_possible(&self, experiment: &str) -> bool {
        !self.unsupported.contains_key(experiment) && !self.unreached.contains(experiment)
    }
}

/// Progress for the user. Its texts can have secrets.
pub enum Update {
    Phase(String),
    Note(String),
    Compared(Since),
    Mapped(ServiceMap),
    /// With the number of experiments that have run, and of all.
    Tried(Box<Trial>, usize, usize),
    Suspected(Box<Finding>),
    Found(Box<Finding>),
    /// A finding that was announced has another reproducer.
    Reduced(Box<Finding>),
}

impl Finding {
    /// Whether `read` has shown work that is lost, doubled or half done. That fails the run even if it does not repeat.
    pub(crate) fn has_damaged_work(&self) -> bool {
        !self.work.is_empty()
    }

    /// Its diagnosis, unless the cause is unknown.
    pub fn find_cause(&self) -> Option<&Diagnosis> {
        self.diagnosis.as_ref().filter(|own| own.cause != UNKNOWN)
    }

    /// `None` if the reproducer has not run.
    pub fn describe_runs(&self) -> Option<String> {
        let runs = count_of(self.runs, "run");
        (self.runs > 0).then(|| format!("failed in {} of {runs} on new machines", self.failed_runs))
    }

    /// The shell command that runs the reproducer from the root of the project.
    pub fn reproduce_command(&self, program: &str) -> String {
        let file = &self.reproducer;
        format!("KITCHEN_YAML={file} {program} test --destroy=always")
    }
}

#[cfg(test)]
mod tests {
    use banquet_test_kit::releases::assert_read_whole;
    use serde_json::json;

    use super::Exploration;

    #[test]
    fn explorations_of_releases_are_read_whole() {
        for store in ["explore", "double-charge", "release"] {
            assert_read_whole(store, "last.json", |file| {
                json!(Exploration::read(file).unwrap())
            });
        }
    }
}
