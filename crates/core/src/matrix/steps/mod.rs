//! Reads the steps of a multisuite. `step` reads a single one, `block` those that belong together, and
//! `parsed` is the result, of which each platform takes its part. Each step parses its own keys
//! through the traits of `declare`.

mod block;
mod cast;
pub(crate) mod declare;
mod declared;
pub(crate) mod form;
mod group;
mod inline_keys;
mod members;
pub(crate) mod names;
mod options;
pub(crate) mod parsed;
mod service;
pub(crate) mod sides;
mod step;
mod suggested;

use std::collections::{BTreeMap, HashMap, HashSet};
use std::sync::Arc;

use super::Instance;
use super::filter::{Filter, find_overruled_exclusion, strangers};
use super::placement::Placement;
use super::plugins::Plugins;
use crate::config::{Map, Node, Problem, Problems, Sources, Span};
use crate::matrix::model::own_fault::OwnFault;
use crate::matrix::model::time_limit::TimeLimit;
use crate::matrix::values::fields::Incomplete;
use form::Form;
use group::Recruit;

pub(crate) use cast::Cast;
pub(in crate::matrix) use cast::FilterUses;
pub use options::OPTIONS;
pub(crate) use options::{OPTION_KEYS, STEP_KEY};
pub use parsed::Parsed;
pub use service::service;

/// Whom steps may name.
pub struct Suites<'a> {
    /// The names of suites, in order.
    pub names: Vec<&'a str>,
    known: HashSet<&'a str>,
    roles: HashSet<&'a str>,
    /// One instance of each suite, and further ones only if their roles differ.
    pub distinct: Vec<&'a Instance>,
    by_suite: HashMap<&'a str, Vec<&'a Instance>>,
    by_place: HashMap<(&'a str, &'a str), &'a Instance>,
    recruits: HashMap<&'a str, Arc<Recruit>>,
}

impl<'a> Suites<'a> {
    /// The suites called `names`, of which there are `instances`.
    pub fn new(names: Vec<&'a str>, instances: &'a [Arc<Instance>]) -> Self {
        let mut by_suite: HashMap<&str, Vec<&Instance>> = HashMap::new();
        for instance in instances {
            by_suite.entry(&instance.suite).or_default().push(instance);
        }
        let instances = instances.iter().map(AsRef::as_ref);
        let mut seen = HashSet::new();
        let is_new = |instance: &&'a Instance| seen.insert((&instance.suite, &instance.roles));
        let distinct: Vec<&Instance> = instances.clone().filter(is_new).collect();
        let roles = distinct.iter().flat_map(|instance| &instance.roles);
        let recruits = by_suite.iter().map(|(suite, instances)| {
            let platforms = instances.iter().map(|instance| instance.platform.clone());
            let recruit = Recruit {
                suite: (*suite).to_owned(),
                platforms: platforms.collect(),
            };
            (*suite, Arc::new(recruit))
        });
        Self {
            known: names.iter().copied().collect(),
            roles: roles.map(String::as_str).collect(),
            by_place: instances
                .map(|instance| ((&*instance.suite, &*instance.platform), instance))
                .collect(),
            recruits: recruits.collect(),
            distinct,
            by_suite,
            names,
        }
    }

    pub(in crate::matrix) fn instance(
        &self,
        suite: &'a str,
        platform: &'a str,
    ) -> Option<&'a Instance> {
        self.by_place.get(&(suite, platform)).copied()
    }

    /// The platforms on which `suite` runs, in the order of the file.
    pub(in crate::matrix) fn platforms_of(&self, suite: &str) -> impl Iterator<Item = &'a str> {
        let instances = self.by_suite.get(suite).into_iter().flatten();
        instances.map(|instance| instance.platform.as_str())
    }

    /// The suites that `name` means, on any platform.
    pub(crate) fn meant(&self, name: &str) -> Vec<&'a str> {
        match self.by_suite.get_key_value(name) {
            Some((suite, _)) => vec![*suite],
            None => names::meant(name, &self.distinct),
        }
    }

    pub(in crate::matrix) fn is_suite(&self, name: &str) -> bool {
        self.known.contains(name)
    }

    /// Whether `name` is a suite, or a role of one.
    fn has(&self, name: &str) -> bool {
        self.known.contains(name) || self.roles.contains(name)
    }
}

