//! Resolves the suites, patterns and roles of steps to the members of one cluster.

use std::collections::{BTreeMap, HashSet};

use indexmap::IndexMap;

use super::group::{Group, into_block};
use super::names::{Selector, is_pattern, meant, plain, share};
use crate::config::{Problem, Sources, Span};
use crate::matrix::Instance;
use crate::matrix::filter::Filter;
use crate::matrix::model::choice::Choice;
use crate::matrix::model::options::StepGroup;
use crate::matrix::model::step::{Step, StepNode};
use crate::matrix::placement::Placement;

/// For each filter, whether it has let a step through. The key has the places of the filters around it and then
/// its own, because all aliases of a step have the place of their anchor.
pub(in crate::matrix) type FilterUses = IndexMap<Vec<Span>, bool>;

/// Who takes part in a cluster, and what is wrong with whom steps mean.
pub(crate) struct Cast<'a> {
    pub placement: &'a Placement,
    pub members: Vec<&'a Instance>,
    suites: HashSet<&'a str>,
    /// The command of each role of the multisuite.
    roles: &'a BTreeMap<String, String>,
    /// Messages and their places.
    pub wrong: Vec<(String, Span)>,
    /// Problems of steps with several members.
    pub problems: Vec<Problem>,
    /// Whether steps create or destroy members. Then a pattern means those that exist at its step.
    pub(crate) changes_members: bool,
    /// Whether no other cluster follows, so that this one can take the steps without copying them.
    pub(crate) is_last: bool,
    pub(in crate::matrix) filter_uses: FilterUses,
    /// The filters around the current step.
    pub(super) filter_path: Vec<Span>,
    /// The filters that accept only some members of a step or block that acts as a whole.
    pub(super) undecided_filters: Vec<Span>,
    /// The members that the filter of the current step leaves out.
    left_out: HashSet<&'a str>,
}

impl<'a> Cast<'a> {
    pub fn new(
        placement: &'a Placement,
        members: Vec<&'a Instance>,
        roles: &'a BTreeMap<String, String>,
    ) -> Self {
        Self {
            placement,
            filter_uses: FilterUses::new(),
            filter_path: Vec::new(),
            undecided_filters: Vec::new(),
            left_out: HashSet::new(),
            roles,
            suites: members.iter().map(|it| it.suite.as_str()).collect(),
            changes_members: members.iter().any(|member| member.comes_or_goes()),
            is_last: false,
            members,
            wrong: Vec::new(),
            problems: Vec::new(),
        }
    }

    /// All problems that resolving the steps has found.
    pub(crate) fn into_problems(mut self, sources: &Sources) -> Vec<Problem> {
        let platform = &self.placement.name;
        let names: Vec<&str> = self.members.iter().map(|it| it.suite.as_str()).collect();
        let help = match names.as_slice() {
            [] => format!(
                "The cluster has no member on `{platform}`. List them in `suites` of the multisuite, and look at \
                 their `includes` and `excludes`."
            ),
            names => format!("The members on `{platform}` are: {}.", names.join(", ")),
        };
        for (message, span) in self.wrong {
            let problem = Problem::error(message).at(sources, span, "here");
            self.problems.push(problem.help(help.clone()));
        }
        let choices = self.placement.choices.iter();
        let keys: Vec<String> = choices
            .map(|choice| format!("`{{{}: PLATFORM}}`", choice.key))
            .collect();
        for span in self.undecided_filters {
            let problem = Problem::error("this filter does not say whose platform it means")
                .at(sources, span, "only some of the members pass it")
                .help(format!(
                    "Write {} in place of the platform's name.",
                    keys.join(" or ")
                ));
            self.problems.push(problem);
        }
        self.problems
    }
}

