//! Finds failures before any machine is created: plans a `test` without reading the state, and
//! reports the plan's obstacles with their places in the files.

use std::collections::HashSet;
use std::sync::Arc;

use banquet_sdk::{Section, Shell};

use crate::Session;
use crate::config::{Config, Problem, Severity};
use crate::matrix::{Cluster, Instance, Selection};
use crate::plan::{Command, Facts, Obstacle, Options, Plan, Planner, Subject};
use crate::verdict::rules::plan::review_plan;

impl Session {
    /// The errors for which `command` must not start on `selection`: the configuration is known to
    /// fail, or to test nothing.
    pub fn preflight(&self, command: Command, selection: &Selection) -> Vec<Problem> {
        let mut problems = match command {
            Command::Destroy | Command::Heal => return Vec::new(),
            _ => self.matrix().refusals.clone(),
        };
        // The other commands work on existing machines, and check their own needs.
        if matches!(command, Command::Create | Command::Converge | Command::Test) {
            let facts = Facts::default();
            let preflight = Preflight {
                config: self.configuration(),
                planner: self.planner(&facts),
                reviews_checks: false,
            };
            let found = preflight.check_clusters(&selection.clusters).into_iter();
            problems.extend(found.filter(|it| it.severity == Severity::Error));
        }
        problems
    }
}

/// The obstacles of all tasks of `plan` as errors, each once.
pub fn obstacle_problems(plan: &Plan, config: &Config) -> Vec<Problem> {
    let mut seen = HashSet::new();
    let obstacles = plan.tasks.iter().flat_map(|task| &task.obstacles);
    obstacles
        .map(|it| placed(Problem::error(&it.message), it, config))
        .filter(|it| seen.insert((it.message.clone(), it.help.clone())))
        .collect()
}

pub(super) struct Preflight<'a> {
    pub config: &'a Config,
    /// Without facts, so that no state is read.
    pub planner: Planner<'a>,
    /// Whether it also finds the warnings for which `kitchen test` refuses a cluster.
    pub reviews_checks: bool,
}

impl Preflight<'_> {
    /// What keeps clusters from being tested, as errors, and what may, as warnings.
    pub fn check_clusters(&self, clusters: &[Arc<Cluster>]) -> Vec<Problem> {
        let subjects = clusters.iter().cloned().map(Subject::Cluster);
        self.problems(&Vec::from_iter(subjects), true)
    }

    /// What is wrong with the settings of instances of no cluster, as errors, and paths that these
    /// name and that are missing, as warnings.
    pub fn check_standalone_instances(&self) -> Vec<Problem> {
        let mut seen = HashSet::new();
        let instances = self.planner.matrix.instances.iter();
        let new = instances.filter(|it| it.cluster.is_none() && has_new_settings(it, &mut seen));
        let suspects = self.planner.suspect_instances(new);
        let subjects = suspects.cloned().map(Subject::Instance);
        self.problems(&Vec::from_iter(subjects), false)
    }

    fn problems(&self, subjects: &[Subject], obstacles: bool) -> Vec<Problem> {
        let Ok(mut plan) = self
            .planner
            .plan(subjects, Command::Test, &Options::default())
        else {
            return Vec::new();
        };
        let (mut found, mut messages) = (Vec::new(), HashSet::new());
        for task in &mut plan.tasks {
            if self.reviews_checks && task.cluster.is_some() {
                task.weak_passes = review_plan(task, self.planner.matrix, Command::Test);
                task.refuse_weak_passes();
            }
            let of_settings =
                |it: &Obstacle| obstacles || it.at.is_some() || task.refused_settings.contains(it);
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
fn placed(mut problem: Problem, obstacle: &Obstacle, config: &Config) -> Problem {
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
