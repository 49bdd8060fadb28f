//! Decides which suites a multisuite has: those of its key `suites`, or else those that its steps name.

use std::collections::{HashMap, HashSet};
use std::sync::Arc;

use super::copies::common_suites;
use super::multisuite::Multisuite;
use crate::config::{Problem, Problems, Sources, Span};
use crate::matrix::Instance;
use crate::matrix::placement::Placement;
use crate::matrix::steps::names::meant;

/// The suites of a file, as multisuites name them.
pub(super) struct SuiteNames<'a> {
    instances: Vec<&'a Instance>,
    known: HashSet<&'a str>,
    /// The Compose services, which every cluster has.
    common: HashSet<&'a str>,
    /// The suites that `count` has made, by the name in the file.
    numbered: HashMap<&'a str, Vec<&'a str>>,
}

impl<'a> SuiteNames<'a> {
    pub fn new(known: HashSet<&'a str>, instances: &'a [Arc<Instance>]) -> Self {
        let mut numbered: HashMap<&str, Vec<&str>> = HashMap::new();
        for instance in instances {
            if let Some(base) = &instance.service.base_suite {
                numbered.entry(base).or_default().push(&instance.suite);
            }
        }
        numbered.values_mut().for_each(Vec::dedup);
        Self {
            instances: instances.iter().map(AsRef::as_ref).collect(),
            known,
            common: common_suites(instances),
            numbered,
        }
    }

    /// The suites that `names` call by their own name, or by that of their `count`.
    fn resolve(&self, names: Vec<(&str, Span)>) -> Vec<(&'a str, Span)> {
        let mut suites = Vec::new();
        for (name, span) in names {
            match self.known.get(name) {
                Some(suite) => suites.push((*suite, span)),
                None => suites.extend(
                    self.numbered
                        .get(name)
                        .into_iter()
                        .flatten()
                        .map(|suite| (*suite, span)),
                ),
            }
        }
        suites
    }

    /// The suites that the steps name, or add with a pattern or a role.
    fn in_steps(
        &self,
        multisuite: &Multisuite<'_>,
        placement: Option<&Placement>,
    ) -> Vec<(&'a str, Span)> {
        self.resolve(multisuite.names_in_steps(placement))
    }

    fn written_in_steps(&self, multisuite: &Multisuite<'_>) -> Vec<(&'a str, Span)> {
        let mut names = Vec::new();
        for step in &multisuite.steps {
            step.written_names(&mut names);
        }
        self.resolve(names)
    }