impl Cast<'_> {
    /// The block with a step for each member that `group` can mean, and that passes `filter`.
    pub(super) fn group(&mut self, group: &Group, filter: &Filter) -> Option<StepNode> {
        if filter.span.is_some() {
            let is_left_out = |suite: &&str| !self.placement.passes_for(filter, suite);
            self.left_out = self.suites.iter().copied().filter(is_left_out).collect();
        }
        let mut shared = StepGroup {
            text: group.text.clone(),
            ..StepGroup::default()
        };
        let mut suites = Vec::new();
        let has_exact_name = group
            .names
            .iter()
            .any(|name| self.suites.contains(name.as_str()));
        let is_chosen = group.names.iter().any(|name| self.is_chosen(name));
        if group.can_choose && (is_chosen || (self.changes_members && !has_exact_name)) {
            let names = group.names.iter();
            let choices = names.map(|name| self.choice(name, group.span, &mut suites));
            shared.choices = choices.collect();
        } else {
            suites = self.all_meant(&group.names, group.span);
        }
        self.left_out.clear();
        let suites: HashSet<String> = suites.into_iter().collect();
        let mut steps = Vec::new();
        for candidate in group
            .candidates
            .iter()
            .filter(|it| suites.contains(&it.suite))
        {
            self.problems.extend(candidate.problems.iter().cloned());
            let mut step = candidate.step.borrow_mut();
            steps.extend(if self.is_last {
                step.take()
            } else {
                step.clone()
            });
        }
        let is_batch = group
            .candidates
            .iter()
            .any(|it| it.is_batch && suites.contains(&it.suite));
        into_block(steps, shared, is_batch)
    }

    pub(crate) fn all_meant(&mut self, names: &[String], span: Span) -> Vec<String> {
        let mut seen = HashSet::new();
        let suites = names.iter().flat_map(|name| self.meant(name, span));
        suites.filter(|suite| seen.insert(suite.clone())).collect()
    }

    /// `step` with the suites that its names mean, or with the way to choose them when it runs.
    pub(super) fn step(&mut self, step: &Step, span: Span) -> Step {
        let mut step = step.clone();
        if step.form().is_key() || !step.suites().any(|name| self.is_chosen(name)) {
            step.groups = self.groups(&step, span);
            return step;
        }
        for group in &mut step.groups {
            let mut candidates = Vec::new();
            step.choices.push(
                group
                    .iter()
                    .map(|name| self.choice(name, span, &mut candidates))
                    .collect(),
            );
            *group = candidates;
        }
        step
    }

    fn is_chosen(&self, name: &str) -> bool {
        !self.suites.contains(name)
            && (name == "all"
                || self.is_rest(name)
                || share(name).is_some()
                || self.roles.contains_key(plain(name)))
    }

    fn is_rest(&self, name: &str) -> bool {
        name == "rest" && meant(name, &self.members).is_empty()
    }

    fn choice(&mut self, name: &str, span: Span, candidates: &mut Vec<String>) -> Choice {
        match share(name) {
            Some((Selector::Random(share), of)) => {
                return Choice::Share(share, Box::new(self.choice(of, span, candidates)));
            }
            Some((Selector::Busiest, of)) => {
                let suites = self.meant(of, span);
                candidates.extend(suites.clone());
                return Choice::Busiest(suites);
            }
            None => {}
        }
        let asked = self.roles.get(plain(name)).map(|command| Choice::Asked {
            role: plain(name).into(),
            command: command.clone(),
        });
        let of_all = asked.or_else(|| self.is_rest(name).then_some(Choice::Rest));
        let suites = self.meant(if of_all.is_some() { "*" } else { name }, span);
        candidates.extend(suites.clone());
        of_all.unwrap_or(Choice::Among(suites))
    }

    fn meant(&mut self, name: &str, span: Span) -> Vec<String> {
        let found = match self.suites.get(name) {
            Some(suite) => vec![*suite],
            None => meant(name, &self.members),
        };
        if found.is_empty() {
            let what = if is_pattern(name) || name == "all" {
                "matches no member"
            } else {
                "is neither a member nor a role"
            };
            self.wrong.push((format!("`{name}` {what}"), span));
        }
        let passing = found
            .into_iter()
            .filter(|suite| !self.left_out.contains(suite));
        passing.map(str::to_owned).collect()
    }

    /// The groups of a fault, every name replaced by the suites that it means.
    fn groups(&mut self, step: &Step, span: Span) -> Vec<Vec<String>> {
        let mut seen: HashSet<String> = HashSet::new();
        let mut groups = Vec::new();
        let partition = step.groups.len() > 1;
        for group in &step.groups {
            let mut suites: Vec<String> = Vec::new();
            let mut own = HashSet::new();
            for name in group {
                for suite in self.meant(name, span) {
                    if !own.insert(suite.clone()) {
                        continue;
                    }
                    if partition && seen.contains(&suite) {
                        let message = format!("`{}` has `{suite}` on both sides", step.text);
                        self.wrong.push((message, span));
                    }
                    suites.push(suite);
                }
            }
            seen.extend(suites.iter().cloned());
            groups.push(suites);
        }

        groups
    }
}
