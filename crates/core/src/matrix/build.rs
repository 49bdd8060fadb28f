//! Configuration to matrix.

use std::collections::HashMap;
use std::sync::Arc;

use banquet_stack::compose;
use banquet_system::os::file_name_key;
use banquet_system::text;

use super::filter::Filter;
use super::keeping::Keeping;
use super::names::{joined, name_span};
use super::plugins::Plugins;
use super::{limits, size, steps};
use crate::config::file_keys::PROGRAM;
use crate::config::{self, Config, Error, Node, Problem, Problems, Sources};
use crate::matrix::model::cluster::Matrix;
use crate::matrix::model::instance::{Instance, Service};
use crate::matrix::model::kind::{Kind, kitchen_keys, platform_type};
use crate::matrix::multisuites::clusters;
use crate::matrix::sections::levels::{Item, Levels, items};
use crate::matrix::values::misread;

impl Matrix {
    /// All instances and clusters of a configuration; what is wrong is reported at once. Names that
    /// two instances share are [`Matrix::conflicts`], which only commands that act must refuse.
    pub fn build(config: &Config, plugins: &dyn Plugins) -> Result<Self, Error> {
        let (mut matrix, mut problems) = Self::survey(config, plugins);
        if !matrix.clusters.is_empty() || problems.has_error() {
            problems.list.append(&mut matrix.conflicts);
        }
        matrix.warnings = problems.finish(config.strict)?;
        Ok(matrix)
    }

    /// As [`Matrix::build`], and gives with all that is wrong what could be made all the same.
    pub fn survey(config: &Config, plugins: &dyn Plugins) -> (Self, Problems) {
        let mut problems = Problems::default();
        let suites = items(&config.tree, "suites");
        let platforms = items(&config.tree, "platforms");
        kitchens_own(config, &mut problems);
        if (suites.is_empty() || platforms.is_empty())
            && let Some(problem) = compose_as_driver(config, plugins)
        {
            problems.push(problem);
            return (Self::default(), problems);
        }
        if let Err(problem) = size::check(config, &suites, &platforms) {
            problems.push(problem);
            return (Self::default(), problems);
        }
        let mut matrix = Self {
            instances: instances(config, plugins, &suites, &platforms, &mut problems),
            ..Self::default()
        };
        matrix.destroy_limit = limits::of_destroy(config, &mut problems);
        matrix.keeping = Keeping::of(config, &mut problems);
        if let Some(section) = config.tree.get("kitchen").and_then(|it| it.node.as_map()) {
            matrix.gate = crate::matrix::values::fields::Fields::new(
                section,
                PROGRAM,
                &config.sources,
                &mut problems,
            )
            .flag("gate");
        }
        matrix.conflicts = conflicts(&matrix, &suites, &platforms, &config.sources);
        clusters::add(
            &mut matrix,
            config,
            plugins,
            &suites,
            &platforms,
            &mut problems,
        );
        super::multisuites::based_on::narrow(&mut matrix, config, &mut problems);
        problems.list.extend(size::check_names(&matrix, config));
        misread::check(config, &matrix.instances, plugins, &mut problems);
        // The driver reports this too, but only for a file without other errors.
        if problems.has_error() {
            problems.list.extend(compose_as_driver(config, plugins));
        }
        // A step is read once for each platform and member.
        problems.remove_duplicates();
        (matrix, problems)
    }
}

/// Warns of settings of plugins that are the kitchen's own: as in Test Kitchen, which puts its own
/// values in their place (data_munger.rb, `set_kitchen_config_at!`), nothing reads them there.
fn kitchens_own(config: &Config, problems: &mut Problems) {
    for level in config::tree::levels(&config.tree) {
        for kind in Kind::ALL {
            let section = level.get(kind.key()).and_then(|it| it.node.as_map());
            let keys = kitchen_keys(kind).iter();
            for (key, entry) in keys.filter_map(|key| section?.get_key_value(*key)) {
                let kind = kind.key();
                let problem = Problem::warning(format!("`{key}` in `{kind}` has no effect"));
                let problem = problem.at(&config.sources, entry.key, "nothing reads this");
                problems.push(problem.help(match key.as_str() {
                    "test_base_path" => {
                        "One directory holds the tests of all suites: write \
                         `kitchen: {test_base_path: DIRECTORY}` at the top. The tests of a suite are \
                         in a directory of its name below it."
                    }
                    "log_level" => "Use `--log-level`, or the variable KITCHEN_LOG.",
                    "kitchen_root" => "It is the directory of the configuration. Remove it.",
                    _ => "Remove it; `--debug` shows more.",
                }));
            }
        }
    }
}

/// The other errors would ask for suites and platforms, which the key `compose` makes itself.
fn compose_as_driver(config: &Config, plugins: &dyn Plugins) -> Option<Problem> {
    let driver = config.tree.get("driver")?;
    let name = driver.node.get("name").unwrap_or(&driver.node).as_str()?;
    if name != compose::NAME
        || config.sections(name).next().is_some()
        || plugins.is_replaced(Kind::Driver, name)
    {
        return None;
    }
    let files = ["file", "files"]
        .into_iter()
        .find_map(|key| driver.node.get(key));
    let files = files.map_or_else(
        || "compose.yaml".into(),
        |files| text::unquoted(&files.to_json()),
    );
    Some(Problem::error("the driver `compose` is not named directly")
        .at(&config.sources, driver.key, "here")
        .help(format!("Replace `driver` by `compose: {files}`. Its services become suites, so the file needs no `suites` or `platforms`.")))
}

