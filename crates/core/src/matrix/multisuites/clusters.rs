//! Multisuites to clusters.

use std::collections::{BTreeMap, HashMap, HashSet};

use indexmap::IndexMap;

use super::cluster_builder::add_clusters;
use super::extends::parents_first;
use super::membership::SuiteNames;
use super::multisuite::{Multisuite, read};
use super::platforms::{Placements, Placer};
use super::{based_on, step_count};
use crate::config::{self, Config, Entry, Map, Node, Problem, Problems, Sources, Span};
use crate::matrix::limits;
use crate::matrix::model::cluster::{Cluster, Matrix};
use crate::matrix::model::instance::Instance;
use crate::matrix::model::omissions::Omission;
use crate::matrix::model::step::Step;
use crate::matrix::names::name_span;
use crate::matrix::plugins::Plugins;
use crate::matrix::sections::levels::Item;
use crate::matrix::steps::{Reader, Suites};

/// Adds the clusters of the configuration to `matrix`, and makes their instances members.
pub fn add(
    matrix: &mut Matrix,
    config: &Config,
    plugins: &dyn Plugins,
    suites: &[Item<'_>],
    platforms: &[Item<'_>],
    problems: &mut Problems,
) {
    let sources = &config.sources;
    let limit = limits::of_steps(config, problems);
    let Some(list) = listed(&config.tree, sources, problems) else {
        return;
    };
    let names: Vec<&str> = platforms.iter().map(|platform| platform.name).collect();
    let all = suites.iter().map(|suite| suite.name).collect();
    let whom = Suites::new(all, &matrix.instances);
    let order = parents_first(list, sources, problems);
    let placements = place_all(
        list,
        &order,
        Placer::new(&whom, &names, sources),
        config,
        problems,
    );
    if let Err(problem) = step_count::check_multisuites(list, &order, &whom, &placements, sources) {
        problems.push(problem);
        return;
    }
    let (faults, mut refusals) = (Reader::own_faults(config, problems), Vec::new());
    let mut multisuites: Vec<Multisuite<'_>> = Vec::new();
    let mut by_position: HashMap<usize, usize> = HashMap::new();
    for (position, parent) in order {
        let parent = match parent.map(|it| by_position.get(&it)) {
            // The parent has its own error.
            Some(None) => continue,
            parent => parent.flatten().map(|index| &multisuites[*index]),
        };
        let mut reader = Reader {
            sources,
            suites: &whom,
            plugins,
            problems,
            beside: false,
            filters: Vec::new(),
            placements: &placements[&position].list,
            platform_keys: &placements[&position].keys,
            platforms: &names,
            limit: limit.as_ref(),
            refused: Vec::new(),
            rolling: false,
            faults: &faults,
            roles: BTreeMap::new(),
            changes_members: false,
        };
        if let Some(multisuite) = read((position, &list[position]), parent, &mut reader) {
            by_position.insert(position, multisuites.len());
            multisuites.push(multisuite);
        }
        refusals.append(&mut reader.refused);
    }
    let originals = std::mem::take(&mut matrix.instances);
    let suite_names = SuiteNames::new(suites.iter().map(|suite| suite.name).collect(), &originals);
    suite_names.settle(&mut multisuites, sources, problems);
    check_names(&multisuites, suites, sources, problems);
    let idle_filters = add_clusters(
        matrix,
        &multisuites,
        (&originals, &suite_names),
        suites,
        config,
        problems,
    );
    matrix.omissions = find_omissions(matrix, &multisuites, suites, sources);
    // A platform without a name has its own error. With `based_on`, only one cluster is built.
    let sound = platforms.len() == config::items(&config.tree, "platforms").len()
        && !problems.has_error()
        && based_on::platform(config).is_none();
    let mut clusters: HashMap<&str, HashSet<&str>> = HashMap::new();
    for cluster in &matrix.clusters {
        let built = clusters.entry(&cluster.multisuite).or_default();
        built.insert(&cluster.platform);
    }
    for multisuite in multisuites.iter().filter(|it| sound && !it.strange) {
        match clusters.get(multisuite.name) {
            Some(built) => refusals.extend(find_idle_combination(multisuite, built, sources)),
            None => refusals.push(comes_to_nothing(multisuite, &names, sources)),
        }
    }
    if sound {
        refusals.extend(
            idle_filters
                .into_iter()
                .map(|span| runs_nowhere(span, sources)),
        );
    }
    matrix.refusals = refusals;
}

/// The placements of each multisuite in `order`, by its position. One with an error has none.
fn place_all(
    list: &[Node],
    order: &[(usize, Option<usize>)],
    mut placer: Placer<'_>,
    config: &Config,
    problems: &mut Problems,
) -> HashMap<usize, Placements> {
    let mut all = HashMap::new();
    for (position, parent) in order {
        let inherited = parent.and_then(|parent| all.get(&parent));
        let placed = placer.place(&list[*position], inherited, problems);
        let mut placements = placed.unwrap_or_else(|problem| {
            problems.push(problem);
            Placements::default()
        });
        // Other clusters may lack the members of the steps that `based_on` adds.
        if let Some(platform) = based_on::platform(config) {
            placements
                .list
                .retain(|placement| placement.name == platform);
        }
        all.insert(*position, placements);
    }
    all
}

/// A combination that `platforms` asks for must not vanish because the filters of all steps leave it out.
fn find_idle_combination(
    multisuite: &Multisuite<'_>,
    built: &HashSet<&str>,
    sources: &Sources,
) -> Option<Problem> {
    let mut placements = multisuite.placements.iter();
    let idle = placements.find(|placement| {
        placement.single_platform().is_none() && !built.contains(placement.name.as_str())
    })?;
    let choices = idle.choices.iter();
    let choices: Vec<String> = choices
        .map(|choice| format!("{}: {}", choice.key, choice.platform))
        .collect();
    let (name, combination) = (multisuite.name, choices.join(", "));
    let problem = Problem::error(format!(
        "`{name}` has no step for the combination {{{combination}}}"
    ))
    .at(
        sources,
        name_span(multisuite.node),
        "the filters of all its steps leave that out",
    )
    .help("Add a step for it, or leave it out with `includes` or `excludes` of the multisuite.");
    Some(problem)
}

/// A step or block that its own `includes` or `excludes` leave out of every cluster: a test that it
/// holds would never be run, and nobody would see it.
fn runs_nowhere(span: Span, sources: &Sources) -> Problem {
    Problem::error("this step is done on no platform")
        .at(sources, span, "leaves it out everywhere")
        .help(
            "Together with those of the blocks and the multisuite around it, its `includes` and \
             `excludes` leave no cluster. Change them, or remove the step.",
        )
}

fn find_omissions(
    matrix: &Matrix,
    multisuites: &[Multisuite<'_>],
    suites: &[Item<'_>],
    sources: &Sources,
) -> HashMap<String, Vec<Omission>> {
    let suites: HashMap<&str, &Item<'_>> = suites.iter().map(|it| (it.name, it)).collect();
    let multisuites: HashMap<&str, _> = multisuites.iter().map(|it| (it.name, it)).collect();
    let mut standalone: IndexMap<&str, HashMap<&str, &Instance>> = IndexMap::new();
    for instance in matrix.instances.iter().filter(|it| it.cluster.is_none()) {
        let of_suite = standalone.entry(&instance.suite).or_default();
        of_suite.insert(&instance.platform, instance);
    }
    // A verifier counts as run if any cluster runs it.
    let mut verified = HashSet::new();
    for cluster in &matrix.clusters {
        let members = cluster.members.iter();
        for suite in members.filter_map(|it| suites.get(it.suite.as_str())) {
            if !verified.contains(suite.name) && !omits_verifier(cluster, suite.name, suite.node) {
                verified.insert(suite.name);
            }
        }
    }
    let mut all = HashMap::new();
    for cluster in &matrix.clusters {
        let members = cluster.members.iter();
        let members = members.filter_map(|it| suites.get(it.suite.as_str()));
        let mut unverified: Vec<_> = members
            .filter(|suite| !verified.contains(suite.name))
            .collect();
        unverified.sort_by_key(|suite| suite.first);
        let mut omissions: Vec<_> = unverified
            .into_iter()
            .map(|suite| Omission::Verifier {
                suite: suite.name.into(),
            })
            .collect();
        let multisuite = multisuites[cluster.multisuite.as_str()];
        let outsiders = standalone.iter().filter_map(|(suite, by_platform)| {
            by_platform.get(cluster.placement.platform_of(suite)?)
        });
        let outsiders: Vec<&Instance> = outsiders.copied().collect();
        if !outsiders.is_empty() && !multisuite.has_list {
            let steps = multisuite.steps.iter();
            let matches = steps.flat_map(|step| step.matching_outsiders(cluster, &outsiders));
            // Most steps of a file may say `all`, and one change mends them together.
            let mut seen = HashSet::new();
            let matches = matches
                .filter(|(pattern, suite, _)| pattern != "all" || seen.insert(suite.clone()));
            omissions.extend(matches.map(|(pattern, suite, span)| Omission::Suite {
                suite,
                pattern,
                origin: sources.origin(span),
            }));
        }
        if !omissions.is_empty() {
            all.insert(cluster.name.clone(), omissions);
        }
    }
    all
}

/// A multisuite that is a cluster on no platform.
fn comes_to_nothing(multisuite: &Multisuite<'_>, platforms: &[&str], sources: &Sources) -> Problem {
    let name = multisuite.name;
    let help = match platforms {
        [] => "There are no platforms: add `platforms:`.".to_owned(),
        all if multisuite.parent.is_some() => format!(
            "It runs only where the multisuite that it extends does. Their `includes` and \
             `excludes` leave nothing to do on {}.",
            all.join(", ")
        ),
        all => format!(
            "Its `includes` and `excludes` and those of its steps leave nothing to do on {}.",
            all.join(", ")
        ),
    };
    Problem::error(format!(
        "the multisuite `{name}` comes to nothing on every platform"
    ))
    .at(sources, name_span(multisuite.node), "no cluster")
    .help(help)
}

/// The list of multisuites, under either key.
fn listed<'a>(tree: &'a Map, sources: &Sources, problems: &mut Problems) -> Option<&'a [Node]> {
    let (new, old) = (tree.get("multisuites"), tree.get("supersuites"));
    if let (Some(new), Some(old)) = (new, old) {
        problems.push(
            Problem::error("both `multisuites` and `supersuites`")
                .at(sources, old.key, "the same key by its older name")
                .at(sources, new.key, "here as well")
                .help("Put all of them under `multisuites`."),
        );
    }
    let entry: &Entry = new.or(old)?;
    if entry.node.is_null() {
        return None;
    }
    let list = entry.node.as_list();
    if list.is_none() {
        let message = format!(
            "`multisuites` must be a list, and is {}",
            entry.node.described()
        );
        problems.push(
            Problem::error(message)
                .at(sources, entry.node.span, "not a list")
                .help("Write each multisuite as an item: `- name: …`, `steps: […]`."),
        );
    }
    list
}

/// Names must be unique, among multisuites and against suites.
fn check_names(
    multisuites: &[Multisuite<'_>],
    suites: &[Item<'_>],
    sources: &Sources,
    problems: &mut Problems,
) {
    let mut known: HashMap<&str, &Node> = HashMap::new();
    let suites: HashMap<&str, &Item<'_>> = suites.iter().map(|it| (it.name, it)).collect();
    for multisuite in multisuites {
        let here = name_span(multisuite.node);
        if let Some(first) = known.insert(multisuite.name, multisuite.node) {
            problems.push(
                Problem::error(format!("two multisuites are called `{}`", multisuite.name))
                    .at(sources, here, "the second")
                    .at(sources, name_span(first), "the first")
                    .help("Give each a name of its own, or remove one."),
            );
        }
        if let Some(suite) = suites.get(multisuite.name) {
            problems.push(
                Problem::error(format!(
                    "a multisuite and a suite are called `{}`",
                    suite.name
                ))
                .at(sources, here, "the multisuite")
                .at(sources, name_span(suite.node), "the suite")
                .help("Rename one of them."),
            );
        }
    }
}

/// Whether `suite_node` configures a verifier that no step of `cluster` runs.
fn omits_verifier(cluster: &Cluster, suite: &str, suite_node: &Node) -> bool {
    let Some(member) = cluster.member(suite) else {
        return false;
    };
    let own = &member.verifier;
    // The proxies of a suite's driver are copied into its verifier.
    let is_written = |verifier: &Node| match verifier.as_map() {
        Some(keys) => keys.keys().any(|key| !key.ends_with("_proxy")),
        None => !verifier.is_null(),
    };
    if !suite_node.get("verifier").is_some_and(is_written) || own.name == "dummy" {
        return false;
    }
    let runs_it = |step: &Step| {
        let used = member.for_step(step).verifier;
        let command = own.section.values.get("command");
        step.form().runs_tests
            && used.name == own.name
            && (command.is_none() || used.section.values.get("command") == command)
    };
    !cluster.verifies(suite).iter().any(|step| runs_it(step))
}
