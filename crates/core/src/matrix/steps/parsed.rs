//! What was read, of which each platform takes its part.

use std::collections::{BTreeMap, HashSet};
use std::sync::Arc;

use super::super::Instance;
use super::super::fault::{Choice, Fault};
use super::super::names::Filter;
use super::super::step::{Action, Block, Rollout, Shape, Step, StepNode, StepOptions};
use super::names::{is_pattern, meant, plain, share};
use crate::config::Span;
use crate::matrix::cluster::Cluster;
use banquet_sdk::Origin;

/// A step or block, and on which platforms it counts.
pub struct Parsed {
    pub(super) filter: Filter,
    pub(super) body: Body,
}

/// What was read.
pub(super) enum Body {
    /// A step; its groups may hold patterns and roles.
    Step(Arc<Step>, Span),
    /// Steps that belong together.
    Block {
        options: Box<StepOptions>,
        origin: Option<Origin>,
        kind: Kind,
    },
}

pub(super) enum Kind {
    Concurrent(Vec<Parsed>),
    Sequence(Vec<Parsed>),
    During(Vec<Parsed>, Vec<Parsed>),
    Rolling {
        /// What the suites are called.
        name: String,
        /// A suite that may be meant, and its turn.
        turns: Vec<(String, Parsed)>,
        back: Vec<(String, Parsed)>,
        rules: Rollout,
        span: Span,
    },
}

/// Who takes part in a cluster, and what is wrong with whom steps mean.
pub struct Cast<'a> {
    pub platform: &'a str,
    pub members: Vec<&'a Instance>,
    suites: HashSet<&'a str>,
    /// The command of each role of the multisuite.
    roles: &'a BTreeMap<String, String>,
    /// Messages and their places.
    pub wrong: Vec<(String, Span)>,
}

impl<'a> Cast<'a> {
    /// These members on this platform.
    pub fn new(
        platform: &'a str,
        members: Vec<&'a Instance>,
        roles: &'a BTreeMap<String, String>,
    ) -> Self {
        Self {
            platform,
            roles,
            suites: members.iter().map(|it| it.suite.as_str()).collect(),
            members,
            wrong: Vec::new(),
        }
    }
}

impl Parsed {
    /// What there is to do in the cluster of `cast`.
    pub fn on(&self, cast: &mut Cast<'_>) -> Option<StepNode> {
        if !self.filter.lets(cast.platform) {
            return None;
        }
        let (options, origin, kind) = match &self.body {
            Body::Step(step, _) if step.groups.is_empty() => {
                return Some(StepNode::Step(step.clone()));
            }
            Body::Step(step, span) => {
                let step = cast.step(step, *span);
                return Some(StepNode::Step(Arc::new(step)));
            }
            Body::Block {
                options,
                origin,
                kind,
            } => (options, origin, kind),
        };
        let mut all = |list: &[Self]| list.iter().filter_map(|it| it.on(cast)).collect();
        let shape = match kind {
            Kind::Concurrent(steps) => Shape::Concurrent(all(steps)),
            Kind::Sequence(steps) => Shape::Sequence(all(steps)),
            Kind::During(beside, steps) => Shape::During {
                beside: all(beside),
                steps: all(steps),
            },
            Kind::Rolling {
                name,
                turns,
                back,
                rules,
                span,
            } => {
                let meant = cast.meant(name, *span);
                if rules.min_in_service >= meant.len().max(1) {
                    cast.wrong.push((
                        format!(
                            "`min_in_service` is {}, of {} members: no turn could begin",
                            rules.min_in_service,
                            meant.len()
                        ),
                        *span,
                    ));
                }
                let mut of = |all: &[(String, Self)]| {
                    all.iter()
                        .filter(|(suite, _)| meant.contains(suite))
                        .filter_map(|(_, turn)| turn.on(cast))
                        .collect()
                };
                Shape::Rolling {
                    turns: of(turns),
                    back: of(back),
                    rules: rules.clone(),
                }
            }
        };
        shape.children().next()?;
        Some(StepNode::Block(Arc::new(Block {
            options: StepOptions::clone(options),
            shape,
            part: None,
            origin: origin.clone(),
        })))
    }