fn instances(
    config: &Config,
    plugins: &dyn Plugins,
    suites: &[Item<'_>],
    platforms: &[Item<'_>],
    problems: &mut Problems,
) -> Vec<Arc<Instance>> {
    let mut levels = Levels::new(config, plugins);
    let mut instances = Vec::new();
    for suite in suites {
        let filter = match Filter::of_suite(suite.node) {
            Ok(filter) => filter,
            Err(bad) => {
                problems.push(bad.into_problem(&config.sources));
                continue;
            }
        };
        let passing = platforms
            .iter()
            .filter(|platform| filter.lets(platform.name));
        let service = Arc::new(steps::service(
            suite.name,
            suite.node,
            &config.sources,
            problems,
        ));
        for platform in passing {
            match instance(&mut levels, suite, platform, service.clone()) {
                Ok(instance) => instances.push(Arc::new(instance)),
                Err(problem) => problems.push(problem),
            }
        }
    }
    problems.list.extend(levels.into_warnings());
    instances
}

fn instance(
    levels: &mut Levels<'_>,
    suite: &Item<'_>,
    platform: &Item<'_>,
    service: Arc<Service>,
) -> Result<Instance, Problem> {
    let driver = levels.driver(suite, platform)?;
    let transport = levels.plugin(Kind::Transport, suite, platform, Some(&driver.name))?;
    let provisioner = levels.plugin(Kind::Provisioner, suite, platform, None)?;
    let verifier = levels.plugin(Kind::Verifier, suite, platform, None)?;
    Ok(Instance {
        name: joined(suite.name, platform.name),
        suite: suite.name.to_owned(),
        platform: platform.name.to_owned(),
        platform_type: platform_type(platform.node),
        roles: roles(suite.node, &provisioner.section.run_list()),
        driver,
        transport,
        provisioner,
        verifier,
        lifecycle: levels.lifecycle(suite, platform)?,
        cluster: None,
        service,
        origin: levels.sources().origin(name_span(suite.node)),
    })
}

/// The suite's own `roles`, and those that its run list gives it.
fn roles(suite: &Node, run_list: &[Node]) -> Vec<String> {
    let own = suite.get("roles").map(Node::one_or_many);
    let own = own.unwrap_or_default().iter();
    let mut roles: Vec<String> = own
        .filter_map(|item| item.as_str().map(str::to_owned))
        .collect();
    for entry in run_list.iter().filter_map(Node::as_str) {
        let role = entry.strip_prefix("role[");
        if let Some(role) = role.and_then(|role| role.strip_suffix(']'))
            && !roles.iter().any(|known| known == role)
        {
            roles.push(role.to_owned());
        }
    }
    roles
}

fn conflicts(
    matrix: &Matrix,
    suites: &[Item<'_>],
    platforms: &[Item<'_>],
    sources: &Sources,
) -> Vec<Problem> {
    let mut found = Vec::new();
    for (list, one) in [(suites, "suite"), (platforms, "platform")] {
        for item in list
            .iter()
            .enumerate()
            .filter(|(at, item)| item.first != *at)
        {
            let (second, first) = (item.1, &list[item.1.first]);
            found.push(
                Problem::error(format!("two {one}s are called `{}`", second.name))
                    .at(sources, name_span(second.node), "the second")
                    .at(sources, name_span(first.node), "the first")
                    .help(
                        "Give each a name of its own, or remove one: they would share one state.",
                    ),
            );
        }
    }
    if found.is_empty() {
        found = collisions(matrix, suites, sources);
    }
    found
}

/// Different suites and platforms that come to one name: `a-b` × `c` and `a` × `b-c`.
fn collisions(matrix: &Matrix, suites: &[Item<'_>], sources: &Sources) -> Vec<Problem> {
    let mut known = HashMap::new();
    let mut found = Vec::new();
    let by_name: HashMap<&str, &Item<'_>> = suites.iter().map(|it| (it.name, it)).collect();
    for instance in &matrix.instances {
        let Some(first) = known.insert(file_name_key(&instance.name), instance) else {
            continue;
        };
        let of = |instance: &Instance| {
            format!(
                "suite `{}` on platform `{}`",
                instance.suite, instance.platform
            )
        };
        let span = |instance: &Instance| {
            let suite = by_name.get(instance.suite.as_str());
            suite.map(|suite| name_span(suite.node)).unwrap_or_default()
        };
        let message = format!(
            "two instances are called `{}`: {} and {}",
            instance.name,
            of(first),
            of(instance)
        );
        found.push(
            Problem::error(message)
                .at(sources, span(instance), "the second")
                .at(sources, span(first), "the first")
                .help(if first.name == instance.name {
                    "Rename one: in names `_`, `,` and `/` become `-`, and dots vanish."
                } else {
                    "Rename one: the file names of this workstation ignore case."
                }),
        );
    }
    found
}
