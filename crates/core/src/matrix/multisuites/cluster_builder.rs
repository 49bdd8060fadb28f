//! Makes the cluster of each multisuite on each platform or combination, with its members and its steps.

use std::collections::{BTreeMap, HashMap, HashSet};
use std::sync::Arc;

use banquet_system::os::file_name_key;
use indexmap::IndexSet;

use super::absences::Absences;
use super::copies::{common_members, name_of_copy};
use super::extends::inherited_steps;
use super::membership::SuiteNames;
use super::multisuite::Multisuite;
use crate::config::{Config, Problem, Problems, Sources, Span, section};
use crate::matrix::model::cluster::{Cluster, Matrix};
use crate::matrix::model::instance::Instance;
use crate::matrix::model::replicas::Replicas;
use crate::matrix::model::step::StepNode;
use crate::matrix::names::{joined, name_span};
use crate::matrix::placement::Placement;
use crate::matrix::sections::levels::Item;
use crate::matrix::size::MAX_INSTANCES;
use crate::matrix::steps::{Cast, FilterUses, Parsed};

/// Adds the clusters to `matrix`, and their members in place of the `originals`. In `multisuites`,
/// parents come before their children. Returns the places of the filters that let no step through.
pub(super) fn add_clusters(
    matrix: &mut Matrix,
    multisuites: &[Multisuite<'_>],
    (originals, names): (&[Arc<Instance>], &SuiteNames<'_>),
    suites: &[Item<'_>],
    config: &Config,
    problems: &mut Problems,
) -> IndexSet<Span> {
    let sources = &config.sources;
    let explore = config.tree.get("explore");
    let replicas = explore.and_then(|entry| entry.node.get("replicas"));
    let places = originals.iter().enumerate();
    let places = places.map(|(at, it)| ((it.suite.as_str(), it.platform.as_str()), at));
    let mut builder = Builder {
        originals,
        names,
        by_place: places.collect(),
        common: common_members(originals),
        absences: Absences::new(suites, originals, names, sources),
        owned: HashMap::new(),
        copied: HashSet::new(),
        copy_count: 0,
        combined_suites: HashSet::new(),
        filter_uses: FilterUses::new(),
        replicas: replicas.and_then(Replicas::read),
        sources,
        problems,
    };
    let mut built: BTreeMap<usize, Vec<Arc<Cluster>>> = BTreeMap::new();
    let mut idle_filters = IndexSet::new();
    for multisuite in multisuites {
        let parents = multisuite.parent.and_then(|parent| built.get(&parent));
        let clusters = builder.clusters(multisuite, parents);
        built.insert(multisuite.position, clusters);
        let filter_uses = std::mem::take(&mut builder.filter_uses);
        let idle = filter_uses.into_iter().filter(|(_, is_used)| !is_used);
        // A misspelled platform has its own error.
        if !multisuite.strange {
            idle_filters.extend(idle.filter_map(|(mut path, _)| path.pop()));
        }
        if let Some(problem) = builder.exceeded_limit(multisuite) {
            builder.problems.push(problem);
            break;
        }
    }
    matrix.clusters = built.into_values().flatten().collect();
    matrix.instances = builder.remaining_originals(!matrix.clusters.is_empty());
    add_copies(matrix, multisuites, sources, problems);
    idle_filters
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
    absences: Absences<'a>,
    /// The members that keep the name of their original.
    owned: HashMap<usize, Arc<Instance>>,
    copied: HashSet<usize>,
    copy_count: usize,
    /// The suites that are members on a combination of platforms.
    combined_suites: HashSet<&'a str>,
    /// Of the multisuite whose clusters are being built.
    filter_uses: FilterUses,
    /// Set if the file names them.
    replicas: Option<Replicas>,
    sources: &'a Sources,
    problems: &'a mut Problems,
}

impl Builder<'_> {
    /// `parents` has the clusters of the multisuite that it extends.
    fn clusters(
        &mut self,
        multisuite: &Multisuite<'_>,
        parents: Option<&Vec<Arc<Cluster>>>,
    ) -> Vec<Arc<Cluster>> {
        let by_platform = parents.into_iter().flatten();
        let by_platform: HashMap<_, _> = by_platform
            .map(|parent| (&parent.platform, parent))
            .collect();
        let mut clusters = Vec::new();
        for placement in &multisuite.placements {
            let parent = by_platform.get(&placement.name).copied();
            if self.copy_count <= MAX_INSTANCES && (parents.is_none() || parent.is_some()) {
                clusters.extend(self.cluster(multisuite, placement, parent).map(Arc::new));
            }
        }
        clusters
    }

    /// `None` if no step applies to the placement.
    fn cluster(
        &mut self,
        multisuite: &Multisuite<'_>,
        placement: &Arc<Placement>,
        parent: Option<&Arc<Cluster>>,
    ) -> Option<Cluster> {
        let platform = placement.name.as_str();
        let index_of = |suite: &str| {
            let place = (suite, placement.platform_of(suite)?);
            self.by_place.get(&place).copied()
        };
        let inherited = parent.iter().flat_map(|parent| &parent.members);
        let mut members: IndexSet<usize> = inherited.filter_map(|it| index_of(&it.suite)).collect();
        let mut absent = Vec::new();
        for (suite, span) in self.names.members(multisuite, placement) {
            match index_of(suite) {
                Some(at) => drop(members.insert(at)),
                None => absent.extend(span.map(|span| (suite, span))),
            }
        }
        members.extend(self.common.get(platform).into_iter().flatten());
        for (suite, span) in &absent {
            let problem = self.absences.explain(suite, *span, multisuite, placement);
            self.problems.push(problem);
        }
        let own_steps = self.steps(multisuite, placement, &members, absent.is_empty())?;
        let mut steps = parent.map_or(Vec::new(), |it| inherited_steps(it).to_vec());
        steps.extend(own_steps);
        let members = members
            .iter()
            .map(|at| self.member(*at, multisuite, placement));
        let members: Vec<Arc<Instance>> = members.collect();
        let by_names = || Replicas::from_names(members.iter().map(|member| member.suite.as_str()));
        Some(Cluster {
            replicas: self.replicas.clone().unwrap_or_else(by_names),
            members,
            name: joined(multisuite.name, platform),
            multisuite: multisuite.name.to_owned(),
            platform: platform.to_owned(),
            placement: placement.clone(),
            steps,
            settings: Arc::new(section(&multisuite.settings, self.sources)),
            origin: self.sources.origin(multisuite.node.span),
            by_suite: parent
                .map(|it| it.by_suite.for_child(&it.multisuite, &it.steps))
                .unwrap_or_default(),
        })
    }

    fn member(
        &mut self,
        at: usize,
        multisuite: &Multisuite<'_>,
        placement: &Placement,
    ) -> Arc<Instance> {
        let original = &self.originals[at];
        let mut member = Instance::clone(original);
        member.cluster = Some(joined(multisuite.name, &placement.name));
        let is_combined = placement.single_platform().is_none();
        if is_combined {
            self.combined_suites.insert(&original.suite);
        }
        // The first multisuite that has a suite keeps its name, so adding one renames no machine.
        if multisuite.parent.is_none()
            && !is_combined
            && !self.owned.contains_key(&at)
            && !member.is_compose_service()
        {
            let member = Arc::new(member);
            self.owned.insert(at, member.clone());
            return member;
        }
        member.name = name_of_copy(&member, multisuite.name, placement);
        self.copied.insert(at);
        self.copy_count += 1;
        Arc::new(member)
    }

    /// The instances that keep their names. A suite that clusters have only as copies is not a
    /// standalone instance as well.
    fn remaining_originals(mut self, has_clusters: bool) -> Vec<Arc<Instance>> {
        let originals = self.originals.iter().enumerate();
        let remaining = originals.filter_map(|(at, original)| {
            let is_replaced = self.copied.contains(&at)
                || self.combined_suites.contains(original.suite.as_str())
                || (has_clusters && original.is_compose_service());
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

    /// The steps for the placement; none where there are none.
    fn steps(
        &mut self,
        multisuite: &Multisuite<'_>,
        placement: &Arc<Placement>,
        members: &IndexSet<usize>,
        has_all_members: bool,
    ) -> Option<Vec<StepNode>> {
        let instances = self.originals;
        let mut cast = Cast::new(
            placement,
            members.iter().map(|at| &*instances[*at]).collect(),
            &multisuite.roles,
        );
        cast.changes_members |= multisuite.changes_members;
        let last = multisuite.placements.last();
        cast.is_last = last.is_some_and(|last| Arc::ptr_eq(last, placement));
        let steps = Parsed::resolve_all(&multisuite.steps, &mut cast);
        for (path, is_used) in cast.filter_uses.drain(..) {
            *self.filter_uses.entry(path).or_default() |= is_used;
        }
        // An absent member has its own error, which says why.
        if !has_all_members {
            cast.wrong.clear();
        }
        self.problems.list.extend(cast.into_problems(self.sources));
        (!steps.is_empty()).then_some(steps)
    }
}
