//! Multisuites to clusters.

use std::collections::{BTreeMap, HashMap, HashSet};
use std::sync::Arc;

use super::acceptance::read_accepted_codes;
use super::cluster::{Cluster, Matrix};
use super::fields::{Fields, unknown};
use super::levels::Item;
use super::limits;
use super::names::{Filter, filter, joined, name_span};
use super::omissions::Omission;
use super::plugins::Plugins;
use super::step::{Action, Step, StepNode};
use super::steps::{Cast, Parsed, Reader, Suites};
use crate::config::file_keys::{CREATE, MULTISUITE};
use crate::config::key::key_names;
use crate::config::{
    self, Config, Entry, Keys, Map, Node, Problem, Problems, Severity, Sources, Span, keys_of,
    named_item, section,
};

/// One multisuite, read.
struct Multisuite<'a> {
    name: &'a str,
    node: &'a Node,
    filter: Filter,
    steps: Vec<Parsed>,
    roles: BTreeMap<String, String>,
    changes_members: bool,
    /// Whether its own filter names platforms that there are not.
    strange: bool,
}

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
    let (faults, mut refusals) = (Reader::own_faults(config, problems), Vec::new());
    let mut multisuites: Vec<Multisuite<'_>> = Vec::new();
    for node in list {
        let mut reader = Reader {
            sources,
            suites: &whom,
            plugins,
            problems,
            beside: false,
            filters: Vec::new(),
            platforms: &names,
            limit: limit.as_ref(),
            refused: Vec::new(),
            rolling: false,
            faults: &faults,
            roles: BTreeMap::new(),
            changes_members: false,
        };
        if let Some(multisuite) = read(node, &mut reader) {
            multisuites.push(multisuite);
        }
        refusals.append(&mut reader.refused);
    }
    exclude_named_suites(&mut multisuites);
    check_names(&multisuites, suites, sources, problems);
    check_suites(&multisuites, suites, sources, problems);
    let mut builder = Builder {
        by_place: places(matrix),
        taken: taken(matrix),
        matrix,
        suites: suites.iter().map(|suite| (suite.name, suite)).collect(),
        sources,
        problems,
    };
    for multisuite in &multisuites {
        for platform in platforms {
            builder.cluster(multisuite, platform.name);
        }
    }
    matrix.omissions = find_omissions(matrix, &multisuites, suites, sources);
    // A platform without a name has its own error.
    let sound = platforms.len() == config::items(&config.tree, "platforms").len()
        && !problems
            .list
            .iter()
            .any(|it| it.severity == Severity::Error);
    let clusters = matrix.clusters.iter().map(|it| it.multisuite.as_str());
    let clusters: HashSet<&str> = clusters.collect();
    for multisuite in multisuites.iter().filter(|it| sound && !it.strange) {
        if !clusters.contains(multisuite.name) {
            refusals.push(comes_to_nothing(multisuite, &names, sources));
        }
    }
    matrix.refusals = refusals;
}