    fn listed(&self, multisuite: &Multisuite<'_>) -> Vec<&'a str> {
        multisuite
            .listed
            .iter()
            .flat_map(|(name, _)| meant(name, &self.instances))
            .collect()
    }

    /// The suites that are members if they exist on their platform. One with a place must exist there.
    pub fn members(
        &self,
        multisuite: &Multisuite<'_>,
        placement: &Placement,
    ) -> Vec<(&'a str, Option<Span>)> {
        let listed = self.listed(multisuite).into_iter();
        let mut members: Vec<_> = listed.map(|suite| (suite, None)).collect();
        let named = self.in_steps(multisuite, Some(placement)).into_iter();
        members.extend(named.map(|(suite, span)| (suite, Some(span))));
        if placement.single_platform().is_some() || multisuite.parent.is_some() {
            return members;
        }
        // The name of the cluster promises a member for each key, even if no step is left for it.
        let mut mentioned = self.named_members(multisuite);
        mentioned.extend(members.iter().map(|(suite, _)| *suite));
        for suites in placement.suites_by_key() {
            let mut suites: Vec<&str> = suites
                .iter()
                .filter_map(|suite| self.known.get(suite.as_str()).copied())
                .collect();
            if suites.iter().any(|suite| mentioned.contains(suite)) {
                suites.retain(|suite| mentioned.contains(suite));
            }
            members.extend(suites.into_iter().map(|suite| (suite, None)));
        }
        members
    }

    /// The suites that the steps name, on any platform.
    pub fn named_members(&self, multisuite: &Multisuite<'_>) -> HashSet<&'a str> {
        let named = self.in_steps(multisuite, None).into_iter();
        named.map(|(suite, _)| suite).collect()
    }

    /// Checks the lists, and limits what patterns and roles add. Parents come before their children.
    pub fn settle(
        &self,
        multisuites: &mut [Multisuite<'_>],
        sources: &Sources,
        problems: &mut Problems,
    ) {
        for multisuite in multisuites.iter_mut() {
            self.list_all_by_default(multisuite);
        }
        self.separate_unrelated(multisuites);
        let mut members_by_position: HashMap<usize, HashSet<&str>> = HashMap::new();
        for multisuite in multisuites {
            let inherited = multisuite
                .parent
                .map(|parent| &members_by_position[&parent]);
            let mut members = inherited.unwrap_or(&self.common).clone();
            if !multisuite.listed.is_empty() {
                members.extend(self.listed(multisuite));
                problems
                    .list
                    .extend(self.check_list(multisuite, &members, sources));
                multisuite.exclude_recruits(&|suite| !members.contains(suite));
            }
            members.extend(
                self.in_steps(multisuite, None)
                    .into_iter()
                    .map(|(suite, _)| suite),
            );
            members_by_position.insert(multisuite.position, members);
        }
    }

    /// If the steps name no suite, `all` can only mean those of the file.
    fn list_all_by_default(&self, multisuite: &mut Multisuite<'_>) {
        let has_members = !multisuite.listed.is_empty()
            || multisuite.parent.is_some()
            || !self.common.is_empty()
            || !self.in_steps(multisuite, None).is_empty();
        if has_members || self.instances.is_empty() {
            return;
        }
        let span = multisuite
            .names_in_steps(None)
            .into_iter()
            .find_map(|(name, span)| (name == "all").then_some(span));
        multisuite
            .listed
            .extend(span.map(|span| ("all".to_owned(), span)));
    }

    /// A pattern or a role does not take a suite that another multisuite names, unless both share
    /// suites anyway. A multisuite with `extends` counts as the start of its chain.
    fn separate_unrelated(&self, multisuites: &mut [Multisuite<'_>]) {
        let numbered: HashSet<&str> = self.numbered.values().flatten().copied().collect();
        let mut owners: HashMap<&str, usize> = HashMap::new();
        for multisuite in multisuites
            .iter()
            .filter(|multisuite| multisuite.takes_members_from_steps())
        {
            for (suite, _) in self.written_in_steps(multisuite) {
                owners.entry(suite).or_insert(multisuite.position);
            }
        }
        owners.retain(|suite, _| !numbered.contains(suite));
        let sharing = self.find_sharing(multisuites, &owners);
        let mut roots: HashMap<usize, usize> = HashMap::new();
        for multisuite in multisuites {
            let root = multisuite
                .parent
                .map_or(multisuite.position, |parent| roots[&parent]);
            roots.insert(multisuite.position, root);
            let is_unrelated = |owner: &usize| {
                *owner != root && !(sharing.contains(owner) && sharing.contains(&root))
            };
            multisuite.exclude_recruits(&|suite| owners.get(suite).is_some_and(is_unrelated));
        }
    }

    /// The positions of the multisuites that have a suite in common with another, even if patterns
    /// leave each suite to its owner.
    fn find_sharing(
        &self,
        multisuites: &[Multisuite<'_>],
        owners: &HashMap<&str, usize>,
    ) -> HashSet<usize> {
        let mut first_users: HashMap<&str, usize> = HashMap::new();
        let mut sharing = HashSet::new();
        for multisuite in multisuites
            .iter()
            .filter(|multisuite| multisuite.takes_members_from_steps())
        {
            let mut suites = self.in_steps(multisuite, None);
            suites.retain(|(suite, _)| !owners.contains_key(suite));
            suites.extend(self.written_in_steps(multisuite));
            for (suite, _) in suites {
                let first = *first_users.entry(suite).or_insert(multisuite.position);
                if first != multisuite.position && !self.common.contains(suite) {
                    sharing.extend([first, multisuite.position]);
                }
            }
        }
        sharing
    }

    fn check_list(
        &self,
        multisuite: &Multisuite<'_>,
        members: &HashSet<&str>,
        sources: &Sources,
    ) -> Vec<Problem> {
        let mut problems = Vec::new();
        for (name, span) in &multisuite.listed {
            if !self.known.contains(name.as_str()) && meant(name, &self.instances).is_empty() {
                let mut known: Vec<&str> = self
                    .known
                    .iter()
                    .chain(self.numbered.keys())
                    .copied()
                    .collect();
                known.sort_unstable();
                let problem = Problem::error(format!("`{name}` in `suites` matches no suite"));
                problems.push(problem.at(sources, *span, "here").suggest(name, known));
            }
        }
        if !problems.is_empty() {
            return problems;
        }
        let mut reported = HashSet::new();
        for (suite, span) in self.written_in_steps(multisuite) {
            if !members.contains(suite) && reported.insert(suite) {
                problems.push(
                    Problem::error(format!(
                        "the suite `{suite}` is not in `suites` of `{}`",
                        multisuite.name
                    ))
                    .at(sources, span, "needed here")
                    .help(format!("Add `{suite}` to that list.")),
                );
            }
        }
        let listed: HashSet<&str> = self.listed(multisuite).into_iter().collect();
        if !self.common.is_disjoint(&listed) && !self.common.is_subset(&listed) {
            let (_, span) = multisuite.listed[0];
            problems.push(
                Problem::warning("`suites` cannot leave out a Compose service: every cluster has all of them")
                    .at(sources, span, "here")
                    .help("Remove the services from this list. `compose: {profiles: […]}` chooses among them."),
            );
        }
        problems
    }
}
