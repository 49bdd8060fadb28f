//! The results of an exploration: the content of `--format json`, of the reports and of `--resume`.

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::path::Path;

use banquet_sdk_tools::files::if_exists;
use serde::{Deserialize, Serialize};

use super::experiment::{Fault, Rule, Variation};
use crate::event::{Cause, Failure};
use crate::matrix::WeakPass;
use crate::state::Format;

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Exploration {
    pub format: u32,
    pub run: String,
    pub cluster: String,
    pub seconds: f64,
    /// Confirmed, and not accepted.
    pub findings: Vec<Finding>,
    pub accepted: Vec<Finding>,
    pub unconfirmed: Vec<Finding>,
    pub map: ServiceMap,
    pub experiments: Vec<Trial>,
    pub single_points_of_failure: Vec<String>,
    pub not_covered: NotCovered,
    pub warnings: Vec<WeakPass>,
    /// Why it ended early, or failed a gate.
    pub error: Option<Failure>,
    /// A hash of the settings that `--resume` must not change.
    pub settings: String,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Finding {
    pub rule: Rule,
    /// The suites that were hit or broke.
    pub members: Vec<String>,
    pub fault: Fault,
    /// Relative to the project.
    pub reproducer: String,
    /// Whether the reproducer has failed on new machines. It does not run for an accepted finding.
    pub confirmed: bool,
    pub message: String,
    pub hint: String,
    pub logs: Vec<String>,
    /// The item of `accept` that matches it.
    pub accept: String,
    /// The experiments that showed it, with their faults.
    pub shown_by: BTreeMap<String, Fault>,
    /// The services whose loss causes it.
    pub causes: BTreeSet<String>,
    /// Whether its reproducer needs several faults, one after another.
    #[serde(default)]
    pub cumulative: bool,
}

/// One experiment that has run. Times are seconds.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Trial {
    pub name: String,
    /// Its name in the record. `None` if it is from the run before `--resume`.
    pub subject: Option<String>,
    /// A member, a service, or an edge as `CLIENT > SERVER`.
    pub target: String,
    pub fault: Fault,
    pub variation: Variation,
    pub broken: Vec<Rule>,
    /// Why it has no result.
    pub undecided: Option<String>,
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
    pub seconds: f64,
}

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct NotCovered {
    /// Services whose loss never failed the check.
    pub unnoticed: Vec<String>,
    /// The reason, by experiment.
    pub unsupported: BTreeMap<String, String>,
    pub not_run: Vec<String>,
    pub finished_jobs: Vec<String>,
    /// Members whose traffic is unknown.
    pub not_measured: Vec<String>,
}

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct ServiceMap {
    pub services: Vec<Service>,
    pub edges: Vec<Edge>,
}

/// One member, or replicas of each other. The first member stands for the others.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Service {
    pub name: String,
    pub members: Vec<String>,
    /// Its members that the check asks directly.
    pub entrances: Vec<String>,
}

/// A service and one that it connects to, which can be itself.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Edge {
    pub from: String,
    pub to: String,
    /// Each is a number and a protocol.
    pub ports: BTreeSet<(u16, String)>,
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

    /// Names stay, because they identify members and files.
    pub(super) fn mask(&mut self, secrets: &banquet_sdk_tools::Secrets) {
        let findings = self
            .findings
            .iter_mut()
            .chain(&mut self.accepted)
            .chain(&mut self.unconfirmed);
        let texts = findings
            .flat_map(|it| &mut it.logs)
            .chain(
                self.experiments
                    .iter_mut()
                    .filter_map(|it| it.undecided.as_mut()),
            )
            .chain(self.not_covered.unsupported.values_mut())
            .chain(
                self.error
                    .iter_mut()
                    .flat_map(|it| it.hints.iter_mut().chain([&mut it.message])),
            );
        for text in texts {
            *text = secrets.mask(text).into_owned();
        }
    }

    /// Decides the exit code. A finding stands even if the infrastructure failed later.
    pub fn cause(&self) -> Option<Cause> {
        match self.error.as_ref().map(|it| it.cause) {
            cause if cause == Some(Cause::Interrupted) || self.findings.is_empty() => cause,
            _ => Some(Cause::Verify),
        }
    }
}

impl ServiceMap {
    pub(super) fn service_of(&self, member: &str) -> Option<&Service> {
        self.services
            .iter()
            .find(|it| it.members.iter().any(|it| it == member))
    }

    pub fn servers_of<'a>(&'a self, service: &'a str) -> impl Iterator<Item = &'a String> {
        self.edges
            .iter()
            .filter(move |it| it.from == service && it.to != service)
            .map(|it| &it.to)
    }

    pub(super) fn has_clients(&self, service: &str) -> bool {
        self.edges
            .iter()
            .any(|it| it.to == service && it.from != service)
    }
}
