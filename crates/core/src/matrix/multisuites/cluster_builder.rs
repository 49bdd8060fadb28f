//! Makes the cluster of each multisuite on each platform, with its members and its steps.

use std::collections::{HashMap, HashSet};
use std::sync::Arc;

use banquet_system::os::file_name_key;
use indexmap::IndexSet;

use super::copies::{common_members, name_of_copy};
use super::extends::inherited_steps;
use super::membership::SuiteNames;
use super::multisuite::Multisuite;
use crate::config::{Problem, Problems, Sources, Span, section};
use crate::matrix::model::cluster::{Cluster, Matrix};
use crate::matrix::model::instance::Instance;
use crate::matrix::model::step::StepNode;
use crate::matrix::names::{joined, name_span};
use crate::matrix::sections::levels::Item;
use crate::matrix::size::MAX_INSTANCES;
use crate::matrix::steps::{Cast, Parsed};

/// Adds the clusters to `matrix`, and their members in place of the `originals`. In `multisuites`,
/// parents come before their children.
pub(super) fn add_clusters(
    matrix: &mut Matrix,
    multisuites: &[Multisuite<'_>],
    (originals, names): (&[Arc<Instance>], &SuiteNames<'_>),
    (suites, platforms): (&[Item<'_>], &[Item<'_>]),
    sources: &Sources,
    problems: &mut Problems,
) {
    let places = originals.iter().enumerate();
    let places = places.map(|(at, it)| ((it.suite.as_str(), it.platform.as_str()), at));
    let mut builder = Builder {
        originals,
        names,
        by_place: places.collect(),
        common: common_members(originals),
        suites: suites.iter().map(|suite| (suite.name, suite)).collect(),
        owned: HashMap::new(),
        copied: HashSet::new(),
        copy_count: 0,
        last_platform: None,
        sources,
        problems,
    };
    let mut built: HashMap<(usize, usize), Arc<Cluster>> = HashMap::new();
    'all: for multisuite in multisuites {
        let mut names = platforms.iter().map(|platform| platform.name);
        builder.last_platform = names.rfind(|name| multisuite.filter.lets(name));
        for (column, platform) in platforms.iter().enumerate() {
            let parent = multisuite.parent.map(|parent| built.get(&(parent, column)));
            if matches!(parent, Some(None)) || !multisuite.filter.lets(platform.name) {
                continue;
            }
            let cluster = builder.cluster(multisuite, platform.name, parent.flatten());
            built.extend(cluster.map(|it| ((multisuite.position, column), Arc::new(it))));
            if let Some(problem) = builder.exceeded_limit(multisuite) {
                builder.problems.push(problem);
                break 'all;
            }
        }
    }
    let mut built = Vec::from_iter(built);
    built.sort_unstable_by_key(|(key, _)| *key);
    matrix.clusters = built.into_iter().map(|(_, cluster)| cluster).collect();
    matrix.instances = builder.remaining_originals(!matrix.clusters.is_empty());
    add_copies(matrix, multisuites, sources, problems);
}

/// Adds the copies among the members to the instances, and reports names that are used twice.
fn add_copies(
    matrix: &mut Matrix,
    multisuites: &[Multisuite<'_>],
    sources: &Sources,
    problems: &mut Problems,
) {
    let spans = multisuites.iter().map(|it| (it.name, name_span(it.node)));
    let spans: HashMap<&str, Span> = spans.collect();
    let originals = matrix.instances.iter();
    let mut taken: HashMap<_, Owner<'_>> = originals
        .map(|it| (file_name_key(&it.name), Owner::Instance(&it.suite)))
        .collect();
    let mut copies = Vec::new();
    for cluster in &matrix.clusters {
        let multisuite = cluster.multisuite.as_str();
        let mut names = vec![("cluster", &cluster.name, Owner::Cluster(multisuite))];
        for member in &cluster.members {
            if member.name != joined(&member.suite, &member.platform) {
                let owner = Owner::Copy(&member.suite, multisuite);
                names.push(("instance", &member.name, owner));
                copies.push(member.clone());
            }
        }
        for (kind, name, owner) in names {
            // Equal names of multisuites, suites or platforms have their own errors.
            let is_reported = [owner, Owner::Instance(multisuite)];
            let other = taken.insert(file_name_key(name), owner);
            if let Some(other) = other.filter(|other| !is_reported.contains(other)) {
                problems.push(
                    Problem::error(format!("the {kind} `{name}` has the name of the {other}"))
                        .at(sources, spans[multisuite], "the multisuite")
                        .help("Rename one: in names `_`, `,` and `/` become `-`, and dots vanish."),
                );
            }
        }
    }
    matrix.instances.extend(copies);
}

/// What a name belongs to.
#[derive(Clone, Copy, PartialEq)]
enum Owner<'a> {
    /// The suite.
    Instance(&'a str),
    /// The multisuite.
    Cluster(&'a str),
    /// The suite and the multisuite.
    Copy(&'a str, &'a str),
}

impl std::fmt::Display for Owner<'_> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Self::Instance(suite) => write!(f, "instance of `{suite}`"),
            Self::Cluster(multisuite) => write!(f, "cluster of `{multisuite}`"),
            Self::Copy(suite, multisuite) => write!(f, "instance of `{suite}` in `{multisuite}`"),
        }
    }
}