    /// Each pattern or role that matches one of `outsiders`, with that suite and its own place.
    pub fn matching_outsiders(
        &self,
        cluster: &Cluster,
        outsiders: &[&Instance],
    ) -> Vec<(String, String, Span)> {
        let mut names = Vec::new();
        self.suites(Some(&cluster.platform), &mut names);

        let mut found = Vec::new();
        for (written, span) in names {
            let name = share(written).map_or(written, |(_, name)| name);
            // These words mean the members, whoever they are. `*` is also the default of `chaos`.
            let means_members =
                ["all", "rest"].contains(&name) || (name == "*" && self.has_chaos());
            if !means_members && cluster.member(name).is_none() {
                found.extend(
                    meant(name, outsiders)
                        .into_iter()
                        .map(|suite| (written.to_owned(), suite.to_owned(), span)),
                );
            }
        }
        found
    }

    fn has_chaos(&self) -> bool {
        match &self.body {
            Body::Step(step, _) => matches!(step.action, Action::Chaos(_)),
            Body::Block { kind, .. } => match kind {
                Kind::Concurrent(steps) | Kind::Sequence(steps) => {
                    steps.iter().any(Self::has_chaos)
                }
                Kind::During(beside, steps) => beside.iter().chain(steps).any(Self::has_chaos),
                Kind::Rolling { turns, .. } => turns.iter().any(|(_, turn)| turn.has_chaos()),
            },
        }
    }

    /// Every suite called by its own name, with the place, in order; on `platform` only where one
    /// is given.
    pub fn suites<'a>(&'a self, platform: Option<&str>, into: &mut Vec<(&'a str, Span)>) {
        if platform.is_some_and(|platform| !self.filter.lets(platform)) {
            return;
        }
        let kind = match &self.body {
            Body::Step(step, span) => {
                into.extend(step.suites().map(|name| (name.as_str(), *span)));
                return;
            }
            Body::Block { kind, .. } => kind,
        };
        let mut all = |list: &'a [Self]| list.iter().for_each(|it| it.suites(platform, into));
        match kind {
            Kind::Concurrent(steps) | Kind::Sequence(steps) => all(steps),
            Kind::During(beside, steps) => {
                all(beside);
                all(steps);
            }
            Kind::Rolling {
                name,
                turns,
                back,
                span,
                ..
            } => {
                into.push((name, *span));
                for (own, turn) in turns.iter().chain(back) {
                    let mut named = Vec::new();
                    turn.suites(platform, &mut named);
                    into.extend(named.into_iter().filter(|it| it.0 != own));
                }
            }
        }
    }
}

impl Cast<'_> {
    /// `step` with the suites that its names mean, or with the way to choose them when it runs.
    fn step(&mut self, step: &Step, span: Span) -> Step {
        let mut step = step.clone();
        if matches!(step.action, Action::Chaos(_))
            || !step.suites().any(|name| self.is_chosen(name))
        {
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
        if let Some((share, of)) = share(name) {
            return Choice::Share(share, Box::new(self.choice(of, span, candidates)));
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
        if self.suites.contains(name) {
            return vec![name.to_owned()];
        }
        let found: Vec<String> = meant(name, &self.members)
            .into_iter()
            .map(str::to_owned)
            .collect();
        if found.is_empty() {
            let what = if is_pattern(name) {
                "matches no member"
            } else {
                "is neither a member nor a role"
            };
            self.wrong.push((format!("`{name}` {what}"), span));
        }
        found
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
        if let Action::Chaos(chaos) = &step.action
            && chaos.min_in_service >= seen.len()
        {
            let message = format!(
                "`min_in_service` is {}, of {} members: nothing could ever be broken",
                chaos.min_in_service,
                seen.len()
            );
            self.wrong.push((message, span));
        }
        if let Action::Chaos(chaos) = &step.action
            && chaos.faults.contains(&Fault::Partition)
            && seen.len() < 2
        {
            let message = "`chaos` has nobody to cut a single member off from".into();
            self.wrong.push((message, span));
        }
        groups
    }
}
