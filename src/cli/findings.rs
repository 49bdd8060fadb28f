//! All that is wrong with a project, collected and not only its first mistakes: for `validate` and
//! `migrate`.

use std::collections::HashSet;
use std::sync::Arc;

use banquet_core::config::{self, Config, LoadOptions, Node, Problem, Problems, Severity, Span};
use banquet_core::matrix::{Instance, Kind, Matrix};
use banquet_core::plan::misnamed;
use banquet_core::registry::Registry;
use banquet_core::state::Project;

use super::args::Common;
use super::error::CliError;
use super::foreseen::Foresight;
use super::loaded::options;
use super::terminal::mask;
use super::unknown::{hooks, unknown_keys};

/// The errors and warnings about the files of a project.
pub struct Findings {
    /// In the order of the files.
    pub problems: Vec<Problem>,
    /// What could be read.
    pub config: Option<Config>,
    /// What could be made of it.
    pub matrix: Option<Matrix>,
}

impl Findings {
    /// Looks at the project in the working directory, and goes on after every mistake.
    pub fn of(common: &Common) -> Result<Self, CliError> {
        let options = LoadOptions {
            strict: false,
            ..options(common)?
        };
        let mut findings = Self {
            problems: Vec::new(),
            config: None,
            matrix: None,
        };
        findings.look(&options);
        // A mistake that an early check finds is often found again by a later one.
        let mut problems = Problems {
            list: findings.problems,
        };
        problems.remove_duplicates();
        findings.problems = problems.list;
        findings.problems.sort_by_key(|problem| {
            let place = problem.place();
            place.map(|place| (place.span.file, place.span.line, place.span.column))
        });
        Ok(findings)
    }

    fn look(&mut self, options: &LoadOptions) {
        let (config, problems) = config::survey(options);
        mask::learn_broken(&problems);
        self.problems.extend(problems);
        let Some(config) = config else { return };
        mask::learn(&config);
        self.problems.extend(hooks(&config));
        let registry = crate::registry::of_project(&options.root);
        let (matrix, mut problems) = Matrix::survey(&config, &registry);
        problems.list.extend(matrix.conflicts.iter().cloned());
        problems.list.extend(matrix.refusals.iter().cloned());
        let is_error = |it: &Problem| it.severity == Severity::Error;
        let sound = !self.problems.iter().chain(&problems.list).any(is_error);
        let instances = &matrix.instances;
        problems
            .list
            .extend(unknown_plugins(instances, &registry, &config));
        problems
            .list
            .extend(unknown_keys(instances, &registry, &config));
        problems.list.extend(expressions(&matrix, &config));
        self.problems.extend(problems.list);
        if sound {
            self.foresee(&config, &matrix, &registry);
        }
        self.matrix = Some(matrix);
        self.config = Some(config);
    }

    /// What a test of all of it would find missing.
    fn foresee(&mut self, config: &Config, matrix: &Matrix, registry: &Registry) {
        let tests = Some(config.test_base_path.as_path());
        let project = Project::new(&config.root, tests, &config.environment);
        let foresight = Foresight {
            config,
            matrix,
            registry,
            project: &project,
        };
        let alone = matrix.instances.iter().filter(|it| it.cluster.is_none());
        let alone: Vec<_> = alone.cloned().collect();
        let mut found = foresight.of_clusters(&matrix.clusters);
        found.extend(foresight.of_instances(&alone));
        let known: HashSet<&String> = self.problems.iter().map(|it| &it.message).collect();
        found.retain(|problem| !known.contains(&problem.message));
        self.problems.extend(found);
    }

    /// How many problems are as severe as that.
    pub fn count(&self, severity: Severity) -> usize {
        let problems = self.problems.iter();
        problems
            .filter(|problem| problem.severity == severity)
            .count()
    }
}

/// Expressions that name nothing.
fn expressions(matrix: &Matrix, config: &Config) -> Vec<Problem> {
    let found = misnamed(matrix).into_iter().map(|it| {
        let problem = Problem::error(it.wrong.to_string()).help(it.wrong.help);
        match &it.at {
            Some(at) => problem.at_origin(&config.sources, at, "here"),
            None => problem,
        }
    });
    found.collect()
}

/// Each plugin that instances use and this build does not have, once. One that nobody named (the
/// transport of Windows) is a warning: the rest of the file may still be used.
fn unknown_plugins(
    instances: &[Arc<Instance>],
    registry: &Registry,
    config: &Config,
) -> Vec<Problem> {
    let mut seen = Vec::new();
    let mut found = Vec::new();
    for (instance, kind) in instances
        .iter()
        .flat_map(|it| Kind::ALL.map(|kind| (it, kind)))
    {
        let plugin = instance.plugin(kind);
        let Some(unknown) = registry.unknown(kind, &plugin.name) else {
            continue;
        };
        let key = (kind, plugin.name.as_str());
        if seen.contains(&key) {
            continue;
        }
        seen.push(key);
        let problem = if plugin.named {
            Problem::error(unknown.to_string())
        } else {
            Problem::warning(format!("{unknown}, which {} needs", instance.name))
        };
        let problem = problem.help(unknown.hint());
        found.push(match place(config, kind, &plugin.name) {
            Some(span) => problem.at(&config.sources, span, "not in this build"),
            None => problem,
        });
    }
    found
}

/// Where the configuration names a plugin: at the top, on a platform or on a suite.
fn place(config: &Config, kind: Kind, name: &str) -> Option<Span> {
    let lists = ["platforms", "suites"];
    let items = lists
        .into_iter()
        .flat_map(|key| config::items(&config.tree, key));
    let top = config.tree.get(kind.key()).map(|entry| &entry.node);
    let sections = top
        .into_iter()
        .chain(items.filter_map(|item| item.get(kind.key())));
    let named = |section: &Node| {
        let written = section.get("name").unwrap_or(section);
        (written.as_str() == Some(name)).then_some(written.span)
    };
    sections.into_iter().find_map(named)
}
