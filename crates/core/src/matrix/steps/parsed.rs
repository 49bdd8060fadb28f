//! What was read, of which each platform takes its part.

use std::sync::Arc;

use super::super::Instance;
use super::super::names::Filter;
use super::super::step::{Action, Block, Rollout, Shape, Step, StepNode, StepOptions};
use super::cast::Cast;
use super::group::Group;
use super::names::{meant, share};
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
    /// A step for several members.
    Group(Box<Group>),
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
        names: Vec<String>,
        /// A suite that may be meant, and its turn.
        turns: Vec<(String, Parsed)>,
        back: Vec<(String, Parsed)>,
        rules: Rollout,
        span: Span,
    },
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
            Body::Group(group) => return cast.group(group),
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
                names,
                turns,
                back,
                rules,
                span,
            } => {
                let meant = cast.all_meant(names, *span);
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
            Body::Group(_) => false,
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
        self.collect_names(platform, true, into);
    }

    /// The names as the file has them, without the suites that patterns and roles add.
    pub fn written_names<'a>(&'a self, into: &mut Vec<(&'a str, Span)>) {
        self.collect_names(None, false, into);
    }

    /// Keeps patterns and roles from adding the suites for which `is_taken` holds.
    pub fn exclude_recruits(&mut self, is_taken: &impl Fn(&str) -> bool) {
        let children: Vec<&mut Self> = match &mut self.body {
            Body::Step(..) => return,
            Body::Group(group) => return group.recruits.retain(|(suite, _)| !is_taken(suite)),
            Body::Block { kind, .. } => match kind {
                Kind::Concurrent(steps) | Kind::Sequence(steps) => steps.iter_mut().collect(),
                Kind::During(beside, steps) => beside.iter_mut().chain(steps).collect(),
                Kind::Rolling { turns, back, .. } => {
                    turns.iter_mut().chain(back).map(|(_, turn)| turn).collect()
                }
            },
        };
        for child in children {
            child.exclude_recruits(is_taken);
        }
    }

    fn collect_names<'a>(
        &'a self,
        platform: Option<&str>,
        with_recruits: bool,
        into: &mut Vec<(&'a str, Span)>,
    ) {
        if platform.is_some_and(|platform| !self.filter.lets(platform)) {
            return;
        }
        let kind = match &self.body {
            Body::Step(step, span) => {
                into.extend(step.suites().map(|name| (name.as_str(), *span)));
                return;
            }
            Body::Group(group) => {
                let recruits = group.recruits.iter();
                let recruits = recruits.filter(|(_, own)| platform.is_none_or(|it| it == own));
                let recruits = recruits.filter(|_| with_recruits).map(|(suite, _)| suite);
                let names = recruits.chain(&group.names);
                into.extend(names.map(|name| (name.as_str(), group.span)));
                return;
            }
            Body::Block { kind, .. } => kind,
        };
        let mut all = |list: &'a [Self]| {
            for step in list {
                step.collect_names(platform, with_recruits, into);
            }
        };
        match kind {
            Kind::Concurrent(steps) | Kind::Sequence(steps) => all(steps),
            Kind::During(beside, steps) => {
                all(beside);
                all(steps);
            }
            Kind::Rolling {
                names,
                turns,
                back,
                span,
                ..
            } => {
                into.extend(names.iter().map(|name| (name.as_str(), *span)));
                for (own, turn) in turns.iter().chain(back) {
                    let mut named = Vec::new();
                    turn.collect_names(platform, with_recruits, &mut named);
                    into.extend(named.into_iter().filter(|it| it.0 != own));
                }
            }
        }
    }
}