/// Members are identified by the index of their original.
struct Builder<'a> {
    /// One instance for each suite and platform.
    originals: &'a [Arc<Instance>],
    names: &'a SuiteNames<'a>,
    by_place: HashMap<(&'a str, &'a str), usize>,
    /// The members of every cluster, by platform.
    common: HashMap<&'a str, Vec<usize>>,
    suites: HashMap<&'a str, &'a Item<'a>>,
    /// The members that keep the name of their original.
    owned: HashMap<usize, Arc<Instance>>,
    copied: HashSet<usize>,
    copy_count: usize,
    /// The last platform of the multisuite whose clusters are being built.
    last_platform: Option<&'a str>,
    sources: &'a Sources,
    problems: &'a mut Problems,
}

impl Builder<'_> {
    /// `None` if no step applies to the platform.
    fn cluster(
        &mut self,
        multisuite: &Multisuite<'_>,
        platform: &str,
        parent: Option<&Arc<Cluster>>,
    ) -> Option<Cluster> {
        let index_of = |suite: &str| self.by_place.get(&(suite, platform)).copied();
        let inherited = parent.iter().flat_map(|parent| &parent.members);
        let mut members: IndexSet<usize> = inherited.filter_map(|it| index_of(&it.suite)).collect();
        let mut absent = Vec::new();
        for (suite, span) in self.names.members(multisuite, platform) {
            match index_of(suite) {
                Some(at) => drop(members.insert(at)),
                None => absent.extend(span.map(|span| (suite, span))),
            }
        }
        members.extend(self.common.get(platform).into_iter().flatten());
        let own_steps = self.steps(multisuite, platform, &members)?;
        let mut steps = parent.map_or(Vec::new(), |it| inherited_steps(it).to_vec());
        steps.extend(own_steps);
        for (suite, span) in absent {
            self.absent(suite, platform, multisuite, span);
        }
        let name = joined(multisuite.name, platform);
        let members = members.iter().map(|at| self.member(*at, multisuite, &name));
        Some(Cluster {
            members: members.collect(),
            name,
            multisuite: multisuite.name.to_owned(),
            platform: platform.to_owned(),
            steps,
            settings: Arc::new(section(&multisuite.settings, self.sources)),
            origin: self.sources.origin(multisuite.node.span),
            by_suite: parent
                .map(|it| it.by_suite.for_child(&it.multisuite, &it.steps))
                .unwrap_or_default(),
        })
    }

    fn member(&mut self, at: usize, multisuite: &Multisuite<'_>, cluster: &str) -> Arc<Instance> {
        let mut member = Instance::clone(&self.originals[at]);
        member.cluster = Some(cluster.to_owned());
        // The first multisuite that has a suite keeps its name, so adding one renames no machine.
        if multisuite.parent.is_none()
            && !self.owned.contains_key(&at)
            && !member.is_compose_service()
        {
            let member = Arc::new(member);
            self.owned.insert(at, member.clone());
            return member;
        }
        member.name = name_of_copy(&member, multisuite.name);
        self.copied.insert(at);
        self.copy_count += 1;
        Arc::new(member)
    }

    /// The instances that keep their names. A suite that clusters have only as copies is not a
    /// standalone instance as well.
    fn remaining_originals(mut self, has_clusters: bool) -> Vec<Arc<Instance>> {
        let originals = self.originals.iter().enumerate();
        let remaining = originals.filter_map(|(at, original)| {
            let is_replaced =
                self.copied.contains(&at) || (has_clusters && original.is_compose_service());
            let standalone = || (!is_replaced).then(|| original.clone());
            self.owned.remove(&at).or_else(standalone)
        });
        remaining.collect()
    }

    /// Copies multiply beyond what was counted before the matrix was built.
    fn exceeded_limit(&self, multisuite: &Multisuite<'_>) -> Option<Problem> {
        if self.copy_count <= MAX_INSTANCES {
            return None;
        }
        let message = format!("the clusters have more than {MAX_INSTANCES} copies of suites");
        let span = name_span(multisuite.node);
        Some(
            Problem::error(message)
                .at(self.sources, span, "the limit is passed at this multisuite")
                .help("Split the configuration into several files."),
        )
    }

    /// The steps for the platform; none where there are none.
    fn steps(
        &mut self,
        multisuite: &Multisuite<'_>,
        platform: &str,
        members: &IndexSet<usize>,
    ) -> Option<Vec<StepNode>> {
        let instances = self.originals;
        let mut cast = Cast::new(
            platform,
            members.iter().map(|at| &*instances[*at]).collect(),
            &multisuite.roles,
        );
        cast.changes_members |= multisuite.changes_members;
        cast.is_last = self.last_platform == Some(platform);
        let steps = Parsed::resolve_all(&multisuite.steps, &mut cast);
        self.problems.list.extend(cast.into_problems(self.sources));
        (!steps.is_empty()).then_some(steps)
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