/// Reads steps; what is wrong is reported, and left out.
pub struct Reader<'a> {
    pub sources: &'a Sources,
    /// Whom steps may name, and whose settings they may change.
    pub suites: &'a Suites<'a>,
    /// For the keys that they know.
    pub plugins: &'a dyn Plugins,
    /// What is wrong.
    pub problems: &'a mut Problems,
    /// Whether what is read runs beside other steps, and ends with them.
    pub beside: bool,
    /// Of the blocks and the step that are being read: where it is done.
    pub filters: Vec<Filter>,
    /// One for each cluster of the multisuite.
    pub placements: &'a [Arc<Placement>],
    /// The keys of its `platforms`.
    pub platform_keys: &'a [String],
    /// The platforms that there are.
    pub platforms: &'a [&'a str],
    /// The limit of steps that have none of their own.
    pub limit: Option<&'a TimeLimit>,
    /// What stops all that makes machines.
    pub refused: Vec<Problem>,
    /// Whether what is read is a turn of `rolling`.
    pub rolling: bool,
    /// The user's faults by their names.
    pub faults: &'a BTreeMap<String, Arc<OwnFault>>,
    /// The command of each role of the multisuite.
    pub roles: BTreeMap<String, String>,
    /// Whether the multisuite has a step that creates or destroys a member.
    pub changes_members: bool,
}

impl Reader<'_> {
    /// The steps of a list.
    pub fn list(&mut self, list: &[Node]) -> Vec<Parsed> {
        list.iter().filter_map(|node| self.node(node)).collect()
    }

    pub fn node(&mut self, node: &Node) -> Option<Parsed> {
        if let Some(text) = node.as_str() {
            return self.step(text, node.span, node, &Map::new(), &[]);
        }
        let Some(map) = node.as_map() else {
            let message = format!("a step must be text or a map, and is {}", node.described());
            return self.report(
                message,
                node.span,
                "write `- ACTION SUITE`, such as `- converge web`",
            );
        };
        self.strangers(node);
        // What is wrong with the filter is reported by whoever reads the step.
        self.filters.push(Filter::of(node).unwrap_or_default());
        let read = self.map(map, node);
        self.filters.pop();
        read
    }

    /// A step or block with settings.
    fn map(&mut self, map: &Map, node: &Node) -> Option<Parsed> {
        if let Some(step) = map.get("step") {
            let step = &step.node;
            return match step.as_str() {
                Some(text) => self.step(text, step.span, node, map, &[]),
                None => {
                    let message = format!("`step` must be text, and is {}", step.described());
                    self.report(message, step.span, "write `step: ACTION SUITE`")
                }
            };
        }
        match Form::of_map(map) {
            Some(form) => self.map_step(form, map, node),
            None => self.no_step(map, node),
        }
    }

    /// Reports `includes` and `excludes` that name no platform: what has them would be left out,
    /// or done where it should not be.
    pub(crate) fn strangers(&mut self, node: &Node) {
        if let Some(advice) = find_overruled_exclusion(node, self.platforms, self.sources) {
            self.problems.push(advice);
        }
        for (key, text, span) in strangers(node, self.platforms) {
            let problem = Problem::error(format!("`{text}` in `{key}` names no platform"));
            let problem = problem.at(self.sources, span, "here");
            let problem = if self.platforms.is_empty() {
                problem.help("There are no platforms: add `platforms:`.")
            } else {
                problem.suggest(text, self.platforms.iter().copied())
            };
            self.refused.push(problem);
        }
        for condition in Filter::of(node).unwrap_or_default().conditions() {
            if !self.platform_keys.contains(&condition.key) {
                let key = &condition.key;
                let message = format!("`{key}` is not a key of the multisuite's `platforms`");
                let problem = Problem::error(message)
                    .at(self.sources, condition.span, "here")
                    .help("Write names of platforms here, or add `platforms` to the multisuite.");
                let known = self.platform_keys.iter().map(String::as_str);
                self.refused.push(problem.suggest(key, known));
            }
        }
    }

    fn incomplete<T>(&mut self, wrong: &Incomplete, span: Span) -> Option<T> {
        self.report(wrong.message.clone(), span, &wrong.help)
    }

    /// Notes an error; `help` becomes a sentence.
    pub fn report<T>(&mut self, message: String, span: Span, help: &str) -> Option<T> {
        let mut letters = help.chars();
        let first = letters.next().map(|c| c.to_uppercase().to_string());
        let end = if help.ends_with(['?', '.']) { "" } else { "." };
        let help = format!("{}{}{end}", first.unwrap_or_default(), letters.as_str());
        let problem = Problem::error(message).at(self.sources, span, "here");
        self.problems.push(problem.help(help));
        None
    }
}