/// A pattern or a role does not take a suite that another multisuite names.
fn exclude_named_suites(multisuites: &mut [Multisuite<'_>]) {
    let mut owners: HashMap<String, &str> = HashMap::new();
    for multisuite in multisuites.iter() {
        let mut names = Vec::new();
        for step in &multisuite.steps {
            step.written_names(&mut names);
        }
        for (name, _) in names {
            owners.entry(name.to_owned()).or_insert(multisuite.name);
        }
    }
    for multisuite in multisuites {
        let name = multisuite.name;
        let is_taken = |suite: &str| owners.get(suite).is_some_and(|owner| *owner != name);
        for step in &mut multisuite.steps {
            step.exclude_recruits(&is_taken);
        }
    }
}

fn find_omissions(
    matrix: &Matrix,
    multisuites: &[Multisuite<'_>],
    suites: &[Item<'_>],
    sources: &Sources,
) -> HashMap<String, Vec<Omission>> {
    let mut all = HashMap::new();
    for cluster in &matrix.clusters {
        let unverified = suites
            .iter()
            .filter(|suite| omits_verifier(cluster, suite.name, suite.node));
        let mut omissions: Vec<_> = unverified
            .map(|suite| Omission::Verifier {
                suite: suite.name.into(),
            })
            .collect();
        let outsiders = matrix
            .instances
            .iter()
            .filter(|it| it.cluster.is_none() && it.platform == cluster.platform);
        let outsiders: Vec<_> = outsiders.map(AsRef::as_ref).collect();
        let steps = multisuites
            .iter()
            .filter(|it| it.name == cluster.multisuite)
            .flat_map(|it| &it.steps);
        for step in steps.filter(|_| !outsiders.is_empty()) {
            for (pattern, suite, span) in step.matching_outsiders(cluster, &outsiders) {
                omissions.push(Omission::Suite {
                    suite,
                    pattern,
                    origin: sources.origin(span),
                });
            }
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

fn read<'a>(node: &'a Node, reader: &mut Reader<'_>) -> Option<Multisuite<'a>> {
    named_item(node, "multisuite", reader.sources, reader.problems);
    let map = node.as_map()?;
    let name = node.get("name")?.as_str()?;
    keys_of(map, Keys::Multisuite, reader.sources, reader.problems);
    created(map, reader.sources, reader.problems);
    read_accepted_codes(&mut Fields::new(
        map,
        MULTISUITE,
        reader.sources,
        reader.problems,
    ));
    let filter = filter(node, reader.sources, reader.problems)?;
    let strange = reader.strangers(node);
    let steps = node.get("steps").and_then(Node::as_list);
    let Some(steps) = steps.filter(|steps| !steps.is_empty()) else {
        let span = match map.get("steps") {
            Some(entry) => entry.key,
            None => name_span(node),
        };
        reader.problems.push(
            Problem::error(format!("the multisuite `{name}` has no steps"))
                .at(reader.sources, span, "here")
                .help("Add `steps:` with a list such as `- converge SUITE`, `- verify SUITE`."),
        );
        return None;
    };
    reader.read_roles(map);
    reader.filters.push(filter.clone());
    let steps = reader.list(steps);
    reader.filters.pop();
    Some(Multisuite {
        name,
        node,
        filter,
        steps,
        roles: std::mem::take(&mut reader.roles),
        changes_members: reader.changes_members,
        strange,
    })
}

/// Keys of `create:` that nothing reads are errors, as those of the multisuite are.
fn created(map: &Map, sources: &Sources, problems: &mut Problems) {
    const KNOWN: [&str; CREATE.len()] = key_names(CREATE);
    let create = map.get("create").and_then(|entry| entry.node.as_map());
    for (key, entry) in create.into_iter().flatten() {
        if !KNOWN.contains(&key.as_str()) {
            let problem = unknown("`create`", key, entry, sources);
            problems.push(problem.suggest(key, KNOWN));
        }
    }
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

/// A suite can be in one multisuite only.
fn check_suites(
    multisuites: &[Multisuite<'_>],
    suites: &[Item<'_>],
    sources: &Sources,
    problems: &mut Problems,
) {
    let known: HashSet<&str> = suites.iter().map(|suite| suite.name).collect();
    let mut owners: HashMap<&str, (&str, Span)> = HashMap::new();
    for multisuite in multisuites {
        let mut named = Vec::new();
        multisuite
            .steps
            .iter()
            .for_each(|step| step.suites(None, &mut named));
        let mut reported = HashSet::new();
        named.retain(|(name, _)| known.contains(name));
        for (suite, span) in named {
            let (owner, first) = *owners.entry(suite).or_insert((multisuite.name, span));
            if owner != multisuite.name && reported.insert(suite) {
                problems.push(
                    Problem::error(format!(
                        "the suite `{suite}` is in two multisuites, `{owner}` and `{}`",
                        multisuite.name
                    ))
                    .at(sources, span, "here a second time")
                    .at(sources, first, "here first")
                    .help(format!(
                        "Make a copy of `{suite}` under another name for one of them."
                    )),
                );
            }
        }
    }
}

/// Index of the instance of each suite and platform.
fn places(matrix: &Matrix) -> HashMap<(String, String), usize> {
    let instances = matrix.instances.iter().enumerate();
    instances
        .map(|(at, instance)| ((instance.suite.clone(), instance.platform.clone()), at))
        .collect()
}

/// What has each name: an instance of a suite.
fn taken(matrix: &Matrix) -> HashMap<String, (&'static str, String)> {
    let instances = matrix.instances.iter();
    instances
        .map(|it| (it.name.clone(), ("instance", it.suite.clone())))
        .collect()
}

struct Builder<'a, 'b> {
    by_place: HashMap<(String, String), usize>,
    /// What has each name already, and of which suite or multisuite it is.
    taken: HashMap<String, (&'static str, String)>,
    matrix: &'a mut Matrix,
    suites: HashMap<&'b str, &'a Item<'b>>,
    sources: &'a Sources,
    problems: &'a mut Problems,
}

impl Builder<'_, '_> {
    fn cluster(&mut self, multisuite: &Multisuite<'_>, platform: &str) {
        if !multisuite.filter.lets(platform) {
            return;
        }
        let mut named = Vec::new();
        let all = multisuite.steps.iter();
        all.for_each(|step| step.suites(Some(platform), &mut named));
        let mut members: Vec<usize> = Vec::new();
        let mut seen = HashSet::new();
        let mut absent = Vec::new();
        for (suite, span) in named {
            match self.by_place.get(&(suite.to_owned(), platform.to_owned())) {
                Some(at) if !seen.insert(*at) => {}
                Some(at) => members.push(*at),
                None if self.suites.contains_key(suite) => absent.push((suite, span)),
                // A pattern or a role: it means members, and makes none.
                None => {}
            }
        }
        let Some(steps) = self.steps(multisuite, platform, &members) else {
            return;
        };
        let name = joined(multisuite.name, platform);
        self.check_name(&name, multisuite);
        for (suite, span) in absent {
            self.absent(suite, platform, multisuite, span);
        }
        for at in &members {
            Arc::make_mut(&mut self.matrix.instances[*at]).cluster = Some(name.clone());
        }
        let members = members.iter().map(|at| self.matrix.instances[*at].clone());
        self.matrix.clusters.push(Arc::new(Cluster {
            members: members.collect(),
            name,
            multisuite: multisuite.name.to_owned(),
            platform: platform.to_owned(),
            steps,
            settings: Arc::new(section(&settings(multisuite.node), self.sources)),
            origin: self.sources.origin(multisuite.node.span),
            by_suite: Default::default(),
        }));
    }

    /// The steps for the platform; none where there are none.
    fn steps(
        &mut self,
        multisuite: &Multisuite<'_>,
        platform: &str,
        members: &[usize],
    ) -> Option<Vec<StepNode>> {
        let instances = &self.matrix.instances;
        let mut cast = Cast::new(
            platform,
            members.iter().map(|at| &*instances[*at]).collect(),
            &multisuite.roles,
        );
        cast.changes_members = multisuite.changes_members;
        let steps = multisuite.steps.iter();
        let steps: Vec<_> = steps.filter_map(|it| it.on(&mut cast)).collect();
        let names: Vec<&str> = cast.members.iter().map(|it| it.suite.as_str()).collect();
        let help = match names.as_slice() {
            [] => format!(
                "The cluster has no member on `{platform}`. Name its suites in a step, and look at \
                 their `includes` and `excludes`."
            ),
            names => format!("The members on `{platform}` are: {}.", names.join(", ")),
        };
        for problem in cast.problems {
            self.problems.push(problem);
        }
        for (message, span) in cast.wrong {
            self.problems.push(
                Problem::error(message)
                    .at(self.sources, span, "here")
                    .help(help.clone()),
            );
        }
        (!steps.is_empty()).then_some(steps)
    }

    fn check_name(&mut self, name: &str, multisuite: &Multisuite<'_>) {
        let of = ("cluster", multisuite.name.to_owned());
        let other = self.taken.insert(name.to_owned(), of);
        let taken = other
            .filter(|(_, of)| of != multisuite.name)
            .map(|(what, of)| format!("{what} of `{of}`"));
        if let Some(taken) = taken {
            self.problems.push(
                Problem::error(format!("the cluster `{name}` has the name of the {taken}"))
                    .at(self.sources, name_span(multisuite.node), "the multisuite")
                    .help("Rename one: in names `_`, `,` and `/` become `-`, and dots vanish."),
            );
        }
    }

    /// A member that the matrix does not have on this platform.
    fn absent(&mut self, suite: &str, platform: &str, multisuite: &Multisuite<'_>, step: Span) {
        let item = self.suites.get(suite);
        let filter = item.and_then(|item| {
            let map = item.node.as_map()?;
            map.get("includes").or_else(|| map.get("excludes"))
        });
        let name = multisuite.name;
        self.problems.push(
            Problem::error(format!(
                "the suite `{suite}` is excluded on `{platform}`, where `{name}` needs it"
            ))
            .at(self.sources, step, "needed here")
            .at(self.sources, filter.map(|entry| entry.key).unwrap_or_default(), "excluded here")
            .help(format!(
                "Exclude `{platform}` from `{name}` or from this step as well, or let the suite run on it."
            )),
        );
    }
}

/// The keys of a multisuite that are settings of its clusters.
fn settings(node: &Node) -> Map {
    let own = |key: &str| !matches!(key, "name" | "includes" | "excludes" | "steps");
    let entries = node.as_map().into_iter().flatten();
    entries
        .filter(|(key, _)| own(key))
        .map(|(key, entry)| (key.clone(), entry.clone()))
        .collect()
}

/// Whether `suite_node` configures a verifier that no step of `cluster` runs.
fn omits_verifier(cluster: &Cluster, suite: &str, suite_node: &Node) -> bool {
    let Some(member) = cluster.member(suite) else {
        return false;
    };
    let own = &member.verifier;
    if suite_node.get("verifier").is_none_or(Node::is_null) || own.name == "dummy" {
        return false;
    }
    let runs_it = |step: &Step| {
        let used = member.for_step(step).verifier;
        let command = own.section.values.get("command");
        step.action == Action::Verify
            && used.name == own.name
            && (command.is_none() || used.section.values.get("command") == command)
    };
    !cluster.verifies(suite).iter().any(|step| runs_it(step))
}
