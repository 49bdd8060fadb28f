//! Collects all errors and warnings of a configuration, instead of stopping at the first.

use std::collections::HashSet;
use std::sync::Arc;

use banquet_system::Gather;
use serde::{Serialize, Serializer};
use serde_json::{Value, json};

use super::preflight::Preflight;
use super::shared_data::find_shared_data;
use super::unknown_keys::{hooks, unknown_keys};
use crate::SessionOptions;
use crate::config::{self, Config, LoadOptions, Node, Problem, Problems, Severity, Span};
use crate::matrix::{Instance, Kind, Matrix, plugin_uses};
use crate::plan::{Facts, Planner, find_misnamed};
use crate::registry::Registry;
use crate::state::Project;

/// The result of checking a configuration. It serialises as `kitchen validate --json` prints it.
#[derive(Debug, Default)]
pub struct Validation {
    /// In the order of the files.
    pub problems: Vec<Problem>,
    /// Whether warnings make the configuration invalid.
    pub strict: bool,
    /// The part of the configuration that could be read.
    pub config: Option<Config>,
    /// The instances and clusters of that part.
    pub matrix: Option<Matrix>,
    /// The number of warnings that even a strict check accepts.
    tolerated: usize,
}

impl Validation {
    /// Checks the project that a session with these options would open.
    pub fn check(options: &SessionOptions) -> Self {
        let (config, list) = config::survey(&LoadOptions {
            strict: false,
            ..options.configuration.clone()
        });
        options.secrets.learn(secrets_in_sources(&list));
        let mut problems = Problems { list };
        let matrix = config.as_ref().map(|config| {
            options.secrets.learn(config.secrets());
            crate::explore::Settings::read(config, &mut problems);
            check_matrix(config, &options.registry, &mut problems.list)
        });
        // A mistake that an early check finds is often found again by a later one.
        problems.remove_duplicates();
        problems.sort_by_place();
        let mut validation = Self {
            problems: problems.list,
            strict: options.configuration.strict,
            config,
            matrix,
            tolerated: 0,
        };
        validation.add_shared_data(&options.registry);
        validation
    }

    fn add_shared_data(&mut self, registry: &Registry) {
        let Some((config, matrix)) = self.config.as_ref().zip(self.matrix.as_ref()) else {
            return;
        };
        if !matrix.instances.iter().any(|it| it.is_compose_service()) {
            return;
        }
        let project = &Project::new(&config.root, None, &config.environment);
        for data in find_shared_data(
            &Planner {
                matrix,
                registry,
                project,
                facts: &Facts::default(),
            },
            self.strict,
        ) {
            self.tolerated += usize::from(!data.is_in_use && !data.is_refused);
            self.problems
                .push(Problem::warning(data.message).help(data.advice));
        }
    }

    /// The number of problems with this severity.
    pub fn count(&self, severity: Severity) -> usize {
        let problems = self.problems.iter();
        problems.filter(|it| it.severity == severity).count()
    }

    pub fn is_valid(&self) -> bool {
        self.count(Severity::Error) == 0
            && !(self.strict && self.count(Severity::Warning) > self.tolerated)
    }
}

impl Serialize for Validation {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        json!({
            "valid": self.is_valid(),
            "errors": self.count(Severity::Error),
            "warnings": self.count(Severity::Warning),
            "problems": Value::from_iter(self.problems.iter().map(problem_json)),
        })
        .serialize(serializer)
    }
}

fn problem_json(problem: &Problem) -> Value {
    let place = problem.place();
    json!({
        "severity": match problem.severity {
            Severity::Error => "error",
            Severity::Warning | Severity::Advice => "warning",
        },
        "message": problem.message,
        "help": problem.help,
        "file": place.map(|place| &place.source.shown),
        "line": place.map(|place| place.span.line),
        "column": place.map(|place| place.span.column),
    })
}

/// Likely secrets in the files that `problems` quote. The files need not be valid YAML.
pub fn secrets_in_sources(problems: &[Problem]) -> Gather {
    let mut gather = Gather::default();
    let mut seen = HashSet::new();
    for place in problems.iter().filter_map(Problem::place) {
        if seen.insert(Arc::as_ptr(&place.source)) {
            gather.lines(&place.source.text);
        }
    }
    gather
}

/// Builds as much of the matrix as possible, and appends its problems.
fn check_matrix(config: &Config, registry: &Registry, problems: &mut Vec<Problem>) -> Matrix {
    problems.extend(hooks(config));
    let (matrix, found) = Matrix::survey(config, registry);
    problems.extend(found.list);
    problems.extend(matrix.conflicts.iter().chain(&matrix.refusals).cloned());
    let can_plan = problems.iter().all(|it| it.severity != Severity::Error);
    problems.extend(unknown_plugins(&matrix.instances, registry, config));
    problems.extend(unknown_keys(&matrix.instances, registry, config));
    problems.extend(expressions(&matrix, config));
    if can_plan {
        let tests = Some(config.test_base_path.as_path());
        let planner = Planner {
            matrix: &matrix,
            registry,
            project: &Project::new(&config.root, tests, &config.environment),
            facts: &Facts::default(),
        };
        let preflight = Preflight {
            config,
            planner,
            reviews_checks: true,
        };
        let mut found = preflight.check_clusters(&matrix.clusters);
        found.extend(preflight.check_standalone_instances());
        let known: HashSet<&String> = problems.iter().map(|it| &it.message).collect();
        found.retain(|problem| !known.contains(&problem.message));
        problems.extend(found);
    }
    matrix
}

/// Expressions that name nothing.
fn expressions(matrix: &Matrix, config: &Config) -> Vec<Problem> {
    let found = find_misnamed(matrix).into_iter().map(|it| {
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
    let mut seen = HashSet::new();
    let mut found = Vec::new();
    for (instance, kind, plugin) in plugin_uses(instances) {
        if !seen.insert((kind, &plugin.name)) {
            continue;
        }
        let Some(unknown) = registry.unknown(kind, &plugin.name) else {
            continue;
        };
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
    let named = |section: &Node| {
        let written = section.get("name").unwrap_or(section);
        (written.as_str() == Some(name)).then_some(written.span)
    };
    config.sections(kind.key()).find_map(named)
}
