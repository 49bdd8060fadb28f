//! What can be known to fail before anything is made: a `test` of everything is planned without a
//! look at what there is, and what keeps it from running is reported with its place.

use std::collections::HashSet;
use std::sync::Arc;

use banquet_core::config::{Config, Problem};
use banquet_core::matrix::{Cluster, Instance, Matrix};
use banquet_core::plan::{Command, Facts, Obstacle, Options, Planner, Subject};
use banquet_core::registry::Registry;
use banquet_core::state::Project;
use banquet_sdk::{Section, Shell};

/// What is described, and what is asked about it.
pub struct Foresight<'a> {
    pub config: &'a Config,
    pub matrix: &'a Matrix,
    pub registry: &'a Registry,
    pub project: &'a Project,
}

impl Foresight<'_> {
    /// What keeps clusters from being tested, as errors, and what may, as warnings.
    pub fn of_clusters(&self, clusters: &[Arc<Cluster>]) -> Vec<Problem> {
        let subjects = clusters.iter().cloned().map(Subject::Cluster);
        self.problems(&Vec::from_iter(subjects), true)
    }

    /// What is wrong with the settings of instances of no cluster, as errors, and paths that these
    /// name and that are missing, as warnings.
    pub fn of_instances(&self, instances: &[Arc<Instance>]) -> Vec<Problem> {
        let mut seen = HashSet::new();
        let new = instances
            .iter()
            .filter(|it| has_new_settings(it, &mut seen));
        let subjects = new.cloned().map(Subject::Instance);
        self.problems(&Vec::from_iter(subjects), false)
    }

    fn problems(&self, subjects: &[Subject], obstacles: bool) -> Vec<Problem> {
        let planner = Planner {
            project: self.project,
            matrix: self.matrix,
            registry: self.registry,
            facts: &Facts::default(),
        };
        let Ok(plan) = planner.plan(subjects, Command::Test, &Options::default()) else {
            return Vec::new();
        };
        let (mut found, mut messages) = (Vec::new(), HashSet::new());
        for task in &plan.tasks {
            let of_settings = |it: &Obstacle| obstacles || is_about_settings(it);
            let errors = task.obstacles.iter();
            let errors = errors.filter(|it| it.of_files && of_settings(it));
            let errors = errors.map(|it| (it, Problem::error(&it.message)));
            let doubts = task.doubts.iter().filter(|it| it.of_files);
            let doubts = doubts.map(|it| (it, Problem::warning(&it.message)));
            for (obstacle, problem) in errors.chain(doubts) {
                let problem = placed(problem, obstacle, self.config);
                if messages.insert(problem.message.clone()) {
                    found.push(problem);
                }
            }
        }
        found
    }
}

/// Whether a plugin refuses its settings. Such an obstacle has no place in a file if the key is
/// absent, or if it is `name`, which means that the plugin cannot work on this instance at all.
fn is_about_settings(obstacle: &Obstacle) -> bool {
    let message = &obstacle.message;
    obstacle.at.is_some() || message.starts_with("provisioner ") || message.contains(": `name`: ")
}

/// Settings by their address, with the suite or platform that they are used for, and the shell.
type Seen<'a> = HashSet<(*const Section, &'a str, bool)>;

/// Whether `instance` has settings that no earlier one had. Forty suites on forty platforms share
/// theirs, so eighty instances show all that is wrong.
fn has_new_settings<'a>(instance: &'a Instance, seen: &mut Seen<'a>) -> bool {
    let before = seen.len();
    let (suite, platform) = (instance.suite.as_str(), instance.platform.as_str());
    let is_posix = instance.shell() == Shell::Posix;
    let sections = [
        (&instance.driver, platform),
        (&instance.transport, platform),
        (&instance.provisioner, suite),
        (&instance.verifier, suite),
    ];
    seen.extend(sections.map(|(plugin, name)| (Arc::as_ptr(&plugin.section), name, is_posix)));
    // Hooks run on some platforms only, and may make what is missing.
    seen.len() > before || !instance.lifecycle.values.is_empty()
}

/// `problem`, which `obstacle` is, with its place and what to do.
pub fn placed(mut problem: Problem, obstacle: &Obstacle, config: &Config) -> Problem {
    if let Some(at) = &obstacle.at {
        problem.message = problem.message.replacen(&format!(" ({at})"), "", 1);
        problem = problem.at_origin(&config.sources, at, "here");
    }
    if obstacle.hints.is_empty() {
        problem
    } else {
        problem.help(obstacle.hints.join("\n"))
    }
}
